import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import process from "node:process";
import test, { after, before } from "node:test";
import { waitFor } from "../../../../lib/core/wait.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { processesOf, signalProcess, sweepProcesses } from "../../../../lib/host/processes/processes.ts";
import { cleanRun, listRuns } from "../../../../lib/host/processes/runs.ts";
import {
  ended,
  guardianLog,
  type Lab,
  nothingLeft,
  openLab,
  printed,
  type Runner,
  ranCleanUp,
  startRunner,
} from "../../../process/host/guardian/harness.ts";
import { eventually } from "../../../support/eventually.ts";
import { pause } from "../../../support/pause.ts";

let lab: Lab;
before(() => {
  lab = openLab();
});
after(() => lab.dispose());

const runOf = ({ runId }: Runner) => listRuns().find((run) => run.runId === runId);

/**
 * Returns the nodes' names and pids in order. The pids change with every start. Omits the nodes' children, since they
 * start later. Also omits a new guardian or its backup process, which looks like a node without a name during its
 * `exec`.
 */
function nodesOf({ runId }: Runner): string[] {
  const nodes = processesOf(runId).filter(({ role, node }) => role === "node" && node !== undefined);
  return nodes
    .filter(({ parent }) => !nodes.some(({ pid }) => pid === parent))
    .map(({ node, pid }) => `${node}:${pid}`)
    .sort();
}

/** Waits until the guardian has noticed that its runner exited. */
async function held(runner: Runner): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `the guardian of ${runner.runId} to hold its nodes`,
    timeoutMs: 20_000,
    intervalMs: 20,
    look: () => {
      const log = guardianLog(runner);
      return log.includes("holding its nodes until SIGTERM")
        ? { done: true, value: undefined }
        : { done: false, seen: log };
    },
  });
}

/** Waits until the guardian knows that its three nodes have ended. */
async function nodesEnded(runner: Runner): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `the guardian of ${runner.runId} to see its nodes end`,
    timeoutMs: 20_000,
    intervalMs: 20,
    look: () => {
      const log = guardianLog(runner);
      const ends = log.match(/^\S+ node-\d \(pid \d+\) ended: /gm) ?? [];
      return ends.length === 3 ? { done: true, value: undefined } : { done: false, seen: log };
    },
  });
}

test("clean removes the leftovers when the guardian process and its backup are killed together", async (t) => {
  for (let i = 0; i < 5; i++) {
    await t.test(`clean removes the leftovers of a killed guardian and deputy (attempt ${i + 1})`, async () => {
      const runner = startRunner(lab, "hold");
      await printed(runner, "booted");
      const running = runOf(runner);
      assert.equal(running?.state, "running");
      assert.equal(running.runner?.pid, runner.process.pid);
      const deputy = running.processes.find(({ role }) => role === "deputy");
      assert.ok(deputy && signalProcess(deputy, "SIGKILL"));
      assert.ok(running.guardian && signalProcess(running.guardian, "SIGKILL"));
      await printed(runner, "NR-HOST-GUARDIAN-DIED");
      await ended(runner);

      const leftover = runOf(runner);
      assert.equal(leftover?.state, "leftover");
      const names = new Set(leftover.processes.map(({ node }) => node));
      assert.deepEqual(names, new Set(["node-0", "node-1", "node-2"]));

      const sweep = await cleanRun({ runId: runner.runId, clock: systemClock });
      assert.deepEqual(sweep.left, []);
      // There may be more processes by now, since the nodes' shells are still starting their children.
      const removed = new Set(sweep.removed.map(({ pid }) => pid));
      for (const { pid } of leftover.processes) assert.ok(removed.has(pid));
      assert.equal(runOf(runner), undefined);
    });
  }
});

test("nothing is left when a runner and its guardian are killed together", async (t) => {
  for (let i = 0; i < 5; i++) {
    await t.test(`killing a runner and its guardian leaves nothing behind (attempt ${i + 1})`, async () => {
      const runner = startRunner(lab, "hold");
      await printed(runner, "booted");
      const guardian = runOf(runner)?.guardian;
      assert.ok(guardian);
      process.kill(guardian.pid, "SIGKILL");
      runner.process.kill("SIGKILL");
      await ended(runner);
      await nothingLeft(runner);
    });
  }
});

test("a killed guardian is replaced by a new one, which waits for the runner to exit", async () => {
  const runner = startRunner(lab, "outlive");
  await printed(runner, "booted");
  const guardian = runOf(runner)?.guardian;
  assert.ok(guardian && signalProcess(guardian, "SIGKILL"));
  await printed(runner, "NR-HOST-GUARDIAN-DIED");
  const before = nodesOf(runner);
  const successor = await waitFor({
    clock: systemClock,
    what: "the successor",
    timeoutMs: 30_000,
    intervalMs: 20,
    look: () => {
      const found = runOf(runner)?.guardian;
      return found ? { done: true, value: found } : { done: false, seen: "none" };
    },
  });
  assert.notEqual(successor.pid, guardian.pid);
  assert.equal(runOf(runner)?.state, "running");
  assert.deepEqual(nodesOf(runner), before);
  runner.process.kill("SIGKILL");
  await nothingLeft(runner);
  assert.ok(ranCleanUp(runner), "the deputy passes the clean-up command to the new guardian");
});

