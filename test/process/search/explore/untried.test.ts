import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { randomStream } from "../../../../lib/core/random.ts";
import { scenario } from "../../../../lib/index.ts";
import { Exploration, type ExploreOptions } from "../../../../lib/search/explore/exploring.ts";
import { exploreResult } from "../../../../lib/search/explore/results.ts";
import { badTime, restarts } from "../../../../lib/search/generate/themes/basic.ts";
import { longChain } from "../../../../lib/search/generate/themes/long-chain.ts";
import { placed } from "../../../../lib/search/generate/themes/opening.ts";
import { openSearch } from "../../../support/search-session.ts";

const written = scenario("three")
  .topologyWith((t) => t.validators(3))
  .enableNodeControl()
  .build();

/** Returns the verdict line of a search that has ended after one trial of the theme `restarts`. */
async function lineOf(t: TestContext, more: Partial<ExploreOptions>, themes = [restarts, badTime]) {
  const limits = { trials: Infinity, budgetMs: Infinity, shrinkMs: 0, untilFailure: false };
  const own = { seed: "1", shard: { index: 1, count: 1 }, carried: { themes, leftOut: {} } };
  const search = new Exploration({ ...(await openSearch(t, written)), ...limits, ...own, ...more });
  search.verdicts.set("passed", 1);
  search.verdictOfTrial.set(1, "passed");
  search.coverage.themes.set(restarts.name, 1);
  return { search, line: () => exploreResult(search).why };
}

test("a simulated search names the themes that it had no time to try, unless --trials ended the search", async (t) => {
  assert.equal((await lineOf(t, {})).line(), "no trial judged bad-time");
  assert.equal((await lineOf(t, { trials: 1 })).line(), "no failure in 1 trial");
});

test("a search whose budget left a short theme untried is inconclusive", async (t) => {
  const verdictOf = async (...given: [Partial<ExploreOptions>, Parameters<typeof lineOf>[2]?]) =>
    exploreResult((await lineOf(t, ...given)).search).verdict;
  assert.equal(await verdictOf({}), "inconclusive");
  assert.equal(await verdictOf({}, [restarts, badTime].map(placed)), "inconclusive");
  assert.equal(await verdictOf({}, [restarts, longChain]), "passed");
  assert.equal(await verdictOf({ trials: 1 }), "passed");
});

test("a search that the user interrupts doesn't suggest a larger time budget", async (t) => {
  const { search, line } = await lineOf(t, {}, [restarts, badTime].map(placed));
  assert.match(line(), /the first round needs about --budget/);
  Object.defineProperty(search.options.session, "interrupted", { value: AbortSignal.abort() });
  assert.equal(line(), "no failure in 1 trial");
});

test("a search skips a theme that the build turns out not to support, and doesn't suggest a larger budget for it", async (t) => {
  const { search, line } = await lineOf(t, {});
  search.coverage.leftOut[badTime.name] = "no clock";
  assert.deepEqual([line(), exploreResult(search).leftOut], ["no failure in 1 trial", { "bad-time": "no clock" }]);
});

test("a search passes a build that differs only in the wording of its log, but not a build that behaves differently", async (t) => {
  const verdictWith = async (name: string) =>
    exploreResult((await lineOf(t, { trials: 1, differences: { [name]: "how" } })).search).verdict;
  assert.equal(await verdictWith("the log line for a node's own block"), "passed");
  assert.equal(await verdictWith("a start after SIGKILL keeps the chain"), "inconclusive");
});

test("removing evidence never turns a search into a pass, and removing what it was asked for always prevents one", async (t) => {
  const random = randomStream("searches");
  const opened = await openSearch(t, written);
  const judged = { verdict: "passed", why: "", failures: [] } as const;
  for (let round = 0; round < 40; round++) {
    const hasTrials = random.float() < 0.5;
    const checks = random.float() < 0.5 ? ["agreement"] : [];
    const unchanged = random.float() < 0.5 ? ({ type: "document", document: written.document } as const) : undefined;
    const search = new Exploration({
      ...opened,
      trials: hasTrials ? 3 : Infinity,
      budgetMs: Infinity,
      shrinkMs: 0,
      untilFailure: false,
      seed: "1",
      shard: { index: 1, count: 1 },
      carried: { themes: [restarts], leftOut: {} },
      checks,
      unchanged,
    });
    search.verdicts.set("passed", 3);
    for (const number of [1, 2, 3]) search.verdictOfTrial.set(number, "passed");
    search.coverage.themes.set(restarts.name, 3);
    search.coverage.rules.set("agreement", 3);
    search.unchanged = judged;
    assert.equal(exploreResult(search).verdict, "passed");
    const removals: [isAskedFor: boolean, remove: () => unknown][] = [
      [hasTrials, () => search.verdictOfTrial.set(2, "inconclusive")],
      [hasTrials, () => search.verdictOfTrial.delete(3)],
      [!hasTrials, () => search.coverage.themes.clear()],
      [checks.length > 0, () => search.coverage.rules.set("agreement", 0)],
      [unchanged !== undefined, () => (search.unchanged = { ...judged, verdict: "inconclusive" })],
    ];
    let mustDoubt = false;
    for (const [isAskedFor, remove] of random.shuffle(removals)) {
      remove();
      const { verdict, why } = exploreResult(search);
      assert.ok(verdict === "inconclusive" || !(mustDoubt || isAskedFor), `round ${round}: ${why}`);
      mustDoubt = verdict === "inconclusive";
    }
  }
});
