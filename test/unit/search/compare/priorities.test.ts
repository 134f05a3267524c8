import assert from "node:assert/strict";
import test from "node:test";
import { Experiment } from "../../../../lib/search/compare/hypothesis.ts";
import { Allowance, byUrgency, RANK, type Task } from "../../../../lib/search/compare/priorities.ts";

function taskOf(rank: number, seconds = 0): Task {
  const experiment = new Experiment(() => assert.fail("no job is needed"));
  experiment.seconds = seconds;
  return { experiment, side: "old", rank };
}

test("mere differences get fewer runs than the trials while some theme is untried", () => {
  const runsAfterFourTrials = (isOpening: boolean) => {
    const allowance = new Allowance(8, taskOf(0).experiment);
    for (let trials = 0; trials < 4; trials++) allowance.earn(isOpening);
    return Array.from({ length: 20 }).filter(() => allowance.take([taskOf(RANK.difference)])).length;
  };
  assert.deepEqual([runsAfterFourTrials(true), runsAfterFourTrials(false)], [2, 8]);
});

test("urgent runs and calm ones start before any trial has ended", () => {
  const calm = taskOf(RANK.difference);
  const allowance = new Allowance(8, calm.experiment);
  for (const free of [taskOf(RANK.promising), taskOf(RANK.together), taskOf(RANK.saved), calm])
    assert.equal(allowance.take([taskOf(RANK.lead), free]), free);
});

test("a repeat that can't end within the budget leaves its place to a shorter one", () => {
  const [long, short] = [taskOf(RANK.promising, 300), taskOf(RANK.difference, 100)];
  assert.deepEqual(byUrgency([short, long], 400), [long, short]);
  assert.deepEqual(byUrgency([short, long], 200), [short]);
});
