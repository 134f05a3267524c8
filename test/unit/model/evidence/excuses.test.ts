import assert from "node:assert/strict";
import test from "node:test";
import { judgeViolations } from "../../../../lib/expectations/judging/violations.ts";
import { Excuses, type Lateness } from "../../../../lib/model/evidence/judgement/excuses.ts";
import { verdictOf } from "../../../../lib/runner/stages/judge.ts";
import { planOf, Recording } from "../../../support/recording.ts";

/** A run whose nodes were starved from 100 s to 110 s. */
const starved = () =>
  new Recording(planOf({ validators: 3, executors: 0 }))
    .boot()
    .opened(1, 0)
    .at(110_000, "machine.waits", { ms: 10_000, percent: 80 });
const excuses = new Excuses(starved().closed(200, 0).events);
const late = (from: number, to: number, by?: number): Lateness => ({
  lateSinceMs: 1_000 * from,
  atMs: 1_000 * to,
  ...(by !== undefined && { lateByMs: 1_000 * by }),
});

const CASES: readonly (readonly [string, Lateness, boolean])[] = [
  ["a proof during it", { atMs: 105_000 }, false],
  ["a wait that ended before it", late(60, 95), false],
  ["a wait during it", late(95, 115), true],
  ["a wait right after it", late(112, 130), true],
  ["a wait long after it", late(150, 170), false],
  ["a wait that lasted far longer", late(90, 300), false],
  ["a long wait that missed its limit by little", late(90, 300, 8), true],
];
for (const [what, lateness, isExplained] of CASES) {
  test(`CPU starvation ${isExplained ? "explains" : "doesn't explain"} ${what}`, () =>
    assert.equal(excuses.explains(lateness), isExplained));
}

test("a check stays failed if host problems leave even one of its violations unexplained", () => {
  const outcome = (...all: Lateness[]) => {
    const violations = all.map((one) => ({ kind: "late", text: "late", fields: {}, ...one }));
    const failed = { outcome: "failed", summary: "", figures: {}, limits: {}, findings: [], violations } as const;
    return excuses.weigh(failed, false).outcome;
  };
  assert.equal(outcome(late(95, 115)), "inconclusive");
  assert.equal(outcome(late(95, 115), late(150, 170)), "failed");
});

test("a check that exceeds its allowed number of violations is excused if host problems explain the excess", () => {
  const cases = [late(150, 170), late(95, 115), late(200, 210)];
  const isExcused = (allowed: number) => excuses.explains(excuses.decisive(cases, allowed) ?? {});
  assert.deepEqual([1, 2].map(isExcused), [false, true]);
});

test("a failed workload is excused only by a host problem shortly before its end", () => {
  const ended = { workload: "own", outcome: "failed", why: "no answer", figures: {} } as const;
  const verdictAt = (t: number) =>
    verdictOf([], starved().at(t, "workload.ended", ended).closed(200, 0).events).verdict;
  assert.deepEqual([130_000, 300_000].map(verdictAt), ["inconclusive", "failed"]);
});

test("many violations that host problems explain don't hide one that they can't explain", () => {
  const violations = [...new Array<Lateness>(30).fill(late(95, 115)), {}].map((one) => ({
    kind: "k",
    text: "t",
    fields: {},
    ...one,
  }));
  const judgement = judgeViolations(starved().closed(200, 0).evidence(), { facts: "", figures: {}, violations });
  assert.equal(excuses.weigh(judgement, false).outcome, "failed");
});
