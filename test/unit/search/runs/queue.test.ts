import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { Purpose } from "../../../../lib/search/runs/entries.ts";
import { measure, times } from "../../../../lib/search/runs/measure.ts";
import type { Queue, QueueOptions } from "../../../../lib/search/runs/queue.ts";
import type { Scenario } from "../../../../lib/search/runs/table.ts";
import { forRate } from "../../../../lib/search/shrink/shrink.ts";
import { isDecided, type StoppingRule, type Trial } from "../../../../lib/search/trial.ts";
import { scriptedQueue } from "../../../support/scripted-queue.ts";

const PASSED: Trial = { verdict: "passed", why: "", failures: [] };
const FAILED: Trial = { ...PASSED, verdict: "failed" };
const symptom = (trial: Trial) => (isDecided(trial) ? trial.verdict === "failed" : undefined);
const named = (id: string): Scenario => ({ id, jobFor: (_, round) => ({ type: "file", file: id, round }) });

function measured(queue: Queue, id: string, until: StoppingRule, purpose: Purpose = "shrink") {
  return measure(queue, { purpose, scenario: named(id), symptom, until });
}

/** Returns a queue in which each run takes ten seconds. */
function timed(more: Partial<QueueOptions> = {}) {
  const { queue, session } = scriptedQueue(() => {
    session.seconds += 10;
    return PASSED;
  }, more);
  const makeTrials = async (count: number) => {
    for (let i = 0; i < count; i++)
      await measured(queue, `trial ${i}`, () => Number(queue.table.rows.at(-1)?.scenario !== `trial ${i}`), "trial");
  };
  return { queue, makeTrials, purposes: () => queue.table.rows.map(({ purpose }) => purpose) };
}

test("two measurements of a scenario's failure rate share their runs, and a later measurement adds only the missing runs", async () => {
  const { queue } = scriptedQueue(() => setImmediate(FAILED), { jobs: 8 });
  await Promise.all([measured(queue, "a", times(3)), measured(queue, "a", times(2), "lead")]);
  assert.equal(queue.table.rows.length, 3);
  assert.deepEqual(await measured(queue, "a", times(4)), { failed: 4, runs: 4, tries: 4 });
  assert.equal(queue.table.rows.length, 4);
});

test("a search's queue runs a short scenario before others that have waited longer", async () => {
  const { queue } = scriptedQueue(() => setImmediate(FAILED));
  const scenario = { ...named("short"), isShort: true } as const;
  await Promise.all([
    measured(queue, "long", times(2), "confirm"),
    measure(queue, { purpose: "confirm", scenario, symptom, until: times(2) }),
  ]);
  assert.deepEqual(
    queue.table.rows.map((row) => row.scenario),
    ["short", "short", "long", "long"],
  );
});

test("a search shrinks its worst finding and measures that finding's failure rate before it spends a run on the next one", async () => {
  const { queue } = scriptedQueue(() => setImmediate(FAILED));
  const finish = async (id: string, rank: number) => {
    await measure(queue, { purpose: "shrink", scenario: named(id), rank, symptom, until: times(2) });
    await measure(queue, { purpose: "rate", scenario: named(id), rank, symptom, until: times(3) });
  };
  await Promise.all([finish("late", 2), finish("crash", 1)]);
  assert.equal(queue.table.rows.map((row) => row.scenario).join(" "), "crash crash crash late late late");
});

test("a search's queue doesn't reuse the runs of one build for another build", async () => {
  const { queue } = scriptedQueue(() => FAILED);
  await measured(queue, "a", times(2));
  const old = await measure(queue, { purpose: "confirm", scenario: named("a"), side: "old", symptom, until: times(1) });
  assert.deepEqual([old.tries, queue.table.rows.length], [1, 3]);
});

