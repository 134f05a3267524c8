import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type TestContext } from "node:test";
import { ask } from "../../../support/ask.ts";
import { SLOW } from "../../../support/marks.ts";
import { scenario, scratch } from "../../../support/program.ts";

const FILE = `import { scenario } from "nomos-run";
const network = (title: string) =>
  scenario(title).topologyWith((t) => t.validators(1));
export const zebra = network("1 + 1 (fast)")
  .tag("@smoke")
  .build();
export const slow = network("a long run").tag("smoke", "slow").skip("it takes an hour").build();
export const blend = network("edge nodes").needs("blend").chainWith({ blend: { providers: 1 } }).build();
export const unfinished = network("not written yet").skip("later").wallets(-1).build();
`;

function suite(t: TestContext, text = FILE) {
  const cwd = scratch(t);
  mkdirSync(join(cwd, "tests"));
  writeFileSync(join(cwd, "tests/a.scenario.ts"), text);
  const run = (...args: string[]) => ask(["run", ...args], { cwd });
  const listed = async (...args: string[]) => {
    const { stdout, stderr } = await run(...args, "--list", "--reporter", "json");
    return (JSON.parse(stdout || assert.fail(stderr)) as { id: string }[]).map(({ id }) => id.split("#")[1]);
  };
  return { run, listed };
}

test("--list shows each test with its line, its tags, and why it would be skipped", SLOW, async (t) => {
  const { stdout, code } = await suite(t).run("tests", "--list");
  assert.equal(
    stdout,
    `tests/a.scenario.ts:4  1 + 1 (fast)  @smoke
tests/a.scenario.ts:7  a long run  @smoke @slow  (skipped: it takes an hour)
tests/a.scenario.ts:8  edge nodes  (skipped: it needs Blend, but the nodes are embedded)
tests/a.scenario.ts:9  not written yet  (skipped: later)
4 tests in 1 file, 3 skipped
`,
  );
  assert.equal(code, 0);
});

test("patterns, tag expressions and lines select tests", async (t) => {
  const { listed } = suite(t);
  assert.deepEqual(await listed("tests", "--tag", "@smoke and not @slow"), ["zebra"]);
  assert.deepEqual(await listed("tests", "--tag", "smoke"), ["zebra", "slow"]);
  assert.deepEqual(await listed("tests", "--grep", "1 + 1 (fast"), ["zebra"]);
  assert.deepEqual(await listed("tests", "-g", "^(EDGE|a long)", "--grep-invert", "@slow"), ["blend"]);
  assert.deepEqual(await listed("tests/a.scenario.ts:5"), ["zebra"]);
  assert.deepEqual(await listed("tests/a.scenario.ts:8:14"), ["blend"]);
  assert.equal((await listed("tests/a.scenario.ts:3")).length, 4, "the helper makes them all");
  assert.equal((await listed("tests/a.scenario.ts")).length, 4, "the file has no default export");
});

test("a test that several arguments select is listed once, and counts as named if any argument names it", async (t) => {
  const { run, listed } = suite(t);
  const twice = ["tests/a.scenario.ts#slow", "./tests/a.scenario.ts:7", "tests", "tests/a.scenario.ts"];
  assert.deepEqual(await listed(...twice), ["slow", "zebra", "blend", "unfinished"]);
  assert.match((await run("tests", "tests/a.scenario.ts#slow", "--list")).stdout, /@slow\n.*4 tests in 1 file/s);
});

test("a selection that would run nothing is refused", async (t) => {
  const { run } = suite(t);
  const refused = async (args: string[], says: RegExp) => {
    const { code, stderr } = await run(...args);
    assert.match(stderr, says);
    assert.equal(code, 64);
  };
  await refused(["tests", "--tag", "@smok"], /no test matches --tag @smok, out of 4 tests\n.*Did you mean @smoke\?/);
  await refused(["tests", "--tag", "@a and"], /is not a tag expression/);
  await refused(["tests/a.scenario.ts:1"], /has no test in line 1\n.*lines 4, 7/);
  await refused(["tests", "--tag", "@slow"], /every selected test is skipped: a long run \(it takes an hour\)/);
  await refused(["tests/a.scenario.ts#blend"], /can't run: it needs Blend/);
  await refused(["tests/a.scenario.ts#unfinished"], /wallets\(-1\)/);
});

test("a test with an invalid tag isn't silently dropped from a selection", async (t) => {
  const { code, stderr } = await suite(t, FILE.replace('"@smoke"', '"@smoke, @quick"')).run("tests", "--tag", "@smoke");
  assert.match(stderr, /a\.scenario\.ts:5 {2}NR-PLAN-VALUE\n.*is not a tag/);
  assert.equal(code, 64);
});

test("the simulation skips the shipped scenarios whose requirements it can't meet", async () => {
  const { stdout } = await ask(["run", ".", "--backend", "sim", "--list"], { cwd: dirname(scenario("smoke")) });
  assert.match(stdout, /blend-edge-nodes {2}\(skipped: it needs Blend/);
  assert.match(stdout, /indexer {2}\(skipped: it needs programs, but the backend is sim/);
  assert.doesNotMatch(stdout, /smoke {2}\(skipped/);
});
