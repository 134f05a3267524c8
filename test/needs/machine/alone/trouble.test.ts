import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import test, { type TestContext } from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { markedProcesses } from "../../../support/chain-fixture.ts";
import { awaitEvent, EXECUTABLE, latestRun, readReport, scenario, scratch, start } from "../../../support/program.ts";
import { ownClock } from "../own-clock.ts";

const fast = (name: string) => [scenario(name), "--profile", "fast", "--seed", "machine"];

/** Starts the program in a new mount namespace, after running this shell code there. */
function startAfter(t: TestContext, cwd: string, shell: string, args = fast("smoke")) {
  const program = ["unshare", "--mount", "/bin/bash", "-ec", `${shell}; exec "$@"`, "bash", EXECUTABLE] as const;
  return start(t, args, { cwd, program });
}

const MIB = 1024 ** 2;

const driving = (cwd: string) =>
  awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive", 120_000);

/** Creates a cgroup (v1 or v2) with a high CPU weight, and removes it after the test. */
function controlGroup(t: TestContext, controller: "cpu" | "memory"): string {
  const first = `/sys/fs/cgroup/${controller}`;
  const folder = join(existsSync(first) ? first : "/sys/fs/cgroup", `nomos-run-test-${randomUUID()}`);
  mkdirSync(folder);
  t.after(() => rmdirSync(folder));
  for (const [file, weight] of [
    ["cpu.weight", "2000"],
    ["cpu.shares", "20480"],
  ] as const) {
    if (existsSync(join(folder, file))) writeFileSync(join(folder, file), weight);
  }
  return folder;
}

function setQuota(group: string, processors: number): void {
  const quota = `${processors * 100_000}`;
  if (existsSync(join(group, "cpu.max"))) writeFileSync(join(group, "cpu.max"), `${quota} 100000`);
  else writeFileSync(join(group, "cpu.cfs_quota_us"), quota);
}

function setMostMemory(group: string, bytes: number): void {
  const file = ["memory.max", "memory.limit_in_bytes"].map((name) => join(group, name)).find(existsSync);
  assert.ok(file, "memory can't be limited here");
  writeFileSync(file, String(bytes));
}

test("problems of the host machine are not blamed on the nodes under test", { concurrency: true }, async (t) => {
  await Promise.all([
    t.test("a run is inconclusive after the machine froze, and says for how long", async (t) => {
      const cwd = scratch(t);
      const run = start(t, fast("smoke"), { cwd });
      await driving(cwd);
      const all = markedProcesses(basename(latestRun(cwd))).map((line) => Number.parseInt(line, 10));
      const began = systemClock.now();
      for (const pid of [run.pid, ...all]) process.kill(pid, "SIGSTOP");
      await systemClock.sleep(5_000);
      for (const pid of [...all, run.pid]) process.kill(pid, "SIGCONT");
      const most = systemClock.now() - began;
      const { code, stdout } = await run.finished;
      assert.equal(code, 2, stdout);
      const { why } = readReport(latestRun(cwd));
      const [, told = ""] = /^this machine stalled (.*?)(;|$)/.exec(why) ?? [];
      const stood = Array.from(told.matchAll(/\b(\d+(?:\.\d+)?)s/g), ([, seconds]) => 1_000 * Number(seconds));
      assert.ok(
        stood.some((ms) => ms >= 4_500 && ms < most + 1_000),
        `${why}; the actual stall lasted ${Math.round(most)} ms`,
      );
    }),

    t.test("a run is inconclusive after the clock jumped, and says by how much", async (t) => {
      const cwd = scratch(t);
      const clock = ownClock(cwd);
      const run = start(t, fast("smoke"), { cwd, program: [...clock.program, EXECUTABLE] });
      await driving(cwd);
      clock.set(-20);
      const { code, stdout, stderr } = await run.finished;
      assert.equal(code, 2, stdout + stderr);
      assert.match(readReport(latestRun(cwd)).why, /(^|; )this machine's clock was set back by (19\.9|20(\.1)?)s/);
    }),

    t.test("a run is inconclusive under a tight CPU quota, and reports the quota", async (t) => {
      const cwd = scratch(t);
      const group = controlGroup(t, "cpu");
      const run = startAfter(t, cwd, `echo $$ > ${group}/cgroup.procs`, fast("transactions"));
      await driving(cwd);
      setQuota(group, 0.02);
      await systemClock.sleep(8_000);
      setQuota(group, 1.5);
      const { code, stdout } = await run.finished;
      assert.equal(code, 2, stdout);
      assert.match(
        readReport(latestRun(cwd)).why,
        /the nodes had too little CPU time: .* waited \d+ % .* a quota of 1\.5 CPUs throttled the run for/,
      );
      const { reasons } = JSON.parse((await start(t, ["why", "latest", "--json"], { cwd }).finished).stdout);
      assert.match(reasons[0].culprits.join(), /the nodes had too little CPU time/);
    }),

    t.test("a run ends with an error when the machine runs out of memory", async (t) => {
      const cwd = scratch(t);
      const group = controlGroup(t, "memory");
      setMostMemory(group, 500 * MIB);
      // Exhausting the memory can take a while.
      const run = startAfter(t, cwd, `echo $$ > ${group}/cgroup.procs`, [...fast("smoke"), "--duration", "5m"]);
      await driving(cwd);
      // Another program uses more and more memory.
      const greedy = `echo $$ > ${group}/cgroup.procs;
        (head -c ${320 * MIB} /dev/zero; while sleep 0.05; do head -c ${20 * MIB} /dev/zero; done) | tail -n 1`;
      const other = start(t, [], { cwd, ownGroup: true, program: ["/bin/bash", "-c", greedy] });
      try {
        await awaitEvent(cwd, "the end of a node", (event) => event.type === "node.ended");
      } finally {
        process.kill(-other.pid, "SIGKILL");
        await other.finished;
      }
      const { code, stdout } = await run.finished;
      assert.equal(code, 3, stdout);
      assert.match(stdout, /error NR-RUN-MEMORY in \w+: the machine ran out of memory, and the system killed/);
    }),

    t.test("a run ends with an error and a report when the disk fills up, even during startup", async (t) => {
      for (const moment of ["drive", "deploy"]) {
        const cwd = scratch(t);
        const small = join(cwd, "small");
        mkdirSync(small);
        execFileSync("mount", ["-t", "tmpfs", "-o", "size=8m", "tmpfs", small]);
        try {
          await fullDisk(t, small, moment);
        } finally {
          execFileSync("umount", ["--lazy", small]);
        }
      }
    }),
  ]);
});

async function fullDisk(t: TestContext, small: string, moment: string): Promise<void> {
  const run = start(t, fast("smoke"), { cwd: small });
  await awaitEvent(small, moment, (event) => event.type === "stage.started" && event.stage === moment);
  const others = join(small, "others");
  assert.throws(() => {
    for (;;) appendFileSync(others, Buffer.alloc(64 * 1024));
  }, /ENOSPC/);
  const { code, stdout } = await run.finished;
  assert.equal(code, 3, stdout);
  const { verdict, errors, inventory } = readReport(latestRun(small));
  assert.equal(verdict, "error");
  assert.deepEqual([...new Set(errors.map((error) => error.code))], ["NR-HOST-DISK-FULL"]);
  assert.equal(inventory.created, inventory.removed);
}
