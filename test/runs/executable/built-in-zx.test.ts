import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { processesWith } from "../../support/chain-fixture.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { nomosRun, scratch } from "../../support/program.ts";

/** Returns a folder with the task `own`, which has this code. */
function withTask(t: TestContext, code: string, options = "{}"): string {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "nomos.tasks.ts"),
    `import { task } from "nomos-run";
import { $, cd, fs, glob, YAML } from "zx";
export const own = task("own", { description: "own", options: ${options}, async run({ options, note }) { ${code} } });
export const later = task("later", { description: "later", needs: { tasks: ["own"] }, run: () => fs.outputFile("later", "x") });
`,
  );
  return cwd;
}

test("a task reports a failed command of zx's imported $, and ends the commands that still run", async (t) => {
  const cwd = withTask(t, "$`sleep 600`.nothrow(); await $`echo broken; exit 7`;");
  const { code, stderr } = await nomosRun(t, ["task", "own"], { cwd, env: { MARK: cwd } });
  assert.equal(code, 3, stderr);
  assert.match(stderr, /NR-HOST-COMMAND: task own: echo broken; exit 7 exited with code 7:\s+broken/);
  assert.deepEqual(processesWith(`MARK=${cwd}`), []);
});

test("a failed $.sync fails its task, and no form of $ leaves a command behind", async (t) => {
  const leaving = "sleep 600 >/dev/null 2>&1 &";
  const cwd = withTask(t, `await early\`${leaving}\`; $.sync\`${leaving}\`; $.sync\`exit 7\`;`);
  appendFileSync(join(cwd, "nomos.tasks.ts"), "const early = $({ quiet: true });");
  const { code, stderr } = await nomosRun(t, ["task", "own"], { cwd, env: { MARK: cwd } });
  const left = processesWith(`MARK=${cwd}`);
  assert.deepEqual([code, left], [3, []], stderr);
  assert.match(stderr, /NR-HOST-COMMAND: a command exited with code 7/);
});

test("a zx command reports a missing working folder, and a very long output line doesn't stall a task", async (t) => {
  const cwd = withTask(t, 'await $`head -c 40000000 /dev/zero | tr "\\\\0" x`; await $({ cwd: "nowhere" })`true`;');
  const { code, stderr } = await nomosRun(t, ["task", "own", "--quiet"], { cwd });
  assert.equal(code, 3, stderr);
  assert.match(stderr, /true couldn't start.*folder/s);
});

test("a zx command ends when it is aborted", async (t) => {
  const cwd = withTask(t, "const sleeping = $`sleep 600`.nothrow(); sleeping.abort(); await sleeping;");
  const { code, stderr } = await nomosRun(t, ["task", "own"], { cwd });
  assert.equal(code, 0, stderr);
});

test("zx's helpers work, and its cd lasts until the task ends", MAIN_PATH, async (t) => {
  const cwd = withTask(t, 'cd("sub"); await $`touch a`; note(YAML.stringify(await glob("*")).trim());');
  mkdirSync(join(cwd, "sub"));
  const { code, stdout, stderr } = await nomosRun(t, ["task", "later"], { cwd });
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^own: - a$/m);
  assert.equal(readFileSync(join(cwd, "later"), "utf8"), "x");
});

test("the $ imported from zx follows process.env and the file's own settings", async (t) => {
  const cwd = withTask(t, 'process.env.A = "a"; await $`echo $A$B > got`;');
  appendFileSync(join(cwd, "nomos.tasks.ts"), '$.cwd = "sub"; $.prefix = "B=b;";');
  mkdirSync(join(cwd, "sub"));
  const { code, stderr } = await nomosRun(t, ["task", "own"], { cwd });
  assert.equal(code, 0, stderr);
  assert.equal(readFileSync(join(cwd, "sub/got"), "utf8"), "ab\n");
});

test("the $ imported from zx keeps the file's shell, postfix, nothrow and empty prefix", async (t) => {
  const cwd = withTask(t, "await $`false; echo $0 > got`;");
  const settings = '$.shell = "/bin/sh"; $.prefix = ""; $.postfix = "; echo end >> got; false"; $.nothrow = true;';
  appendFileSync(join(cwd, "nomos.tasks.ts"), settings);
  const { code, stderr } = await nomosRun(t, ["task", "own"], { cwd });
  assert.equal(code, 0, stderr);
  assert.equal(readFileSync(join(cwd, "got"), "utf8"), "/bin/sh\nend\n");
});

test("a zx command whose signal has already aborted doesn't start", async (t) => {
  const cwd = withTask(t, "await $({ signal: AbortSignal.abort() })`true`;");
  assert.match((await nomosRun(t, ["task", "own"], { cwd })).stderr, /couldn't start: .*aborted/);
});

test("the $ imported from zx keeps a secret out of the command's text", async (t) => {
  const cwd = withTask(t, `await $\`echo \${options.token} > got\`;`, '{ token: { summary: "t", variable: "T" } }');
  const { stdout } = await nomosRun(t, ["task", "own", "--verbose"], { cwd, env: { T: "canary-1234" } });
  assert.match(stdout, /\$ echo "\$NOMOS_RUN_SECRET_1"/);
  assert.equal(readFileSync(join(cwd, "got"), "utf8"), "canary-1234\n");
});

test("--quiet silences a task, and also sets the task's own option if that is named quiet", async (t) => {
  const cwd = withTask(t, 'await fs.appendFile("got", options.quiet);', '{ quiet: { summary: "q" } }');
  const { code, stdout, stderr } = await nomosRun(t, ["task", "own", "--quiet"], { cwd });
  assert.deepEqual([code, stdout, stderr], [0, "", ""]);
  await nomosRun(t, ["task", "own", "--quiet=no"], { cwd });
  assert.equal(readFileSync(join(cwd, "got"), "utf8"), "yesno");
});

test("the executable can copy, bundle and run the shipped scenario that has a task, both with --quiet and with --verbose", async (t) => {
  const cwd = scratch(t);
  const run = async (line: string) => {
    const ended = await nomosRun(t, line.split(" "), { cwd });
    assert.equal(ended.code, 0, ended.stdout + ended.stderr);
    return ended;
  };
  const file = "scenarios/tasks/payroll.scenario.ts";
  await run("docs scenarios --to .");
  await run(`bundle ${file}`);
  const quiet = await run(`${file} --backend sim --seed 1 --no-report --quiet --reporter plain=log`);
  assert.match(quiet.stdout, /^PASSED {2}payroll/m);
  assert.doesNotMatch(quiet.stdout, /^\[/m);
  assert.equal(quiet.stderr, "");
  assert.match(readFileSync(join(cwd, "log"), "utf8"), /^\[/m);
  assert.match((await run(`${file} --backend sim --seed 1 --no-report --verbose`)).stderr, /^running nomos-run /);
});
