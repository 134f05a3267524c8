import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import test, { after } from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { attempt } from "../../../lib/host/files/attempt.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { processTable, procTable, psTable } from "../../../lib/host/processes/process-table.ts";
import { identify, lookAt, processesOf, signalProcess, sweepProcesses } from "../../../lib/host/processes/processes.ts";
import { markVariables, readMarks } from "../../../lib/host/processes/run-marks.ts";
import { cleanRun, listRuns } from "../../../lib/host/processes/runs.ts";
import { eventually } from "../../support/eventually.ts";
import { timed } from "../../support/takes-less-than.ts";

const tables = process.platform === "linux" ? { proc: procTable, ps: psTable } : { ps: psTable };
const runs: string[] = [];
function newRun(): string {
  const runId = `test-processes-${process.pid}-${runs.length}`;
  runs.push(runId);
  return runId;
}
// A failed test leaves its processes running, which would keep this process alive.
after(() => Promise.all(runs.map((runId) => sweepProcesses({ runId, clock: systemClock }))));

function sleeper(runId: string, node: string, script = "exec sleep 600") {
  const child = spawn("/bin/sh", ["-c", script], {
    env: { PATH: "/usr/bin:/bin", ...markVariables({ runId, role: "node", node, runner: { pid: 1, startTicks: 2 } }) },
    stdio: "ignore",
    detached: true,
  });
  return child;
}

/**
 * Waits until the given number of a run's processes are sleeping. Just after it starts, a process can't yet be
 * recognised as part of the run.
 */
async function sleeps(runId: string, count: number): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `${count} processes of ${runId} to sleep`,
    timeoutMs: 30_000,
    intervalMs: 5,
    look: () => {
      const found = processesOf(runId).map(({ command }) => command);
      const sleeping = found.filter((command) => /^(\/bin\/)?sleep /.test(command)).length;
      return sleeping === count ? { done: true, value: undefined } : { done: false, seen: found.join("; ") };
    },
  });
}

test("a run's process markers survive a round trip through environment variables", () => {
  const marks = { runId: "r", role: "node", node: "validator-0", runner: { pid: 12, startTicks: 34 } } as const;
  const variables = Object.entries(markVariables(marks)).map(([name, value]) => `${name}=${value}`);
  assert.deepEqual(readMarks(["PATH=/bin", ...variables]), marks);
  assert.equal(readMarks(["PATH=/bin", "NOMOS_RUN_NODE=x"]), null);
  assert.equal(readMarks(["NOMOS_RUN_ID="]), null);
});

for (const [name, table] of Object.entries(tables)) {
  test(`${name}: finds marked processes with their names and commands`, async () => {
    const runId = newRun();
    const child = sleeper(runId, "validator-0");
    await sleeps(runId, 1);
    const found = processesOf(runId, table);
    assert.equal(found.length, 1);
    const [one] = found;
    assert.deepEqual(
      { ...one, startTicks: 0, command: "" },
      {
        pid: child.pid,
        parent: process.pid,
        paused: false,
        startTicks: 0,
        runId,
        role: "node",
        node: "validator-0",
        runner: { pid: 1, startTicks: 2 },
        command: "",
      },
    );
    assert.match(one?.command ?? "", /sleep 600$/);

    // The same pid with a different start time belongs to a different process.
    const identity = identify(child.pid ?? 0, table);
    assert.ok(identity);
    const reused = { ...identity, startTicks: identity.startTicks - 1 };
    assert.equal(lookAt(reused, table), null);
    assert.equal(signalProcess(reused, "SIGKILL", table), false);
    assert.ok(lookAt(identity, table), "the process that now has the pid was not signalled");

    assert.equal(signalProcess(identity, "SIGKILL", table), true);
    await once(child, "exit");
    assert.equal(signalProcess(identity, "SIGKILL", table), false);
    assert.deepEqual(processesOf(runId, table), []);
  });
}

test("ps: start times don't depend on the time zone", (t) => {
  const { TZ } = process.env;
  t.after(() => (TZ === undefined ? delete process.env["TZ"] : (process.env["TZ"] = TZ)));
  const started = Date.now() / 1_000 - process.uptime();
  for (const zone of ["UTC", "Asia/Tokyo", "America/St_Johns"]) {
    process.env["TZ"] = zone;
    const told = psTable.look(process.pid)?.startTicks ?? 0;
    assert.ok(Math.abs(told - started) < 600, `${zone}: ${told} instead of ${started}`);
  }
});

test("when processes are listed with ps, a process with a hidden environment belongs to the run of its parent or process group", async () => {
  const [runId, other] = [newRun(), newRun()];
  const hidden = "env -i /bin/sleep";
  const node = sleeper(runId, "a", `${hidden} 601 & (${hidden} 602 &); exec sleep 600`);
  // A guardian's tools stay in its process group, and its nodes get their own groups.
  const guardian = spawn("/bin/bash", ["-c", `${hidden} 604 & set -m; ${hidden} 605 & exec sleep 606`], {
    env: { PATH: "/usr/bin:/bin", ...markVariables({ runId: other, role: "guardian" }) },
    stdio: "ignore",
    detached: true,
  });
  const found = (id: string) =>
    processesOf(id, psTable)
      .map(({ role, node: name = "-", command }) => `${command.replace(/^\/bin\//, "")} ${role} ${name}`)
      .toSorted();
  const expected = [
    ...[600, 601, 602].map((seconds) => `sleep ${seconds} node a`),
    "sleep 605 node -",
    "sleep 606 guardian -",
  ].join("; ");
  try {
    await waitFor({
      clock: systemClock,
      what: expected,
      timeoutMs: 60_000,
      intervalMs: 50,
      look: () => {
        const seen = [...found(runId), ...found(other)].join("; ");
        return seen === expected ? { done: true, value: undefined } : { done: false, seen };
      },
    });
  } finally {
    for (const id of [runId, other]) {
      for (const each of processesOf(id, psTable)) signalProcess(each, "SIGKILL", psTable);
    }
    for (const { pid } of [node, guardian]) if (pid) attempt(() => process.kill(-pid, "SIGKILL"), ["ESRCH"]);
  }
});

