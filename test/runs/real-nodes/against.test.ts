import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import type { Outcome } from "../../../lib/search/compare/outcome.ts";
import { THOROUGH } from "../../support/marks.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { nomosRun, scratch } from "../../support/program.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

/**
 * Returns a scenario in which one node makes all blocks. Its empty setup task makes the search skip its slow initial
 * check of the node build.
 */
const scenarioWith = (calls = "") => `import { scenario, task } from "nomos-run";
export default scenario("one")
  .topologyWith((t) => t.validators(1).activeSlotCoeff(0.9).securityParam(6))
  .chainWith({ epoch: { stakeStabilization: 99, nonceBuffer: 99, nonceStabilization: 99 } })
  .setup(task("nothing", { description: "does nothing", run: async () => {} }))
  .exploreWith({ nodes: 1, faultCount: 0 })${calls}
  .build();
`;

const APART = "the builds ran apart, so the values in their answers weren't compared";

function project(t: TestContext, mine: Readonly<Record<string, string>> = {}) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "one.scenario.ts"), scenarioWith());
  writeStandIn(join(cwd, "old"), {});
  writeStandIn(join(cwd, "mine"), mine);
  const explore = (more: readonly string[], file = "one.scenario.ts", env = {}) =>
    nomosRun(t, ["explore", file, "--node-bin", "./mine", "--seed", "1", "--trials", "1", ...more], { cwd, env });
  return { cwd, explore };
}

describe("explore --against", { concurrency: 2 }, () => {
  it("explore --against asks for the new build if only the old one is named", async (t) => {
    const { code, stderr } = await nomosRun(t, ["explore", "--against", "./old"], { cwd: project(t).cwd });
    assert.equal(code, 64, stderr);
    assert.match(stderr, /--against needs a new build.*--node-bin/s);
  });

  it("explore --against reports a removed response field, applies the project's accept list, and agrees with the summary of its shard", async (t) => {
    const { cwd, explore } = project(t, { STAND_IN_CHANGE: "field /network/info n_discovered_peers" });
    writeFileSync(join(cwd, "nomos.config.ts"), 'export default { accept: "rollback" };');
    // Use the second shard, which gets no trials.
    const flags = ["--against", "./old", "--shard", "2/2", "--jobs", "1", "--accept", "upgrade", "--json"];
    const { code, stdout, stderr } = await explore([...flags, "--out", "results"]);
    assert.equal(code, 0, stdout + stderr);
    const { why, comparison } = JSON.parse(stdout);
    assert.deepEqual(
      [why, comparison.accept],
      [`nothing new; 1 difference: fields GET /network/info; ${APART}`, ["rollback", "upgrade"]],
      stdout,
    );

    const env = { GITHUB_STEP_SUMMARY: join(cwd, "job.md") };
    const joined = await nomosRun(t, ["summary", "results"], { cwd, env });
    assert.equal(joined.code, 3, joined.stdout + joined.stderr);
    assert.match(
      joined.stdout,
      /differs +fields GET \/network\/info: lacks n_discovered_peers; adds new_n_discovered_peers/,
    );
    const page = readFileSync(join(cwd, "results/comparison.md"), "utf8");
    assert.match(
      page,
      /^## ERROR: nothing new so far, but shard 1\/2 left no result; 1 difference: fields GET \/network\/info; the builds ran apart/,
    );
    assert.equal(readFileSync(env.GITHUB_STEP_SUMMARY, "utf8"), page);
  });

  it(
    "the summary of a comparison passes even if a shard kept the failed run of a bug that both builds have",
    THOROUGH,
    async (t) => {
      const { cwd, explore } = project(t);
      // Disable the agreement check, which would make the run wait for k more blocks.
      const calls = '.withRunDuration("3s").without("agreement").expectLog({ must: /no node logs this/ })';
      writeFileSync(join(cwd, "one.scenario.ts"), scenarioWith(calls));
      const shard = await explore(["--against", "./mine", "--shard", "1/1", "--jobs", "1"]);
      const joined = await nomosRun(t, ["summary"], { cwd });
      assert.deepEqual([shard.code, joined.code], [0, 0], shard.stdout + shard.stderr + joined.stdout);
      assert.match(joined.stdout, /PASSED +nothing new, and both builds are the same file; 1 in both/);
    },
  );

  it("explore --against writes a report and a scenario for a failed upgrade, although no trial has saved a finding for it", async (t) => {
    const { cwd, explore } = project(t, { STAND_IN_STATE_FORMAT: "1" });
    const flags = ["--against", "./old", "--to", "found", "--until-failure", "--json", ...STEADY_CLOCK];
    const { code, stdout, stderr } = await explore(flags);
    assert.equal(code, 1, stdout + stderr);
    const { entries }: Outcome = JSON.parse(stdout).comparison;
    const page = entries.find(({ name }) => name === "upgrade")?.page ?? "";
    assert.match(page, /^found\/differences\/.*\.md$/, stdout);
    assert.match(readFileSync(join(cwd, page), "utf8"), /^# Nodes fail after an upgrade[^]*the state has format/);
    assert.match(entries.find(({ name }) => name === "upgrade")?.said ?? "", /the state has format 0, not 1/);
    assert.ok(existsSync(join(cwd, page.replace(/md$/, "ts"))));
  });

  it("explore --against doesn't take two wrapper scripts for one build because they have the same text", async (t) => {
    const { cwd } = project(t);
    for (const side of ["a", "b"]) {
      writeStandIn(join(cwd, `${side}.real`), {});
      writeFileSync(join(cwd, side), '#!/bin/sh\nexec "$0.real" "$@"\n', { mode: 0o755 });
    }
    const flags = ["--node-bin", "./a", "--against", "./b", "--trials", "1", "--shard", "2/2", "--json"];
    const { stdout } = await nomosRun(t, ["explore", "one.scenario.ts", ...flags], { cwd });
    assert.equal(JSON.parse(stdout).comparison.isSameFile, false, stdout);
  });

  it("explore --against ends with a coded error before any trial if it can't compare the builds", async (t) => {
    const { cwd, explore } = project(t);
    const old = readFileSync(join(cwd, "old"), "utf8");
    const dying = 'case "$*" in *--version* | *--check-config*) ;; *) exit 7 ;; esac\nexec ';
    writeFileSync(join(cwd, "dying"), old.replace("exec ", dying), { mode: 0o755 });
    writeFileSync(join(cwd, "named.scenario.ts"), scenarioWith('.program("a")'));
    for (const [against, exit, says, file] of [
      ["./gone", 64, /NR-CLI-VALUE.*No such file/s],
      ["node:1", 64, /NR-PLAN-PROGRAM.*local processes can't use an image/s],
      ["./old", 64, /NR-CLI-OPTION.*names programs/s, "named.scenario.ts"],
      ["./dying", 3, /NR-NODE-PROGRAM.*the old build forms no network.*7/s],
    ] as const) {
      const { code, stdout, stderr } = await explore(["--against", against, "--jobs", "1"], file);
      assert.deepEqual([code, stdout], [exit, ""], stderr);
      assert.match(stderr, says);
    }
    assert.ok(!existsSync(join(cwd, "one.failures")));
  });
});
