/** Runs the shipped indexer on the backend in NOMOS_RUN_TEST_BACKEND, and kills such runs. It needs redis-server. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename, join } from "node:path";
import test, { type TestContext } from "node:test";
import { attempt } from "../../lib/host/files/attempt.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { findTool } from "../../lib/host/programs/find-tool.ts";
import { CLUSTER_ENV, loadImage, withCluster } from "../cluster/cluster.ts";
import { thingsInEngine } from "../needs/compose/engine-fixture.ts";
import { assertGone } from "../needs/k8s/cluster-fixture.ts";
import { markedProcesses } from "../support/chain-fixture.ts";
import { eventually } from "../support/eventually.ts";
import { latestRun, nomosRun, readEvents, scenario, scratch, start } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

const BACKEND = process.env["NOMOS_RUN_TEST_BACKEND"] ?? "local";
const KILLS = Number(process.env["NOMOS_RUN_TEST_KILLS"] ?? 10);
const INDEXER = [scenario("services/indexer"), "--deployer", BACKEND];
const VERBS = [join(import.meta.dirname, "../runs/services/verbs.scenario.ts"), "--deployer", BACKEND];
const env = BACKEND === "k8s" ? CLUSTER_ENV : {};

async function assertNothingLeft(cwd: string): Promise<void> {
  const runId = basename(latestRun(cwd));
  // Redis overwrites its environment with its process title, so only its working directory identifies it.
  const inside = readdirSync("/proc").filter((pid) => attempt(() => readlinkSync(`/proc/${pid}/cwd`))?.startsWith(cwd));
  assert.deepEqual([...inside, ...markedProcesses(runId)], []);
  if (BACKEND === "compose") assert.deepEqual(await thingsInEngine(runId), []);
  if (BACKEND === "k8s") await assertGone(runId);
}

async function passes(t: TestContext, cwd: string, args: readonly string[]): Promise<void> {
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env });
  assert.equal(code, 0, stdout + stderr);
  await assertNothingLeft(cwd);
}

async function killed(t: TestContext, afterMs: number): Promise<void> {
  const cwd = scratch(t);
  const { child, finished } = start(t, INDEXER, { cwd, env });
  await eventually("a service to start", () => {
    assert.ok(attempt(() => readEvents(latestRun(cwd)))?.some(({ type }) => type === "service.started"));
  });
  await systemClock.sleep(afterMs);
  child.kill("SIGKILL");
  assert.equal((await finished).signal, "SIGKILL");
  await eventually("the run to be removed", () => assertNothingLeft(cwd));
}

async function series(all: TestContext): Promise<void> {
  await all.test("the indexer rolls back, and agrees with the chain", (t) =>
    undisturbed(t, async (cwd) => {
      await passes(t, cwd, INDEXER);
      assert.match(readFileSync(join(latestRun(cwd), "logs/indexer.log"), "utf8"), /rolled back from height/);
    }),
  );
  await all.test("every verb works", (t) => undisturbed(t, (cwd) => passes(t, cwd, VERBS)));
  for (let i = 0; i < KILLS; i++) {
    const afterMs = Math.round(3_000 * Math.random());
    await all.test(`a run that is killed ${afterMs} ms after its first service leaves nothing`, (t) =>
      killed(t, afterMs),
    );
  }
}

test(`a scenario's services work and are cleaned up on the backend ${BACKEND}`, async (all) => {
  const programs = ["node", "redis-server"].map(
    (name) => findTool(name, process.env) ?? assert.fail(`install ${name}`),
  );
  if (BACKEND !== "k8s") return await series(all);
  await withCluster(async () => {
    for (const path of programs) await loadImage(`program=${path}`);
    await series(all);
  });
});
