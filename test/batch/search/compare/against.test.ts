import assert from "node:assert/strict";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { before, type TestContext, test } from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import type { JsonObject } from "../../../../lib/plan/written.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import {
  comparedVerdict,
  entriesOf,
  joinOutcomes,
  type Outcome,
  symptomsOf,
  toAccept,
} from "../../../../lib/search/compare/outcome.ts";
import { withPages } from "../../../../lib/search/compare/pages.ts";
import type { Case } from "../../../../lib/search/compare/question.ts";
import { Scenarios } from "../../../../lib/search/compare/scenarios.ts";
import { outcomeOf } from "../../../../lib/search/compare/summary.ts";
import { briefRows } from "../../../../lib/search/compare/text.ts";
import { Exploration } from "../../../../lib/search/explore/exploring.ts";
import { settingsDigest } from "../../../../lib/search/explore/given-settings.ts";
import { exploreResult } from "../../../../lib/search/explore/results.ts";
import { unmetBy } from "../../../../lib/search/explore/verdict.ts";
import { faultsOf, fixedFault, withFaults } from "../../../../lib/search/generate/document.ts";
import { spaceOf } from "../../../../lib/search/generate/space.ts";
import { transfers } from "../../../../lib/search/generate/themes/basic.ts";
import { placed } from "../../../../lib/search/generate/themes/opening.ts";
import { invalidBlocks } from "../../../../lib/search/generate/themes/peer.ts";
import { Memory } from "../../../../lib/search/store/memory.ts";
import { roleOf } from "../../../../lib/search/triage/identity.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { caused, panicked } from "../../../support/failures.ts";
import { MAIN_PATH } from "../../../support/marks.ts";
import { scratch } from "../../../support/program.ts";
import { variants } from "../../../support/repeats.ts";
import { writeBuggy } from "../../../support/search.ts";
import { openSearch } from "../../../support/search-session.ts";

/** The runs outside the trials use this fixed seed, because about one seed in 100 gives a node a warning by chance. */
const SMALL = scenario("small")
  .seed("1")
  .topologyWith((t) => t.networkFull().validators(3))
  .withRunDuration("30s")
  .exploreWith({ nodes: 3, faultCount: 0 })
  .build();
const HEALTHY = {};
/** A setting that makes the builds differ, without any effect that a run can see. */
const HARMLESS = { mempoolCapacity: 5_000 };
const buggy = (kind: string, more = {}) => ({ misbehave: { kind }, ...more });
const PANIC = "finding panic in metrics/src/lib.rs: the queue of metrics is closed";
/**
 * Selects the second shard to save time, because only the first one runs the slow tests of upgrades and speed. The
 * second shard still gets one trial.
 */
const SECOND_SHARD = { trials: 2, shard: { index: 2, count: 2 } };
const WHOLE = { trials: 1, shard: { index: 1, count: 1 } };
const GIVEN = { against: "old", accept: [], assumptions: {}, isInterrupted: false, shown: String };
const EXTENTS = variants({ usual: [SECOND_SHARD], thorough: [WHOLE] });

/** All tests share one worker, because its start and its first runs cost more than most comparisons. */
let shared: Awaited<ReturnType<typeof openSearch>>;
before(async (file) => {
  shared = await openSearch(file as TestContext, SMALL, true);
});

/** Returns a function that compares two configurations of the embedded node. Its searches share their findings. */
function comparing(t: TestContext, { document } = SMALL) {
  const space = spaceOf(document, shared.setting.planner.resolve(document), document.explore ?? {}, true);
  const parts = { ...shared, space, saved: join(scratch(t), "found") };
  return async (
    mine: JsonObject,
    old: JsonObject,
    {
      trials = 1,
      shard = WHOLE.shard,
      settles = true,
      untilFailure = false,
      accept = [] as string[],
      given: more = {},
    } = {},
  ) => {
    const builds = {
      new: { name: "new", nodes: [], embeddedPatch: mine },
      old: { name: "old", nodes: [], embeddedPatch: old },
    };
    const options = {
      ...parts,
      space: { ...parts.space, base: { ...parts.space.base, ...more, programs: [builds.new] } },
      ...{ seed: "1", trials, shard, untilFailure, budgetMs: Infinity, shrinkMs: 0 },
      memory: new Memory(parts.saved, "small", ""),
    };
    const search = new Exploration({ ...options, against: { builds, accept } });
    const { comparison } = search;
    assert.ok(comparison);
    await comparison.begin();
    if (settles) {
      await search.runSaved();
      await search.search();
    }
    const outcome = outcomeOf(comparison, exploreResult(search), { ...GIVEN, accept });
    return { outcome, search, comparison, ...comparedVerdict(outcome), names: namesIn(outcome) };
  };
}

