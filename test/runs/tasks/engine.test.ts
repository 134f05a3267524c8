import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { contents, runProgram, startProgram, until } from "../../process/tasks/support/program.ts";
import { ask } from "../../support/ask.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";

const TASKS = `import { task } from "nomos-run";

export const shout = task("shout", {
  description: "Makes the text loud",
  options: { mark: { summary: "what ends it", default: "!" } },
  needs: { tools: ["tr"] },
  inputs: ["text"],
  outputs: { loud: "made/loud" },
  run: async ({ $, out, options }) => {
    await $\`(tr a-z A-Z < text; printf %s \${options["mark"]}) > \${out["loud"]}; echo ran >> ran\`;
  },
});

export const tree = task("tree", {
  description: "Makes a folder",
  needs: { tasks: ["shout"] },
  inputs: ["made/loud"],
  outputs: { tree: "made/tree", note: "made/note" },
  run: async ({ $, out, progress }) => {
    progress("planting");
    await $\`mkdir -p \${out["tree"]}/deep; cp made/loud \${out["tree"]}/deep/leaf; echo n > \${out["note"]}; echo tree >> ran\`;
  },
});

export const slow = task("slow", {
  description: "Takes its time",
  outputs: { slow: "made/slow", slower: "made/slower" },
  run: async ({ $, out, scratch }) => {
    await $\`echo half > \${out["slow"]}; mkdir \${out["slower"]}; echo half > \${out["slower"]}/a; : > \${scratch}/x; : > started; sleep 30 & wait\`;
  },
});

export const once = task("once", {
  description: "Makes nothing",
  run: async ({ $, note }) => note((await $\`echo it ran\`).stdout.trim()),
});

export const failing = task("failing", {
  description: "Fails",
  outputs: { never: "made/never" },
  run: async ({ $, out }) => void (await $\`echo part > \${out["never"]}; echo no such luck >&2; exit 7\`),
});

export const forgetful = task("forgetful", {
  description: "Makes none of its outputs",
  outputs: { never: "made/never" },
  run: async () => undefined,
});

export const late = task("late", {
  description: "Takes too long",
  outputs: { never: "made/never" },
  timeout: "300ms",
  run: async ({ $, out }) => void (await $\`echo part > \${out["never"]}; sleep 30\`),
});

export const mistaken = task("mistaken", { description: "", outputs: () => { throw new TypeError("no"); }, run: async () => undefined });
export const a = task("a", { description: "", needs: { tasks: ["b"] }, run: async () => undefined });
export const b = task("b", { description: "", needs: { tasks: ["c"] }, run: async () => undefined });
export const c = task("c", { description: "", needs: { tasks: ["a"] }, run: async () => undefined });
export const needy = task("needy", { description: "", needs: { tasks: ["trea"] }, run: async () => undefined });
export const tool = task("tool", { description: "", needs: { tools: ["no-such-tool"] }, run: async () => undefined });
`;

function prepare(t: TestContext) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "nomos.tasks.ts"), TASKS);
  writeFileSync(join(cwd, "text"), "hello\n");
  const run = (...args: string[]) => runProgram(t, ["task", ...args], { cwd });
  const ok = async (...args: string[]) => {
    const { code, stdout, stderr } = await run(...args);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  return { cwd, run, ok };
}

