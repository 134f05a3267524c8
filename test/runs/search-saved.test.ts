/** Tests how a search uses the files that earlier searches have left. */
import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { builtFile } from "../../lib/host/runtime/self.ts";
import { LOGOS_NODE } from "../support/logos-node.ts";
import { writeStandIn } from "../support/planted-builds.ts";
import { nomosRun, scratch } from "../support/program.ts";

const IMPORT = 'import { scenario, task } from "nomos-run";';
const SAVED = "a.failures/bug.scenario.ts";
/** The scenario's empty setup task makes the search skip its initial check of the node build. */
const planWith = (calls = "", pace = '.slotDuration("250ms").securityParam(4)') => `scenario("a")
  .topologyWith((t) => t.validators(1)${pace}).withRunDuration("2s").exploreWith({ nodes: 1, faultCount: 0 })
  .setup(task("nothing", { description: "does nothing", run: async () => {} }))${calls}.build()`;
const failsIf = (condition: string) => `.withExpectation({ name: "bug", dependsOnPace: false, judge: ({ plan }) =>
  ({ outcome: ${condition} ? "failed" : "passed", summary: "", figures: {}, limits: {}, findings: [] }) })`;

/**
 * Prepares a folder with one finding, as if a search with these flags had saved it. The returned `explore` runs no
 * trials.
 */
function withFinding(t: TestContext, flags: string, plan: string, searched = planWith()) {
  const cwd = scratch(t);
  const memory = { "nomos-run": "coverage 1", subjects: {}, findings: { "bug.scenario.ts": { bug: "bug" } } };
  const heading = `// Fails bug:\n// nomos-run run ${SAVED} ${flags}`;
  mkdirSync(join(cwd, "a.failures"));
  writeFileSync(join(cwd, "a.scenario.ts"), `${IMPORT}\nexport default ${searched};\n`);
  writeFileSync(join(cwd, "a.failures/coverage.json"), JSON.stringify(memory));
  writeFileSync(join(cwd, SAVED), `${heading}\n${IMPORT}\nexport default ${plan};\n`);
  const explore = async (...more: string[]) => {
    const words = ["explore", "a.scenario.ts", "--seed", "1", "--trials", "1", "--shard", "2/2", "--jobs", "1"];
    const { code, stdout, stderr } = await nomosRun(t, [...words, "--shrink-budget", "0s", ...more], { cwd });
    return { code, said: (stdout + stderr).replace(/\s+/g, " ") };
  };
  return { cwd, explore, index: () => readFileSync(join(cwd, "a.failures/index.md"), "utf8") };
}

const skip = !builtFile(`clock-keeper-linux-${process.arch}`) && "needs Linux and a C compiler";

test("a search on the fast clock still fails for a saved finding whose bug appears only in real time", {
  skip,
}, async (t) => {
  const search = (flags: string) =>
    withFinding(t, flags, planWith(failsIf("!plan.clock"))).explore("--backend", "local", "--clock", "fast");
  const [real, fast] = await Promise.all([search(""), search("--clock fast")]);
  assert.deepEqual([real.code, fast.code], [1, 0], real.said + fast.said);
  assert.doesNotMatch(real.said, /bug\.scenario\.ts --clock fast/);
});

test("a search in real time skips a finding that needs the fast clock, and says so", {
  timeout: 300_000,
}, async (t) => {
  const long = planWith('.chainWith({ publicNetwork: true }).withRunDuration("2h")', "");
  const { explore, index } = withFinding(t, "--node-kind logos --clock fast", long, planWith("", ""));
  const { said } = await explore("--node-bin", LOGOS_NODE, "--clock", "real");
  assert.match(said, /bug\.scenario\.ts didn't run, because .* fast clock/);
  assert.match(index(), /^\| undecided /m);
});

for (const [flags, state] of [
  ["--node-bin ./mine", "undecided"],
  ["--node-kind logos", "undecided"],
  ["--backend sim", "gone"],
] as const) {
  test(`a finding saved with ${flags} is ${state} if the embedded node doesn't show it`, async (t) => {
    const { explore, index } = withFinding(t, flags, planWith('.fail("tracked")'));
    const { code, said } = await explore();
    assert.ok(index().includes(`\n| ${state} |`), said);
    assert.deepEqual([code, said.includes("remove the mark")], [0, state === "gone"], said);
  });
}

test("a search names the tests of a saved file that it doesn't run", async (t) => {
  const { cwd, explore } = withFinding(t, "", planWith());
  appendFileSync(join(cwd, SAVED), `export const second = ${planWith(failsIf("true"))};`);
  assert.match((await explore()).said, /1 skipped .*bug\.scenario\.ts#second didn't run/);
});

test("a search says once that it no longer updates an index of findings that the user has edited", async (t) => {
  const { cwd, explore, index } = withFinding(t, "", planWith(failsIf("true")));
  writeFileSync(join(cwd, "a.failures/index.md"), "tidied");
  const { said } = await explore();
  assert.deepEqual([said.match(/index\.md .*?out of date/g)?.length, index()], [1, "tidied"], said);
});

test("a search doesn't take a saved finding for fixed if its run ends before its era", async (t) => {
  const early = planWith(
    ".chainWith({ eras: [{ epoch: 9 }] }).steps(({ nodes, expect }) => expect(nodes).toAdvance(1))",
    "",
  ).replace('.withRunDuration("2s")', "");
  const { cwd, explore } = withFinding(t, "--node-kind logos", early, planWith("", ""));
  const node = writeStandIn(join(cwd, "node"), { STAND_IN_VERSION: "0.4.4" });
  const { code, said } = await explore("--node-bin", node, "--clock", "real");
  assert.equal(code, 2, said);
  assert.match(said, /saw no block of the era/);
});
