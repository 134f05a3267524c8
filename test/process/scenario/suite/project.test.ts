import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { ask } from "../../../support/ask.ts";
import { SLOW } from "../../../support/marks.ts";
import { scratch } from "../../../support/program.ts";

const CONFIG = `import { defineConfig } from "nomos-run";
const shared = { profile: "fast" };
export default defineConfig({
  tests: "tests", // backend: "local",
  out: "results",
  seed: "of-file",
  tag: "@smoke",
  set: { "wallets.count": 2, "wallets.totalFunds": 500, "consensus.k": 12 },
  defaultPreset: "sim",
  presets: {
    sim: { ...shared, backend: "sim", set: { "wallets.count": 3 }, env: { CONSENSUS_ACTIVE_SLOT_COEFF: "0.5" } },
    plain: {
      backend: "local",
    },
  },
});
`;

function project(t: TestContext, config: string | Buffer = CONFIG) {
  const root = scratch(t);
  mkdirSync(join(root, "tests"));
  writeFileSync(join(root, "nomos.config.ts"), config);
  writeFileSync(
    join(root, "tests/a.scenario.ts"),
    `import { scenario } from "nomos-run";
const network = (name) => scenario(name).topologyWith((t) => t.validators(1));
export default network("untagged").build();
export const tagged = network("tagged").tag("smoke").build();`,
  );
  const say = (line: string, env = {}, cwd = root) => ask(line.split(" "), { cwd, env });
  const planned = async (flags: string, env = {}) => {
    const { stdout, stderr } = await say(`plan tests/a.scenario.ts --json ${flags}`.trim(), env);
    const { deployer, seed, wallets, consensus } = JSON.parse(stdout || assert.fail(stderr)).plan;
    return [deployer, seed, wallets.count, consensus.k, consensus.f].join(" ");
  };
  return { root, say, planned };
}

test("a flag beats the environment, which beats the preset, which beats the project's defaults", SLOW, async (t) => {
  const { planned } = project(t);
  assert.equal(await planned(""), "sim of-file 3 12 0.5");
  assert.equal(await planned("--preset plain"), "local of-file 2 12 0.9");
  const env = { NOMOS_RUN_SEED: "of-env", CONSENSUS_SECURITY_PARAM: "13", CONSENSUS_ACTIVE_SLOT_COEFF: "0.7" };
  assert.equal(await planned("--preset plain", env), "local of-env 2 13 0.7");
  assert.equal(await planned("--profile default --seed of-flag --set wallets.count=4", env), "sim of-flag 4 13 0.7");
  assert.equal(await planned("--no-config --seed s"), "local s 0 10 0.9");
});

test("the former names of the project file's options and of their flags still work", async (t) => {
  const former = CONFIG.replace("defaultPreset", "defaultSetup")
    .replace("presets", "setups")
    .replace('backend: "sim",', 'backend: "sim", failOnKnownFaults: true,')
    .replace('backend: "local",\n    }', 'retireFault: "nothing",\n    }');
  const { say, planned } = project(t, former);
  assert.equal(await planned("--retire-fault rival-blocks --fail-on-known-faults"), "sim of-file 3 12 0.5");
  assert.equal(JSON.parse((await say("plan tests/a.scenario.ts --json")).stdout).plan.failOnKnownFaults, true);
  const { stderr } = await say("plan tests/a.scenario.ts --setup plain");
  assert.match(stderr, /^(?=.*no known bug "nothing")(?=.*nomos\.config\.ts:13\b)/s);
  const both = project(t, former.replace('seed: "of-file"', 'defaultPreset: "sim"'));
  assert.match((await both.say("run")).stderr, /defaultPreset is given twice, because defaultSetup is its former name/);
});

test("paths in the project file are relative to it, and its tag filter doesn't exclude an explicitly named file", async (t) => {
  const { root, say } = project(t);
  const below = join(root, "tests");
  assert.match((await say("run --list")).stdout, /^tests\/a\.scenario\.ts:4 {2}tagged {2}@smoke\n1 test /);
  assert.match((await say("run --list", {}, below)).stdout, /^a\.scenario\.ts:4 /);
  assert.match((await say("run tests/a.scenario.ts --list")).stdout, /untagged\n1 test /);
  assert.equal((await say("list", {}, below)).stdout, `there are no runs in ${root}/results\n`);
});

