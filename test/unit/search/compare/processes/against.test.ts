import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { JsonObject } from "../../../../../lib/plan/written.ts";
import { scenario } from "../../../../../lib/scenario/builder/scenario.ts";
import { Comparison } from "../../../../../lib/search/compare/comparison.ts";
import { RunSummary } from "../../../../../lib/search/compare/observations.ts";
import { comparedVerdict, entriesOf, type Outcome, outcomeOf } from "../../../../../lib/search/compare/outcome.ts";
import { RANK, rankOf } from "../../../../../lib/search/compare/priorities.ts";
import { Exploration } from "../../../../../lib/search/explore/exploring.ts";
import { exploreResult } from "../../../../../lib/search/explore/results.ts";
import { Memory } from "../../../../../lib/search/store/memory.ts";
import type { Trial } from "../../../../../lib/search/trial.ts";
import { openSearch } from "../../../../support/search-session.ts";

const SMALL = scenario("small")
  .topologyWith((t) => t.networkFull().validators(3))
  .withRunDuration("30s")
  .exploreWith({ nodes: 3, faultCount: 0 })
  .build();
const HEALTHY = {};
/** A setting that makes the builds differ, without any effect that a run can see. */
const HARMLESS = { mempoolCapacity: 5_000 };
const buggy = (kind: string, more = {}) => ({ misbehave: { kind }, ...more });
const PANIC = "finding panic in metrics/src/lib.rs: the queue of metrics is closed";

/** Returns a function that compares two configurations of the embedded node. Its searches share their findings. */
async function comparing(t: TestContext, plan = SMALL) {
  const parts = await openSearch(t, plan, true);
  return async (
    mine: JsonObject,
    old: JsonObject,
    { trials = 1, settles = true, untilFailure = false, given: more = {} } = {},
  ) => {
    const builds = {
      new: { name: "new", nodes: [], embeddedPatch: mine },
      old: { name: "old", nodes: [], embeddedPatch: old },
    };
    const options = {
      ...parts,
      space: { ...parts.space, base: { ...parts.space.base, ...more, programs: [builds.new] } },
      ...{ seed: "1", trials, shard: { index: 1, count: 1 }, untilFailure, budgetMs: Infinity, shrinkMs: 0 },
      memory: new Memory(parts.saved, "small", ""),
    };
    const comparison = new Comparison(builds, options);
    const search = new Exploration({ ...options, companion: comparison });
    await comparison.begin();
    if (settles) {
      await search.runSaved();
      await search.search();
    }
    const given = { against: "old", accept: [], assumptions: {}, isInterrupted: false, shown: String };
    const outcome = outcomeOf(comparison, exploreResult(search), given);
    return { outcome, search, ...comparedVerdict(outcome), names: namesIn(outcome) };
  };
}

function namesIn(outcome: Outcome): Record<string, string[]> {
  const states = Object.entries(entriesOf(outcome)).filter(([, entries]) => entries.length > 0);
  return Object.fromEntries(states.map(([state, entries]) => [state, entries.map(({ name }) => name)]));
}

test("builds that behave alike have no new findings, and work together in one network", async (t) => {
  const { outcome, verdict, why, names } = await (await comparing(t))(HARMLESS, HEALTHY, { trials: 6 });
  assert.deepEqual([verdict, why, names], ["passed", "nothing new", {}]);
  assert.deepEqual(outcome.together, ["mixed network", "upgrade", "rollback"]);
  assert.equal(outcome.runs.mixed, 4, "two runs try the ways, and every third trial is mixed");
});

test("a mixed network in which one build wins no slot is undecided, and not a new lead", async (t) => {
  const uneven = scenario("small")
    .topologyWith((nodes) => nodes.networkFull().validators(3).stake(0, 1_000_000).stake(1, 1).stake(2, 1_000_000))
    .withRunDuration("30s")
    .exploreWith({ nodes: 3, faultCount: 0 })
    .build();
  const { names } = await (await comparing(t, uneven))(HARMLESS, HEALTHY);
  assert.deepEqual(names, { undecided: ["mixed network"] });
});

