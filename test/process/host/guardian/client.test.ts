import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { after, before, type TestContext } from "node:test";
import { CodedError } from "../../../../lib/core/errors.ts";
import { waitFor, withDeadline } from "../../../../lib/core/wait.ts";
import { type Guardian, startGuardian } from "../../../../lib/host/guardian/client.ts";
import { systemClock, wallNow } from "../../../../lib/host/machine/system-clock.ts";
import { lookAt, processesOf, signalProcess } from "../../../../lib/host/processes/processes.ts";
import { newRunId } from "../../../../lib/host/run-folder/run-folder.ts";
import { selfCommand } from "../../../../lib/host/runtime/self.ts";
import { cutNote, MOST_LOG_BYTES } from "../../../../lib/model/logs/log-limit.ts";
import { eventually } from "../../../support/eventually.ts";
import { SLOW } from "../../../support/marks.ts";
import { pause } from "../../../support/pause.ts";

const runId = `test-client-${process.pid}`;
let folder: string;
let guardian: Guardian;

before(async () => {
  folder = mkdtempSync(join(tmpdir(), "nomos-run-client-"));
  guardian = await startGuardian({ runId, clock: systemClock, logFile: join(folder, "guardian.log"), cwd: folder });
});
after(async () => {
  await guardian.stop();
  assert.deepEqual(processesOf(runId), []);
  rmSync(folder, { recursive: true, force: true });
});

const spec = (name: string, script: string) => ({
  name,
  command: "/bin/sh",
  args: ["-c", script],
  cwd: folder,
  env: { PATH: "/usr/bin:/bin", MINE: "set" },
  logFile: join(folder, `${name}.log`),
});

test("the guardian process reports a node's exit code, logs its output, and passes it no inherited environment", async () => {
  const node = await guardian.spawn(spec("leaver", "env | sort; exit 7"));
  const exit = await node.exited;
  assert.deepEqual({ ...exit, wallMs: 0 }, { pid: node.pid, code: 7, signal: null, wallMs: 0 });
  assert.ok(Math.abs(exit.wallMs - wallNow()) < 10_000);
  const variables = readFileSync(join(folder, "leaver.log"), "utf8").split("\n");
  const names = variables.map((line) => line.split("=")[0]).filter((name) => name && name !== "_");
  assert.deepEqual(names, [
    "MINE",
    "NOMOS_RUN_ID",
    "NOMOS_RUN_NODE",
    "NOMOS_RUN_ROLE",
    "NOMOS_RUN_RUNNER",
    "PATH",
    "PWD",
  ]);
  assert.equal(await guardian.signal(node.pid, "SIGTERM"), false);
});

test("the guardian process reports a node that exits immediately, and appends to its log on the second start", async () => {
  for (let i = 0; i < 2; i++) assert.equal((await (await guardian.spawn(spec("brief", "echo hello"))).exited).code, 0);
  assert.equal(readFileSync(join(folder, "brief.log"), "utf8"), "hello\nhello\n");
});

test("the guardian process pauses, resumes and kills a node with signals", async () => {
  const node = await guardian.spawn(spec("sleeper", "exec sleep 600"));
  const pausedIs = (wanted: boolean) =>
    waitFor({
      clock: systemClock,
      what: `paused to be ${wanted}`,
      timeoutMs: 20_000,
      intervalMs: 5,
      look: () => {
        const seen = lookAt(node);
        return seen?.paused === wanted ? { done: true, value: undefined } : { done: false, seen: JSON.stringify(seen) };
      },
    });
  assert.equal(await guardian.signal(node.pid, "SIGSTOP"), true);
  await pausedIs(true);
  assert.equal(await guardian.signal(node.pid, "SIGCONT"), true);
  await pausedIs(false);
  assert.equal(await guardian.signal(node.pid, "SIGKILL"), true);
  assert.equal((await node.exited).signal, "SIGKILL");
  assert.equal(lookAt(node), null);
});

test("the guardian process signals only processes that it started", async () => {
  assert.equal(await guardian.signal(process.pid, "SIGKILL"), false);
});

test("the runner reports a coded error with the reason when a node can't be started", async () => {
  const cases = [
    {
      change: { command: "/no/such/program" },
      message: "could not start broken: spawn /no/such/program ENOENT",
      hint: "Check that this path exists.",
    },
    {
      change: { command: join(folder, "guardian.log") },
      message: `could not start broken: spawn ${folder}/guardian.log EACCES`,
      hint: `Check that ${folder}/guardian.log is executable.`,
    },
    {
      change: { cwd: "/no/such/folder" },
      message: "could not start broken: the working directory /no/such/folder doesn't exist",
      hint: "Check that this path exists.",
    },
    {
      change: { logFile: "/no/such/folder/log" },
      message: "could not start broken: ENOENT: no such file or directory, open '/no/such/folder/log'",
      hint: "Check that this path exists.",
    },
  ];
  for (const { change, message, hint } of cases) {
    await assert.rejects(guardian.spawn({ ...spec("broken", ":"), ...change }), (error) => {
      assert.ok(error instanceof CodedError);
      assert.deepEqual(
        { code: error.code, message: error.message, hint: error.hint },
        { code: "NR-HOST-SPAWN", message, hint },
      );
      return true;
    });
  }
});

