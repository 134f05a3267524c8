import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { ExploreResult } from "../../lib/search/explore/results.ts";
import { eventually } from "../support/eventually.ts";
import { nomosRun, scratch, start } from "../support/program.ts";
import { writeBuggy } from "../support/search.ts";

test("the next search resumes from the coverage of a search that was killed, and tries what that search didn't reach", async (t) => {
  const cwd = scratch(t);
  const memory = join(cwd, "nomos-findings/coverage.json");
  const { child, finished } = start(t, ["explore", "--seed", "1", "--jobs", "1"], { cwd });
  await eventually("the first trial's coverage", () => assert.ok(existsSync(memory)), 120_000);
  child.kill("SIGKILL");
  await finished;
  const next = await nomosRun(t, ["explore", "--seed", "1", "--jobs", "1", "--trials", "1", "--json"], { cwd });
  assert.equal(next.code, 0, next.stdout + next.stderr);
  const { earlier, themes } = JSON.parse(next.stdout) as ExploreResult;
  assert.ok(earlier.trials > 0);
  assert.equal(Object.keys(themes).filter((name) => themes[name] && !earlier.themes.includes(name)).length, 1);

  writeFileSync(memory, '{ "mine": true }');
  const refused = await nomosRun(t, ["explore", "--trials", "1"], { cwd });
  assert.match(refused.stderr, /NR-HOST-WRITE/);
  assert.equal(readFileSync(memory, "utf8"), '{ "mine": true }');
});

test("a search keeps the user's notes in a finding's report, and doesn't merge a new cause into a saved finding", async (t) => {
  const cwd = scratch(t);
  const folder = join(cwd, "bug.failures");
  mkdirSync(folder);
  writeFileSync(join(folder, "disagree-final-block.md"), "my notes");
  const faults = [
    "restart({ at: '10s', AT })",
    "pause({ at: '25s', for: '12s', AT })",
    "partition({ at: '50s', for: '8s', AT })",
  ];
  const chaos = `.chaosWith((c) => c.${faults.join(".").replaceAll("AT", "targets: 'validator-2'")})`;
  writeBuggy(folder, { kind: "leak-import-workers" }, 3, `${chaos}.withRunDuration("150s").seed("1")`);
  const bounds = '.exploreWith({ nodes: 3, layouts: ["full"], faults: ["pause"], faultCount: 3 })';
  const file = writeBuggy(cwd, { kind: "ban-peers-after-pause" }, 3, bounds);
  const flags = ["--seed", "1", "--trials", "1", "--jobs", "1", "--shrink-budget", "0s", "--json"];
  const { failures } = JSON.parse((await nomosRun(t, ["explore", file, ...flags], { cwd })).stdout) as ExploreResult;
  assert.deepEqual(
    failures.map(({ trial, expectation, bug, page }) => [
      trial,
      expectation,
      /bans|import worker/.exec(bug)?.[0],
      page,
    ]),
    [
      [null, "agreement", "import worker", null],
      [1, "agreement", "bans", "bug.failures/disagree-final-block-after-pause.md"],
    ],
  );
  assert.match(
    readFileSync(join(folder, "disagree-final-block-after-pause.md"), "utf8"),
    /^# Nodes disagree about a final block\n.*differs from its peers.* WARN .*bans all its.*export default .*nomos-run run /s,
  );
  assert.equal(readFileSync(join(folder, "disagree-final-block.md"), "utf8"), "my notes");
});

test("two bugs keep their separate reports in the next search, and marking one as .fail doesn't hide the other", async (t) => {
  const cwd = scratch(t);
  const source = `import { scenario } from "nomos-run";
export default scenario("two").withRunDuration("30s").exploreWith({ nodes: 3, faultCount: 0 })
  .topologyWith((t) => t.validators(3).nodeConfigPatch(1, { misbehave: { kind: "panic-in-task" } }))
  .expect("clean-stop", { within: "1ms" }).build();`;
  writeFileSync(join(cwd, "two.scenario.ts"), source);
  const flags = ["--seed", "1", "--trials", "1", "--jobs", "1", "--shrink-budget", "0s", "--json"];
  const explore = async () =>
    JSON.parse((await nomosRun(t, ["explore", "two.scenario.ts", ...flags], { cwd })).stdout) as ExploreResult;
  const pages = ({ failures }: ExploreResult) => failures.map(({ bug, page }) => `${bug}: ${page}`).sort();
  const [first, second] = [await explore(), await explore()];
  assert.deepEqual([second.why, pages(second)], ["2 findings, none new", pages(first)]);

  const path = join(cwd, first.failures.find(({ expectation }) => expectation === "clean-stop")?.file ?? "");
  writeFileSync(path, readFileSync(path, "utf8").replace(".build()", '.fail("tracked").build()'));
  const { failures, known } = await explore();
  assert.deepEqual([failures.map(({ expectation }) => expectation), Object.values(known)], [["log-errors"], [1]]);
});

test("a search without a scenario file passes once its only finding is marked to fail", async (t) => {
  const cwd = scratch(t);
  const flags = ["--trials", "1", "--seed", "1", "--shrink-budget", "0s", "--json"];
  const explore = async (...more: string[]) => {
    const { stdout } = await nomosRun(
      t,
      ["explore", ...flags, ...more, "--set=expectations.clean-stop.options.withinMs=1"],
      {
        cwd,
      },
    );
    return JSON.parse(stdout) as ExploreResult;
  };
  const path = join(cwd, (await explore()).failures[0]?.file ?? "");
  writeFileSync(path, readFileSync(path, "utf8").replace(".build()", '.fail("tracked").build()'));
  const { verdict, saved } = await explore();
  assert.deepEqual([verdict, Object.values(saved)], ["passed", ["failed as expected"]]);
  assert.equal((await explore("--fail-on-known-faults")).verdict, "failed");
});

test("a search refuses a findings folder whose parent is a file, before any trial starts", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "file"), "");
  const { code, stderr } = await nomosRun(t, ["explore", "--to", "file/found", "--trials", "1"], { cwd });
  assert.deepEqual([code, /file is not a folder/.test(stderr)], [64, true]);
});

test("the report of a bug that a request triggers describes the request, and has curl commands that reproduce the bug", async (t) => {
  const cwd = scratch(t);
  const send = '.oddRequestsWith((r) => r.send("POST /mantle/status")).withRunDuration("20s").seed("1")';
  await nomosRun(t, [writeBuggy(cwd, { kind: "fail-statuses" }, 1, send), "--backend", "sim"], { cwd });
  const flags = ["--expectation", "odd-requests", "--budget", "0s", "--to", "small.scenario.ts"];
  const { stdout, stderr } = await nomosRun(t, ["shrink", "latest", ...flags], { cwd });
  assert.match(stdout, /page +small\.md/, stderr);
  const page = readFileSync(join(cwd, "small.md"), "utf8");
  assert.match(page, /^# A node answers POST \/mantle\/status with status 5.*\n2\. Send POST \/mantle\/status\n/s);
  assert.match(
    page,
    /nomos-run up small\.scenario\.ts --backend local --json.*\n.*\ncurl .* -X POST "\$\(api 0\)"\/mantle\/status .*--data-raw '/,
  );
  assert.doesNotMatch(page, /private report/);
});
