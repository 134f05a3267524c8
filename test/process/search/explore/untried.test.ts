import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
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
