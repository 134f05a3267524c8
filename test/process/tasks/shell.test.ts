import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import fc from "fast-check";
import { CodedError } from "../../../lib/core/errors.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { identify, lookAt, signalProcess } from "../../../lib/host/processes/processes.ts";
import { commandError } from "../../../lib/host/programs/command-log.ts";
import { commandWords, quoteWord } from "../../../lib/host/programs/command-words.ts";
import { openShell } from "../../../lib/host/programs/shell.ts";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { until } from "./support/program.ts";

const clock = systemClock;
const signal = new AbortController().signal;

test("a task's shell quotes words so that sh and our own parser read them back unchanged", () => {
  const word = fc.string({ unit: "grapheme-ascii", minLength: 0, maxLength: 12 });
  fc.assert(
    fc.property(fc.array(word, { minLength: 1, maxLength: 4 }), (words) => {
      const line = ["printf", "%s\\n", ...words].map(quoteWord).join(" ");
      assert.deepEqual(commandWords(line).slice(2), words);
      assert.equal(execFileSync("sh", ["-c", line], { encoding: "utf8" }), words.map((each) => `${each}\n`).join(""));
    }),
    { seed: 1, numRuns: 100 },
  );
});

test("a task's shell refuses commands with shell syntax if no shell is installed", () => {
  for (const line of ["a | b", "a > b", "$HOME", "a; b", "ls *", "A=1 b", "a 'b", "a && b", 'a "b"', "", "a `b`"]) {
    assert.throws(
      () => commandWords(line),
      (error) => error instanceof CodedError && error.code === "NR-HOST-NO-SHELL",
      line,
    );
  }
  assert.deepEqual(commandWords("cargo build -p a 'b c' --x=1"), ["cargo", "build", "-p", "a", "b c", "--x=1"]);
});

test("a task's shell runs commands in bash, or in sh if there is no bash", async (t) => {
  const folder = scratch(t);
  mkdirSync(join(folder, "bin"));
  symlinkSync("/bin/sh", join(folder, "bin/sh"));
  const awkward = 'it\'s $HOME; "x"\n-n';
  for (const [PATH, shell] of [
    [process.env.PATH, /bash/],
    [join(folder, "bin"), /sh$/],
  ] as const) {
    const { $ } = openShell({ folder, env: { PATH, WHO: "me" }, clock, signal });
    const { stdout } = await $`/bin/echo ${awkward} ${["a b", "c"]} $WHO; exec /bin/readlink /proc/$$/exe || true`;
    assert.ok(stdout.startsWith(`${awkward} a b c me\n`), stdout);
    assert.match((await $`echo $0`).stdout.trim(), shell);
  }
});

test("a task's shell runs plain programs without any shell", {
  skip: process.getuid?.() !== 0 ? "needs root" : false,
}, (t) => {
  const folder = scratch(t);
  const script = `
    import { commandError } from ${JSON.stringify(join(import.meta.dirname, "../../../lib/host/programs/command-log.ts"))};
    import { openShell } from ${JSON.stringify(join(import.meta.dirname, "../../../lib/host/programs/shell.ts"))};
    import { systemClock } from ${JSON.stringify(join(import.meta.dirname, "../../../lib/host/machine/system-clock.ts"))};
    const { $ } = openShell({ folder: "/", env: { PATH: "/nowhere" }, clock: systemClock, signal: new AbortController().signal });
    console.log((await $\`/bin/echo one \${"two three"}\`).stdout.trim());
    await $\`/bin/echo a | /bin/cat\`.catch((e) => console.log(commandError(e, "x").code));`;
  // Hides all shells behind /dev/null, for this process only.
  const hide = ["/bin/sh", "/bin/bash", "/bin/dash"].map((path) => `mount --bind /dev/null ${path}`).join(" && ");
  const { stdout, stderr } = spawnSync(
    "unshare",
    [
      "-m",
      "perl",
      "-e",
      `system($_) for split / && /, q{${hide}}; exec @ARGV`,
      process.execPath,
      "--input-type=module",
      "-e",
      script,
    ],
    { encoding: "utf8", cwd: folder },
  );
  assert.equal(stdout, "one two three\nNR-HOST-NO-SHELL\n", stderr);
});

test("a task's shell reports a failed command with its last lines of output", async () => {
  const lines: string[] = [];
  const { $ } = openShell({ folder: "/", env: process.env, clock, signal, onLine: (line) => lines.push(line) });
  const thrown = await $`echo first; printf 'sec'; printf 'ond\n'; echo bad >&2; exit 3`.catch(
    (error: unknown) => error,
  );
  const error = commandError(thrown, "the command");
  assert.equal(error?.code, "NR-HOST-COMMAND");
  assert.equal(error?.message, "the command exited with code 3:\n    first\n    second\n    bad");
  assert.deepEqual(lines.slice(1).toSorted(), ["bad", "first", "second"]);
  assert.equal(commandError(new Error("other"), ""), null);
});

test("a command fails if a real-time signal kills it", { skip: process.platform !== "linux" }, async () => {
  const { $ } = openShell({ folder: "/", env: process.env, clock, signal });
  const quiet = $({ nothrow: true });
  const ended = await Promise.all([
    quiet`kill -40 $$`,
    quiet`sh -c 'kill -40 $$'`,
    quiet`exec sh -c 'kill -40 0'`,
    openShell({ folder: "/", env: {}, clock, signal }).$({ nothrow: true })`kill -40 $$`,
  ]);
  for (const { exitCode, stderr } of ended) assert.deepEqual([exitCode, stderr], [168, ""]);
});

