import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import process from "node:process";
import test from "node:test";
import { engineAddress } from "../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../lib/host/docker/engine/engine.ts";
import { RUN_LABEL } from "../../../lib/host/docker/runs/labels.ts";
import { sweepEngine } from "../../../lib/host/docker/runs/sweep.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";

test("container cleanup waits for pending Docker requests, and removes what they create", async (t) => {
  const engine = await connectEngine(engineAddress(process.env), systemClock);
  const runId = `sweep-test-${process.pid}`;
  const make = async () => {
    // This delay is long enough for the cleanup to find nothing twice in a row.
    await systemClock.sleep(700);
    await engine.docker.createNetwork({ Name: runId, Labels: { [RUN_LABEL]: runId } });
    throw new Error("a failed request may have created something");
  };
  t.after(() => sweepEngine(engine, { runId, clock: systemClock, graceMs: 0 }));
  const inFlight = make();
  const { removed, left } = await sweepEngine(engine, { runId, clock: systemClock, graceMs: 0, inFlight });
  await assert.rejects(inFlight, /may have created/);
  assert.deepEqual(left, []);
  assert.deepEqual(
    removed.map(({ kind, name }) => `${kind} ${name}`),
    [`network ${runId}`],
  );
  assert.doesNotMatch(execFileSync("docker", ["network", "ls"], { encoding: "utf8" }), new RegExp(runId));
});
