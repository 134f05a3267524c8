import assert from "node:assert/strict";
import test from "node:test";
import type { Outcome, Verdict } from "../../../lib/model/verdict.ts";
import { type Judged, recheckReasons } from "../../../lib/report/recheck-text.ts";

type Limits = Judged["expectations"][number]["limits"];

function judgement(expectation: string, outcome: Outcome, summary: string, limits: Limits = {}) {
  return { expectation, kind: expectation, outcome, summary, figures: {}, limits, findings: [] };
}

function judged(build: string, verdict: Verdict, ...expectations: Judged["expectations"]): Judged {
  return { build, verdict, why: `${verdict} by ${build}`, expectations };
}

const GIVEN = { sets: [], isSettable: (_: unknown, limit: string) => limit === "most" };

test("a recheck names a limit that is new since the run, and the --set that overrides it", () => {
  const then = judged("0.1.0 (a)", "passed", judgement("coverage", "passed", "4 of 5 skipped", { old: 3 }));
  const now = judged(
    "0.2.0 (b)",
    "inconclusive",
    judgement("coverage", "inconclusive", "4 of 5 skipped, too many", { old: 2, most: 50 }),
  );
  assert.deepEqual(recheckReasons(then, now, GIVEN), [
    {
      expectation: "coverage",
      was: "passed",
      is: "inconclusive",
      by: "limit",
      text: "coverage changed from passed to inconclusive because of the limit old 2 (it was 3) and most 50 (there was none; --set expectations.coverage.most=VALUE replaces it): 4 of 5 skipped, too many",
    },
  ]);
});

test("a recheck quotes both versions' summaries when a rule has changed", () => {
  const same = judgement("agreement", "passed", "all agree");
  const then = judged("0.1.0 (a)", "failed", same, judgement("liveness", "failed", "90 blocks", { least: 99 }));
  const now = judged(
    "0.2.0 (b)",
    "inconclusive",
    same,
    judgement("liveness", "inconclusive", "the machine stood still", { least: 99 }),
  );
  assert.deepEqual(
    recheckReasons(then, now, GIVEN).map(({ expectation, by, text }) => [expectation, by, text]),
    [
      [
        "liveness",
        "rule",
        "liveness changed from failed to inconclusive because of a rule of 0.2.0 (b) that 0.1.0 (a) did not have: the machine stood still; recorded: 90 blocks",
      ],
    ],
  );
});

test("a recheck attributes a changed outcome to the limit given with --set", () => {
  const then = judged("0.1.0 (a)", "passed", judgement("one", "passed", "5", { most: 9 }));
  const now = judged("0.1.0 (a)", "failed", judgement("one", "failed", "5 is too much", { most: 4 }));
  const sets = [{ expectation: "one", written: "--set expectations.one.most=4" }];
  const [reason] = recheckReasons(then, now, { ...GIVEN, sets });
  assert.deepEqual(
    [reason?.by, reason?.text],
    ["set", "one changed from passed to failed because of --set expectations.one.most=4: 5 is too much"],
  );
});

test("a recheck explains added and removed expectations, and a new verdict with unchanged outcomes", () => {
  const one = judgement("one", "passed", "well");
  const run = recheckReasons(judged("a", "passed", one), judged("b", "inconclusive", one), GIVEN);
  assert.deepEqual(run, [
    {
      expectation: null,
      was: "passed",
      is: "inconclusive",
      by: "rule",
      text: "the run changed from passed to inconclusive because of a rule of b that a did not have: inconclusive by b; recorded: passed by a",
    },
  ]);
  const came = recheckReasons(judged("a", "passed"), judged("b", "passed", one), GIVEN);
  assert.deepEqual(came, [
    {
      expectation: "one",
      was: null,
      is: "passed",
      by: "rule",
      text: "one was not judged when the run was recorded, and is now passed: well",
    },
  ]);
  const [went] = recheckReasons(judged("a", "passed", one), judged("b", "passed"), GIVEN);
  assert.equal(went?.text, "one was passed when the run was recorded, and is not judged now");
});
