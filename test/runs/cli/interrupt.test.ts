import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { eventually } from "../../support/eventually.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { pause } from "../../support/pause.ts";
import { awaitEvent, latestRun, readEvents, readReport, scenario, scratch, start } from "../../support/program.ts";
import { timeOf } from "../../support/stopwatch.ts";

/** Signals within half a second count as one. */
const NEXT_MOMENT_MS = 600;

test(
  "Ctrl-C to the process group ends the run cleanly, even if a parent process also forwards the signal",
  MAIN_PATH,
  async (t) => {
    const cwd = scratch(t);
    const run = start(t, [scenario("chaos"), "--profile", "fast", "--seed", "interrupt"], { cwd, ownGroup: true });
    await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
    let said = "";
    run.child.stdout?.on("data", (text: string) => {
      said += text;
    });
    process.kill(-run.pid, "SIGINT");
    process.kill(run.pid, "SIGINT");
    let unheardAt = systemClock.now();
    await waitFor({
      clock: systemClock,
      what: "the run to hear the signal",
      timeoutMs: 60_000,
      intervalMs: 5,
      look: () => {
        if (said.includes("taking everything down")) return { done: true, value: undefined };
        unheardAt = systemClock.now();
        return { done: false, seen: said };
      },
    });
    // If this process stalled, another signal would count as a second Ctrl-C.
    if (systemClock.now() - unheardAt < NEXT_MOMENT_MS / 2) process.kill(run.pid, "SIGTERM");
    const { code, stderr } = await run.finished;
    assert.equal(code, 130, stderr);

    const folder = latestRun(cwd);
    const report = readReport(folder);
    assert.equal(report.verdict, "interrupted");
    assert.equal(report.inventory.created, report.inventory.removed);
    assert.deepEqual(report.errors, []);
    // This line shows an orderly teardown: a second Ctrl-C would have killed the guardian before it wrote the line.
    assert.match(readFileSync(join(folder, "guardian.log"), "utf8"), /removed: nothing is left\n$/);
    const events = readEvents(folder);
    assert.equal(events.at(-1)?.type, "run.ended");
    assert.deepEqual(
      events.filter((event) => event.type === "node.ended" && !event.expected),
      [],
    );
    const logs = readdirSync(join(folder, "logs"));
    for (const { name } of [{ name: "validator-0" }, { name: "executor-1" }]) {
      assert.ok(logs.includes(`${name}.log`));
      assert.ok(readFileSync(join(folder, "logs", `${name}.log`), "utf8").endsWith("\n"));
    }
    assert.deepEqual(markedProcesses(report.runId), []);
  },
);

test("SIGTERM ends the run with exit code 143", async (t) => {
  const cwd = scratch(t);
  const run = start(t, [scenario("smoke"), "--profile", "fast"], { cwd });
  await awaitEvent(cwd, "a started node", (event) => event.type === "node.started");
  process.kill(run.pid, "SIGTERM");
  const { code, stderr } = await run.finished;
  assert.equal(code, 143, stderr);
  assert.equal(readReport(latestRun(cwd)).verdict, "interrupted");
});

test("a second Ctrl-C kills the guardian process, and the run still counts as interrupted", async (t) => {
  const cwd = scratch(t);
  const run = start(t, [scenario("smoke"), "--profile", "fast"], { cwd });
  await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
  const runId = basename(latestRun(cwd));
  // A paused guardian doesn't answer the request to stop before the second signal arrives.
  await pause(guardianOf(runId));
  process.kill(run.pid, "SIGINT");
  const nodesGone = waitFor({
    clock: systemClock,
    what: "the nodes to be gone",
    timeoutMs: 60_000,
    intervalMs: 50,
    look: () => {
      const left = markedProcesses(runId);
      return left.length === 1 ? { done: true, value: undefined } : { done: false, seen: left.join("; ") };
    },
  });
  const [ms] = await Promise.all([timeOf(run.pid, nodesGone), nodesGone]);
  // A runner that asked its guardian first would wait 15 s for the answer.
  assert.ok(ms < 10_000, `the nodes were removed after ${Math.round(ms)} ms`);
  // The runner waits a second for the nodes' exit notices.
  await systemClock.sleep(2_000);
  process.kill(run.pid, "SIGINT");
  const { code, stdout } = await run.finished;
  assert.equal(code, 130, stdout);
  assert.match(stdout, /^INTERRUPTED {2}smoke/m);
  const { verdict, errors } = readReport(latestRun(cwd));
  assert.deepEqual({ verdict, errors }, { verdict: "interrupted", errors: [] });
  assert.deepEqual(markedProcesses(runId), []);
});

test("a second Ctrl-C ends a run with --keep while it hands its nodes to the guardian process", async (t) => {
  const cwd = scratch(t);
  const run = start(t, [scenario("smoke"), "--profile", "fast", "--keep"], { cwd });
  await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
  const runId = basename(latestRun(cwd));
  await pause(guardianOf(runId));
  process.kill(run.pid, "SIGINT");
  await awaitEvent(cwd, "the end of the drive", (event) => event.type === "stage.ended" && event.stage === "drive");
  await systemClock.sleep(NEXT_MOMENT_MS);
  // Wait until the runner is idle. While it still waits for a CPU, it would treat the second signal as a duplicate of
  // the first.
  await eventually("the runner to sleep", () =>
    assert.match(execFileSync("ps", ["-o", "stat=", "-p", `${run.pid}`], { encoding: "utf8" }), /^\s*S/),
  );
  process.kill(run.pid, "SIGINT");
  const { code, stdout } = await run.finished;
  assert.equal(code, 130, stdout);
  const { verdict, errors, kept } = readReport(latestRun(cwd));
  assert.deepEqual({ verdict, errors, kept }, { verdict: "interrupted", errors: [], kept: false });
  assert.deepEqual(markedProcesses(runId), []);
});

function guardianOf(runId: string): number {
  return Number.parseInt(markedProcesses(runId).find((line) => line.includes(" guardian --log ")) ?? "", 10);
}
