import assert from "node:assert/strict";
import { test } from "node:test";
import { getOrMake } from "../../../../lib/core/get-or-make.ts";
import { Hypotheses } from "../../../../lib/search/compare/hypotheses.ts";
import { Experiment, Hypothesis } from "../../../../lib/search/compare/hypothesis.ts";
import { isFault, nameOf, RunSummary, Shown } from "../../../../lib/search/compare/observations.ts";
import type { Trial } from "../../../../lib/search/trial.ts";

const COVERAGE = {
  missed: { probed: ["deposit"], untested: { deposit: 1 } },
  taken: { probed: ["deposit"] },
  unsent: {},
};

/** Records what became of a deposit in numbered scenarios. A scenario with a higher number is longer. */
function deposits() {
  const shown = { new: new Shown(), old: new Shown(), mixed: new Shown() };
  const hypotheses = new Hypotheses(shown, () => false);
  const experiments = new Map<number, Experiment>();
  const record = (number: number, side: "new" | "old", deposit: keyof typeof COVERAGE, times = 1) => {
    const experiment = getOrMake(experiments, number, () => new Experiment(() => assert.fail("no job runs"), number));
    experiment.seconds = number;
    const trial = { verdict: "passed", failures: [], run: { coverage: COVERAGE[deposit] } } as unknown as Trial;
    for (let i = 0; i < times; i++) {
      const summary = new RunSummary(trial, false);
      experiment.summaries[side].push(summary);
      for (const miss of summary.observations.filter(isFault)) {
        shown[side].add(nameOf(miss), miss.value);
        hypotheses.add(new Hypothesis(miss, side, experiment, summary, { mayBeOld: () => shown.old.has(miss) }));
      }
      hypotheses.review(Infinity);
    }
  };
  const undecided = () => hypotheses.open.filter((one) => one.isDecisive).map(({ experiment }) => experiment.number);
  return { record, undecided };
}

test("a miss that doesn't repeat doesn't excuse the other scenarios that showed it", () => {
  const { record, undecided } = deposits();
  record(9, "old", "missed");
  for (const number of [1, 2, 3, 4, 5]) record(number, "new", "missed");
  for (const number of [1, 2, 3, 4, 5]) {
    assert.deepEqual(undecided(), [number]);
    record(number, "new", "taken", 3);
  }
  assert.deepEqual(undecided(), []);
});

test("a miss of both builds doesn't excuse a scenario that the old build couldn't run", () => {
  const { record, undecided } = deposits();
  record(1, "new", "missed");
  record(1, "old", "unsent", 3);
  record(2, "new", "missed");
  assert.deepEqual(undecided(), [2]);
  record(2, "old", "missed");
  assert.deepEqual(undecided(), [1]);
});

test("a miss of both builds excuses an earlier scenario only after its third clean repeat", () => {
  const { record, undecided } = deposits();
  record(1, "new", "missed");
  record(1, "new", "taken", 2);
  record(2, "new", "missed");
  record(2, "old", "missed");
  assert.deepEqual(undecided(), [1]);
  record(1, "new", "taken");
  assert.deepEqual(undecided(), []);
});

test("a scenario in which both builds miss a deposit counts once, however often it runs", () => {
  const { record, undecided } = deposits();
  record(1, "new", "missed");
  record(1, "old", "missed");
  record(2, "new", "missed");
  record(2, "new", "taken", 3);
  record(1, "new", "missed");
  record(3, "new", "missed");
  record(3, "old", "missed");
  record(4, "new", "missed");
  assert.deepEqual(undecided(), [4]);
});

test("a scenario is tested again if a late repeat shows its miss", () => {
  const { record, undecided } = deposits();
  record(9, "old", "missed");
  record(1, "new", "missed");
  record(2, "new", "missed");
  record(1, "new", "taken", 3);
  record(1, "new", "missed");
  record(2, "old", "missed");
  assert.deepEqual(undecided(), [1]);
});

test("no scenario is forgotten while a miss seems to be confirmed", () => {
  const { record, undecided } = deposits();
  record(1, "new", "missed", 5);
  record(1, "old", "taken", 4);
  for (const number of [2, 3, 4, 5]) record(number, "new", "missed");
  record(1, "old", "missed");
  for (const number of [2, 3, 4]) record(number, "new", "taken", 3);
  assert.deepEqual(undecided(), [5]);
});
