import assert from "node:assert/strict";
import { readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { HEAD, projectFolder } from "../../support/project-folder.ts";

const FILE = "a.scenario.ts";

test("--last-failed finds a test that has moved in its list, and reports an error if the test is gone", async (t) => {
  const list =
    'export const all = ["good", "bad"].map((word) => stepped(word, ({ expect }) => expect(word).not.toBe("bad")));';
  const { say, edit } = projectFolder(t, { [FILE]: HEAD + list });
  await say("run");
  edit(FILE, '"good", "bad"', '"bad", "good"');
  assert.match(await say("run --last-failed"), /^exit 1.*all\[0\]/s);
  edit(FILE, '"bad", ', "");
  assert.match(await say("run --last-failed"), /^exit 64.*no longer has the failed test "bad"/s);
});

test("after a feature file is edited, --last-failed runs all its scenarios that have the failed scenario's title", async (t) => {
  const start = 'Scenario: Same\nGiven I have a cluster with capacity of 1 nodes\nAnd I start node "A"\n';
  const { say, edit } = projectFolder(t, {
    "a.feature": `Feature: F\n${start}Then node "A" is at height 99 in 1 seconds\n${start}`,
  });
  await say("run");
  edit("a.feature", start, start + start);
  assert.match(await say("run --last-failed"), /^exit 1.*height 99/s);
});

test("--last-failed doesn't mistake a passing test with the same title for a failed test that was renamed", async (t) => {
  const twin = (name: string, value: number) =>
    `export const ${name} = stepped("same", ({ expect }) => expect(${value}).toBe(1));\n`;
  const { say, edit } = projectFolder(t, { [FILE]: HEAD + twin("a", 1) + twin("b", 2) });
  await say("run");
  assert.match(await say("run --last-failed"), /^exit 1/);
  edit(FILE, 'b = stepped("same"', 'c = stepped("other"');
  assert.match(await say("run --last-failed"), /^exit 64.*no longer has the failed test "same"/s);
});

test("tests with the same title are each compared with their own baseline, also in another checkout and with --jobs", async (t) => {
  const sleeping = (name: string, time: string) =>
    `export const ${name} = stepped("twin", ({ sleep }) => sleep("${time}"));\n`;
  const { cwd, say, edit } = projectFolder(t, {
    [`old/x/${FILE}`]: HEAD + sleeping("a", "60s"),
    [`old/y/${FILE}`]: HEAD + sleeping("a", "2s") + sleeping("b", "50s"),
  });
  await say("run old --out main");
  renameSync(join(cwd, "old"), join(cwd, "new"));
  edit(`new/y/${FILE}`, '"2s"', '"4s"');
  const said = await say("run new --baseline main --jobs 2");
  assert.match(said, /^exit 1.*REGRESSED twin \[file=y\/a\.scenario\.ts#a\]/s);
  assert.equal(said.match(/regressed: tolerance/g)?.length, 1, said);
});

const CHECKS = `${HEAD}export default stepped("checks", async ({ expect }) => {
  const isFine = (bug) => process.env.BUG !== bug;
  const holds = (value) => expect(value).toBe(true);
  holds(isFine("first"));
  holds(isFine("second"));
  for (const bug of ["fees", "votes"]) expect(isFine(bug), bug).toBe(true);
});`;
const MEMORY = "a.failures/coverage.json";

/** Returns a project in which a search has found this bug, and the saved finding is marked as an expected failure. */
async function withMarked(t: TestContext, bug: string) {
  const project = projectFolder(t, { [FILE]: CHECKS });
  const explore = (BUG: string) =>
    project.say(`explore ${FILE} --trials 1 --seed 1 --jobs 1 --shrink-budget 0s`, { env: { BUG } });
  assert.match(await explore(bug), /^exit 1/);
  const saved = readdirSync(join(project.cwd, "a.failures")).find((name) => name.endsWith(".ts"));
  project.edit(`a.failures/${saved}`, ".build()", '.fail("filed").build()');
  return { ...project, explore };
}

test("an expected-failure mark (.fail) that was stored by line number survives edits, and doesn't cover another call of the same helper", async (t) => {
  const { explore, edit } = await withMarked(t, "first");
  edit(MEMORY, /"bug": ".*"/, '"bug": "steps (line 5)"');
  assert.match(await explore("first"), /^exit [02].*failed as expected/s);
  edit(FILE, "  const holds", "  expect(1).toBe(1);\n\n    const holds");
  edit(FILE, '("first"));', "('first')) // filed");
  assert.match(await explore("first"), /^exit [02].*failed as expected/s);
  assert.match(await explore("second"), /^exit 1/);
});

test("an expected-failure mark (.fail) doesn't hide another check's failure if coverage.json is damaged or lost", async (t) => {
  const { cwd, explore, read, write } = await withMarked(t, "fees");
  for (const text of [read(MEMORY).slice(0, -9), "", '{ "nomos-run": "coverage 2" }']) {
    write(MEMORY, text);
    assert.match(await explore("votes"), /^exit 3.*coverage\.json is damaged/s);
  }
  write(MEMORY, '{ "lines": 80 }');
  assert.match(await explore("fees"), /^exit [02].*belongs to another tool.*failed as expected/s);
  rmSync(join(cwd, MEMORY));
  assert.match(await explore("votes"), /^exit 1.*steps \(votes, check/s);
});

/** Runs `explore` on a project's scenario file, and marks the saved finding as an expected failure. */
async function markFinding({ cwd, say, edit }: ReturnType<typeof projectFolder>, env: Record<string, string> = {}) {
  const explore = () => say(`explore ${FILE} --trials 1 --seed 1 --jobs 1 --shrink-budget 0s`, { env });
  assert.match(await explore(), /^exit 1/);
  const saved = readdirSync(join(cwd, "a.failures")).find((name) => name.endsWith(".ts"));
  edit(`a.failures/${saved}`, ".build()", '.fail("filed").build()');
  return explore;
}

test("an expected-failure mark (.fail) stays with its call when a formatter wraps the arguments, and doesn't cover a new call above it", async (t) => {
  const project = projectFolder(t, { [FILE]: CHECKS });
  const env = { BUG: "second" };
  const explore = await markFinding(project, env);
  const wrapped = (bug: string) => `  holds(\n    isFine("${bug}"),\n  );\n`;
  project.edit(FILE, '  holds(isFine("second"));\n', wrapped("third") + wrapped("second"));
  assert.match(await explore(), /^exit [02].*failed as expected/s);
  env.BUG = "third";
  assert.match(await explore(), /^exit 1/);
});

test("an expected-failure mark (.fail) still applies if the check's label has a different 0x id in each run", async (t) => {
  const steps = '({ expect }) => expect(1, "tx 0x" + process.env.TX).toBe(2)';
  const env = { TX: "1fab22cd" };
  const explore = await markFinding(projectFolder(t, { [FILE]: `${HEAD}export default stepped("a", ${steps});` }), env);
  env.TX = "c3d4e5f6";
  assert.match(await explore(), /^exit [02].*failed as expected/s);
});

test("a saved finding still uses the right test's steps after that test moves in its exported list", async (t) => {
  const list = 'export const all = ["bad"].map((word) => stepped(word, ({ expect }) => expect(word).not.toBe("bad")));';
  const { cwd, say, edit } = projectFolder(t, { [FILE]: HEAD + list });
  assert.match(await say(`explore ${FILE}#all[0] --trials 1 --jobs 1 --shrink-budget 0s --to found`), /^exit 1/);
  const saved = readdirSync(join(cwd, "found")).find((name) => name.endsWith(".ts"));
  edit(FILE, '["bad"]', '["good", "bad"]');
  assert.match(await say(`run found/${saved}`), /^exit 1/);
  edit(FILE, ', "bad"]', "]");
  assert.match(await say(`run found/${saved}`), /^exit 64/);
});

test("each violated log rule becomes a separate finding that names the rule's pattern", async (t) => {
  const rules = ".expectLog({ must: /height 99999/ }).expectLog({ must: /height 88888/ })";
  const plan = `scenario("a").topologyWith((t) => t.validators(1)).withRunDuration("20s")${rules}.build()`;
  const { say, read } = projectFolder(t, { [FILE]: `${HEAD}export default ${plan};` });
  await say(`explore ${FILE} --trials 1 --jobs 1 --shrink-budget 0s`);
  assert.match(read("a.failures/log-breaks-scenario-rule-height-88888.md"), /^# .*88888/);
});
