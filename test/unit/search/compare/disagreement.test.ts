import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { must } from "../../../../lib/core/errors.ts";
import { getOrMake } from "../../../../lib/core/get-or-make.ts";
import { DisagreementQuestion } from "../../../../lib/search/compare/rules/disagreement.ts";
import type { Disagreement } from "../../../../lib/search/observed.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { repeats } from "../../../support/repeats.ts";

/**
 * Which nodes give different responses in a run. In `reversed`, each build gives the response that the other gave in
 * the first run.
 */
const OUTCOMES = ["builds", "reversed", "old nodes", "nobody", "crash", "error"] as const;
type Outcome = (typeof OUTCOMES)[number];
type Outcomes = Record<"swap" | "repeat" | "control", Outcome> & {
  first?: Outcome[];
  /** Set if the budget has ended, so that the scenario gets no further runs. */
  isLate?: boolean;
};

/**
 * Makes the reruns that a mismatch between builds needs, scenario by scenario. Returns the mismatch's final state and
 * the number of runs.
 */
function decided(scenarios: Outcomes | Outcomes[], more: Partial<Disagreement> = {}, isNoisy = false) {
  const disagreement: Disagreement = {
    topic: "value",
    subject: "a",
    fails: true,
    isNoise: false,
    nodes: ["a", "b"],
    values: ["1", "2"],
    ...more,
  };
  const [old, mine] = disagreement.values;
  // A server error fails a comparison only if it is the new build's.
  const isOneSided = old.startsWith("4") && mine.startsWith("5");
  const shown: Partial<Record<Outcome, Disagreement>> = {
    builds: disagreement,
    reversed: { ...disagreement, fails: disagreement.fails && !isOneSided, values: [mine, old] },
    "old nodes": { ...disagreement, isNoise: true },
  };
  const runWith = (...outcomes: Outcome[]) =>
    ({
      verdict: outcomes.includes("error") ? "error" : "passed",
      failures: [],
      run: {
        coverage: { isCut: outcomes.includes("crash") },
        observed: { disagreements: outcomes.flatMap((outcome) => shown[outcome] ?? []) },
      },
    }) as unknown as Trial;
  const results = new Map<string, Trial[]>();
  const resultsOf = ({ id }: { id: string }, side: string) => getOrMake(results, `${side} ${id}`, (): Trial[] => []);
  const named = (id: string) => ({ id, jobFor: () => assert.fail("no job is needed") });
  const question = new DisagreementQuestion(disagreement, { resultsOf });
  const add = (name: string | number, first: Trial, isNoise = false) => {
    const [scenario, swapped] = [named(`first ${name}`), named(`swap ${name}`)];
    question.add({ disagreement: { ...disagreement, isNoise }, first, seconds: 1, scenario, swapped });
  };
  if (isNoisy) add("earlier", runWith("old nodes"), true);
  const all = [scenarios].flat();
  for (const [i, { first = ["builds" as const], isLate }] of all.entries()) {
    add(i, runWith(...first));
    for (let round = question.rule().next; !isLate && round; round = question.rule().next) {
      for (const { scenario, side } of round.wanted) {
        const { swap, repeat, control } = must(all[Number(scenario.id.split(" ")[1])], "the scenario");
        const ofBoth = scenario.id.startsWith("swap") ? swap : repeat;
        resultsOf(scenario, side).push(runWith(side === "old" ? control : ofBoth));
      }
    }
  }
  return [question.rule().state, [...results.values()].flat().length];
}

const STEADY = { swap: "builds", repeat: "builds", control: "nobody" } as const;

const fourTimes = (one: Outcomes) => [one, one, one, one];

test("a mismatch between builds is confirmed by a run with the builds swapped and a run of the old build", () => {
  assert.deepEqual(decided(STEADY), ["new", 2]);
  assert.deepEqual(decided(STEADY, { fails: false }), ["differs", 2]);
});

test("a mismatch isn't blamed on the new build if two old nodes show it in the same scenario", () => {
  assert.deepEqual(decided({ ...STEADY, swap: "old nodes" }), [null, 2]);
  assert.deepEqual(decided({ ...STEADY, control: "old nodes" }), [null, 2]);
});

test("old nodes that disagreed in another scenario don't excuse a consistent mismatch between builds", () => {
  assert.deepEqual(decided(STEADY, {}, true), ["new", 5]);
  assert.deepEqual(decided({ ...STEADY, repeat: "nobody" }, {}, true), [null, 3]);
});

test("a mismatch that disappears when the builds swap nodes is confirmed by repeating the original run", () => {
  assert.deepEqual(decided({ ...STEADY, swap: "nobody" }), ["new", 5]);
  assert.deepEqual(decided({ swap: "nobody", repeat: "nobody", control: "nobody" }), ["unconfirmed", 4]);
});

test("higher resource use counts against a build only if it persists when the builds swap nodes", () => {
  const cost = { topic: "figure", fails: false } as const;
  assert.deepEqual(decided(STEADY, cost), ["differs", 1]);
  assert.deepEqual(decided({ ...STEADY, swap: "nobody" }, cost), [null, 1]);
});