test("the task runner runs a task again only if its inputs, options, code or outputs have changed", async (t) => {
  const { cwd, ok, run } = prepare(t);
  const runs = () => readFileSync(join(cwd, "ran"), "utf8").length / "ran\n".length;
  assert.match(
    await ok("shout"),
    /^shout done after [\d.]+m?s: it ran because \S+made\/loud was missing\n {2}\S+made\/loud\n$/m,
  );
  assert.equal(readFileSync(join(cwd, "made/loud"), "utf8"), "HELLO\n!");
  assert.match(await ok("shout"), /^shout skipped: its outputs are up to date$/m);
  assert.equal(runs(), 1);
  assert.match(await ok("shout", "mark=?"), /its inputs have changed/);
  assert.equal(readFileSync(join(cwd, "made/loud"), "utf8"), "HELLO\n?");
  writeFileSync(join(cwd, "text"), "bye\n");
  assert.match(await ok("shout", "mark=?"), /its inputs have changed/);
  rmSync(join(cwd, "made/loud"));
  assert.match(await ok("shout", "mark=?"), /was missing/);
  assert.match(await ok("shout", "mark=?", "--force"), /--force was given/);
  assert.equal(runs(), 5);
  writeFileSync(join(cwd, "nomos.tasks.ts"), TASKS.replace("echo ran >> ran", "echo ran  >> ran"));
  assert.match(await ok("shout", "mark=?"), /its inputs have changed/);
  assert.deepEqual(contents(cwd, "made"), [".loud.task.json", "loud"]);

  appendFileSync(join(cwd, "made/loud"), "edited");
  const altered = await run("shout", "mark=?");
  assert.equal(altered.code, 3);
  assert.match(
    altered.stderr,
    /^error NR-TASK-ALTERED: \S+made\/loud has changed since task shout created it\n.*task shout --force/,
  );
  assert.match(readFileSync(join(cwd, "made/loud"), "utf8"), /edited/);
  await ok("shout", "mark=?", "--force");
  chmodSync(join(cwd, "made/loud"), 0o755);
  assert.match((await run("shout", "mark=?")).stderr, /NR-TASK-ALTERED/);
});

test("a task never overwrites a folder that it didn't create, and overwrites such a file only with --force", async (t) => {
  const { cwd, run, ok } = prepare(t);
  mkdirSync(join(cwd, "made/tree"), { recursive: true });
  writeFileSync(join(cwd, "made/tree/mine"), "mine");
  writeFileSync(join(cwd, "made/loud"), "mine");
  assert.match(
    (await run("shout")).stderr,
    /NR-TASK-FOREIGN: \S+made\/loud already exists, but task shout didn't create it/,
  );
  assert.equal(readFileSync(join(cwd, "made/loud"), "utf8"), "mine");
  await ok("shout", "--force");
  for (const args of [["tree"], ["tree", "--force"]]) {
    assert.match((await run(...args)).stderr, /NR-TASK-FOREIGN: \S+made\/tree/);
    assert.deepEqual(contents(cwd, "made/tree"), ["mine"]);
  }
});

test(
  "the task runner runs tasks after their dependencies, and replaces an output folder by switching its link",
  MAIN_PATH,
  async (t) => {
    const { cwd, ok } = prepare(t);
    const dry = await ok("tree", "--dry-run");
    assert.match(dry, /^shout would run: .*\n(.*\n)*tree would run: shout has to produce its inputs first$/m);
    assert.ok(!existsSync(join(cwd, "made")), "a dry run creates nothing");
    await ok("tree");
    assert.equal(readFileSync(join(cwd, "ran"), "utf8"), "ran\ntree\n");
    assert.equal(readFileSync(join(cwd, "made/tree/deep/leaf"), "utf8"), "HELLO\n!");
    const first = readlinkSync(join(cwd, "made/tree"));
    assert.match(await ok("tree", "--dry-run"), /^shout would be skipped: (.*\n)*tree would be skipped: /m);
    writeFileSync(join(cwd, "text"), "more\n");
    await ok("tree");
    assert.equal(readFileSync(join(cwd, "made/tree/deep/leaf"), "utf8"), "MORE\n!");
    assert.ok(!existsSync(join(cwd, "made", first)), "the old folder is gone");
    writeFileSync(join(cwd, "text"), "last\n");
    await ok("tree");
    assert.equal(contents(cwd, "made").length, 6, contents(cwd, "made").join(" "));
  },
);

