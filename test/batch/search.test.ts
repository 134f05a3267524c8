import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { ExploreResult } from "../../lib/search/explore/results.ts";
import { eventually } from "../support/eventually.ts";
import { MAIN_PATH } from "../support/marks.ts";
import { nomosRun, scratch, start } from "../support/program.ts";
import { writeBuggy } from "../support/search.ts";

const BUG = { kind: "ban-peers-after-pause" };
const SIM = ["--deployer", "sim"];

function writeHealthy(cwd: string, calls: string): string {
  const source = `import { scenario } from "nomos-run";
let starts = 0;
export default scenario("own").topologyWith((t) => t.validators(3)).withRunDuration("30s").seed("1")${calls}.build();`;
  writeFileSync(join(cwd, "own.scenario.ts"), source);
  return "own.scenario.ts";
}

test(
  "explore finds a planted bug, saves a shrunk scenario and runs it first next time, and bisect reports BAD when that scenario fails",
  MAIN_PATH,
  async (t) => {
    const cwd = scratch(t);
    const file = writeBuggy(cwd, BUG, 3, '.exploreWith({ nodes: 3, faults: ["pause"], faultCount: 3 })');
    const explore = ["explore", file, "--seed", "1", "--trials", "20", "--until-failure", "--jobs", "1"];
    const first = await nomosRun(t, [...explore, "--json"], { cwd });
    assert.equal(first.code, 1, first.stderr);
    const [found] = (JSON.parse(first.stdout) as ExploreResult).failures;
    assert.deepEqual([found?.shrunk?.to.faults, found?.shrunk?.rate], [["pause"], { failed: 1, runs: 1 }]);
    assert.ok(Number(found?.shrunk?.rateOverSeeds.runs) > 1, "other seeds are measured too");
    assert.deepEqual(readdirSync(join(cwd, ".nomos-run")), [".gitignore", "latest", "runs", "search.html"]);
    assert.equal(readdirSync(join(cwd, ".nomos-run/runs")).length, 2);

    assert.match(
      (await nomosRun(t, [...explore, "--shard", "1/1", "--verbose"], { cwd })).stdout,
      /1 run, first in a saved scenario/,
    );
    assert.match(
      (await nomosRun(t, ["summary"], { cwd })).stdout,
      /^FAILED {2}shard 1\/1.*\n\n {2}1 {2}.*bug\.failures/ms,
    );
    const recheck = await nomosRun(t, ["recheck", "latest"], { cwd });
    assert.equal(recheck.code, 1, "the events of a failed trial are whole");
    const bad = await nomosRun(t, ["bisect", found?.file ?? "", ...SIM], { cwd });
    assert.deepEqual([bad.code, bad.stdout.includes(`BAD  run 1 failed ${found?.expectation}`)], [1, true]);
  },
);

test("sometimes() is judged over the whole search, also across shards, and a passed search keeps no run folder", async (t) => {
  const cwd = scratch(t);
  const file = writeHealthy(
    cwd,
    '.sometimes("third", ({ plan }) => plan.seed === "1-3").exploreWith({ faultCount: 0 })',
  );
  const explore = async (trials: string, ...flags: string[]) => {
    const { code, stdout } = await nomosRun(
      t,
      ["explore", file, "--trials", trials, "--jobs", "1", "--json", ...flags],
      { cwd },
    );
    const { verdicts, sometimes } = JSON.parse(stdout) as ExploreResult;
    return [code, verdicts, sometimes];
  };
  const summary = async () => {
    const { code, stdout } = await nomosRun(t, ["summary"], { cwd });
    return [code, /^[A-Z]+ {2}.*/m.exec(stdout)?.[0]];
  };
  assert.deepEqual(await explore("2"), [2, { passed: 2 }, { third: 0 }]);

  assert.deepEqual(await explore("2", "--shard", "2/2"), [0, { passed: 1 }, { third: 0 }]);
  assert.deepEqual(await summary(), [3, "ERROR  shard 1/2 left no result"]);
  await explore("2", "--shard", "1/2");
  assert.deepEqual(await summary(), [2, "INCONCLUSIVE  no trial reached third"]);
  assert.deepEqual(await explore("3", "--shard", "1/2"), [0, { passed: 2 }, { third: 1 }]);
  assert.equal((await summary())[0], 64, "shard 2 belongs to a search with other trials");
  await explore("3", "--shard", "2/2");
  assert.deepEqual(await summary(), [0, "PASSED  no failure in 3 trials"]);
  assert.deepEqual(readdirSync(join(cwd, ".nomos-run/runs")), []);
});

