import assert from "node:assert/strict";
import test from "node:test";
import { readJudgement } from "../../../lib/runner/read-judgement.ts";

const SHORT = { outcome: "failed", summary: "5 reads failed" };

test("a custom check's result needs only its outcome and its summary", () => {
  const whole = { ...SHORT, figures: {}, limits: {}, findings: [] };
  assert.deepEqual(readJudgement(SHORT), whole);
  assert.deepEqual(readJudgement({ ...SHORT, limits: undefined, findings: null }), whole);
  assert.deepEqual(readJudgement({ ...SHORT, figures: { bad: 5 } }), { ...whole, figures: { bad: 5 } });
});

test("an invalid result from a custom check gets an error in plain words", () => {
  const mistakes: readonly (readonly [returned: unknown, mistake: RegExp])[] = [
    [undefined, /^judge returned undefined, but must return an object such as \{ outcome: /],
    [true, /^judge returned true, but/],
    ["failed", /^judge returned "failed", but/],
    [Promise.reject(new Error("too late")), /^judge returned a promise, but it can't be async/],
    [{ outcome: "failed" }, /^its summary is missing, but must be a text$/],
    [{ ...SHORT, outcome: "fail" }, /^its outcome is "fail", but must be "passed", "failed" or "inconclusive"$/],
    [{ ...SHORT, figures: { rate: Number.NaN } }, /^its figures\.rate is NaN, but must be a number, a text/],
    [{ ...SHORT, limits: { most: 1n } }, /^its limits\.most is 1n, but must be a number/],
    [{ ...SHORT, findings: "one" }, /^its findings is "one", but must be a list of texts$/],
    [
      { ...SHORT, violations: [{ kind: "a", text: "b" }] },
      /^its violations\.0\.fields is missing, but must have the form/,
    ],
  ];
  for (const [returned, mistake] of mistakes) {
    const read = readJudgement(returned);
    assert.match("mistake" in read ? read.mistake : "", mistake);
  }
});