test("a failure that always occurs is repeated only four times, however many workers are free", async () => {
  const rateOf = (trial: Trial) =>
    measured(scriptedQueue(() => setImmediate(trial), { jobs: 16 }).queue, "a", forRate(false));
  assert.deepEqual(await rateOf(FAILED), { failed: 4, runs: 4, tries: 4 });
  assert.deepEqual(await rateOf(PASSED), { failed: 0, runs: 20, tries: 20 });
  assert.deepEqual(await rateOf({ ...PASSED, verdict: "inconclusive" }), { failed: 0, runs: 0, tries: 20 });
});

test("a search has no more concurrent runs than jobs, apart from runs in real time", async () => {
  let most = 0;
  const { queue } = scriptedQueue(
    async () => {
      for (let turns = 0; turns < 9; turns++) await setImmediate();
      most = Math.max(most, queue.running.length);
      return PASSED;
    },
    { jobs: 2 },
  );
  await measured(queue, "a", times(6));
  assert.equal(most, 2);
  await Promise.all([measured(queue, "b", times(6)), measured(queue, "c", times(1), "real time")]);
  assert.equal(most, 3);
});

test("a search spends one run on unexplained anomalies for every four trials", async () => {
  const { queue, makeTrials, purposes } = timed();
  await Promise.all([measured(queue, "lead", times(2), "lead"), makeTrials(9)]);
  assert.equal(purposes().join(" "), "trial trial trial trial lead trial trial trial trial lead trial");
});

test("a search's queue orders runs by purpose, and only first-round trials go before work on findings", async () => {
  const isOpening = (): boolean => !purposes().includes("trial");
  const { queue, purposes } = timed({ isOpening });
  const order = ["start", "saved", "confirm", "trial", "difference", "shrink", "trial", "lead"] as const;
  const scenario = named("a");
  const request = { job: scenario.jobFor("new", 1), side: "new", scenario, onRefusal: () => PASSED } as const;
  await Promise.all(order.toReversed().map((purpose) => queue.run(purpose, request)));
  assert.deepEqual(purposes(), order);
});

test("once a comparison has failed, it finishes its first round of trials before it confirms further bugs", async () => {
  const { queue, purposes } = timed({ isOpening: () => true, mayProofsWait: () => true });
  const order = ["trial", "confirm", "difference"] as const;
  const scenario = named("a");
  const request = { job: scenario.jobFor("new", 1), side: "new", scenario, onRefusal: () => PASSED } as const;
  await Promise.all(order.toReversed().map((purpose) => queue.run(purpose, request)));
  assert.deepEqual(purposes(), order);
});

test("a comparison starts its first round of trials however little time is left", async () => {
  const { makeTrials, purposes } = timed({ budgetMs: 200_000, isCompared: true, isOpening: () => true });
  await makeTrials(20);
  assert.equal(purposes().length, 20);
});

test("a comparison doesn't start a trial if there is no time to confirm what the trial might find", async () => {
  const { makeTrials, purposes } = timed({ budgetMs: 200_000, isCompared: true });
  await makeTrials(20);
  assert.equal(purposes().length, 17);
});

test("a measurement of a failure rate returns partial results if the search has used up or closed the budget for that kind of run", async () => {
  const { queue } = scriptedQueue(() => PASSED, { jobs: 4 });
  queue.limit("lead", 2);
  assert.equal((await measured(queue, "a", times(9), "lead")).tries, 2);
  queue.close("shrink");
  assert.equal((await measured(queue, "a", times(9))).tries, 2);
});

test("an error in one of a search's concurrent investigations ends the others, and reaches the caller", async () => {
  const { queue } = scriptedQueue(() => PASSED);
  queue.spawn(measured(queue, "endless", () => 1));
  queue.spawn(Promise.reject(new Error("the disk is full")));
  await assert.rejects(queue.finish(), /the disk is full/);
});

test("a search counts no further runs once a node program has been replaced", async () => {
  const digests = ["a", "a", "b"];
  const { queue } = scriptedQueue(() => {
    const run = { programs: [{ name: "./node", digest: digests.shift() }], coverage: {} };
    return { ...PASSED, run } as unknown as Trial;
  });
  assert.equal((await measured(queue, "a", times(9))).tries, 2);
  assert.equal(queue.table.replaced, "./node was replaced during the search");
});
