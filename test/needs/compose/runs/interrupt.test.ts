import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import {
  awaitEvent,
  latestRun,
  readEvents,
  readReport,
  type Started,
  scenario,
  scratch,
  start,
} from "../../../support/program.ts";
import { firstInEngine, nothingLeft, SOON_GONE_MS, thingsInEngine } from "../engine-fixture.ts";

const CHAOS = [scenario("chaos")];
/** Two nodes are enough for a run that ends before its workloads would start. */
const SMALL = [scenario("smoke"), "--set", "nodes=2"];

function startRun(t: TestContext, cwd: string, what: readonly string[]): Started {
  const args = [...what, "--deployer", "compose", "--profile", "fast", "--seed", "interrupt"];
  return start(t, args, { cwd, ownGroup: true });
}

test("Ctrl-C ends a run in containers cleanly, with complete logs and report", async (t) => {
  const cwd = scratch(t);
  const run = startRun(t, cwd, CHAOS);
  await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
  process.kill(-run.pid, "SIGINT");
  const { code, stderr } = await run.finished;
  assert.equal(code, 130, stderr);
  const folder = latestRun(cwd);
  const report = readReport(folder);
  assert.equal(report.verdict, "interrupted");
  assert.equal(report.inventory.created, report.inventory.removed);
  assert.deepEqual(report.errors, []);
  const events = readEvents(folder);
  assert.deepEqual(
    events.filter((event) => event.type === "node.ended" && !event.expected),
    [],
  );
  // Each node shut down gracefully, so its log ends with a complete line.
  for (const name of readdirSync(join(folder, "logs")).filter((file) => /^(validator|executor)/.test(file))) {
    assert.ok(readFileSync(join(folder, "logs", name), "utf8").endsWith("\n"), name);
  }
  await nothingLeft(report.runId, SOON_GONE_MS);
});

test("after a second Ctrl-C, the guardian process finishes removing the containers", async (t) => {
  const cwd = scratch(t);
  const run = startRun(t, cwd, CHAOS);
  await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
  process.kill(-run.pid, "SIGINT");
  await awaitEvent(cwd, "the teardown", (event) => event.type === "stage.started" && event.stage === "tear down");
  // Signals within half a second count as one.
  await systemClock.sleep(600);
  process.kill(-run.pid, "SIGINT");
  assert.equal((await run.finished).code, 130);
  await nothingLeft(latestRun(cwd).split("/").at(-1) ?? "", 60_000);
});

for (const what of ["network", "container"] as const) {
  test(`a run leaves nothing behind if Ctrl-C arrives just after its first ${what} was created`, async (t) => {
    const cwd = scratch(t);
    const run = startRun(t, cwd, SMALL);
    const started = await awaitEvent(cwd, "the run", (event) => event.type === "run.started");
    assert.ok(started.type === "run.started");
    await firstInEngine(what, started.runId);
    process.kill(-run.pid, "SIGINT");
    const { code, stderr } = await run.finished;
    assert.equal(code, 130, stderr);
    assert.deepEqual(await thingsInEngine(started.runId), []);
    const report = readReport(latestRun(cwd));
    assert.equal(report.verdict, "interrupted");
    assert.equal(report.inventory.created, report.inventory.removed);
    assert.deepEqual(report.errors, []);
  });
}
