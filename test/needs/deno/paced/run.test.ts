import assert from "node:assert/strict";
import { readdirSync, readFileSync, readlinkSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { killGuardianFirst, killRunner } from "../../../paced/kill-series.ts";
import { markedProcesses } from "../../../support/chain-fixture.ts";
import { denoAlone, UNDER_DENO } from "../../../support/deno.ts";
import {
  awaitEvent,
  latestRun,
  nomosRun,
  readEvents,
  readReport,
  scenario,
  scratch,
  start,
} from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";

/** Flags for a very short run. The stage `settle` adds 54 slots, which are enough to judge liveness. */
const BRIEFLY = ["--profile", "fast", "--duration", "2s"];

/** Returns options that start the program under Deno in its own folder. */
function lab(t: TestContext, cwd = scratch(t)) {
  return { cwd, env: denoAlone(cwd), program: UNDER_DENO };
}

test("the smoke scenario passes and can be rechecked with only Deno on the PATH", (t) =>
  undisturbed(t, async (cwd) => {
    const options = lab(t, cwd);
    const run = start(t, ["run", scenario("smoke"), ...BRIEFLY, "--reporter", "plain"], options);
    const programs = new Map<string, string>();
    const enough = new AbortController();
    const looks = lookOften(run.pid, programs, enough.signal);
    const { code, stdout, stderr } = await run.finished;
    enough.abort();
    await looks;
    assert.equal(code, 0, `${stdout}\n${stderr}`);

    const report = readReport(latestRun(options.cwd));
    assert.equal(report.verdict, "passed");
    assert.equal(report.inventory.created, report.inventory.removed);
    // A shell tags each node's process as part of the run, and then execs Deno.
    const others = [...programs.values()].filter((program) => program !== realpathSync("/bin/sh"));
    assert.deepEqual(new Set(others), new Set([realpathSync(UNDER_DENO[0])]));
    // The runner, its guardian and three nodes.
    assert.ok(programs.size >= 5, [...programs.keys()].join());
    assert.deepEqual(markedProcesses(report.runId), []);

    const again = await nomosRun(t, ["recheck", "latest"], options);
    assert.equal(again.code, 0, again.stderr);
    assert.match(again.stdout, /the verdict is unchanged: passed/);
  }));

test("under Deno, a killed run leaves nothing behind, and clean removes a run whose guardian was killed", async (t) => {
  const { env, program } = lab(t);
  for (let n = 0; n < 3; n++)
    await t.test(`killing the runner leaves nothing behind (attempt ${n + 1})`, (inner) =>
      killRunner(inner, n, { env, program }),
    );
  await t.test("clean removes a run whose guardian was killed", (inner) =>
    killGuardianFirst(inner, 0, { env, program }),
  );
});

test("Ctrl-C to the process group ends the run cleanly", async (t) => {
  const options = lab(t);
  const run = start(t, [scenario("chaos"), "--profile", "fast", "--seed", "interrupt"], { ...options, ownGroup: true });
  await awaitEvent(options.cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
  process.kill(-run.pid, "SIGINT");
  const { code, stderr } = await run.finished;
  assert.equal(code, 130, stderr);
  const folder = latestRun(options.cwd);
  const report = readReport(folder);
  assert.equal(report.verdict, "interrupted");
  assert.equal(report.inventory.created, report.inventory.removed);
  assert.deepEqual(report.errors, []);
  assert.equal(readEvents(folder).at(-1)?.type, "run.ended");
  assert.deepEqual(markedProcesses(report.runId), []);
});

test("`up` leaves a network running, `ps` lists it and `down` removes it", async (t) => {
  const options = lab(t);
  const up = await nomosRun(t, ["up", scenario("smoke"), "--profile", "fast"], options);
  assert.equal(up.code, 0, up.stderr);
  const { runId } = readReport(latestRun(options.cwd));
  assert.match((await nomosRun(t, ["ps"], options)).stdout, new RegExp(`^${runId} .*kept`, "m"));
  const down = await nomosRun(t, ["down", "latest"], options);
  assert.equal(down.code, 0, down.stderr);
  assert.deepEqual(markedProcesses(runId), []);
});

test("tasks can run shell commands with zx under Deno", async (t) => {
  const { cwd, env, program } = lab(t);
  writeFileSync(
    join(cwd, "nomos.tasks.ts"),
    `import { writeFileSync } from "node:fs";
import { task } from "nomos-run";
export const hello = task("hello", {
  description: "greets",
  run: async ({ $ }) => { writeFileSync("greeting", (await $\`echo hello \${"two  words"} $((1 + 2))\`).stdout); },
});
`,
  );
  // The shell is found in its usual place, and `echo` is built into it.
  const { code, stdout, stderr } = await nomosRun(t, ["task", "hello"], { cwd, env, program });
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  assert.equal(readFileSync(join(cwd, "greeting"), "utf8"), "hello two  words 3\n");
  const doctor = await nomosRun(t, ["doctor", "local"], { cwd, env, program });
  assert.equal(doctor.code, 0, doctor.stdout + doctor.stderr);
  assert.match(doctor.stdout, /^local {2}can run$/m);
});

/** Collects the programs of a process and its descendants, by pid. */
async function lookOften(root: number, programs: Map<string, string>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const family = new Set([root]);
    // A parent's pid may be higher than its child's, so repeat until a pass adds nothing.
    for (let before = 0; before < family.size; ) {
      before = family.size;
      for (const [pid, parent] of parents()) if (family.has(parent)) family.add(pid);
    }
    for (const pid of family) {
      try {
        programs.set(String(pid), readlinkSync(`/proc/${pid}/exe`));
      } catch {
        // The process has exited since /proc was listed.
      }
    }
    await systemClock.sleep(100, signal).catch(() => undefined);
  }
}

function parents(): Map<number, number> {
  const found = new Map<number, number>();
  for (const name of readdirSync("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    try {
      const stat = readFileSync(`/proc/${name}/stat`, "latin1");
      found.set(Number(name), Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1]));
    } catch {
      // The process has exited since /proc was listed.
    }
  }
  return found;
}
