import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { WAYS } from "../../../../lib/search/compare/entry.ts";
import { comparedVerdict, entriesOf, type Outcome, symptomsOf } from "../../../../lib/search/compare/outcome.ts";
import { disagreementsOf } from "../../../../lib/search/compare/rules/disagreement.ts";
import { newBugsOf } from "../../../../lib/search/compare/text.ts";
import { findingOf, nameOf, observationsOf } from "../../../../lib/search/triage/observations.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { repeats } from "../../../support/repeats.ts";
import {
  compared,
  isAnswer,
  NAMES,
  type Script,
  type Shown,
  type Traces,
} from "../../../support/scripted-comparison.ts";

/** Returns the names of the entries in these states, each followed by those of its symptoms. */
function listed(outcome: Outcome, ...states: (keyof ReturnType<typeof entriesOf>)[]): string[][] {
  const entries = states.flatMap((state) => entriesOf(outcome)[state]);
  return entries.map((entry) => [entry, ...symptomsOf(entry, outcome)].map(({ name }) => name));
}

/**
 * Returns a script in which every run of one trial's scenario shows these symptoms, unless the run uses only the old
 * build.
 */
const steady =
  (shown: readonly Shown[], trial = "2"): Script =>
  ({ scenario, side }) =>
    scenario === trial && side !== "old" ? shown : [];

const runsOf = async (script: Script) => (await compared(script)).runs.length;
const namesIn = (trial: Trial) => [...observationsOf(trial), ...disagreementsOf(trial)].map(nameOf);

test("confirming several symptoms that occur in the same runs takes no more runs than confirming one", async () => {
  const all = steady(["error", "tip", "balance", "delay", "other rule", "rule"]);
  const { outcome, runs } = await compared(all);
  assert.deepEqual(
    listed(outcome, "new", "undecided").map(({ length }) => length),
    [6],
  );
  assert.equal(runs.length, await runsOf(steady(["rule"])));
  assert.equal(runs.length - (await runsOf(() => [])), 9);
});

test("a comparison confirms a symptom separately once the bug that it accompanied turns out to be in the old build too", async () => {
  const { outcome } = await compared(({ scenario, side }) => {
    if (scenario !== "2") return [];
    return side === "old" ? ["rule"] : ["rule", "tip"];
  });
  assert.deepEqual([listed(outcome, "new"), listed(outcome, "in both")], [[[NAMES.tip]], [[NAMES.rule]]]);
});

test("until a comparison has finished its first round of trials, reruns that confirm nothing get at most half of its runs", async () => {
  // Each trial shows a mismatch between the builds that never recurs, and that takes four reruns to rule out.
  const tried = new Set<string>();
  const once: Script = ({ scenario }) => (Number(scenario) && tried.size < tried.add(scenario).size ? ["tip"] : []);
  const { runs } = await compared(once, { trials: 20 });
  const firstRound = runs.findLastIndex(({ purpose }) => purpose === "trial") + 1;
  assert.ok(firstRound <= 3 + 16 + 2 * 20, `${firstRound} runs`);
  assert.equal(runs.length, 3 + 20 + 4 * 20, "the repeats follow after the round");
});

const shown = fc.constantFrom(...(Object.keys(NAMES) as Shown[]));
const SCENARIOS = [...WAYS, "1", "2", "3", "4"];
/**
 * A generated bug shows its symptoms in some scenarios. For each build, a list of booleans says in which of its runs
 * the bug appears.
 */
const pattern = fc.oneof(fc.constant([true]), fc.array(fc.boolean(), { minLength: 1, maxLength: 5 }));
const bug = fc.record({
  symptoms: fc.uniqueArray(shown, { minLength: 1, maxLength: 3 }),
  scenarios: fc.subarray(SCENARIOS, { minLength: 1, maxLength: 3 }),
  new: pattern,
  old: fc.oneof({ weight: 3, arbitrary: fc.constant([false]) }, pattern),
  needsBoth: fc.boolean(),
});
const world = fc.record({
  bugs: fc.array(bug, { minLength: 1, maxLength: 3 }),
  errorEvery: fc.constantFrom(Infinity, Infinity, 2, 7),
  maxRuns: fc.oneof(fc.integer({ min: 1, max: 40 }), fc.constant(150)),
  jobs: fc.integer({ min: 1, max: 3 }),
  accepted: fc.option(shown),
});