test("a bug is undecided before it is repeated, new afterwards, and fixed if the builds are swapped", async (t) => {
  const compare = await comparing(t);
  const hurried = await compare(buggy("panic-in-task"), HEALTHY, { settles: false });
  assert.equal(hurried.verdict, "inconclusive");
  assert.ok(hurried.names["undecided"]?.includes(PANIC), hurried.why);

  const { verdict, why, outcome, search } = await compare(buggy("panic-in-task"), HEALTHY);
  assert.deepEqual([verdict, why], ["failed", `1 new: ${PANIC}`]);
  assert.equal(outcome.entries[0]?.evidence, "in 4 of 4 repeats, and in 0 of 4 runs of the old build");
  assert.equal(search.findings.unshrunk.length, 1);
  assert.equal(outcome.entries[0]?.isPrivate, true, "only shrinking can tell whether a stranger causes the panic");
  assert.equal(comparedVerdict({ ...outcome, accept: ["finding panic in metrics/*"] }).why, "nothing new; 1 accepted");

  const swapped = await compare(HEALTHY, buggy("panic-in-task"));
  assert.deepEqual([swapped.verdict, swapped.names], ["passed", { fixed: [PANIC] }]);
});

test("--until-failure ends the runs in progress once a bug is new", async (t) => {
  const { verdict, search } = await (await comparing(t))(buggy("panic-in-task"), HEALTHY, {
    trials: 9,
    untilFailure: true,
  });
  assert.deepEqual([verdict, search.options.companion?.enough.aborted], ["failed", true]);
});

test("a bug that both builds have doesn't fail the comparison, and isn't shrunk", async (t) => {
  const { verdict, names, search } = await (await comparing(t))(
    buggy("panic-in-task", HARMLESS),
    buggy("panic-in-task"),
  );
  assert.deepEqual([verdict, names], ["passed", { "in both": [PANIC] }]);
  assert.deepEqual([search.findings.groups.size, search.findings.unshrunk.length], [1, 0]);
});

test("the cached results of an old build are used only for that same build, variables and settings", async (t) => {
  const compare = await comparing(t);
  const { search } = await compare(HARMLESS, HEALTHY, { settles: false });
  const path = join(search.options.saved, "old-builds.json");
  writeFileSync(path, readFileSync(path, "utf8").replace('{"status ', `{"${PANIC}":[""],"status `));
  const same = await compare(buggy("panic-in-task"), HEALTHY, { settles: false });
  const other = await compare(buggy("panic-in-task"), HARMLESS, { settles: false });
  assert.deepEqual([same.names["in both"], other.names["in both"]], [[PANIC], undefined]);
  for (const given of [{ nodeEnv: { FAST_SYNC: "1" } }, { consensus: { k: 12 } }]) {
    const { names } = await compare(buggy("panic-in-task"), HEALTHY, { settles: false, given });
    assert.equal(names["in both"], undefined);
  }
});

test("an error that only the new build logs is new, although it fails no check", async (t) => {
  const { verdict, names, search } = await (await comparing(t))(buggy("keep-logging-errors"), HEALTHY);
  assert.deepEqual([verdict, search.findings.groups.size], ["failed", 0]);
  assert.match(names["new"]?.join() ?? "", /^lead log-errors: [^,]+$/);
});

/** Returns a comparison that makes no runs, and has one trial in which the new build doesn't take a deposit. */
async function withMissedDeposit(t: TestContext, accept: readonly string[] = [], budgetMs = Infinity) {
  const parts = await openSearch(t, SMALL, true);
  const builds = { new: { name: "new", nodes: [] }, old: { name: "old", nodes: [] } };
  const limits = { seed: "1", trials: 1, shard: { index: 1, count: 1 }, budgetMs, shrinkMs: 0 };
  const memory = new Memory(parts.saved, "small", "");
  const comparison = new Comparison(builds, { ...parts, ...limits, untilFailure: true, memory }, accept);
  const trialWith = (untested: JsonObject) => {
    const run = { document: parts.space.base, coverage: { undecided: [], probed: ["deposit"], untested } };
    return { verdict: "passed", why: "", failures: [], run } as unknown as Trial;
  };
  const [missed, taken] = [trialWith({ deposit: 1 }), trialWith({})];
  comparison.afterTrial(missed, 1, 0);
  const summaries = comparison.hypotheses[0]?.experiment.summaries;
  assert.ok(summaries);
  const repeat = (mine: Trial, old: Trial) => {
    for (let i = 0; i < 4; i++) {
      summaries.new.push(new RunSummary(mine, false));
      summaries.old.push(new RunSummary(old, false));
    }
  };
  return { comparison, repeat, missed, taken };
}

test("an operation that the old build missed in another scenario excuses the new build only if its miss doesn't repeat", async (t) => {
  const after = async (mine: "missed" | "taken", old: "missed" | "taken") => {
    const { comparison, repeat, ...trials } = await withMissedDeposit(t);
    comparison.shown.old.add("operation deposit", "not taken");
    repeat(trials[mine], trials[old]);
    return comparison.hypotheses.map(({ isNew, isDecisive }) => ({ isNew, isDecisive }));
  };
  assert.deepEqual(await after("missed", "taken"), [{ isNew: true, isDecisive: true }]);
  assert.deepEqual(await after("taken", "taken"), [{ isNew: false, isDecisive: false }]);
  assert.deepEqual(await after("missed", "missed"), []);
});

