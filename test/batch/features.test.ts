import assert from "node:assert/strict";
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { MAIN_PATH } from "../support/marks.ts";
import { latestRun, nomosRun, readReport, scratch } from "../support/program.ts";

const SIM = ["--backend", "sim", "--seed", "features", "--reporter", "plain"];
const PROJECT_FILE = "nomos.config.ts";

const FEATURE = `Feature: Growth
  Background:
    Given I have a cluster with capacity of 1 nodes
    And I start node "A"

  @good
  Scenario: The chain grows
    Then node "A" grows by 2 blocks

  Scenario: The chain <races>
    Then node "A" is at height 99 in 5 seconds

  @good
  Scenario: A zone
    When I start zone sequencer "S"
    Then something that only Rust knows

  @good
  Scenario: Prices
    Then gas prices on node "A" equal the genesis gas prices
`;

/** Creates a project with its own phrase, and a feature in `tests`. */
function project(t: TestContext): string {
  const cwd = scratch(t);
  mkdirSync(join(cwd, "tests"));
  writeFileSync(join(cwd, "tests/growth.feature"), FEATURE);
  writeFileSync(
    join(cwd, "grow.ts"),
    "export const grow = ({ expect }, node, n: number) => expect(node).toAdvance(n);",
  );
  const phrases = '{ "node {node} grows by {int} blocks": grow }';
  writeFileSync(join(cwd, PROJECT_FILE), `import { grow } from "./grow.ts";\nexport default { phrases: ${phrases} };`);
  return cwd;
}

test(
  "a folder runs its features by tag, explains each skip, and ignores another tool's feature file",
  MAIN_PATH,
  async (t) => {
    const cwd = project(t);
    writeFileSync(
      join(cwd, "tests/login.feature"),
      Buffer.from("Feature: Café\nScenario: S\nGiven I log in\n", "latin1"),
    );
    const { code, stdout, stderr } = await nomosRun(t, ["run", "tests", "--tag", "@good", ...SIM], { cwd });
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /login\.feature isn't run, because none of its sentences matches a phrase/);
    assert.match(stdout, /Then node "A" grows by 2 blocks/);
    assert.match(stdout + stderr, /zone library/);
    assert.match(stdout + stderr, /it needs logos nodes/);

    rmSync(join(cwd, "tests/growth.feature"));
    const empty = await nomosRun(t, ["run", "tests", ...SIM], { cwd });
    assert.match(empty.stderr, /NR-CLI-NO-TESTS/);
  },
);

test("a failed Gherkin step is shown in a code frame of the feature file, and in JUnit", async (t) => {
  const cwd = project(t);
  const args = ["run", "tests/growth.feature:11", ...SIM, "--reporter", "junit=junit.xml"];
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
  assert.equal(code, 1, stdout + stderr);
  assert.match(stdout, /> 11 \| +Then node "A" is at height 99 in 5 seconds/);
  assert.match(readFileSync(join(cwd, "junit.xml"), "utf8"), /Then node (&quot;|")A(&quot;|") is at height 99/);
});

test("a bundle and a run's saved sources keep the user's Gherkin step definitions", async (t) => {
  const cwd = project(t);
  const target = "tests/growth.feature#the-chain-grows";
  assert.equal((await nomosRun(t, ["run", target, ...SIM], { cwd })).code, 0);
  const first = latestRun(cwd);
  const packed = await nomosRun(t, ["bundle", target], { cwd });
  assert.equal(packed.code, 0, packed.stderr);
  for (const path of ["tests", "grow.ts", PROJECT_FILE]) rmSync(join(cwd, path), { recursive: true });

  const env = { XDG_CACHE_HOME: join(cwd, "cache") };
  const bundled = await nomosRun(t, ["run", "growth.scenario.tgz#the-chain-grows", ...SIM], { cwd, env });
  assert.equal(bundled.code, 0, bundled.stdout + bundled.stderr);
  const replayed = await nomosRun(t, ["replay", first], { cwd });
  assert.equal(replayed.code, 0, replayed.stdout + replayed.stderr);
  assert.match(replayed.stderr, /its saved copy is used/);
});

test("the Gherkin step definitions from --config also apply to parallel jobs, --last-failed and replay", async (t) => {
  const cwd = project(t);
  renameSync(join(cwd, PROJECT_FILE), join(cwd, "ci.ts"));
  writeFileSync(
    join(cwd, "tests/growth.feature"),
    FEATURE.replace('    Then node "A" is at', '    Then node "A" grows by 1 blocks\n$&'),
  );
  const fails = async (...args: string[]) => {
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.equal(code, 1, stdout + stderr);
    assert.match(readReport(latestRun(cwd)).why, /growth\.feature:12/);
  };
  const first = await nomosRun(t, ["run", "tests", "--config", "ci.ts", "--jobs", "2", ...SIM], { cwd });
  assert.match(first.stdout, /^1 failed, 1 passed, 2 skipped$/m, first.stderr);
  await fails("run", "--last-failed");
  await fails("replay", "latest");
});

test("shrink writes a scenario file that reuses the steps of a feature file", async (t) => {
  const cwd = project(t);
  assert.equal((await nomosRun(t, ["run", "tests/growth.feature:10", ...SIM], { cwd })).code, 1);
  const shrunk = await nomosRun(t, ["shrink", latestRun(cwd), "--to", "small.scenario.ts", "--jobs", "1"], { cwd });
  assert.equal(shrunk.code, 0, shrunk.stdout + shrunk.stderr);
  const again = await nomosRun(t, ["run", "small.scenario.ts", "--backend", "sim"], { cwd });
  assert.equal(again.code, 1, again.stdout + again.stderr);
  assert.match(readReport(latestRun(cwd)).why, /growth\.feature:11/);
});

test("--phrases lists the user's step definitions before the built-in ones", async (t) => {
  const { stdout } = await nomosRun(t, ["run", "--list", "--phrases"], { cwd: project(t) });
  assert.match(stdout, /^Your own\n {2}node \{node\} grows by \{int\} blocks\n.*I stop all nodes/s);
});

test("a step may print in a simulation whose output is piped", async (t) => {
  const cwd = project(t);
  const phrase = '"node {node} grows by {int} blocks": () => { console.log("printed"); console.error("too"); }';
  writeFileSync(join(cwd, PROJECT_FILE), `export default { phrases: { ${phrase} } };`);
  const { code, stdout, stderr } = await nomosRun(t, ["run", "tests/growth.feature:7", ...SIM], { cwd });
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout + stderr, /^printed$/m);
});