test("keepOnFailure in the project file doesn't conflict with --watch", async (t) => {
  const { say } = project(t, "export default { keepOnFailure: true };");
  // A conflict between keepOnFailure and --watch would be reported first. So the error about --ui shows that there is
  // none, and it also ends the command.
  assert.match((await say("run --watch --ui")).stderr, /--watch can't be used with --ui/);
});

test("feature files use the step definitions from --config, or else from the nearest project file", async (t) => {
  const { root, say } = project(t, 'export default { phrases: { "all is well": () => {} } };');
  writeFileSync(join(root, "own.ts"), 'export default { phrases: { "all is fine": () => {} } };');
  writeFileSync(join(root, "bare.ts"), "export default {};");
  const own = async (flags: string) =>
    JSON.parse((await say(`run tests --phrases --reporter json ${flags}`)).stdout)["Your own"];
  assert.deepEqual(await own("--config own.ts"), ["all is fine"]);
  assert.deepEqual(await own("--config bare.ts"), ["all is well"]);

  const lines = ["Feature: F", "Scenario: S", "Given I have a cluster with capacity of 1 nodes", "Then all is fine"];
  writeFileSync(join(root, "tests/a.feature"), lines.join("\n"));
  assert.equal((await say("plan tests/a.feature --config own.ts")).stderr, "");
  assert.match((await say("plan tests/a.feature")).stderr, /no phrase matches: all is fine/);
});

test("running a folder refuses a feature file whose only step has a typo, instead of skipping it", async (t) => {
  const { root, say } = project(t, 'export default { phrases: { "the price is {int} units": () => {} } };');
  const answer = (sentence: string) => {
    writeFileSync(join(root, "tests/b.feature"), `Feature: F\nScenario: I stop all jobs\n  ${sentence}\n`);
    return say("run tests --list");
  };
  for (const sentence of ['Given I strat node "A"', "When i start node A", "Then the prise is 12 units"])
    assert.match((await answer(sentence)).stdout, /b\.feature:2 .*\(refused: no phrase matches/, sentence);
  assert.match((await answer('Given I log in as "Ann"')).stderr, /b\.feature isn't listed, because none/);
});

test("--grep matches the name of a Gherkin Rule", async (t) => {
  const { root, say } = project(t, "export default {};");
  const rule = (name: string, title: string) => `Rule: ${name}\nScenario: ${title}\nGiven I start node "A"\n`;
  writeFileSync(join(root, "a.feature"), `Feature: F\n${rule("Fees", "one")}${rule("Forks", "two")}`);
  const titles = async (flags: string) => (await say(`run a.feature --list ${flags}`)).stdout.match(/one|two/g);
  assert.deepEqual([await titles("--grep forks"), await titles("--grep-invert forks")], [["two"], ["one"]]);
});

test("a refused command line clears earlier reports, including those that the project file names", async (t) => {
  const { root, say } = project(t, 'export default { reporter: "junit=own.xml" };');
  const earlier = '<?xml version="1.0"?>\n<testsuites name="nomos-run" tests="1" failures="0"></testsuites>\n';
  const after = async (line: string, file: string, text = earlier) => {
    writeFileSync(join(root, file), text);
    assert.equal((await say(line)).code, 64, line);
    return readFileSync(join(root, file), "utf8");
  };
  for (const line of [
    "run --sed 7",
    "run --seed",
    "run --seed 1 --seed 2",
    "run --reporter xunit",
    "summary --all",
    "replay",
  ])
    assert.equal(await after(`${line} --reporter junit=a.xml`, "a.xml"), "", line);
  assert.equal(await after("run --sed 7", "own.xml"), "");
  assert.equal(await after("run --sed 7 --list", "own.xml"), earlier);
  assert.equal(await after("run --sed 7", "own.xml", "my notes"), "my notes");
});

test("a feature's scenarios can be selected by several line numbers as in Cucumber, and by a tag with brackets", async (t) => {
  const { root, say } = project(t, "export default {};");
  const scenario = (title: string) => `  @a(b)\n  Scenario: ${title}\n    Given I start node "A"\n`;
  writeFileSync(join(root, "a.feature"), `Feature: F\n${["one", "two", "three"].map(scenario).join("")}`);
  const titles = async (lines: string) => (await say(`run a.feature:${lines} --list`)).stdout.match(/one|two|three/g);
  assert.deepEqual(await titles("3:9"), ["one", "three"]);
  assert.deepEqual(await titles("3:4:6"), ["one", "two"]);
  assert.deepEqual(await titles("10:5"), ["three"], "5 is the column of that sentence");
  assert.match((await say("run a.feature:3:99 --list")).stderr, /no test in line 99/);
  assert.equal((await say("run a.feature --list --tag @a\\(b\\)")).stderr, "");
});

test("a mistake in the project file is refused with its line, also in a preset that isn't used", async (t) => {
  for (const [right, wrong, line, says] of [
    ["tests:", "test:", 4, /"test" is not an option of the project file\n\s+Did you mean tests\?/],
    ['      backend: "local"', '      backend: "lokal"', 13, /presets\.plain\.backend can't be "lokal"/],
    ["{ profile:", "{ profil:", 2, /Did you mean profile\?/],
    ['"@smoke"', '"@smoke and"', 7, /not a tag expression/],
    ['defaultPreset: "sim"', 'defaultPreset: "sin"', 9, /there is no preset "sin"/],
    ['seed: "of-file"', 'out: "again"', 6, /out is given twice/],
    ['seed: "of-file"', 'reporter: "junitt"', 6, /reporter can't be "junitt"/],
    ['"consensus.k"', '"consensus.kk"', 8, /consensus\.kk/],
    ['"0.5"', '"half"', 11, /CONSENSUS_ACTIVE_SLOT_COEFF is "half"/],
    ['tests: "tests"', 'tests: "test"', 4, /there is no file test/],
  ] as const) {
    const { code, stderr } = await project(t, CONFIG.replace(right, wrong)).say("run");
    assert.match(stderr, says);
    assert.match(stderr, new RegExp(`nomos\\.config\\.ts:${line}\\b`));
    assert.equal(code, 64);
  }
  assert.match((await project(t).say("run --preset plan")).stderr, /has no preset "plan"\n\s+Did you mean plain\?/);
});

test("a project file saved on Windows is refused with the right line, and the refusal clears an earlier report", async (t) => {
  const text = `\ufeff${CONFIG.replace("seed:", "sead:").replaceAll("\n", "\r\n")}`;
  const { root, say } = project(t, Buffer.from(text, "utf16le"));
  writeFileSync(join(root, "junit.xml"), '<?xml version="1.0"?>\n<testsuites name="nomos-run" tests="1"/>');
  assert.match((await say("run --reporter junit=junit.xml")).stderr, /nomos\.config\.ts:6 /);
  assert.equal(readFileSync(join(root, "junit.xml"), "utf8"), "");
});
