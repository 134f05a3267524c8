import assert from "node:assert/strict";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { THOROUGH } from "../../../support/marks.ts";
import {
  awaitEvent,
  EXECUTABLE,
  latestRun,
  readEvents,
  readReport,
  scenario,
  scratch,
  start,
} from "../../../support/program.ts";
import { variants } from "../../../support/repeats.ts";
import { docker, nothingLeft, projectOf, SOON_GONE_MS, system } from "../engine-fixture.ts";
import { OwnEngine } from "../second-engine.ts";

const SMOKE = [scenario("smoke"), "--deployer", "compose", "--profile", "fast", "--seed", "foreign"];
/** The program must exit within this time after the external interference. */
const SOON_MS = 15_000;

/** Starts a run and waits for its drive stage. */
async function driven(t: TestContext, engine?: OwnEngine) {
  const cwd = scratch(t);
  const own = engine && { env: { DOCKER_HOST: engine.url }, program: [...engine.inside, EXECUTABLE] as const };
  // When an engine stops, all nodes are affected alike, so two nodes are enough.
  const run = start(t, engine ? [...SMOKE, "--set", "nodes=2"] : SMOKE, { cwd, ...own });
  const isDriven = awaitEvent(
    cwd,
    "the drive",
    ({ type, ...e }) => type === "stage.started" && "stage" in e && e.stage === "drive",
    90_000,
  );
  await Promise.race([isDriven, run.finished.then(({ stdout, stderr }) => Promise.reject(new Error(stdout + stderr)))]);
  const folder = latestRun(cwd);
  return { run, folder, runId: folder.split("/").at(-1) ?? "" };
}

test("docker-compose down during a run ends it with an error and leaves nothing behind", async (t) => {
  const { run, folder, runId } = await driven(t);
  const file = join(folder, "docker-compose.yml");
  const from = performance.now();
  await system("docker-compose", ["-p", projectOf(runId), "-f", file, "down", "-t", "0"]);
  const { code, stdout, stderr } = await run.finished;
  t.diagnostic(`${Math.round(performance.now() - from)} ms from the action to the end`);
  assert.ok(performance.now() - from < SOON_MS);
  assert.equal(code, 3, stdout + stderr);
  assert.match(stdout, /NR-DOCKER-REMOVED/);
  const report = readReport(folder);
  assert.equal(report.verdict, "error");
  assert.equal(report.errors[0]?.code, "NR-DOCKER-REMOVED");
  assert.ok(report.inventory.items.some(({ kind, removedBy }) => kind === "container" && removedBy === "foreign"));
  assert.equal(report.inventory.created, report.inventory.removed);
  await nothingLeft(runId, SOON_GONE_MS);
});

test("the compose backend reports an error immediately when another program removes a container", async (t) => {
  const { run, folder, runId } = await driven(t);
  const from = performance.now();
  const name = `${projectOf(runId)}_validator-1_1`;
  await docker("rm", "-f", name);
  const { code, stdout, stderr } = await run.finished;
  assert.ok(performance.now() - from < SOON_MS);
  assert.equal(code, 3, stdout + stderr);
  const report = readReport(folder);
  assert.equal(report.errors[0]?.code, "NR-DOCKER-REMOVED");
  assert.match(report.errors[0]?.message ?? "", /validator-1/);
  const foreign = report.inventory.items.filter(({ removedBy }) => removedBy === "foreign");
  assert.deepEqual(
    foreign.map((item) => item.name),
    [name],
  );
  assert.ok(readEvents(folder).some((event) => event.type === "inventory.removed" && event.by === "foreign"));
  assert.equal(report.inventory.created, report.inventory.removed);
  await nothingLeft(runId, SOON_GONE_MS);
});

// SIGKILL is left to the thorough tests, because the last test of this file also kills a Docker Engine and restarts it.
for (const signal of variants<"SIGTERM" | "SIGKILL">({ usual: ["SIGTERM"], thorough: ["SIGKILL"] })) {
  test(`the compose backend reports an error after a restart of the engine (${signal}), and removes the run`, async (t) => {
    const engine = new OwnEngine(t);
    await engine.start();
    const env = { DOCKER_HOST: engine.url };
    const { run, folder, runId } = await driven(t, engine);
    await engine.end(signal);
    await engine.start();
    const { code, stdout, stderr } = await run.finished;
    assert.equal(code, 3, stdout + stderr);
    const report = readReport(folder);
    assert.equal(report.verdict, "error");
    assert.equal(report.errors[0]?.code, "NR-DOCKER-ENDED", JSON.stringify(report.errors));
    assert.equal(report.inventory.created, report.inventory.removed);
    await nothingLeft(runId, SOON_GONE_MS, env);
  });
}

test("a run writes a complete report even if the Docker Engine dies and stays down", THOROUGH, async (t) => {
  const engine = new OwnEngine(t);
  await engine.start();
  const env = { DOCKER_HOST: engine.url };
  const { run, folder, runId } = await driven(t, engine);
  await engine.end("SIGKILL");
  const { code, stdout, stderr } = await run.finished;
  assert.equal(code, 3, stdout + stderr);
  const report = readReport(folder);
  assert.equal(report.errors[0]?.code, "NR-DOCKER-ENDED", JSON.stringify(report.errors));
  assert.equal(report.inventory.removed, 0);
  assert.ok(report.inventory.created > 0);
  await engine.start();
  await system(EXECUTABLE, ["clean", runId], env);
  await nothingLeft(runId, SOON_GONE_MS, env);
});
