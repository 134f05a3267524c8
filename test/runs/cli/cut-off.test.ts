import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import test, { type TestContext } from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { PlanLock } from "../../../lib/plan/lock.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { awaitEvent, latestRun, nomosRun, scenario, scratch, start } from "../../support/program.ts";

const planOf = (folder: string) => (JSON.parse(readFileSync(join(folder, "plan.lock.json"), "utf8")) as PlanLock).plan;

async function listed(t: TestContext, cwd: string) {
  const [newest] = JSON.parse((await nomosRun(t, ["list", "--json"], { cwd })).stdout) as Record<string, unknown>[];
  return { verdict: newest?.["verdict"], name: newest?.["name"], seed: newest?.["seed"] };
}

test("nomos-run lists a killed run with its seed, and replays it", async (t) => {
  const cwd = scratch(t);
  const run = start(t, [scenario("smoke"), "--profile", "fast", "--seed", "killed one", "--duration", "5m"], { cwd });
  await awaitEvent(cwd, "a started node", (event) => event.type === "node.started");
  const folder = latestRun(cwd);
  assert.deepEqual(await listed(t, cwd), { verdict: "running", name: "smoke", seed: "killed one" });
  const early = await nomosRun(t, ["recheck", "latest"], { cwd });
  assert.equal(early.code, 3);
  assert.match(early.stderr, /^error NR-EVIDENCE-CUT: .*the run hasn't finished yet\n[^]* -f follows/);

  process.kill(run.pid, "SIGKILL");
  await run.finished;
  await waitFor({
    clock: systemClock,
    what: "the guardian to finish",
    timeoutMs: 30_000,
    intervalMs: 100,
    look: () => {
      const left = markedProcesses(basename(folder));
      return left.length === 0 ? { done: true, value: undefined } : { done: false, seen: left.join("; ") };
    },
  });
  assert.deepEqual(await listed(t, cwd), { verdict: "cut off", name: "smoke", seed: "killed one" });
  const late = await nomosRun(t, ["recheck", "latest"], { cwd });
  assert.equal(late.code, 3);
  assert.match(late.stderr, /nomos-run replay \S+ runs it again with the seed 'killed one'; nomos-run logs \S+ shows/);

  const elsewhere = scratch(t);
  const replay = start(t, ["replay", folder], { cwd: elsewhere });
  await awaitEvent(elsewhere, "a started node", (event) => event.type === "node.started");
  assert.deepEqual(planOf(latestRun(elsewhere)), planOf(folder));
  process.kill(replay.pid, "SIGTERM");
  assert.equal((await replay.finished).code, 143);
});
