import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { readEvents, readReport, scenario, scratch, start } from "../../support/program.ts";

/** Returns the runs below `cwd` that have planned a fault or ended. */
function plannedRuns(cwd: string): string[] {
  const runs = join(cwd, ".nomos-run/runs");
  if (!existsSync(runs)) return [];
  return readdirSync(runs)
    .map((id) => join(runs, id))
    .filter((run) => existsSync(join(run, "events.ndjson")))
    .filter((run) => readEvents(run).some(({ type }) => type === "fault.planned" || type === "run.ended"));
}

test("two parallel runs with the same seed have the same plan digest and fault schedule", async (t) => {
  const cwd = scratch(t);
  const args = [scenario("chaos"), "--seed", "twins"];
  const started = [start(t, args, { cwd }), start(t, args, { cwd })];
  // A run plans all its faults at once, so the test needn't wait for the runs to end.
  const runs = await waitFor({
    clock: systemClock,
    what: "the planned faults of both runs, or their end",
    timeoutMs: 600_000,
    intervalMs: 100,
    look: () => {
      const planned = plannedRuns(cwd);
      return planned.length === 2 ? { done: true, value: planned } : { done: false, seen: `${planned.length} of 2` };
    },
  });
  for (const run of started) run.child.kill("SIGINT");
  for (const { code, stdout, stderr } of await Promise.all(started.map(({ finished }) => finished))) {
    // On a small machine, a run may end by itself as too slow, which doesn't matter here.
    assert.ok(code === 130 || code === 0 || code === 2, stdout.slice(-2_000) + stderr);
  }
  const digests = runs.map((run) => readReport(run).planDigest);
  assert.equal(digests[0], digests[1]);
  const locks = runs.map(
    (run) => (JSON.parse(readFileSync(join(run, "plan.lock.json"), "utf8")) as { digest: string }).digest,
  );
  assert.deepEqual(locks, digests);
  const schedules = runs.map((run) =>
    readEvents(run).flatMap((event) =>
      event.type === "fault.planned"
        ? // The workloads begin whenever the network is ready, so compare times relative to the first fault.
          [{ fault: event.fault, kind: event.kind, target: event.target, at: event.at }]
        : [],
    ),
  );
  const relative = schedules.map((faults) =>
    faults.map((fault) => ({ ...fault, at: Math.round(fault.at - (faults[0]?.at ?? 0)) })),
  );
  assert.ok((relative[0]?.length ?? 0) >= 2);
  assert.deepEqual(relative[0], relative[1]);
});
