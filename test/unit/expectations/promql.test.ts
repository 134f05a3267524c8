import assert from "node:assert/strict";
import test from "node:test";
import { promql } from "../../../lib/expectations/promql.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

type Answer = Omit<EventData<"promql.answered">, "query">;

const GOOD: Answer = { values: { "lag{}": 0 }, error: null };
const EMPTY: Answer = { values: {}, error: null };
const TIMEOUT: Answer = { values: {}, error: "its answer took longer than 5s" };
const PARTIAL: Answer = { ...GOOD, error: "the answer was incomplete: a store is down" };

/** Judges `lag < 1` over a window of 60 s. @param answerAt returns null for a second in which no query is sent */
function judge(answerAt: (second: number) => Answer | null, options: object = {}) {
  const recording = new Recording(planOf({ validators: 1, executors: 0 }));
  recording.at(0, "chain.scheduled", { chainStart: 0, slotMs: 2_000 });
  recording.at(0, "window.opened", { slot: 1, height: 1 });
  for (let second = 0; second < 60; second++) {
    const answer = answerAt(second);
    if (answer === TIMEOUT) second += 5;
    if (answer && second < 60) recording.at(1_000 * second, "promql.answered", { query: "lag", ...answer });
  }
  recording.at(60_000, "window.closed", { slot: 30, height: 30 });
  const rules = [{ query: "lag", op: "<", limit: 1, forMs: 0 }];
  const { outcome, summary } = promql.judge(recording.evidence(), optionsOf(promql, { rules, ...options }));
  return `${outcome}: ${summary}`;
}

test("promql passes although a series appears late and one query times out", () => {
  assert.match(
    judge((second) => (second < 15 ? EMPTY : second === 30 ? TIMEOUT : GOOD)),
    /^passed/,
  );
});

test("promql doesn't pass an excess that may have lasted too long between two queries", () => {
  const excess = (second: number) => (second === 30 ? { values: { "lag{}": 5 }, error: null } : GOOD);
  const lasting = (forMs: number) => judge(excess, { rules: [{ query: "lag", op: "<", limit: 1, forMs }] });
  assert.match(lasting(1_500), /^inconclusive.*beyond the limit for up to 2s between two queries/);
  assert.match(lasting(2_500), /^passed/);
});

test("promql is inconclusive when the server is silent for long, however many answers came before", () => {
  for (const answering of [12, 42]) {
    const hangs = (second: number) => (second < answering ? GOOD : TIMEOUT);
    assert.match(
      judge(hangs),
      /^inconclusive.* no complete answer for \S+ of 60s: .*longer than 5s.*maxBlindPercent=100/,
    );
    assert.match(judge(hangs, { maxBlindPercent: 100 }), /^passed/);
  }
});

test("the promql check is inconclusive if its queries stop before the judged window closes", () => {
  assert.match(
    judge((second) => (second < 20 ? GOOD : null)),
    /^inconclusive.* no complete answer for 39s/,
  );
  assert.match(
    judge(() => null, { maxBlindPercent: 100 }),
    /^inconclusive/,
  );
});

test("an incomplete Prometheus answer proves neither that a limit holds nor that it is broken", () => {
  assert.match(
    judge(() => PARTIAL),
    /^inconclusive.*a store is down/,
  );
  assert.match(
    judge(() => PARTIAL, { maxBlindPercent: 100 }),
    /^passed/,
  );
  const beyond = { ...PARTIAL, values: { "lag{}": 7 } };
  assert.match(
    judge((second) => (second === 9 ? beyond : GOOD)),
    /^inconclusive.* was 7 at 9s, but .*a store is down/,
  );
  assert.match(
    judge((second) => (second === 9 ? { ...beyond, error: null } : PARTIAL)),
    /^failed/,
  );
});

test("promql says whether a query matched nothing, or only samples from before the run", () => {
  assert.match(
    judge(() => EMPTY),
    /^inconclusive.*no series matched/,
  );
  assert.match(
    judge(() => ({ ...EMPTY, stale: 1 })),
    /^inconclusive.*from before the run.*olderSamples=true/,
  );
});