/** Starts a guardian for a separate run. Calling `hurry` makes its generous timeouts expire quickly. */
async function hurriedGuardian(t: TestContext, name: string) {
  let hurried = false;
  const id = newRunId(wallNow());
  const own = await startGuardian({
    runId: id,
    clock: { ...systemClock, sleep: (ms, signal) => systemClock.sleep(hurried ? ms / 50 : ms, signal) },
    logFile: join(folder, `${name}.log`),
    cwd: folder,
  });
  // Ignore this error: the test has already reported the underlying failure.
  t.after(() => own.stop().catch(() => undefined));
  const hurry = (value: boolean) => {
    hurried = value;
  };
  return { id, own, hurry };
}

test("the runner kills a guardian process that doesn't answer a stop request", async (t) => {
  const { own: paused, hurry } = await hurriedGuardian(t, "paused");
  await pause(paused.pid);
  hurry(true);
  await assert.rejects(paused.stop(), { code: "NR-CORE-DEADLINE" });
  assert.equal(lookAt(paused), null);
});

test("the guardian process reports a process that starts after its caller stopped waiting", SLOW, async (t) => {
  const { id, own: late, hurry } = await hurriedGuardian(t, "late");
  const started: string[] = [];
  const listen = (name: string) => ({
    started: ({ pid, startTicks }: { pid: number; startTicks: number }) => started.push(`${name} ${pid}@${startTicks}`),
  });
  const inFixture = () =>
    processesOf(id).flatMap(({ node, pid, startTicks }) => (node ? [`${node} ${pid}@${startTicks}`] : []));
  const awaitStarts = (count: number) =>
    waitFor({
      clock: systemClock,
      what: `${count} starts`,
      timeoutMs: 20_000,
      intervalMs: 5,
      look: () => (started.length === count ? { done: true, value: undefined } : { done: false, seen: started.join() }),
    });
  await pause(late.pid);
  hurry(true);
  const spawns = ["one", "two"].map((name) => late.spawn(spec(name, "exec sleep 600"), listen(name)));
  for (const { status } of await Promise.allSettled(spawns)) assert.equal(status, "rejected");
  assert.deepEqual(started, []);
  hurry(false);
  process.kill(late.pid, "SIGCONT");
  await awaitStarts(2);
  // Retry, because during its `exec` a process has no environment from which its node's name could be read.
  await eventually("both processes", () => assert.deepEqual(new Set(started), new Set(inFixture())));
  assert.deepEqual((await late.stop()).left, []);
  assert.deepEqual(processesOf(id), []);
});

const LOG_FLOOD = `i=0; while [ $i -lt 11 ]; do head -c 10000000 /dev/zero | tr '\\0' '\\n'; i=$((i + 1)); done; echo last`;

test(
  "the guardian process truncates a log that grows too long, reports that once, and keeps the last line",
  SLOW,
  async () => {
    const log = join(folder, "chatty.log");
    let cuts = 0;
    const node = await guardian.spawn(spec("chatty", `${LOG_FLOOD}; exec sleep 600`), {
      started: () => undefined,
      logCut: () => cuts++,
    });
    await waitFor({
      clock: systemClock,
      what: "the whole log to be written and cut",
      timeoutMs: 60_000,
      intervalMs: 100,
      look: () => {
        const { size } = statSync(log);
        if (cuts === 0 || size >= MOST_LOG_BYTES / 2) return { done: false, seen: `${cuts} cuts, ${size} bytes` };
        const text = readFileSync(log, "latin1");
        return text.startsWith(cutNote()) && text.endsWith("\nlast\n")
          ? { done: true, value: undefined }
          : { done: false, seen: `${text.slice(0, 100)} ... ${text.slice(-10)}` };
      },
    });
    await guardian.signal(node.pid, "SIGKILL");
    await node.exited;
    assert.equal(cuts, 1);
  },
);

test("the runner reports a coded error when the guardian process can't start", async () => {
  await assert.rejects(
    startGuardian({
      runId: `${runId}-broken`,
      clock: systemClock,
      logFile: join(folder, "broken.log"),
      cwd: folder,
      self: () => ({ command: "/bin/sh", args: ["-c", "exit 4"] }),
    }),
    (error) => {
      assert.ok(error instanceof CodedError);
      assert.equal(error.code, "NR-HOST-GUARDIAN-START");
      assert.equal(error.message, `the guardian did not start: the guardian of run ${runId}-broken ended: code 4`);
      return true;
    },
  );
});

test(
  "the runner kills a guardian process that finishes cleaning up but then hangs instead of exiting",
  SLOW,
  async (t) => {
    const hang =
      'data:text/javascript,process.on("exit", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0))';
    const hanging = await startGuardian({
      runId: `${runId}-hanging`,
      clock: systemClock,
      logFile: join(folder, "hanging.log"),
      cwd: folder,
      self: (args) => ({ command: process.execPath, args: ["--import", hang, ...selfCommand(args).args] }),
    });
    t.after(() => signalProcess(hanging, "SIGKILL"));
    const { left } = await withDeadline({ clock: systemClock, what: "the guardian's end", timeoutMs: 30_000 }, () =>
      hanging.stop(),
    );
    assert.deepEqual([left, lookAt(hanging)], [[], null]);
  },
);
