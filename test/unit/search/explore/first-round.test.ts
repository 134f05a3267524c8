import assert from "node:assert/strict";
import test from "node:test";
import { FirstRound, untriedText } from "../../../../lib/search/explore/first-round.ts";

const MIXES = [["payments", "channels"], ["bursts"], ["blend"]];
const WHOLE = { index: 1, count: 1 };

test("a search whose time budget ends during its first round names the untried themes and the budget needed", () => {
  const round = new FirstRound(MIXES, WHOLE);
  round.end(1, round.begin(1) ?? []);
  round.begin(2);
  assert.equal(
    untriedText(round.untried(100, 20) ?? assert.fail()),
    "no trial judged bursts and blend; the first round needs about --budget 3m",
  );
});

test("a search trial that didn't judge one of its themes gets two more tries, after the others", () => {
  const round = new FirstRound(MIXES, WHOLE);
  const begun = [];
  for (let number = 1; round.isWaiting; number++) {
    const mix = round.begin(number) ?? [];
    begun.push(mix[0]);
    round.end(
      number,
      mix.filter((theme) => theme !== "channels"),
    );
  }
  assert.deepEqual(begun, ["payments", "bursts", "blend", "payments", "payments"]);
  assert.equal(untriedText(round.untried(60) ?? assert.fail()), "no trial judged channels");
  round.end(6, ["channels"]);
  assert.equal(round.untried(60), undefined);
});

test("a theme whose every trial a failure cuts short is spoilt, and doesn't wait for a larger budget", () => {
  const round = new FirstRound(MIXES, WHOLE);
  const spoiltAfter = [];
  for (let number = 1; round.isWaiting; number++) {
    const mix = round.begin(number) ?? [];
    const isSpoilt = mix.includes("bursts");
    round.end(number, isSpoilt ? [] : mix, isSpoilt);
    spoiltAfter.push(round.spoilt.join());
  }
  assert.deepEqual(spoiltAfter, ["", "", "", "", "bursts"]);
  assert.equal(round.untried(60), undefined);
});

test("each shard of a search is responsible only for its own part of the first round", () => {
  const parts = [1, 2].map((index) => new FirstRound(MIXES, { index, count: 2 }).untried(1)?.themes);
  assert.deepEqual(parts, [["payments", "channels", "blend"], ["bursts"]]);
});