test("an abort kills commands and all their child processes", SLOW, async (t) => {
  const folder = scratch(t);
  const abort = new AbortController();
  const shell = openShell({ folder, env: { ...process.env, MARK: folder }, clock, signal: abort.signal });
  const marked = () =>
    readdirSync("/proc").filter((pid) => {
      try {
        return /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/environ`, "latin1").includes(`MARK=${folder}`);
      } catch {
        // The process has exited or belongs to another user.
        return false;
      }
    });
  const work = shell.$`trap '' TERM; sleep 60 & (sleep 61; true) & wait; sleep 62`.catch((error: unknown) => error);
  await waitFor({
    clock,
    what: "the commands",
    timeoutMs: 20_000,
    intervalMs: 10,
    look: () => (marked().length >= 3 ? { done: true, value: null } : { done: false, seen: `${marked().length}` }),
  });
  abort.abort(new Error("stop"));
  await shell.close();
  await work;
  assert.deepEqual(marked(), []);
  await assert.rejects(async () => await shell.$`true`);
});

test("a timeout and kill end a command and its children without ps, and print no warning", (t) => {
  const path = (name: string) => JSON.stringify(join(import.meta.dirname, "../../../lib/host", name));
  const script = `
    import { openShell } from ${path("programs/shell.ts")};
    import { systemClock } from ${path("machine/system-clock.ts")};
    const env = { PATH: "/usr/bin:/bin" };
    const { $ } = openShell({ folder: "/", env, clock: systemClock, signal: new AbortController().signal });
    console.log((await $\`sleep 600; true\`.timeout("50ms").nothrow()).signal);
    console.log((await $({ timeout: 50, timeoutSignal: "SIGKILL", nothrow: true })\`sleep 600; true\`).signal);
    // With job control, the child gets a group of its own. The command ends only when that child has closed its output.
    const work = $\`set -m; sleep 600 & echo started; wait\`.nothrow();
    work.stdout.once("data", () => work.kill());
    console.log((await work).signal);`;
  const { stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", script], {
    env: { PATH: scratch(t) },
    encoding: "utf8",
    timeout: 120_000,
  });
  assert.deepEqual([stdout, stderr], ["SIGTERM\nSIGKILL\nSIGTERM\n", ""]);
});

test(
  "closing a shell kills the background processes of a finished command, on systems where the run's cleanup can't find them",
  SLOW,
  async (t) => {
    const shell = openShell({ folder: "/", env: process.env, clock, signal, killsLeftovers: true });
    const pid = Number((await shell.$`sleep 600 >/dev/null 2>&1 & echo $!`).stdout);
    const left = identify(pid) ?? assert.fail("the program isn't running");
    t.after(() => signalProcess(left, "SIGKILL"));
    await shell.close();
    await until("the program to end", () => lookAt(left) === null);
  },
);

test("closing a shell doesn't wait for a command's zombie children", async (t) => {
  const folder = scratch(t);
  let waitedMs = 0;
  const counting = { now: () => waitedMs, sleep: (ms: number) => clock.sleep(ms).then(() => void (waitedMs += ms)) };
  const shell = openShell({ folder, env: process.env, clock: counting, signal });
  // The parent leaves the group and never reaps its child, like a container's first process.
  const work = shell.$`(sleep 600 & exec setsid sh -c 'echo $$ >pid; exec sleep 600') >/dev/null 2>&1 & wait`.nothrow();
  await until("the parent to leave", () => existsSync(join(folder, "pid")) && statSync(join(folder, "pid")).size > 0);
  const parent = identify(Number(readFileSync(join(folder, "pid"), "utf8"))) ?? assert.fail("the parent isn't running");
  t.after(() => signalProcess(parent, "SIGKILL"));
  await shell.close();
  await work;
  assert.ok(waitedMs < 3_000, "it waited for the whole grace");
});

test("the start-up files of bash don't change a command's variables", async (t) => {
  const folder = scratch(t);
  const file = join(folder, ".bashrc");
  writeFileSync(file, "export SUITE=smoke");
  for (const SHLVL of ["0", "3"]) {
    const env = { PATH: process.env.PATH, HOME: folder, BASH_ENV: file, SUITE: "full", SHLVL };
    const { $ } = openShell({ folder, env, clock, signal });
    assert.deepEqual(await $`printenv SUITE; printenv BASH_ENV`.lines(), ["full", file]);
  }
});

test("a command's large output stays complete, and its error quotes only the end", async (t) => {
  const folder = scratch(t);
  const { $ } = openShell({ folder, env: process.env, clock, signal, scratch: folder });
  const numbers = Array.from({ length: 500_000 }, (_, i) => `${i + 1}\n`).join("");
  const both = $`seq 500000 >&2 & seq 500000; wait`;
  const { stdout, stderr, stdall } = await both;
  assert.ok(stdout === numbers && stderr === numbers && stdall.length === 2 * numbers.length);
  assert.ok((await both.pipe($`cat`)).stdout === numbers);
  const error = commandError(await $`seq 500000; exit 3`.nothrow(), "seq");
  assert.deepEqual([error?.quoted?.length, error?.quoted?.at(-1), error?.cause === undefined], [20, "500000", true]);
  assert.deepEqual(readdirSync(folder), []);
});