test("cleanup kills all of a run's processes, including paused ones, and leaves other runs alone", async () => {
  const [mine, other] = [newRun(), newRun()];
  const children = [
    sleeper(mine, "a"),
    sleeper(mine, "b", "sleep 600 & exec setsid sleep 600"),
    sleeper(mine, "c", "kill -STOP $$"),
    sleeper(other, "a"),
  ];
  await Promise.all(children.map((child) => once(child, "spawn")));
  await Promise.all([sleeps(mine, 3), sleeps(other, 1)]);
  const sweep = await sweepProcesses({ runId: mine, clock: systemClock });
  assert.deepEqual(sweep.left, []);
  assert.ok(sweep.removed.length >= 3);
  assert.deepEqual(processesOf(mine), []);
  assert.equal(processesOf(other).length, 1);
  assert.equal((await cleanRun({ runId: other, clock: systemClock })).removed.length, 1);
});

test("cleanup lets processes exit during the grace period, then kills the rest", async () => {
  const runId = newRun();
  const polite = sleeper(runId, "polite", "trap 'exit 5' TERM; sleep 600 & wait");
  const stubborn = sleeper(runId, "stubborn", "trap '' TERM; sleep 600 & wait");
  const exits = [once(polite, "exit"), once(stubborn, "exit")];
  await Promise.all([once(polite, "spawn"), once(stubborn, "spawn")]);
  // Each shell starts its sleep after it has set its trap.
  await sleeps(runId, 2);
  const begun = systemClock.now();
  // Freeze the clock until the cooperative process has exited, so that a slow machine can't fail the test.
  const clock = { ...systemClock, now: () => (polite.exitCode === null ? begun : systemClock.now()) };
  const sweep = await sweepProcesses({ runId, clock, graceMs: 400 });
  assert.ok(systemClock.now() - begun >= 400);
  assert.deepEqual(sweep.left, []);
  assert.deepEqual(await Promise.all(exits), [
    [5, null],
    [null, "SIGKILL"],
  ]);
});

test("cleanup waits beyond the grace period for a command that a guardian has already started", async () => {
  const runId = newRun();
  const asRunner = Object.entries(markVariables({ runId, role: "runner" })).map(([name, value]) => `${name}=${value}`);
  const guardian = spawn("/bin/sh", ["-c", 'trap : TERM; env "$@" sleep 2; exit $?', "sh", ...asRunner], {
    env: { PATH: "/usr/bin:/bin", ...markVariables({ runId, role: "guardian" }) },
    stdio: "ignore",
  });
  const exit = once(guardian, "exit");
  await eventually("the command", async () =>
    assert.ok(guardian.exitCode !== null || processesOf(runId).some(({ command }) => command === "sleep 2")),
  );
  await cleanRun({ runId, clock: systemClock, graceMs: 100 });
  assert.deepEqual(await exit, [0, null]);
});

test("cleanup limits how often it rescans the process table while waiting for a process to exit", async () => {
  const runId = newRun();
  const child = sleeper(runId, "slow", "trap '' TERM; while :; do read -r _; done < /dev/zero");
  await once(child, "spawn");
  let searches = 0;
  const marked = () => {
    searches++;
    return processTable.marked();
  };
  const took = await timed(() =>
    sweepProcesses({ runId, clock: systemClock, graceMs: 1_000, table: { ...processTable, marked } }),
  );
  assert.ok(searches <= 5 + took / 200, `${searches} searches in ${took} ms`);
});

test("cleanup reports the processes that it couldn't kill", async () => {
  const runId = newRun();
  const child = sleeper(runId, "kept");
  await sleeps(runId, 1);
  const untouchable = { ...procTable, marked: () => procTable.marked().map((found) => ({ ...found, startTicks: -1 })) };
  const sweep = await sweepProcesses({ runId, clock: systemClock, timeoutMs: 60, table: untouchable });
  assert.deepEqual(
    sweep.left.map(({ pid, node }) => ({ pid, node })),
    [{ pid: child.pid, node: "kept" }],
  );
  await cleanRun({ runId, clock: systemClock });
});

test("nomos-run lists the runs on this machine, and distinguishes leftovers from active runs", async () => {
  const [left, running] = [newRun(), newRun()];
  const own = identify(process.pid);
  assert.ok(own);
  const orphan = sleeper(left, "validator-0");
  const held = spawn("/bin/sleep", ["600"], {
    env: markVariables({ runId: running, role: "node", node: "executor-0", runner: own }),
    stdio: "ignore",
  });
  await Promise.all([once(orphan, "spawn"), once(held, "spawn")]);
  await Promise.all([sleeps(left, 1), sleeps(running, 1)]);
  const states = new Map(listRuns().map((run) => [run.runId, run.state]));
  assert.equal(states.get(left), "leftover");
  assert.equal(states.get(running), "running");
  for (const runId of [left, running]) await cleanRun({ runId, clock: systemClock });
  assert.ok(!listRuns().some(({ runId }) => runId === left || runId === running));
});