test("a comparison reports every failure that only the new build has shown, whenever its budget runs out", async () => {
  const property = fc.asyncProperty(world, async ({ bugs, errorEvery, maxRuns, jobs, accepted }) => {
    let count = 0;
    const script: Script = ({ scenario, side }) => {
      if (++count % errorEvery === 0) return null;
      const hits = bugs.filter((one) => {
        const hitting = side === "old" ? one.old : one.new;
        return (
          one.scenarios.includes(scenario) && !(one.needsBoth && side === "new") && hitting[count % hitting.length]
        );
      });
      return [...new Set(hits.flatMap(({ symptoms }) => symptoms))];
    };
    const accept: string[] = accepted ? [NAMES[accepted]] : [];
    const { outcome, runs } = await compared(script, { trials: 4, maxRuns, jobs, accept });
    const holding = listed(outcome, "new", "undecided").flat();
    const all = [...holding, ...listed(outcome, "open lead", "unconfirmed").flat()];
    // A failure counts as seen on the old build even if a crash in the same run explains it.
    const allIn = (trial: Trial) => [...namesIn(trial), ...trial.failures.map(findingOf).map(nameOf)];
    const ofOld = runs.flatMap(({ side, trial }) => (side === "old" ? allIn(trial) : []));
    const isSplit = (trial: Trial) => trial.failures.some(({ summary }) => summary === "split" || summary === "astray");
    const hasWay = WAYS.some((way) => holding.includes(way));

    for (const [short, name] of Object.entries(NAMES) as [Shown, string][]) {
      const own = runs.filter(({ side, trial }) => side !== "old" && namesIn(trial).includes(name));
      if (own.length === 0 || ofOld.includes(name) || accept.includes(name)) continue;
      // Skip a failure that appeared only in runs whose chain split between the builds: the reported chain split covers
      // it.
      if (hasWay && own.every(({ side, trial }) => side === "mixed" && isSplit(trial))) continue;
      // Skip a chain split if its run also had a failure that the old build has on its own, which explains the split.
      if (short === "split" && own.every(({ trial }) => allIn(trial).some((one) => ofOld.includes(one)))) continue;
      const isFailure = short !== "error" && !isAnswer(short);
      assert.ok((isFailure ? holding : all).includes(name), `${name} is dropped`);
      if (isFailure) assert.notEqual(comparedVerdict(outcome).verdict, "passed");
    }

    for (const way of WAYS) {
      const judged = runs.filter(({ scenario, side, trial }) => scenario === way && side === "mixed" && trial.run);
      const neverWorked = judged.length > 0 && judged.every(({ trial }) => namesIn(trial).includes(NAMES.split));
      // The test of a rollback includes an upgrade, so the upgrade needs no entry of its own.
      if (neverWorked && way !== "upgrade") assert.ok(hasWay, `${way} is dropped`);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: repeats({ usual: 150, thorough: 5_000 }) });
});

test("a reproducible bug fails a comparison with all its symptoms, and accepting one symptom doesn't accept the others", async () => {
  const symptoms = fc.shuffledSubarray<Shown>(["crash", "rule", "other rule", "error", "tip", "balance"], {
    minLength: 2,
  });
  const property = fc.asyncProperty(symptoms, fc.boolean(), async (all, acceptsFirst) => {
    const names = all.map((one) => NAMES[one]);
    const accept = acceptsFirst ? names.slice(0, 1) : [];
    const { outcome } = await compared(steady(all), { accept });
    assert.equal(comparedVerdict(outcome).verdict, "failed");
    assert.deepEqual(listed(outcome, "new", "accepted").flat().sort(), names.toSorted());
    assert.ok(listed(outcome, "accepted").flat().length <= accept.length);
  });
  await fc.assert(property, { seed: 1, numRuns: repeats({ usual: 40, thorough: 1_000 }) });
});

test("a comparison attributes a failure to a chain split between the builds only if every run with that failure had such a split", async () => {
  let runs = 0;
  const { outcome } = await compared(({ scenario, side }) => {
    if (scenario !== "2" || side !== "mixed") return [];
    return runs++ === 0 ? ["split", "rule"] : ["rule"];
  });
  assert.deepEqual(listed(outcome, "new"), [[NAMES.rule]]);
});

test("accepting a chain split between builds excuses neither a violation by the new build alone nor a failure after an upgrade", async () => {
  const newWith = async (script: Script) =>
    listed((await compared(script, { accept: ["mixed network"] })).outcome, "new", "undecided").flat();
  const splitting =
    (mixed: Shown[], alone: Shown[]): Script =>
    ({ scenario, side }) =>
      scenario === "1" ? { mixed, new: alone, old: [] }[side] : [];
  assert.deepEqual(await newWith(splitting(["split", "rule"], [])), []);
  assert.deepEqual(await newWith(splitting(["split", "rule"], ["rule"])), [NAMES.rule]);
  const afterUpgrade: Script = (run) =>
    run.scenario === "rollback" && run.side === "mixed" ? ["astray"] : splitting(["split"], [])(run);
  assert.deepEqual(await newWith(afterUpgrade), [NAMES.astray]);
});

test("accepting a chain split between builds doesn't excuse a crash in the same run", async () => {
  for (const way of ["mixed network", "mixed network across epochs"]) {
    const crashing: Script = ({ scenario, side }) => (scenario === way && side === "mixed" ? ["split", "crash"] : []);
    const { outcome } = await compared(crashing, { accept: [way] });
    assert.deepEqual(listed(outcome, "new"), [[NAMES.crash]], way);
  }
});

test("chain splits that an old bug explains in four scenarios don't excuse a split in a fifth scenario", async () => {
  const { outcome } = await compared(({ scenario, side }) => {
    if (scenario === "6") return ["split"];
    return Number(scenario) && side !== "new" ? ["split", "rule"] : [];
  });
  assert.equal(comparedVerdict(outcome).verdict, "failed");
});

/** The chains part after a minute, when an old node refuses a block. */
const FORK: Traces = { astray: { atMs: 60_000 }, error: { atMs: 60_100, stem: "the signature is wrong" } };

test("an error that follows a chain split is grouped with the split, but stays an open lead if another trial has logged it once", async () => {
  let others = 0;
  const script: Script = ({ scenario, side }) => {
    if (side !== "mixed") return [];
    return scenario === "2" ? ["split", "astray", "error"] : scenario === "4" && others++ === 0 ? ["error"] : [];
  };
  const { outcome } = await compared(script, { traces: FORK });
  assert.deepEqual(listed(outcome, "new", "undecided"), [["mixed network", NAMES.astray]]);
  assert.deepEqual(listed(outcome, "open lead"), [[NAMES.error]]);

  others = 1;
  const { outcome: alone } = await compared(script, { traces: FORK });
  assert.deepEqual(listed(alone, "new", "undecided"), [["mixed network", NAMES.astray, NAMES.error]]);
  assert.equal(newBugsOf(alone)[0]?.reason, "a node of the old build logged: the signature is wrong");
});

test("an error from before a chain split isn't quoted as the split's reason, and accepting the split doesn't accept the error", async () => {
  const script: Script = ({ scenario, side }) =>
    scenario === "1" && side === "mixed" ? ["split", "astray", "error"] : [];
  const traces = { ...FORK, error: { atMs: 10_000, stem: "the peer is odd" } };
  assert.equal(newBugsOf((await compared(script, { traces })).outcome)[0]?.reason, undefined);
  const { outcome } = await compared(script, { traces, accept: ["mixed network"] });
  assert.deepEqual(
    newBugsOf(outcome).map(({ title }) => title),
    ['A node of the old build logs the error "the peer is odd"'],
  );
});

/**
 * In the second trial, the new build breaks the rule and the builds' chains split. In the trial `alsoIn`, it breaks the
 * rule without a split.
 */
const splitWithRule =
  (alsoIn?: string): Script =>
  ({ scenario, side }) => {
    if (side === "old" || (scenario !== "2" && scenario !== alsoIn)) return [];
    return side === "mixed" && scenario === "2" ? ["split", "astray", "rule", "error"] : ["rule"];
  };

test("a chain split is grouped with the invalid transaction at which the chains diverge, until that transaction's bug is accepted", async () => {
  const traces = { ...FORK, rule: { rule: "wrong-included", atMs: 60_000, title: "a block is invalid" } };
  const { outcome, runs } = await compared(splitWithRule("4"), { traces });
  assert.deepEqual(listed(outcome, "new", "undecided"), [[NAMES.rule, "mixed network", NAMES.astray, NAMES.error]]);
  const [{ title, reason, facts } = assert.fail()] = newBugsOf(outcome);
  assert.deepEqual(
    [title, reason, facts.at(-1)],
    [
      "A block is invalid",
      "old and new nodes split; a node of the old build logged: the signature is wrong",
      "keep it private",
    ],
  );
  assert.equal(runs.filter(({ scenario, side }) => scenario === "2" && side === "mixed").length, 1);

  const { outcome: accepting } = await compared(splitWithRule("4"), { traces, accept: [NAMES.rule] });
  assert.deepEqual(listed(accepting, "new", "undecided"), [["mixed network", NAMES.astray, NAMES.error]]);
  assert.equal(entriesOf(accepting).new[0]?.isPrivate, true, "the split's scenario reveals its cause");
});

test("a failed test of a mixed network is grouped with the invalid transaction at which the chains diverge", async () => {
  for (const way of ["mixed network", "mixed network across epochs"]) {
    const listedIfAt = async (atMs: number) => {
      const script: Script = ({ scenario, side }) => {
        if (side === "old" || ![way, "4"].includes(scenario)) return [];
        return scenario === way ? ["split", "rule"] : ["rule"];
      };
      const traces = { split: { atMs: 60_000 }, rule: { rule: "fee-too-low", atMs } };
      return listed((await compared(script, { traces })).outcome, "new", "undecided");
    };
    assert.deepEqual(await listedIfAt(60_000), [[NAMES.rule, way]]);
    assert.deepEqual(await listedIfAt(20_000), [[way], [NAMES.rule]]);
  }
});

test("a chain split is grouped with any other rule violation only if the two always occur together and the violation comes first", async () => {
  const headsOf = async (atMs: number, alsoIn?: string) => {
    const { outcome } = await compared(splitWithRule(alsoIn), { traces: { ...FORK, rule: { atMs } } });
    return listed(outcome, "new", "undecided").map(([head]) => head);
  };
  assert.deepEqual(await headsOf(30_000), [NAMES.rule]);
  assert.deepEqual(await headsOf(30_000, "4"), ["mixed network", NAMES.rule]);
  assert.deepEqual(await headsOf(90_000), ["mixed network", NAMES.rule]);
});

test("accepting an upgrade covers only the crashes of nodes that are loading the other build's state", async () => {
  const script: Script = ({ scenario, side }) =>
    ["upgrade", "rollback"].includes(scenario) && side === "mixed" ? ["split", "crash"] : [];
  const newWith = async (atMs: number, restartedAt?: number) => {
    const story = { triggers: [], timeline: [], isAfterRestart: true, restartedAt };
    const { outcome } = await compared(script, { accept: ["upgrade"], traces: { crash: { atMs, story } } });
    return listed(outcome, "new", "undecided").flat();
  };
  assert.deepEqual(await newWith(50_100, 50_000), []);
  assert.deepEqual(await newWith(95_000, 50_000), [NAMES.crash]);
  assert.deepEqual(await newWith(50_100), [NAMES.crash]);
});

/** Returns how many reruns come before the last trial, if only the first run of the mixed network shows a symptom. */
async function rerunsInFirstRound(once: Shown): Promise<number> {
  let count = 0;
  const script: Script = ({ scenario }) => (scenario === "mixed network" && count++ === 0 ? [once] : []);
  const { runs, outcome } = await compared(script);
  assert.deepEqual(listed(outcome, "undecided"), [[NAMES[once]]]);
  const firstRound = runs.slice(
    0,
    runs.findLastIndex(({ purpose }) => purpose === "trial"),
  );
  return firstRound.filter(({ scenario }) => scenario === "mixed network").length - 1;
}

test("a comparison reruns a listed known bug only after its first round of trials", async () => {
  assert.equal(await rerunsInFirstRound("known"), 0);
  assert.ok((await rerunsInFirstRound("rule")) > 0);
});

test("a bug that every trial shows doesn't hide a delay or an error that only one trial shows", async () => {
  const { outcome } = await compared(({ scenario, side }) => {
    if (side === "old") return [];
    return scenario === "2" ? ["rule", "delay"] : scenario === "4" ? ["rule", "error"] : ["rule"];
  });
  assert.deepEqual(listed(outcome, "new").map(String).sort(), [NAMES.delay, NAMES.rule, NAMES.error]);
});

test("an accepted delay doesn't hide another new delay of the same runs", async () => {
  const { outcome } = await compared(
    ({ scenario, side }) => (scenario === "2" && side !== "old" ? ["delay", "other delay"] : []),
    { accept: [NAMES.delay] },
  );
  assert.equal(comparedVerdict(outcome).verdict, "failed");
});

test("a delay of both builds doesn't hide another delay that only the new build has in the same runs", async () => {
  const labelsIf = async (hasOther: (side: string) => boolean) => {
    const { outcome } = await compared(({ scenario, side }) =>
      scenario !== "2" ? [] : hasOther(side) ? ["delay", "other delay"] : ["delay"],
    );
    return [comparedVerdict(outcome).verdict, ...listed(outcome, "new", "in both").flat()];
  };
  assert.deepEqual(await labelsIf((side) => side !== "old"), ["failed", NAMES["other delay"], NAMES.delay]);
  assert.deepEqual(await labelsIf(() => true), ["passed", NAMES.delay]);
  let runs = 0;
  assert.deepEqual(await labelsIf(() => runs++ === 0), ["passed", NAMES.delay, NAMES["other delay"]], "by chance");
});

test("a failure of both builds in one trial doesn't excuse the same failure in trials that the old build passes", async () => {
  const { outcome } = await compared(({ scenario, side }) =>
    scenario === "1" || (Number(scenario) && side !== "old") ? ["rule"] : [],
  );
  assert.deepEqual(listed(outcome, "new"), [[NAMES.rule]]);
});

test("many trials with a rare old failure don't crowd out a trial in which the new build always has it", async () => {
  const tried = new Set<string>();
  const script: Script = ({ scenario, side }) => {
    if (scenario === "1") return side === "new" ? [] : ["rule"];
    if (scenario === "9") return side === "mixed" ? ["rule"] : [];
    return Number(scenario) && tried.size < tried.add(scenario).size ? ["rule"] : [];
  };
  assert.deepEqual(listed((await compared(script, { trials: 9 })).outcome, "new"), [[NAMES.rule]]);
});

/** In a mixed network, only the node with the new build breaks the rule. */
const ON_NEW_NODE: Traces = { rule: { node: "b" } };

/** Returns the number of reruns after which a comparison that ends there has confirmed the broken rule. */
async function rerunsToConfirm(traces: Traces): Promise<number> {
  for (let maxRuns = 1; ; maxRuns++) {
    const { outcome, runs } = await compared(steady(["rule"]), { maxRuns, traces });
    if (listed(outcome, "new").length > 0) return runs.filter(({ scenario }) => scenario === "2").length - 1;
  }
}

test("a rule that old nodes keep on the same chain takes five reruns to confirm, and any other rule takes nine", async () => {
  assert.equal(await rerunsToConfirm(ON_NEW_NODE), 5);
  assert.equal(await rerunsToConfirm({ rule: { node: "b", otherNodes: ["a"] } }), 9);
  assert.equal(await rerunsToConfirm({ rule: { node: "a" } }), 9);
});

test("an invalid transaction at which the builds' chains fork takes five reruns to confirm", async () => {
  const traces = { ...FORK, rule: { rule: "wrong-included", atMs: 60_000 } };
  const { runs } = await compared(splitWithRule(), { traces });
  const firstRound = runs.slice(
    0,
    runs.findLastIndex(({ purpose }) => purpose === "trial"),
  );
  assert.equal(firstRound.filter(({ scenario }) => scenario === "2").length - 1, 5);
});

test("a failure that a repeat has missed gets no more runs until the first round has ended", async () => {
  let count = 0;
  const flaky: Script = ({ scenario, side }) => (scenario === "1" && side !== "old" && ++count !== 3 ? ["rule"] : []);
  const { runs, outcome } = await compared(flaky, { traces: ON_NEW_NODE });
  const firstRound = runs.slice(
    0,
    runs.findLastIndex(({ purpose }) => purpose === "trial"),
  );
  assert.ok(firstRound.filter(({ scenario }) => scenario === "1").length <= 6);
  assert.deepEqual(listed(outcome, "new"), [[NAMES.rule]]);
});

test("the repeats of bugs in short scenarios don't keep a later bug from its first run on each build", async () => {
  const bugs: Record<string, Shown[]> = { 1: ["rule"], 2: ["delay"], 3: ["crash"], 4: ["other rule"] };
  const script: Script = ({ scenario, side }) => (side === "old" ? [] : (bugs[scenario] ?? []));
  const { runs } = await compared(script, { trials: 8, lengths: { 4: 10 }, accept: [NAMES.rule] });
  const firstRound = runs.slice(
    0,
    runs.findLastIndex(({ purpose }) => purpose === "trial"),
  );
  const sides = firstRound.filter(({ scenario }) => scenario === "4").map(({ side }) => side);
  assert.deepEqual([...new Set(sides)], ["mixed", "old", "new"]);
});

test("a bug that few reruns have confirmed gets the usual number after the first round, which can show that it is old", async () => {
  const { runs } = await compared(steady(["rule"]), { traces: ON_NEW_NODE });
  const afterRound = runs.slice(runs.findLastIndex(({ purpose }) => purpose === "trial") + 1);
  assert.deepEqual(afterRound.map(({ side }) => side).sort(), ["new", "new", "old", "old"]);

  let controls = 0;
  const late: Script = ({ scenario, side }) => (scenario === "2" && (side !== "old" || ++controls > 2) ? ["rule"] : []);
  const { outcome } = await compared(late, { traces: ON_NEW_NODE });
  assert.deepEqual([listed(outcome, "new"), listed(outcome, "in both")], [[], [[NAMES.rule]]]);
});