test("a leak that disappears when the builds swap nodes is tested again, unless an old node leaks after the swap", () => {
  const leak = { topic: "figure" } as const;
  assert.deepEqual(decided(STEADY, leak), ["new", 1]);
  assert.deepEqual(decided({ ...STEADY, swap: "nobody" }, leak), ["new", 5]);
  assert.deepEqual(decided({ swap: "nobody", repeat: "nobody", control: "nobody" }, leak), ["unconfirmed", 4]);
  assert.deepEqual(decided({ ...STEADY, swap: "old nodes" }, leak), [null, 1]);
});

test("a mismatch between builds stays undecided if its repeats end with errors", () => {
  assert.deepEqual(decided({ ...STEADY, swap: "error" }), ["undecided", 4]);
});

test("a refusal that stays with the same node when the nodes swap builds isn't reported as a change between builds", () => {
  const ofPlace = { ...STEADY, swap: "reversed" } as const;
  assert.deepEqual(decided(ofPlace, { topic: "flaw", values: ["accepted", "refused with 400"] }), [null, 2]);
  assert.deepEqual(decided(ofPlace, { topic: "status", values: ["200", "503 not ready"] }), [null, 2]);
  assert.deepEqual(decided(ofPlace, { topic: "status", values: ["404 unknown", "503 not ready"] }), [null, 2]);
  assert.deepEqual(decided(ofPlace, { values: ["true", "false"] }), ["new", 2], "a negated field looks like that");
});

test("a repeat that a crash has cut short doesn't clear a mismatch between builds", () => {
  assert.equal(decided({ ...STEADY, swap: "crash" }, { topic: "figure" })[0], "undecided");
  assert.equal(decided({ ...STEADY, swap: "nobody", repeat: "crash" })[0], "undecided");
  assert.equal(decided({ ...STEADY, swap: "crash" })[0], "new");
});

test("a consistent mismatch between builds is confirmed even if it was rare or noise in earlier scenarios", () => {
  const rare: Outcomes = { swap: "nobody", repeat: "nobody", control: "nobody" };
  const noise: Outcomes = { ...STEADY, first: ["builds", "old nodes"] };
  const ofPlace: Outcomes = { ...STEADY, control: "old nodes" };
  for (const earlier of [rare, noise, ofPlace]) assert.equal(decided([...Array(5).fill(earlier), STEADY])[0], "new");
});

test("a mismatch that never repeats, but shows in three scenarios, leaves the comparison undecided", () => {
  const rare: Outcomes = { swap: "nobody", repeat: "nobody", control: "nobody" };
  assert.equal(decided([rare, rare])[0], "unconfirmed");
  assert.equal(decided([rare, rare, rare])[0], "undecided");
  assert.equal(decided([rare, rare, rare], { fails: false })[0], "unconfirmed");
});

test("a run of the old build that a crash has cut short doesn't show that old nodes agree", () => {
  assert.equal(decided({ ...STEADY, control: "crash" })[0], "undecided");
});

test("a harmless difference between builds is rerun in at most four scenarios, and is reported as unconfirmed if further scenarios show it", () => {
  const ofPlace: Outcomes = { ...STEADY, control: "old nodes" };
  assert.deepEqual(decided(fourTimes(ofPlace), { fails: false }), [null, 8]);
  assert.deepEqual(decided([...fourTimes(ofPlace), STEADY], { fails: false }), ["unconfirmed", 8]);
});

test("a mismatch that old nodes showed in four scenarios doesn't block the verdict if time runs out for a fifth", () => {
  const ofPlace: Outcomes = { ...STEADY, control: "old nodes" };
  const late: Outcomes = { ...STEADY, isLate: true };
  assert.equal(decided([ofPlace, late])[0], "undecided");
  assert.equal(decided([...fourTimes(ofPlace), late])[0], "unconfirmed");
  assert.equal(decided([...fourTimes(ofPlace), late, late, late])[0], "undecided");
});

test("a mismatch between builds seen only while blocks arrive is unconfirmed, but leaves the comparison undecided if three scenarios show it", () => {
  assert.deepEqual(decided(STEADY, { isUnsteady: true }), ["unconfirmed", 0]);
  assert.deepEqual(decided([STEADY, STEADY, STEADY], { isUnsteady: true }), ["undecided", 0]);
});

test("a comparison reports every mismatch between builds, unless a rerun of its scenario shows that the new build isn't the cause", () => {
  const outcome = fc.constantFrom(...OUTCOMES);
  const scenario = fc.record({ swap: outcome, repeat: outcome, control: outcome, isLate: fc.boolean() });
  const kind = fc.record({ topic: fc.constantFrom("value", "status", "flaw", "figure"), fails: fc.boolean() });
  const property = fc.property(fc.array(scenario, { maxLength: 12 }), kind, (scenarios, { topic, fails }) => {
    const isCost = topic === "figure" && !fails;
    const explains = (one: Outcome) => one === "old nodes" || (one === "reversed" && topic !== "value");
    const isExplained = ({ swap, repeat, control }: Outcomes) => [swap, repeat, control].some(explains);
    // Skip differences in resource use: new nodes get more work, so a higher cost means nothing until a run with
    // swapped builds shows it too.
    if (!isCost && !scenarios.every(isExplained)) assert.notEqual(decided(scenarios, { topic, fails })[0], null);
    if (fails) assert.equal(decided([...scenarios, STEADY], { topic, fails })[0], "new");
  });
  fc.assert(property, { seed: 1, numRuns: repeats({ usual: 300, thorough: 20_000 }) });
});