test("the task runner checks names, dependencies and tools before it starts any task", async (t) => {
  const { cwd, run } = prepare(t);
  const env = { HOME: cwd, PATH: process.env.PATH ?? "" };
  for (const [args, code, text] of [
    [["a"], 64, "NR-TASK-CYCLE: task a needs b needs c needs a"],
    [["needy"], 64, "NR-TASK-UNKNOWN: task needy needs trea, but there is no task trea\n  Did you mean tree?"],
    [["mistaken"], 3, "NR-TASK-FAILED: the inputs, outputs or steps of task mistaken can't be determined: no"],
    [["shout", "toString=1"], 64, "NR-TASK-OPTION: task shout has no option toString"],
    [["tool"], 3, "NR-TASK-TOOL: task tool needs no-such-tool, not found on the PATH"],
    [["shout", "Mark=1"], 64, "NR-TASK-OPTION: task shout has no option Mark\n  Did you mean mark?"],
    [["shout", "mark"], 64, 'NR-CLI-ARGUMENT: "mark" is not an option of a task'],
    [["shout", "mark=1", "mark=2"], 64, "NR-CLI-ARGUMENT: mark is given twice"],
    [["once", "--file", "none.ts"], 64, "NR-HOST-SCENARIO-FILE: there is no file none.ts"],
  ] as const) {
    const ended = await ask(["task", ...args], { cwd, env });
    assert.ok(ended.stderr.startsWith(`error ${text}`), ended.stderr);
    assert.equal(ended.code, code, args.join(" "));
    assert.equal(ended.stdout, "");
  }
  rmSync(join(cwd, "text"));
  assert.match((await run("shout")).stderr, /NR-TASK-INPUT: \S+text doesn't exist/);
  assert.ok(!existsSync(join(cwd, "made")));
});

test("the task runner leaves no partial output after a task fails or takes too long", async (t) => {
  const { cwd, run, ok } = prepare(t);
  const failed = await run("failing");
  assert.equal(failed.code, 3);
  assert.match(
    failed.stderr,
    /^error NR-HOST-COMMAND: task failing: echo part > .* exited with code 7:\n {4}no such luck\n/,
  );
  assert.match(
    (await run("forgetful")).stderr,
    /NR-TASK-OUTPUT: task forgetful finished without creating its output never/,
  );
  assert.match((await run("late")).stderr, /NR-CORE-DEADLINE: task late took longer than 300ms/);
  assert.deepEqual(contents(cwd, "made"), []);
  assert.match(await ok("once"), /^once: it ran\nonce done/m);
});

test("the task runner runs a task only once when two processes start it at the same time", async (t) => {
  const { cwd, ok } = prepare(t);
  writeFileSync(join(cwd, "nomos.tasks.ts"), TASKS.replace("echo ran >> ran", "echo ran >> ran; sleep 1"));
  const both = await Promise.all([ok("shout", "--json"), ok("shout", "--json")]);
  const events = both.map((text) =>
    text
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Record<string, unknown>),
  );
  const outcomes = events.map((each) => String(each.at(-1)?.["outcome"])).toSorted();
  assert.deepEqual(outcomes, ["done", "skipped"]);
  assert.equal(readFileSync(join(cwd, "ran"), "utf8"), "ran\n");
  assert.deepEqual(contents(cwd, "made"), [".loud.task.json", "loud"]);
});

const sleepers = (cwd: string) => {
  // Lists all processes that are running in the test's working directory.
  const pids = execFileSync(
    "sh",
    ["-c", `ls -l /proc/[0-9]*/cwd 2>/dev/null | grep -F '${cwd}' | sed 's,.*/proc/\\([0-9]*\\)/.*,\\1,'`],
    { encoding: "utf8" },
  );
  return pids.split("\n").filter((pid) => pid !== "");
};

/** Waits for killed processes to exit. A process that wasn't killed would outlast this wait. */
const nothingSleeps = (cwd: string) => until("the end of all commands", () => sleepers(cwd).length === 0, 15_000);