function namesIn(outcome: Outcome): Record<string, string[]> {
  const states = Object.entries(entriesOf(outcome)).filter(([, entries]) => entries.length > 0);
  return Object.fromEntries(states.map(([state, entries]) => [state, entries.map(({ name }) => name)]));
}

test("builds that behave alike have no new findings, and work together in one network", async (t) => {
  const { outcome, verdict, why, names, search } = await comparing(t)(HARMLESS, HEALTHY, { trials: 6 });
  assert.deepEqual([verdict, why, names], ["passed", "nothing new", {}]);
  assert.deepEqual(outcome.together, ["mixed network", "upgrade", "rollback"]);
  assert.equal(outcome.runs.mixed, 3, "two runs try the ways, and the sixth trial gets an upgrade");
  const trials = search.queue.table.rows.filter(({ purpose }) => purpose === "trial");
  assert.deepEqual(
    trials.map(({ side }) => side),
    Array(6).fill("mixed"),
  );
  assert.ok(Number(outcome.answers) > 100, `${outcome.answers}`);
});

test("a build that is compared with itself forms one chain in a mixed network", async (t) => {
  const { outcome, why } = await comparing(t)(HEALTHY, HEALTHY, SECOND_SHARD);
  assert.deepEqual([why, Number(outcome.answers) > 0], ["nothing new", true]);
});

test("if one build wins no slot in a network of both builds, the comparison leaves their compatibility undecided, and reports no anomaly", async (t) => {
  const uneven = scenario("small")
    .seed("1")
    .topologyWith((nodes) => nodes.networkFull().validators(3).stake(0, 1_000_000).stake(1, 1).stake(2, 1))
    .withRunDuration("30s")
    .exploreWith({ nodes: 3, faultCount: 0 })
    .build();
  const { names } = await comparing(t, uneven)(HARMLESS, HEALTHY);
  assert.deepEqual(names, { undecided: ["mixed network"] });
});

test("compared builds run in separate networks if there aren't two validators whose responses can be compared", async (t) => {
  const pair = scenario("small")
    .seed("1")
    .topologyWith((nodes) => nodes.networkFull().validators(1).executors(1))
    .withRunDuration("30s")
    .exploreWith({ nodes: 2, faultCount: 0 })
    .build();
  const { verdict, outcome } = await comparing(t, pair)(HARMLESS, HEALTHY, SECOND_SHARD);
  assert.deepEqual([verdict, outcome.isApart], ["passed", true]);
});

test("each shard of a comparison reports a chain split between the builds from its own runs", async (t) => {
  const options = {
    ...SECOND_SHARD,
    trials: 1,
    untilFailure: true,
    accept: ["finding *", "lead *", "value *", "status *"],
  };
  const { names, outcome } = await comparing(t)(
    { misbehave: { kind: "withhold-blocks", fromSlot: 25 } },
    HEALTHY,
    options,
  );
  assert.ok(names["new"]?.includes("mixed network"), JSON.stringify(names));
  const other = { ...outcome, entries: [], together: ["mixed network", "upgrade"] };
  assert.deepEqual(joinOutcomes([other, outcome]).together, ["upgrade"]);
});

/** Makes the builds fork in each trial, as a new format of large proposals would, but not in an idle network. */
function splitInTrials(t: TestContext): void {
  const { workers } = shared.session;
  const run = workers.run.bind(workers);
  const behind = caused({ identity: { kind: "symptom", ofNode: { isAstray: true, fault: "down" } }, node: "a" });
  const failures = [
    { expectation: "compatibility", finding: "", summary: "old doesn't accept the blocks of new" },
    { expectation: "keep-up", finding: "", summary: "a fell behind", ...behind },
  ];
  t.mock.method(workers, "run", async (...given: Parameters<typeof run>) => {
    const trial = await run(...given);
    const isHit = given[0].both && /^1-\d/.test(String(trial.run?.document.seed));
    return isHit ? ({ ...trial, verdict: "failed", failures } as Trial) : trial;
  });
}

