import assert from "node:assert/strict";
import test from "node:test";
import { getOrMake } from "../../../../lib/core/get-or-make.ts";
import { Dispute } from "../../../../lib/search/compare/dispute.ts";
import type { Disagreement } from "../../../../lib/search/observed.ts";
import type { Trial } from "../../../../lib/search/trial.ts";

/** Names who disagrees in a run. */
type Outcome = "builds" | "old nodes" | "nobody" | "error";

/** Makes the runs that a disagreement asks for. Returns its state and their number. */
function decided(
  outcomes: Record<"swap" | "repeat" | "control", Outcome>,
  more: Partial<Disagreement> = {},
  isNoisy = false,
) {
  const disagreement: Disagreement = {
    topic: "value",
    subject: "a",
    fails: true,
    isNoise: false,
    nodes: ["a", "b"],
    values: ["1", "2"],
    ...more,
  };
  const runWith = (outcome: Outcome) => {
    const disagreements =
      outcome === "builds" || outcome === "old nodes" ? [{ ...disagreement, isNoise: outcome === "old nodes" }] : [];
    return {
      verdict: outcome === "error" ? "error" : "passed",
      run: { observed: { disagreements } },
    } as unknown as Trial;
  };
  const results = new Map<string, Trial[]>();
  const resultsOf = ({ id }: { id: string }, side: string) => getOrMake(results, `${side} ${id}`, (): Trial[] => []);
  const named = (id: string) => ({ id, jobFor: () => assert.fail("no job is needed") });
  const dispute = Object.assign(new Dispute({ resultsOf }), { isNoisy });
  dispute.add({ disagreement, first: runWith("builds"), scenario: named("first"), swapped: named("swap") });
  for (let { best } = dispute; best?.is === "open" && best.wanted.length > 0; { best } = dispute) {
    for (const { scenario, side } of best.wanted) {
      const ofBoth = scenario.id === "swap" ? outcomes.swap : outcomes.repeat;
      resultsOf(scenario, side).push(runWith(side === "old" ? outcomes.control : ofBoth));
    }
  }
  return [dispute.state, [...results.values()].flat().length];
}

const STEADY = { swap: "builds", repeat: "builds", control: "nobody" } as const;

test("the swap and one run of the old build confirm a disagreement", () => {
  assert.deepEqual(decided(STEADY), ["new", 2]);
  assert.deepEqual(decided(STEADY, { fails: false }), ["differs", 2]);
});

test("a disagreement that two old nodes have in the same scenario is no change", () => {
  assert.deepEqual(decided({ ...STEADY, swap: "old nodes" }), [null, 2]);
  assert.deepEqual(decided({ ...STEADY, control: "old nodes" }), [null, 2]);
});

test("old nodes that disagreed in another scenario don't excuse a steady disagreement", () => {
  assert.deepEqual(decided(STEADY, {}, true), ["new", 5]);
  assert.deepEqual(decided({ ...STEADY, repeat: "nobody" }, {}, true), [null, 3]);
});

test("a disagreement that needs the new build in its first place is confirmed by repeats", () => {
  assert.deepEqual(decided({ ...STEADY, swap: "nobody" }), ["new", 5]);
  assert.deepEqual(decided({ swap: "nobody", repeat: "nobody", control: "nobody" }), ["unconfirmed", 4]);
});

test("a higher cost counts only if it follows the build into its other place", () => {
  assert.deepEqual(decided(STEADY, { topic: "figure" }), ["new", 1]);
  assert.deepEqual(decided({ ...STEADY, swap: "nobody" }, { topic: "figure" }), [null, 1]);
});

test("a disagreement stays undecided if its repeats end with errors", () => {
  assert.deepEqual(decided({ ...STEADY, swap: "error" }), ["undecided", 4]);
});