for (const signal of ["SIGINT", "SIGTERM", "SIGKILL"] as const) {
  test(`the task runner keeps the old outputs when ${signal} interrupts a task`, async (t) => {
    const { cwd, ok } = prepare(t);
    mkdirSync(join(cwd, "made"));
    const { child, finished } = startProgram(t, ["task", "slow"], { cwd });
    await until("the command", () => existsSync(join(cwd, "started")));
    child.kill(signal);
    const { code, stderr } = await finished;
    assert.ok(!existsSync(join(cwd, "made/slow")) && !existsSync(join(cwd, "made/slower")));
    if (signal === "SIGKILL") {
      // The task's command is now orphaned, but `ps` can still tell that it belongs to the task.
      const { stdout } = await runProgram(t, ["ps"], { cwd });
      assert.match(stdout, /^task-slow-\d+ +leftover/m);
      const run = /^task-slow-\d+/m.exec(stdout)?.[0] ?? "";
      await runProgram(t, ["clean", run], { cwd });
      await nothingSleeps(cwd);
      writeFileSync(join(cwd, "nomos.tasks.ts"), TASKS.replace("sleep 30 & wait", "true"));
      await ok("slow");
      const made = contents(cwd, "made").filter((name) => !/^\.slower\.\d+-\d+-1$/.test(name));
      assert.deepEqual(made, [".slow.task.json", "slow", "slower"], "leftovers were removed");
      return;
    }
    assert.equal(code, signal === "SIGINT" ? 130 : 143, stderr);
    assert.deepEqual(contents(cwd, "made"), []);
    await nothingSleeps(cwd);
  });
}

test("the task runner removes a killed task's temporary files, even if its outputs are up to date", async (t) => {
  const { cwd, ok } = prepare(t);
  await ok("shout");
  const before = contents(cwd, "made");
  // A lock owner that is dead: it has this process's pid, but an earlier start time.
  const dead = `${process.pid}-1`;
  symlinkSync(`${dead}@${hostname()}`, join(cwd, "made/.loud.task.lock"));
  mkdirSync(join(cwd, `made/.loud.${dead}.part/out`), { recursive: true });
  const record = join(cwd, "made/.loud.task.json");
  writeFileSync(
    record,
    JSON.stringify({ ...JSON.parse(readFileSync(record, "utf8")), hidden: [`.loud.${dead}.part`] }),
  );
  await ok("shout");
  assert.deepEqual(contents(cwd, "made"), before);
  assert.equal(readFileSync(join(cwd, "ran"), "utf8"), "ran\n", "it didn't run again");
});

test("a killed task never leaves a mix of old and new files, and recovers on the next run", async (t) => {
  const { cwd, ok } = prepare(t);
  const outputs = () => ({ leaf: read("made/tree/deep/leaf"), note: read("made/note") });
  const read = (path: string) => {
    try {
      return readFileSync(join(cwd, path), "utf8");
    } catch {
      // The output is missing or is a broken link; the assertion below shows which.
      return null;
    }
  };
  await ok("tree");
  for (const round of variants({ usual: [2, 6, 9, 11], thorough: [0, 1, 3, 4, 5, 7, 8, 10] })) {
    const before = outputs();
    const text = `round ${round}\n`;
    writeFileSync(join(cwd, "text"), text);
    const { child, finished } = startProgram(t, ["task", "tree"], { cwd });
    // The delays cover the whole task, from before its first check until after it finishes.
    await systemClock.sleep(60 + round * 35);
    child.kill("SIGKILL");
    await finished;
    const now = outputs();
    assert.ok(now.leaf === before.leaf || now.leaf === `${text.toUpperCase()}!`, `round ${round}: ${now.leaf}`);
    assert.equal(now.note, "n\n");
    const loud = read("made/loud");
    assert.ok(loud === before.leaf || loud === `${text.toUpperCase()}!`, `round ${round}: ${loud}`);
    await ok("tree");
    assert.equal(outputs().leaf, `${text.toUpperCase()}!`);
  }
  assert.equal(contents(cwd, "made").length, 6, contents(cwd, "made").join(" "));
});