test("a chain split between two builds that appears only in trials is reported once, and if the user accepts it, the builds run in separate networks", async (t) => {
  splitInTrials(t);
  const first = await comparing(t)(HARMLESS, HEALTHY);
  assert.deepEqual([first.names["new"], first.names["undecided"]], [["mixed network"], undefined]);
  assert.deepEqual(first.outcome.together, ["upgrade", "rollback"]);
  const entry = first.outcome.entries.find(({ state }) => state === "new");
  assert.match(entry?.evidence ?? "", /^old doesn't accept .* seen as finding compatibility$/);
  assert.deepEqual(entry && symptomsOf(entry, first.outcome).map(({ name }) => name), [
    "finding a node goes astray after a restart",
  ]);

  const options = { ...SECOND_SHARD, trials: 4, accept: toAccept(first.outcome) };
  const { verdict, names, outcome, search } = await comparing(t)(HARMLESS, HEALTHY, options);
  assert.deepEqual([verdict, names["accepted"], outcome.isApart], ["passed", ["mixed network"], true]);
  const sides = search.queue.table.rows.flatMap(({ purpose, side }) => (purpose === "trial" ? side : []));
  assert.deepEqual(sides, ["mixed", "new", "new"], "the trial that split runs again on the new build alone");

  const withBug = await comparing(t)(buggy("panic-in-task"), HEALTHY, options);
  assert.deepEqual(withBug.names["new"], [PANIC]);
});

test("a comparison can't pass if the builds disagreed in a trial that the time budget cut off", async (t) => {
  const { search, comparison } = await comparing(t)(HARMLESS, HEALTHY, { ...SECOND_SHARD, settles: false });
  const { workers } = shared.session;
  const run = workers.run.bind(workers);
  const stale = {
    topic: "value",
    subject: "stale",
    fails: true,
    isNoise: false,
    nodes: ["a", "b"],
    values: ["1", "2"],
  };
  t.mock.method(workers, "run", async (...given: Parameters<typeof run>) => {
    const trial = await run(...given);
    if (given[0].type !== "draw") return trial;
    search.queue.close("trial", "confirm", "difference");
    const observed = { ...trial.run?.observed, disagreements: [stale] };
    return { ...trial, verdict: "interrupted", isCutOff: true, run: { ...trial.run, observed } } as unknown as Trial;
  });
  await search.runSaved();
  await search.search();
  assert.deepEqual(namesIn(outcomeOf(comparison, exploreResult(search), GIVEN)), { undecided: ["value stale"] });
});

test("a comparison's verdict names the search themes in which it never compared the two builds' responses", async (t) => {
  const { search, comparison } = await comparing(t)(HARMLESS, HEALTHY, SECOND_SHARD);
  const trialOf = (theme: string, compared: number, cut = {}) =>
    ({ failures: [], run: { coverage: { themes: [theme], ...cut }, observed: { compared } } }) as unknown as Trial;
  const cut = [trialOf("bursts", 9, { isCut: true }), trialOf("blend", 9, { isCut: true })];
  for (const trial of [trialOf("payments", 9), trialOf("bootstrap", 0), ...cut]) comparison.countAnswers(trial);
  const themes = { payments: 1, bootstrap: 1, bursts: 1, blend: 1, "long-chain": 0 };
  const given = { ...GIVEN, spoiltThemes: ["blend"], accept: ["theme blend"] };
  const { why } = comparedVerdict(outcomeOf(comparison, { ...exploreResult(search), themes }, given));
  assert.deepEqual(why.split("; "), [
    "nothing new",
    "no whole trial compared the answers in bootstrap and bursts",
    "old or accepted bugs cut short every trial of blend",
  ]);
});

test("a comparison is inconclusive if a bug of both builds ends every trial of one search theme, until that is accepted", async (t) => {
  const { search } = await comparing(t)(HARMLESS, HEALTHY, { ...SECOND_SHARD, settles: false });
  const carried = { themes: [transfers].map(placed), leftOut: {} };
  const themed = new Exploration({ ...search.options, carried, trials: 1, shard: WHOLE.shard });
  const comparison = must(themed.comparison, "the comparison");
  await comparison.begin();
  const { workers } = shared.session;
  const run = workers.run.bind(workers);
  const failures = [{ expectation: "ledger", finding: "lost", summary: "", ...caused({ bug: "lost" }) }];
  t.mock.method(workers, "run", async (...given: Parameters<typeof run>) => {
    const trial = await run(...given);
    const coverage = { ...trial.run?.coverage, isCut: true, isCutAfterDrive: true };
    const isHit = given[0].type === "draw" || (given[0].type === "document" && given[0].document.seed === "1-1");
    return isHit ? ({ ...trial, verdict: "failed", failures, run: { ...trial.run, coverage } } as Trial) : trial;
  });
  await themed.runSaved();
  await themed.search();
  const given = { ...GIVEN, spoiltThemes: themed.guide.firstRound.spoilt };
  const open = outcomeOf(comparison, exploreResult(themed), given);
  assert.match(comparedVerdict(open).why, /^nothing new so far, but no trial got through theme transfers; --accept/);
  assert.deepEqual(comparedVerdict({ ...open, accept: toAccept(open) }), {
    verdict: "passed",
    why: "nothing new; 1 in both; old or accepted bugs cut short every trial of transfers",
  });
});

/** Compares two builds with a search theme (a family of generated scenarios) that the new build doesn't support. */
async function lackingTheme(t: TestContext, isOldToo: boolean) {
  const { search } = await comparing(t)(HARMLESS, HEALTHY, { ...SECOND_SHARD, settles: false });
  const carried = { themes: [transfers, invalidBlocks].map(placed), leftOut: {} };
  const themed = new Exploration({ ...search.options, carried, trials: 3, shard: WHOLE.shard });
  const comparison = must(themed.comparison, "the comparison");
  await comparison.begin();
  const { workers } = shared.session;
  const run = workers.run.bind(workers);
  t.mock.method(workers, "run", async (...[job, ...rest]: Parameters<typeof run>) => {
    if (job.type !== "draw" || !job.mix?.includes(invalidBlocks.name)) return await run(job, ...rest);
    const trial = await run({ ...job, mix: [transfers.name] }, ...rest);
    if (!isOldToo && trial.run && job.programs?.[0]?.name === "old")
      return { ...trial, run: { ...trial.run, coverage: { ...trial.run.coverage, themes: [invalidBlocks.name] } } };
    const coverage = { ...trial.run?.coverage, themes: [], leftOut: { [invalidBlocks.name]: "unknown names" } };
    return { ...trial, verdict: "inconclusive", run: { ...trial.run, coverage } } as Trial;
  });
  await themed.runSaved();
  await themed.search();
  const given = { ...GIVEN, lackedThemes: themed.coverage.leftOut };
  return outcomeOf(comparison, exploreResult(themed), given);
}

test("if two trials show that neither build supports a search theme, the comparison skips that theme, names it, and still passes", async (t) => {
  const outcome = await lackingTheme(t, true);
  const { verdict, why } = comparedVerdict(outcome);
  assert.deepEqual([verdict, why.split("; ").at(-1), namesIn(outcome)], ["passed", "left out invalid-blocks", {}], why);
});

test("a comparison lists a search theme that only the old build supports as its first difference", async (t) => {
  const outcome = await lackingTheme(t, false);
  assert.deepEqual(
    briefRows(outcome)
      .find(([, text]) => text)
      ?.slice(0, 2),
    ["differs", "theme invalid-blocks: only the old build supports it, so it isn't tested: unknown names"],
  );
});

test("a comparison can't decide whether a crash is new if it appeared only during shrinking, because the old build hasn't run that scenario", async (t) => {
  const { search, comparison } = await comparing(t)(HARMLESS, HEALTHY, SECOND_SHARD);
  const [calm] = search.queue.table.rows.flatMap(({ scenario: id }) => search.queue.table.resultsOf({ id }, "new"));
  assert.ok(calm);
  const crash = {
    expectation: "log-errors",
    finding: "",
    summary: "",
    ...caused({ identity: panicked("odd") }),
  } as const;
  search.findings.add({ ...calm, failures: [crash] }, 2);
  assert.deepEqual(namesIn(outcomeOf(comparison, exploreResult(search), GIVEN)), { undecided: ["finding panic: odd"] });
});

test("a comparison calls a bug undecided until it is reproduced, then new, and calls it fixed if the builds are swapped", async (t) => {
  const compare = comparing(t);
  const hurried = await compare(buggy("panic-in-task"), HEALTHY, { settles: false });
  assert.equal(hurried.verdict, "inconclusive");
  assert.ok(hurried.names["undecided"]?.includes(PANIC), hurried.why);

  const { verdict, why, outcome, search } = await compare(buggy("panic-in-task"), HEALTHY);
  assert.deepEqual([verdict, why], ["failed", `1 new: ${PANIC}`]);
  assert.equal(outcome.entries[0]?.evidence, "in 4 of 4 repeats, and in 0 of 4 runs of the old build");
  assert.equal(search.findings.unshrunk.length, 1);
  assert.equal(outcome.entries[0]?.isPrivate, true, "only shrinking can tell whether a stranger causes the panic");
  assert.equal(comparedVerdict({ ...outcome, accept: ["finding panic in metrics/*"] }).why, "nothing new; 1 accepted");

  const swapped = await compare(HEALTHY, buggy("panic-in-task"));
  assert.deepEqual([swapped.verdict, swapped.names], ["passed", { fixed: [PANIC] }]);
});

test("a crash of old nodes in a mixed network isn't reported as a bug of both builds", async (t) => {
  const { search, comparison } = await comparing(t)(HARMLESS, buggy("panic-in-task"), SECOND_SHARD);
  // Keep only the observations from the network of both builds, as if the time budget had ended before runs of the new
  // build proved the fix.
  const mixed = comparison.questions.observations.filter(({ side }) => side === "mixed");
  t.mock.getter(comparison.questions, "observations", () => mixed);
  assert.deepEqual(namesIn(outcomeOf(comparison, exploreResult(search), GIVEN)), { unconfirmed: [PANIC] });
});

test("a comparison uses a smaller scenario than the original to decide whether a rule violation is new", async (t) => {
  const { verdict, comparison } = await comparing(t)(buggy("keep-spent-notes"), HEALTHY);
  assert.equal(verdict, "failed");
  const question = comparison.questions.observations.find(
    ({ state, observation }) => state === "new" && observation.failure,
  );
  const driveOf = (found?: Case) => Number(found?.first.run?.document.durationMs);
  const [decisive] = question?.openCases ?? [];
  const small = question?.cases.find(({ scenario }) => scenario.isShort);
  const first = comparison.questions.observations.find(
    ({ observation }) => observation.subject === question?.observation.subject,
  );
  assert.ok(small && decisive);
  assert.ok(driveOf(small) < driveOf(first?.cases[0]), `the small scenario lasts ${driveOf(small)} ms`);
  // The comparison repeats the scenario whose first run was quicker. On a busy machine, that can be the original.
  assert.ok(
    decisive.seconds <= small.seconds,
    `it repeated a run of ${decisive.seconds} s, and not ${small.seconds} s`,
  );
});

test("a comparison fails if the builds report different balances on the same chain, and quotes both", async (t) => {
  const paying = scenario("small")
    .seed("1")
    .topologyWith((nodes) => nodes.networkFull().validators(3))
    .wallet("alice", { notes: [500] })
    .withRunDuration("30s")
    .exploreWith({ nodes: 3, faultCount: 0 })
    .build();
  const options = { ...SECOND_SHARD, untilFailure: true, accept: ["finding *"] };
  const { outcome } = await comparing(t, paying)(buggy("miscount-balances"), HEALTHY, options);
  const entry = outcome.entries.find(({ name }) => name === "value GET /wallet/{pk}/balance balance");
  assert.equal(entry?.state, "new", JSON.stringify(outcome.entries));
  assert.match(`${entry.what}; ${entry.evidence}`, /^\d+, but \d+ on the old build; .* places swapped$/);
});

test("--until-failure ends a comparison's runs once a bug is confirmed as new, unless the bug is accepted", async (t) => {
  for (const extent of EXTENTS) {
    const compare = comparing(t);
    const ends = async (accept: string[]) =>
      (await compare(buggy("panic-in-task"), HEALTHY, { ...extent, untilFailure: true, accept })).comparison.hasEnded;
    assert.deepEqual([await ends([]), await ends([PANIC])], [true, false]);
  }
});

test("a bug that both builds have doesn't fail the comparison, and isn't shrunk", async (t) => {
  for (const extent of EXTENTS) {
    const { verdict, names, search, comparison } = await comparing(t)(
      buggy("panic-in-task", HARMLESS),
      buggy("panic-in-task"),
      extent,
    );
    assert.deepEqual([verdict, names], ["passed", { "in both": [PANIC] }]);
    const isOld = [...search.findings.groups.values()].map(({ file }) => comparison.needsNoShrinking(file.failure));
    assert.deepEqual(await Promise.all(isOld), [true]);
  }
});

test("a comparison is inconclusive if a crash of both builds cuts most trials short", async (t) => {
  const crashing = buggy("panic-in-task");
  const { verdict, why } = await comparing(t)({ ...crashing, ...HARMLESS }, crashing, { ...SECOND_SHARD, trials: 6 });
  assert.deepEqual(
    [verdict, why],
    ["inconclusive", "nothing new so far, but failures cut most trials short; 1 in both"],
  );
});

test("the cached results of an old build are used only for that same build, variables and settings", async (t) => {
  const compare = comparing(t);
  const { search } = await compare(buggy("panic-in-task"), HEALTHY, { settles: false });
  const path = join(search.options.saved, "runs.ndjson");
  writeFileSync(path, readFileSync(path, "utf8").replace('"seen":[]', `"seen":["${PANIC}"]`));
  const isRecalled = async (old: JsonObject, given = {}) => {
    const { comparison, names } = await compare(buggy("panic-in-task"), old, { settles: false, given });
    assert.equal(names["in both"], undefined, "one earlier run doesn't outweigh a run without the panic");
    const { seen, observations } = comparison.questions;
    return observations.some(({ name, observation }) => name === PANIC && seen.has("old", observation));
  };
  assert.deepEqual([await isRecalled(HEALTHY), await isRecalled(HARMLESS)], [true, false]);
  for (const given of [{ nodeEnv: { FAST_SYNC: "1" } }, { consensus: { k: 12 } }])
    assert.equal(await isRecalled(HEALTHY, given), false);
});

test("if a saved scenario's own settings trigger a bug in the old build, the bug can still count as new in other scenarios", async (t) => {
  const compare = comparing(t);
  const { saved } = (await compare(HARMLESS, HEALTHY, { settles: false })).search.options;
  mkdirSync(saved, { recursive: true });
  const file = writeBuggy(saved, { kind: "panic-in-task" }, 3, '.withRunDuration("30s")');
  const { names, comparison } = await compare(HARMLESS, HEALTHY, SECOND_SHARD);
  assert.deepEqual(names, { "in both": [PANIC] });
  assert.ok(
    comparison.questions.observations[0]?.cases[0]?.seconds,
    "a run without a length would go before all others",
  );
  assert.deepEqual((await compare(buggy("panic-in-task"), HEALTHY, SECOND_SHARD)).names, { new: [PANIC] });
  rmSync(join(saved, file));
  assert.equal((await compare(buggy("panic-in-task"), HEALTHY, { settles: false })).names["in both"], undefined);
});

test("the settings of a search include the content of --node-files", (t) => {
  const folder = scratch(t);
  const setting = { ...shared.setting, flags: ["--node-files", folder] };
  const digestWith = (text: string) => {
    writeFileSync(join(folder, "node-1.yaml"), text);
    return settingsDigest(shared.space, { ...shared, setting });
  };
  assert.equal(new Set(["sync: fast", "sync: slow", "sync: fast"].map(digestWith)).size, 2);
});

test("a comparison warns of search themes that it never tried, of a state that no trial reached, and of a saved scenario that it couldn't judge", async (t) => {
  const { search, comparison } = await comparing(t)(HARMLESS, HEALTHY, { settles: false });
  search.coverage.sometimes.set("a deep fork", 0);
  search.saved.set("old.scenario.ts", "inconclusive");
  assert.deepEqual(
    outcomeOf(
      comparison,
      { ...exploreResult(search), untried: { themes: ["blend"], neededMs: 360_000 } },
      { ...GIVEN, unmet: unmetBy(search) },
    ).doubts,
    [
      "no trial judged blend; the first round needs about --budget 6m",
      "no trial ended in time; use a larger --budget",
      "no trial reached a deep fork",
      "old.scenario.ts couldn't be judged",
    ],
  );
});

test(
  "a comparison fails for an error that only the new build logs, even if that error fails no check",
  MAIN_PATH,
  async (t) => {
    for (const extent of EXTENTS) {
      const { verdict, names, search } = await comparing(t)(buggy("keep-logging-errors"), HEALTHY, extent);
      assert.deepEqual([verdict, search.findings.groups.size], ["failed", 0]);
      assert.match(names["new"]?.join() ?? "", /^lead log-errors: [^,]+$/);
    }
  },
);

test("builds of one executable are identical only if their genesis tools and templates are too", async (t) => {
  const { comparison } = await comparing(t)(HARMLESS, HEALTHY, { settles: false });
  const old = { version: "1", sha256: "a", genesisDigest: "b" };
  for (const [genesisDigest, isSame] of Object.entries({ b: true, c: false })) {
    Object.assign(comparison.identities, { old, new: { ...old, genesisDigest } });
    assert.equal(comparison.isSameFile, isSame);
  }
});

test("a trial that is rerun with an upgrade schedules the upgrade after the other faults, so that it isn't skipped", () => {
  const { document } = scenario("small")
    .seed("1")
    .topologyWith((nodes) => nodes.networkFull().validators(3))
    .withRunDuration("90s")
    .build();
  const cut = fixedFault({ kind: "partition", targets: ["validator-0"], forMs: 8_000, oneWay: false }, 20_000);
  const builds = {
    old: { name: "old", nodes: [], embeddedPatch: HEALTHY },
    new: { name: "new", nodes: [], embeddedPatch: HARMLESS },
  };
  const scenarios = new Scenarios({ base: document, nodes: [3, 3] }, builds, shared.setting.planner);
  const job = scenarios.upgradeWithin(withFaults(document, [cut]))?.jobFor("mixed", 1);
  assert.equal(job?.type, "document");
  const upgrade = faultsOf(job.document).find(({ kind }) => kind === "upgrade");
  assert.ok(upgrade && upgrade.atMs > 28_000, JSON.stringify(upgrade));
});

test("a comparison doesn't report a skipped upgrade as a difference, because runs of only the old build never contain an upgrade", async (t) => {
  const { search, comparison } = await comparing(t)(HARMLESS, HEALTHY, { ...WHOLE, settles: false });
  const { workers } = shared.session;
  const run = workers.run.bind(workers);
  const skipped = { id: "an upgrade is unfinished", kind: "undecided", expectation: "coverage", text: "", count: 1 };
  t.mock.method(workers, "run", async (...given: Parameters<typeof run>) => {
    const trial = await run(...given);
    return given[0].programs?.length === 2 ? ({ ...trial, leads: [skipped] } as Trial) : trial;
  });
  await search.runSaved();
  await search.search();
  assert.deepEqual(namesIn(outcomeOf(comparison, exploreResult(search), GIVEN)), {});
});

test("a logged error that accompanies a new failure isn't listed separately, unless that failure is accepted", async (t) => {
  const { workers } = shared.session;
  const run = workers.run.bind(workers);
  const lead = { id: "log-errors: sequel", kind: "error", expectation: "log-errors", text: "", count: 1 };
  t.mock.method(workers, "run", async (...given: Parameters<typeof run>) => {
    const trial = await run(...given);
    return trial.failures.length > 0 ? ({ ...trial, leads: [lead] } as Trial) : trial;
  });
  const { names, search, comparison } = await comparing(t)(buggy("panic-in-task"), HEALTHY, SECOND_SHARD);
  assert.deepEqual(names["new"], [PANIC]);
  const accepting = outcomeOf(comparison, exploreResult(search), { ...GIVEN, accept: [PANIC] });
  assert.deepEqual(namesIn(accepting)["new"], ["lead log-errors: sequel"]);
});

test("a new failure fails a comparison even if the report groups it with an accepted failure", async (t) => {
  const { workers } = shared.session;
  const run = workers.run.bind(workers);
  t.mock.method(workers, "run", async (...given: Parameters<typeof run>) => {
    const trial = await run(...given);
    const { node, atMs } = trial.failures.find((one) => roleOf(one) === "crash")?.trace ?? {};
    const cause = caused({ bug: "sequel", node, atMs });
    const sequel = { expectation: "chain-rules", finding: "sequel", summary: "sequel", ...cause };
    return node ? ({ ...trial, failures: [...trial.failures, sequel] } as Trial) : trial;
  });
  const { names, search, comparison } = await comparing(t)(buggy("panic-in-task"), HEALTHY, SECOND_SHARD);
  assert.deepEqual([names["new"], exploreResult(search).failures.length], [[PANIC], 1]);
  const accepting = outcomeOf(comparison, exploreResult(search), { ...GIVEN, accept: [PANIC] });
  assert.deepEqual(namesIn(accepting)["new"], ["finding sequel"]);
});

test("reworded log lines count as one difference, but any other unmet assumption about a build makes a comparison inconclusive", async (t) => {
  const { comparison, search } = await comparing(t)(HARMLESS, HEALTHY, SECOND_SHARD);
  const lines = { "the log line for a node's own block": "no line", "the log line for a loaded chain": "no line" };
  const endWith = (assumptions: Record<string, string>) =>
    comparedVerdict(outcomeOf(comparison, exploreResult(search), { ...GIVEN, assumptions }));
  assert.equal(endWith(lines).verdict, "passed");
  assert.match(endWith(lines).why, /; 1 difference: wording$/);
  assert.equal(endWith({ ...lines, "SIGINT ends a node": "it runs on" }).verdict, "inconclusive");
});

/**
 * Writes the report pages of a comparison. Returns the page of the difference that `name` matches, and the job that
 * runs its scenario.
 */
async function pageOf(
  name: RegExp,
  { outcome, search, comparison }: Awaited<ReturnType<ReturnType<typeof comparing>>>,
) {
  const write = () =>
    withPages(outcome, comparison.questions, { ...search.options, findings: search.findings }).entries.find((one) =>
      name.test(one.name),
    );
  const page = resolve(shared.session.folder, must(write()?.page, "the page"));
  assert.equal(resolve(shared.session.folder, write()?.page ?? ""), page, "the next comparison replaces the page");
  const file = page.replace(/md$/, "ts");
  const job = { type: "file", file, round: 1 } as const;
  return { page, text: readFileSync(page, "utf8"), file, job, write };
}

test("a response that differs between builds gets a report with the request and both responses, and a scenario with both builds", async (t) => {
  const paying = scenario("small")
    .seed("1")
    .topologyWith((nodes) => nodes.networkFull().validators(3))
    .wallet("alice", { notes: [500] })
    .withRunDuration("30s")
    .exploreWith({ nodes: 3, faultCount: 0 })
    .build();
  const options = { ...SECOND_SHARD, untilFailure: true, accept: ["finding *"] };
  const result = await comparing(t, paying)(buggy("miscount-balances"), HEALTHY, options);
  const { page, text, file, job, write } = await pageOf(/^value GET .wallet.{pk}.balance balance$/, result);
  assert.equal(basename(page), "get-wallet-pk-balance-gives-balance.md");
  assert.match(text, /request:\n\n```text\nGET .*balance.*old build on \S+ `\d+`\n- The new build on \S+ `\d+`/s);
  const { run } = await shared.session.workers.run(job, AbortSignal.timeout(300_000));
  assert.ok(run?.observed?.disagreements.some(({ subject }) => subject.endsWith("balance")));
  const withoutHeading = readFileSync(file, "utf8").replace(/^.*\n/, "");
  for (const edited of ["// mine", withoutHeading, ""]) {
    writeFileSync(file, edited);
    assert.match(write()?.page ?? "", /-2\.md$/);
    assert.equal(readFileSync(file, "utf8"), edited);
  }
});

test("a comparison saves a scenario that reproduces an error that only the new build logs", async (t) => {
  const result = await comparing(t)(buggy("keep-logging-errors"), HEALTHY, SECOND_SHARD);
  const { job, page } = await pageOf(/^lead /, result);
  const index = readFileSync(resolve(page, "../../index.md"), "utf8");
  assert.ok(index.includes(`](differences/${basename(page)})`), index);
  assert.doesNotMatch(index, /No check has failed/);
  const verdictOn = async (side: "old" | "new") => {
    const programs = [result.comparison.builds[side]];
    return (await shared.session.workers.run({ ...job, programs }, AbortSignal.timeout(300_000))).verdict;
  };
  assert.deepEqual([await verdictOn("new"), await verdictOn("old")], ["failed", "passed"]);
});

test("a comparison saves a scenario that reproduces a failed upgrade to the new build", async (t) => {
  const result = await comparing(t)(buggy("panic-in-task"), HEALTHY, { settles: false });
  const { workers } = shared.session;
  const run = workers.run.bind(workers);
  const failures = [{ expectation: "compatibility", finding: "", summary: "a node can't read its state" }];
  t.mock.method(workers, "run", async (...given: Parameters<typeof run>) => {
    const trial = await run(...given);
    return given[0].programs?.length === 2 ? ({ ...trial, verdict: "failed", failures } as Trial) : trial;
  });
  await result.search.runSaved();
  await result.search.queue.finish();
  const outcome = outcomeOf(result.comparison, exploreResult(result.search), GIVEN);
  const { page, job } = await pageOf(/^upgrade$/, { ...result, outcome });
  assert.equal(basename(page), "fail-after-upgrade-new-build.md");
  const { verdict, run: ran } = await run(job, AbortSignal.timeout(300_000));
  assert.deepEqual([verdict, ran?.coverage.faults], ["failed", ["upgrade"]]);
});