test("--until-failure goes on after a change that is accepted", async (t) => {
  for (const accept of [[], ["operation dep*"]]) {
    const { comparison, repeat, missed, taken } = await withMissedDeposit(t, accept);
    repeat(missed, taken);
    assert.equal(comparison.endsTrials, accept.length === 0);
  }
});

test("an operation that both builds miss in one scenario is still tested in another", async (t) => {
  const { comparison, repeat, missed } = await withMissedDeposit(t);
  repeat(missed, missed);
  comparison.afterTrial(missed, 2, 0);
  assert.deepEqual(
    comparison.hypotheses.map(({ experiment, isDecisive }) => [experiment.number, isDecisive]),
    [[2, true]],
  );
});

test("a fault moves to a shorter scenario if its first one no longer fits the budget", async (t) => {
  const { comparison, missed } = await withMissedDeposit(t, [], 100_000);
  for (const { experiment } of comparison.hypotheses) experiment.seconds = 600;
  comparison.afterTrial(missed, 2, 10);
  assert.deepEqual(
    comparison.hypotheses.map(({ experiment }) => experiment.number),
    [2],
  );
});

const testedIn = ({ hypotheses }: Comparison) =>
  hypotheses.filter((one) => one.isDecisive).map(({ experiment }) => experiment.number);

/** Adds a run to the scenario under test. */
function addRun({ hypotheses }: Comparison, side: "new" | "old", trial: Trial): void {
  for (const { experiment } of hypotheses) experiment.summaries[side].push(new RunSummary(trial, false));
}

test("a fault that has repeated keeps its scenario when time runs short", async (t) => {
  const { comparison, missed } = await withMissedDeposit(t, [], 100_000);
  for (const { experiment } of comparison.hypotheses) experiment.seconds = 600;
  addRun(comparison, "new", missed);
  comparison.afterTrial(missed, 2, 10);
  assert.deepEqual(testedIn(comparison), [1]);
});

test("a miss of both builds doesn't excuse an earlier scenario that is too long to repeat", async (t) => {
  const { comparison, missed, taken } = await withMissedDeposit(t, [], 100_000);
  for (const { experiment } of comparison.hypotheses) experiment.seconds = 600;
  comparison.afterTrial(missed, 2, 10);
  addRun(comparison, "old", missed);
  comparison.afterTrial(taken, 3, 10);
  assert.deepEqual(testedIn(comparison), [1]);
});

test("a miss of both builds doesn't excuse a later scenario that is too long to repeat", async (t) => {
  const { comparison, missed } = await withMissedDeposit(t, [], 100_000);
  addRun(comparison, "old", missed);
  comparison.afterTrial(missed, 2, 600);
  assert.deepEqual(testedIn(comparison), [2]);
});

test("a miss counts as old everywhere only after both builds have shown it in three scenarios", async (t) => {
  const { comparison, repeat, missed, taken } = await withMissedDeposit(t);
  repeat(taken, taken);
  for (const number of [2, 3, 4, 5]) comparison.afterTrial(missed, number, number);
  for (const number of [2, 3, 4]) {
    assert.deepEqual(testedIn(comparison), [number]);
    addRun(comparison, "old", missed);
    comparison.afterTrial(taken, 10 + number, 0);
  }
  assert.deepEqual(testedIn(comparison), []);
});

test("a lead that a second trial shows no longer waits for spare time", async (t) => {
  const { comparison, missed } = await withMissedDeposit(t);
  const rankAfter = (number: number) => {
    comparison.afterTrial({ ...missed, leads: [{ id: "redial", kind: "repair", text: "", count: 1 }] }, number, 0);
    return comparison.hypotheses.filter(({ observation }) => observation.lead).map(rankOf);
  };
  assert.deepEqual([rankAfter(2), rankAfter(3)], [[RANK.spare], [RANK.lead]]);
});

test("builds of one executable are identical only if their genesis tools and templates are too", async (t) => {
  const { comparison } = await withMissedDeposit(t);
  const old = { version: "1", sha256: "a", genesisDigest: "b" };
  for (const [genesisDigest, isSame] of Object.entries({ b: true, c: false })) {
    Object.assign(comparison.identities, { old, new: { ...old, genesisDigest } });
    assert.equal(comparison.isSameFile, isSame);
  }
});