test("clean removes a run whose runner is gone and whose guardian is paused", async () => {
  const runner = startRunner(lab, "hold");
  await printed(runner, "booted");
  const guardian = runOf(runner)?.guardian;
  assert.ok(guardian);
  await pause(guardian.pid);
  runner.process.kill("SIGKILL");
  await ended(runner);
  assert.equal(runOf(runner)?.state, "leftover");

  const sweep = await cleanRun({ runId: runner.runId, clock: systemClock });
  assert.deepEqual(sweep.left, []);
  await nothingLeft(runner);
});

test("stopping the guardian process removes all of a run's processes and lists them", async () => {
  const runner = startRunner(lab, "stop");
  await ended(runner);
  const report = JSON.parse(runner.printed().split("\n")[1] ?? "");
  assert.deepEqual(report.left, []);
  const names = new Set<string>(report.removed.map(({ name }: { name: string }) => name));
  assert.deepEqual(names, new Set(["node-0", "node-1", "node-2"]));
  assert.deepEqual(processesOf(runner.runId), []);
  assert.equal(ranCleanUp(runner), false, "a runner that stops its guardian has already cleaned up");
  assert.match(guardianLog(runner), /told to stop: removing 3 nodes[^]*removed: nothing is left\n$/);
});

test("Ctrl-C to the runner's process group reaches neither guardian nor nodes", async () => {
  const runner = startRunner(lab, "hold", { detached: true });
  await printed(runner, "booted");
  const before = nodesOf(runner);
  assert.equal(before.length, 3);
  // A terminal sends the signal to every member of the foreground group.
  process.kill(-(runner.process.pid ?? 0), "SIGINT");
  await ended(runner);
  await nothingLeft(runner);
  const log = guardianLog(runner);
  assert.match(log, /runner gone/);
  assert.doesNotMatch(log, /SIGINT/);
  // The guardian stopped all three nodes after it noticed that the runner was gone.
  assert.doesNotMatch(log.slice(0, log.indexOf("runner gone")), /ended/);
});

test("the guardian process removes a node that is being created when the runner dies", async () => {
  const runner = startRunner(lab, "create-in-flight");
  await ended(runner);
  assert.equal(runner.process.signalCode, "SIGKILL");
  await nothingLeft(runner);
  assert.match(guardianLog(runner), /runner gone/);
});

test("the guardian exits if its runner dies before the first node starts", async () => {
  const runner = startRunner(lab, "die-before-nodes");
  await ended(runner);
  await nothingLeft(runner);
  assert.match(guardianLog(runner), /runner gone: removing 0 nodes/);
});

test("the guardian process removes the children of a node that had ended before its runner died", async () => {
  const runner = startRunner(lab, "hold");
  await printed(runner, "booted");
  const processes = () => processesOf(runner.runId).filter(({ node }) => node === "node-0");
  const sleeps = () => processes().filter(({ command }) => command.startsWith("sleep "));
  await eventually("the children of node-0", () => assert.equal(sleeps().length, 3));
  process.kill(Number(nodesOf(runner)[0]?.split(":")[1]), "SIGKILL");
  await eventually("the end of node-0", () => assert.match(guardianLog(runner), /node-0 \(pid \d+\) ended/));
  assert.notDeepEqual(sleeps(), []);
  runner.process.kill("SIGKILL");
  await nothingLeft(runner);
});

test("two simultaneous runs don't affect each other", async () => {
  const [one, two] = [startRunner(lab, "hold"), startRunner(lab, "hold")];
  await Promise.all([printed(one, "booted"), printed(two, "booted")]);
  const before = nodesOf(two);
  one.process.kill("SIGKILL");
  await nothingLeft(one);
  assert.deepEqual(nodesOf(two), before);
  assert.deepEqual([ranCleanUp(one), ranCleanUp(two)], [true, false]);
  two.process.kill("SIGKILL");
  await nothingLeft(two);
});

test("a run with --keep outlives its runner until its guardian process is stopped", async () => {
  const runner = startRunner(lab, "keep");
  await ended(runner);
  await held(runner);
  const run = runOf(runner);
  assert.equal(run?.state, "kept");
  assert.equal(run?.runner, null);
  assert.equal(nodesOf(runner).length, 3);
  assert.equal(ranCleanUp(runner), false);

  const sweep = await cleanRun({ runId: runner.runId, clock: systemClock });
  assert.deepEqual(sweep.left, []);
  await nothingLeft(runner);
  assert.match(guardianLog(runner), /terminated: removing \d nodes[^]*removed: nothing is left\n$/);
  assert.ok(ranCleanUp(runner));
  assert.equal(readFileSync(`${runner.folder}/logs/node-0.log`, "utf8"), "");
});

test("a run with --keep stays up even without live processes, since its nodes may be containers", async () => {
  const runner = startRunner(lab, "keep");
  await ended(runner);
  await held(runner);
  const isGuardian = ({ role }: { readonly role: string }) => role === "guardian";
  await sweepProcesses({ runId: runner.runId, clock: systemClock, except: isGuardian });
  await nodesEnded(runner);
  // Wait long enough to catch a guardian that exits because its event loop is empty.
  await systemClock.sleep(300);
  const guardian = processesOf(runner.runId).find(isGuardian);
  assert.ok(guardian && signalProcess(guardian, "SIGTERM"));
  await nothingLeft(runner);
  assert.match(guardianLog(runner), /terminated: removing 0 nodes[^]*removed: nothing is left\n$/);
  assert.ok(ranCleanUp(runner));
});
