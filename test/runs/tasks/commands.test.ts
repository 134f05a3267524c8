import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { runProgram, startProgram, until } from "../../process/tasks/support/program.ts";
import { processesWith } from "../../support/chain-fixture.ts";
import { scratch } from "../../support/program.ts";

const TASKS = `import { task } from "nomos-run";
import { $ } from "zx";

export const first = task("first", {
  inputs: ["folder"],
  outputs: { copy: "first.txt" },
  run: async ({ out }) => void (await $\`cat folder/link > \${out.copy}\`),
});
export const second = task("second", {
  needs: { tasks: ["first"] },
  outputs: { copy: "second.txt" },
  run: async ({ out }) => void (await $\`cp first.txt \${out.copy}\`),
});
export const tidy = task("tidy", { run: async () => void (await $\`sh tidy.sh > log 2>&1; true\`) });
export const piped = task("piped", { run: async () => void (await $\`echo the cause >&2; exit 5\`.pipe($\`sleep 60\`)) });
export const both = task("both", { run: async () => void (await Promise.all([$\`exit 6\`, $\`sleep 60\`])) });
export const exits = task("exits", {
  async run() {
    $\`sleep 600\`;
    await $\`true\`;
    process.exit(0);
  },
});
const options = { image: { summary: "which one", default: "all" } };
export const build = task("build", {
  options,
  async run({ options }) {
    $.env.FLAVOUR = process.env.OTHER = "debug";
    await $\`echo \${options.image} $FLAVOUR > built.txt\`;
  },
});
export const check = task("check", {
  options,
  needs: { tasks: ["build"] },
  run: async () => void (await $\`env > seen.txt\`),
});
export const noisy = task("noisy", {
  async run() {
    console.log("hello");
    await $({ input: "x".repeat(5_000_000) })\`true\`;
  },
});`;

function project(t: TestContext) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "nomos.tasks.ts"), TASKS);
  return { cwd, run: (...words: string[]) => runProgram(t, ["task", ...words], { cwd, env: { MARK: cwd } }) };
}

test("a needed task gets its dependent's options, and its changes of the environment end with it", async (t) => {
  const { cwd, run } = project(t);
  const { code, stderr } = await run("check", "image=one");
  assert.equal(code, 0, stderr);
  assert.equal(readFileSync(join(cwd, "built.txt"), "utf8"), "one debug\n");
  assert.doesNotMatch(readFileSync(join(cwd, "seen.txt"), "utf8"), /=debug$/m);
});

test("a task runs again if a linked input, or the output of a task that it needs, has changed", async (t) => {
  const { cwd, run } = project(t);
  mkdirSync(join(cwd, "folder"));
  symlinkSync("../text", join(cwd, "folder/link"));
  for (const text of ["old", "new"]) {
    writeFileSync(join(cwd, "text"), text);
    const { code, stderr } = await run("second");
    assert.equal(code, 0, stderr);
    assert.equal(readFileSync(join(cwd, "second.txt"), "utf8"), text);
  }
});

for (const name of ["INT", "TERM", "HUP", "QUIT"] as const) {
  test(`a script gets the task's SIG${name} and may clean up, even if the shell that started it has ended`, async (t) => {
    const { cwd } = project(t);
    const script = `trap 'sleep 0.3 && echo tidy; kill $! 2>/dev/null; exit' ${name}; sleep 60 & : > began; wait`;
    writeFileSync(join(cwd, "tidy.sh"), script);
    const { child, finished } = startProgram(t, ["task", "tidy"], { cwd });
    await until("the script to begin", () => existsSync(join(cwd, "began")));
    child.kill(`SIG${name}`);
    await finished;
    assert.equal(readFileSync(join(cwd, "log"), "utf8"), "tidy\n");
  });
}

test("a task runs again after a change to a file that it imports, a variable that it names, or its tool", async (t) => {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "nomos.tasks.ts"),
    `import { task } from "nomos-run";
import { WORD } from "./word.ts";
export default task("say", { needs: { tools: ["./tool"] }, outputs: { said: "said" },
  run: async ({ $, out }) => void (await $\`./tool \${WORD} $MODE > \${out.said}\`) });`,
  );
  const say = async (tool: string, word: string, MODE: string, OTHER = "") => {
    writeFileSync(join(cwd, "tool"), `echo ${tool} "$@"`, { mode: 0o755 });
    writeFileSync(join(cwd, "word.ts"), `export const WORD = "${word}";`);
    const { stdout, stderr } = await runProgram(t, ["task", "say"], { cwd, env: { MODE, OTHER } });
    assert.equal(readFileSync(join(cwd, "said"), "utf8"), `${tool} ${word} ${MODE}\n`, stderr);
    return stdout;
  };
  await say("a", "a", "a");
  await say("a", "b", "a");
  await say("a", "b", "b");
  await say("b", "b", "b");
  assert.match(await say("b", "b", "b", "changed"), /skipped/);
});

test("a task runs again after a change to a file that it imports late, or a variable that it destructures", async (t) => {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "nomos.tasks.ts"),
    `import { task } from "nomos-run";
export default task("say", { outputs: { said: "said" },
  run: async ({ $, out, env: { MODE } }) => void (await $\`echo \${(await import("./word.ts")).default + MODE} > \${out.said}\`) });`,
  );
  for (const [word, MODE] of ["aa", "ba", "bb"]) {
    writeFileSync(join(cwd, "word.ts"), `export default "${word}";`);
    const { stderr } = await runProgram(t, ["task", "say"], { cwd, env: { MODE: String(MODE) } });
    assert.equal(readFileSync(join(cwd, "said"), "utf8"), `${word}${MODE}\n`, stderr);
  }
});

test("a task runs again after a change to a file that it requires late, or a variable with a dot in its name", async (t) => {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "nomos.tasks.ts"),
    `import { createRequire } from "node:module";
import { task } from "nomos-run";
const require = createRequire(import.meta.url);
export default task("say", { outputs: { said: "said" },
  run: async ({ $, out, env }) => void (await $\`echo \${require("./word.cjs") + env["app.mode"]} > \${out.said}\`) });`,
  );
  for (const [word, mode] of ["aa", "ba", "bb"]) {
    writeFileSync(join(cwd, "word.cjs"), `module.exports = "${word}";`);
    const { stderr } = await runProgram(t, ["task", "say"], { cwd, env: { "app.mode": String(mode) } });
    assert.equal(readFileSync(join(cwd, "said"), "utf8"), `${word}${mode}\n`, stderr);
  }
});

test("an error names the command that failed, and not one that ran beside it", async (t) => {
  const { run } = project(t);
  assert.match((await run("piped")).stderr, /exit 5 exited with code 5:\s+the cause/);
  assert.match((await run("both")).stderr, /exit 6 exited with code 6/);
});

test("a task that calls process.exit leaves no command behind", async (t) => {
  const { cwd, run } = project(t);
  assert.match((await run("exits")).stderr, /NR-HOST-SCENARIO-EXIT/);
  await until("the command to end", () => processesWith(`MARK=${cwd}`).length === 0, 20_000);
});

test("a task's console.log doesn't mix into the JSON output, and a command needn't read its input", async (t) => {
  const { code, stdout, stderr } = await project(t).run("noisy", "--json");
  assert.deepEqual([code, stderr], [0, "hello\n"]);
  for (const line of stdout.trimEnd().split("\n")) assert.equal(JSON.parse(line).task, "noisy");
});