test("shrink keeps a scenario's custom code and resets its variables for each run, and Ctrl-C keeps the smallest scenario so far", async (t) => {
  const cwd = scratch(t);
  const workload = '{ name: "first", async start() { if (++starts === 1) throw new Error("broken"); } }';
  const file = writeHealthy(
    cwd,
    `.withWorkload(${workload}).enableNodeControl().chaosWith((c) => c.restart({ at: "9s" }))`,
  );
  assert.equal((await nomosRun(t, [file, ...SIM], { cwd })).code, 1);
  const hurried = await nomosRun(t, ["shrink", "latest", "--budget", "1ms", "--to", "hurried.ts"], { cwd });
  assert.match(hurried.stdout, /Had no time to shrink first/);
  const written = join(cwd, "own-shrunk.scenario.ts");
  const { child, finished } = start(t, ["shrink", "latest", "--jobs", "1"], { cwd });
  await eventually(
    "a scenario without the fault",
    () => assert.doesNotMatch(readFileSync(written, "utf8"), /restart/),
    60_000,
  );
  child.kill("SIGINT");
  const { code, stdout } = await finished;
  assert.deepEqual([code, /0 faults.*interrupted/.test(stdout)], [130, true]);
  assert.match((await nomosRun(t, [written, ...SIM], { cwd })).stdout, /first.*broken/);
});

test("bisect runs a good commit repeatedly, and skips a commit that neither passes nor fails", async (t) => {
  const cwd = scratch(t);
  const bisect = (calls: string, ...flags: string[]) =>
    nomosRun(t, ["bisect", writeHealthy(cwd, calls), ...SIM, ...flags], { cwd });
  const good = await bisect("", "--rate", "80%");
  assert.deepEqual([good.code, good.stdout.startsWith("GOOD  2 runs passed")], [0, true]);
  assert.equal((await bisect('.sometimes("never", { fork: 9 })', "--rate", "100%")).code, 125);
  assert.equal((await bisect(".map(() => process.exit(1))")).code, 125);
  const unbuilt = await nomosRun(t, ["bisect", writeHealthy(cwd, ""), "--node-bin", "not/built"], { cwd });
  assert.equal(unbuilt.code, 125, unbuilt.stderr);
});

test("bisect aborts git bisect on an error that would affect every commit", async (t) => {
  const cwd = scratch(t);
  const file = writeHealthy(cwd, "");
  const rows: readonly [RegExp, ...string[]][] = [
    [/--rat\b/, file, "--rat", "30%"],
    [/no such expectation/, file, "--expectation", "livenes"],
    [/nowhere/, file, "--set", "nowhere=1"],
    [/there is no file/, "other.scenario.ts"],
  ];
  for (const [says, ...words] of rows) {
    const { code, stderr } = await nomosRun(t, ["bisect", ...words, ...SIM], { cwd });
    assert.equal(code, 128, stderr);
    assert.match(stderr, says);
  }
  assert.equal((await nomosRun(t, ["bisect", writeHealthy(cwd, ".wallets(-1)"), ...SIM], { cwd })).code, 128);
});

test("a search doesn't report a bug that its scenario declares as known", async (t) => {
  const cwd = scratch(t);
  const known =
    '{ title: "metrics", expectation: "log-errors", kind: "panic", where: { message: /queue of metrics/ } }';
  const calls = `.knownFault("queue", ${known}).withRunDuration("30s").exploreWith({ nodes: 3, faultCount: 0 })`;
  const file = writeBuggy(cwd, { kind: "panic-in-task" }, 3, calls);
  const explore = ["explore", file, "--seed", "1", "--trials", "1", "--jobs", "1", "--shrink-budget", "0s"];
  const usual = await nomosRun(t, explore, { cwd });
  assert.equal(usual.code, 0, usual.stdout);
  const strict = await nomosRun(t, [...explore, "--fail-on-known-faults"], { cwd });
  assert.equal(strict.code, 1, strict.stdout);
});

test("shrink can choose between two findings of one expectation, and lists both if the name is wrong", async (t) => {
  const cwd = scratch(t);
  const metrics = '{ name: "w", metrics: ["a", "b"], start: async (ctx) => (ctx.metric("a", 9), ctx.metric("b", 9)) }';
  const calls = `.withWorkload(${metrics}).expectThreshold("max(w.a) < 1").expectThreshold("max(w.b) < 1")`;
  assert.equal((await nomosRun(t, [writeHealthy(cwd, calls), ...SIM], { cwd })).code, 1);
  const shrink = (name: string) => nomosRun(t, ["shrink", "latest", "--budget", "1ms", "--expectation", name], { cwd });
  assert.match((await shrink("other")).stderr, /thresholds \(max a of w\), thresholds \(max b of w\)/);
  assert.match((await shrink("thresholds (max b of w)")).stderr, /shrinking thresholds \(max b of w\)/);
});
