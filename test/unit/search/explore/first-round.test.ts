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

test("a first-round trial that couldn't judge one of its search themes is retried twice, after the other trials", () => {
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
  assert.equal(untriedText(round.untried(60, 20) ?? assert.fail()), "no trial judged channels");
  round.end(6, ["channels"]);
  assert.equal(round.untried(60, 20), undefined);
});

test("a search reports a theme as blocked by a failure, and not as untried, only if a failure ends every trial of that theme", () => {
  const endingWith = (...spoilings: readonly Parameters<FirstRound["end"]>[2][]) => {
    const round = new FirstRound([["bursts"]], WHOLE);
    for (const [i, spoiling] of spoilings.entries()) {
      assert.deepEqual(round.begin(i + 1), ["bursts"]);
      round.end(i + 1, [], spoiling);
    }
    assert.equal(round.isWaiting, false);
    return { spoilt: round.spoilt, untried: round.untried(60, 20)?.themes };
  };
  assert.deepEqual(endingWith("this time", "this time", "this time"), { spoilt: ["bursts"], untried: undefined });
  assert.deepEqual(endingWith("always"), { spoilt: ["bursts"], untried: undefined });
  assert.deepEqual(endingWith(undefined, "this time", "this time"), { spoilt: [], untried: ["bursts"] });
});

test("a first-round trial with several search themes is retried if a failure kept it from judging them", () => {
  const round = new FirstRound([["bursts", "channels"]], WHOLE);
  round.begin(1);
  round.end(1, [], "always");
  assert.deepEqual([round.spoilt, round.begin(2)], [[], ["bursts", "channels"]]);
});

test("each shard of a search is responsible only for its own part of the first round", () => {
  const parts = [1, 2].map((index) => new FirstRound(MIXES, { index, count: 2 }).untried(1, 1)?.themes);
  assert.deepEqual(parts, [["payments", "channels", "blend"], ["bursts"]]);
});
