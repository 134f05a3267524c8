import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { type Random, randomStream } from "../../../../lib/core/random.ts";
import { compareFigures } from "../../../../lib/search/compare/figures.ts";
import { Experiment, Hypothesis, type Side } from "../../../../lib/search/compare/hypothesis.ts";
import { findingNamed, hasManyCauses, RunSummary, Shown } from "../../../../lib/search/compare/observations.ts";
import { oldBuildNamed } from "../../../../lib/search/compare/old-build.ts";
import { OldBuilds } from "../../../../lib/search/compare/old-builds.ts";
import { comparedVerdict, type Entry, joinOutcomes, type Outcome } from "../../../../lib/search/compare/outcome.ts";
import { comparisonPage } from "../../../../lib/search/compare/text.ts";
import { Together, WAYS } from "../../../../lib/search/compare/together.ts";
import type { Lead } from "../../../../lib/search/triage/lead.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { scratch } from "../../../support/program.ts";

/** Returns a run with these bugs. Only the fields that a comparison reads are set. */
function runWith(bugs: readonly string[], coverage = {}, expectation = "ledger"): RunSummary {
  const failures = bugs.map((bug) => ({
    expectation,
    finding: "",
    summary: bug,
    trace: { bug, role: "proof" },
  }));
  const run = { coverage: { isCut: false, undecided: [], sometimes: {}, ...coverage } };
  return new RunSummary(
    { verdict: bugs.length > 0 ? "failed" : "passed", why: "", failures, run } as unknown as Trial,
    false,
  );
}

function withLead(kind: Lead["kind"] = "error"): RunSummary {
  return new RunSummary({ ...runWith([]).trial, leads: [{ id: "odd", kind, text: "", count: 1 }] }, false);
}

/** Makes the runs that a hypothesis needs, until it is decided or the old build shows the bug. */
function tested(make: (side: Side) => RunSummary): { isNew: boolean; runs: number } {
  const first = runWith(["bug"]);
  const [observation] = first.observations;
  assert.ok(observation);
  const experiment = new Experiment(() => assert.fail("no job is needed"));
  const hypothesis = new Hypothesis(observation, "new", experiment, first);
  let runs = 0;
  for (let side = hypothesis.wanted; side; side = hypothesis.wanted) {
    const summary = make(side);
    experiment.summaries[side].push(summary);
    runs++;
    if (side === "old" && summary.shown.has(observation)) return { isNew: false, runs };
  }
  return { isNew: hypothesis.isNew, runs };
}

const atRate = (random: Random, rate: number) => runWith(random.float() < rate ? ["bug"] : []);
const shareOf = (rounds: number, holds: () => boolean) => Array.from({ length: rounds }).filter(holds).length / rounds;

test("a bug that is equally frequent in both builds is rarely called new, even when tested after every run", () => {
  const random = randomStream("equal builds");
  for (const rate of [0.2, 0.3, 0.5]) {
    const share = shareOf(1_000, () => tested(() => atRate(random, rate)).isNew);
    assert.ok(share < 0.01, `${share} at the rate ${rate}`);
  }
});

test("confirming a bug that only the new build has takes eight runs, and more if it is rare", () => {
  assert.deepEqual(
    tested((side) => runWith(side === "new" ? ["bug"] : [])),
    { isNew: true, runs: 8 },
  );
  const random = randomStream("rare bug");
  assert.ok(shareOf(50, () => tested((side) => atRate(random, side === "new" ? 0.5 : 0)).isNew) > 0.9);
});

const times = (length: number, mine: boolean, old: boolean | null) =>
  Array.from({ length }, () => [mine, old] as const);

/** Returns the hypothesis about a bug of one trial, given what both builds showed in other trials. Null is no run. */
function amongTrials(
  pairs: readonly (readonly [mine: boolean, old: boolean | null])[],
  showing = () => runWith(["bug"]),
) {
  const first = showing();
  const [observation] = first.observations;
  assert.ok(observation);
  const empty = () => new Experiment(() => assert.fail("no job is needed"));
  const sample = pairs.map(([mine, old]) => {
    const experiment = empty();
    experiment.summaries.new.push(mine ? showing() : runWith([]));
    if (old !== null) experiment.summaries.old.push(old ? showing() : runWith([]));
    return experiment;
  });
  return Object.assign(new Hypothesis(observation, "new", empty(), first, { sample }), { sample });
}

test("a bug that most trials show only on the new build is new without a repeat, if the old build ran those trials", () => {
  const frequent = amongTrials([...times(7, true, false), ...times(2, false, false)]);
  assert.deepEqual([frequent.isNew, frequent.wanted], [true, null]);
  assert.equal(amongTrials([...times(7, true, null), ...times(9, false, false)]).isNew, false);
  assert.equal(amongTrials([...times(9, true, false), ...times(1, false, true)]).isNew, false);
});

test("the repeats of a bug start together after one run of the old build, if it is frequent or breaks a rule", () => {
  const startedAtOnce = (hypothesis: Hypothesis) => {
    const { running, summaries } = hypothesis.experiment;
    summaries.old.push(runWith([]));
    for (let side = hypothesis.wanted; side; side = hypothesis.wanted) running[side]++;
    return [running.new, running.old];
  };
  const known = () => runWith([], { known: ["fault"] });
  assert.deepEqual(startedAtOnce(amongTrials(times(3, false, null), known)), [1, 0]);
  assert.deepEqual(startedAtOnce(amongTrials(times(3, true, null), known)), [4, 3]);
  assert.deepEqual(startedAtOnce(amongTrials(times(3, false, null))), [4, 3]);
});

test("a proof by other trials outlasts later trials, but not a run of the old build that shows the bug", () => {
  const proven = amongTrials(times(5, true, false));
  assert.equal(proven.isNew, true);
  proven.sample.push(...amongTrials([[true, null]]).sample);
  assert.equal(proven.isNew, true);
  proven.sample[0]?.summaries.old.push(runWith(["bug"]));
  assert.equal(proven.isNew, false);
});

test("other trials rarely prove a bug that both builds have, even if the old one runs only those that showed it", () => {
  const random = randomStream("equal trials");
  for (const rate of [0.1, 0.3, 0.5]) {
    const pair = () => (random.float() < rate ? ([true, random.float() < rate] as const) : ([false, null] as const));
    const share = shareOf(1_000, () => amongTrials(Array.from({ length: 12 }, pair)).isNew);
    assert.ok(share < 0.005, `${share} at the rate ${rate}`);
  }
});

test("a run of the old build that had no chance to show a bug doesn't count against the new one", () => {
  for (const blind of [runWith(["other"], { isCut: true }), runWith([], { undecided: ["ledger"] })]) {
    assert.deepEqual(
      tested((side) => (side === "new" ? runWith(["bug"]) : blind)),
      { isNew: false, runs: 3 },
    );
  }
});

test("a known fault is presumed to be in the old build only after three repeats have all missed it", () => {
  const first = runWith([], { known: ["rare"] });
  const [observation] = first.observations;
  assert.ok(observation);
  const experiment = new Experiment(() => assert.fail("no job is needed"));
  const [listed, unlisted] = [true, false].map(
    (is) => new Hypothesis(observation, "new", experiment, first, { mayBeOld: () => is }),
  );
  for (let repeats = 0; repeats < 3; repeats++) {
    assert.equal(listed?.isDecisive, true);
    experiment.summaries.new.push(runWith([]));
  }
  assert.deepEqual([listed?.isDecisive, unlisted?.isDecisive], [false, true]);
  experiment.summaries.new.push(runWith([], { known: ["rare"] }));
  assert.equal(listed?.isDecisive, true);
});

test("a lead that only the new build shows in most repeats is undecided until enough runs confirm it as new", () => {
  const first = withLead();
  const [observation] = first.observations;
  assert.ok(observation);
  const experiment = new Experiment(() => assert.fail("no job is needed"));
  const hypothesis = new Hypothesis(observation, "new", experiment, first);
  assert.equal(hypothesis.isDecisive, false);
  for (let side = hypothesis.wanted; side; side = hypothesis.wanted) {
    const summaries = experiment.summaries[side];
    summaries.push(side === "new" && summaries.length % 5 !== 3 ? withLead() : runWith([]));
    assert.equal(hypothesis.isDecisive, experiment.summaries.new.length > 0);
  }
  assert.equal(hypothesis.isNew, true);
});

test("a lead that most trials show is undecided, even if its first repeat misses it", () => {
  const first = withLead();
  const [observation] = first.observations;
  assert.ok(observation);
  const showing = (summary: RunSummary) => {
    const experiment = new Experiment(() => assert.fail("no job is needed"));
    experiment.summaries.new.push(summary);
    return experiment;
  };
  const sample = [withLead(), runWith([]), withLead()].map(showing);
  assert.equal(new Hypothesis(observation, "new", showing(runWith([])), first, { sample }).isDecisive, true);
});

test("a frequent delay isn't undecided if the old build has shown it in other trials too", () => {
  const first = withLead("tolerance");
  const [observation] = first.observations;
  assert.ok(observation);
  const empty = () => new Experiment(() => assert.fail("no job is needed"));
  const sample = [empty(), empty()];
  for (const { summaries } of sample) summaries.new.push(withLead("tolerance"));
  sample[0]?.summaries.old.push(withLead("tolerance"));
  assert.equal(new Hypothesis(observation, "new", empty(), first, { sample }).isDecisive, false);
});

test("a failure of the old build is confirmed as fixed, even if one of its repeats misses it", () => {
  const first = runWith(["bug"]);
  const [observation] = first.observations;
  assert.ok(observation);
  const experiment = new Experiment(() => assert.fail("no job is needed"));
  const hypothesis = new Hypothesis(observation, "old", experiment, first);
  for (let side = hypothesis.wanted; side; side = hypothesis.wanted) {
    const summaries = experiment.summaries[side];
    summaries.push(runWith(side === "old" && summaries.length !== 1 ? ["bug"] : []));
  }
  assert.equal(hypothesis.isConfirmed, true);
});

test("a delay or a generic panic of the old build excuses the new build only in the same scenario", () => {
  const panic = (message: string) => runWith([`panic in ledger/src/lib.rs:10:5: ${message}`]);
  const runs = [withLead("tolerance"), panic("called `Result::unwrap()` on an `Err` …"), withLead(), panic("no LIB")];
  assert.deepEqual(
    runs.map(({ observations }) => observations.some(hasManyCauses)),
    [true, true, false, false],
  );
});

test("an old build's logged errors are remembered, but its delays and undecided checks aren't", (t) => {
  const memory = new OldBuilds(scratch(t));
  const kinds = ["error", "tolerance", "undecided"] as const;
  for (const kind of kinds) memory.add(kind, withLead(kind));
  assert.deepEqual(
    kinds.map((kind) => memory.recall(kind).values.size),
    [1, 0, 0],
  );
});

test("an incompatibility explains its run's failures only if it repeats, and is new only if the old build alone passes", () => {
  const crash = () => runWith(["exit"], { isCut: true }, "compatibility");
  const after = (mixed: readonly RunSummary[], old: readonly RunSummary[]) => {
    const experiment = new Experiment(() => assert.fail("no job is needed"));
    const together = new Together({ mixed: () => experiment, acrossEpochs: () => null, upgradeOfAll: () => null });
    experiment.summaries.mixed.push(...mixed);
    experiment.summaries.old.push(...old);
    const standing = together.standingOf("mixed network");
    return { together, experiment, is: standing.is === "open" && standing.next ? standing.next.side : standing.is };
  };
  assert.equal(after([crash(), crash()], [runWith(["exit"], { isCut: true })]).is, "open");
  assert.equal(after([crash(), crash()], []).is, "old");
  const first = crash();
  const broken = after([first, crash()], [runWith([])]);
  assert.deepEqual([broken.is, broken.together.speaksFor(broken.experiment, first)], ["broken", true]);
  const rare = after([first, runWith([], { sometimes: { compatibility: true } })], []);
  assert.equal(rare.together.speaksFor(rare.experiment, first), false);
});

test("an incompatibility needs two runs and a control run, and a broken upgrade isn't also reported as a broken rollback", () => {
  const standings = (broken: readonly string[]) => {
    const experiments = new Map(WAYS.map((way) => [new Experiment(() => assert.fail("no job is needed")), way]));
    const [mixed = null, upgrade = null, rollback = null] = experiments.keys();
    const together = new Together({
      mixed: () => mixed,
      acrossEpochs: () => null,
      upgradeOfAll: (back) => (back ? rollback : upgrade),
    });
    const next = () =>
      WAYS.map((way) => together.standingOf(way)).flatMap((one) => (one.is === "open" && one.next) || []);
    let runs = 0;
    for (let [one] = next(); one; [one] = next()) {
      const fails = one.side === "mixed" && broken.includes(experiments.get(one.experiment) ?? "");
      one.experiment.summaries[one.side].push(
        fails ? runWith(["exit"], {}, "compatibility") : runWith([], { sometimes: { compatibility: true } }),
      );
      runs++;
    }
    return [...WAYS.slice(0, 3).map((way) => together.standingOf(way).is), runs];
  };
  assert.deepEqual(standings([]), ["working", "working", "working", 2]);
  assert.deepEqual(standings(["mixed network"]), ["broken", "working", "working", 4]);
  assert.deepEqual(standings(["rollback"]), ["working", "working", "broken", 5]);
  assert.deepEqual(standings(["upgrade", "rollback"]), ["working", "broken", "needless", 5]);
});

test("a panic keeps its name when its line moves or its library is updated", () => {
  const nameOf = (place: string) => findingNamed(`panic in ${place}: no parent`).subject;
  assert.equal(nameOf("/home/a/tree-1.2.0/src/lib.rs:10:5"), nameOf("/build/tree-1.3.1/src/lib.rs:14:9"));
  assert.notEqual(nameOf("ledger/src/lib.rs:10:5"), nameOf("wallet/src/lib.rs:10:5"));
});

test("doubled CPU time per block is reported as a difference, but noise isn't", () => {
  const random = randomStream("figures");
  const noisy = (cost: number) => ({ "CPU per block": cost * (0.85 + 0.3 * random.float()) });
  const differs = (factor: number, count: number) => {
    const costs = Array.from({ length: count }, () => random.int(20, 400));
    const [change] = compareFigures(costs.map((cost) => ({ old: noisy(cost), new: noisy(factor * cost) })));
    return change?.outcome === "differs";
  };
  for (const count of [4, 8, 30])
    assert.equal(
      shareOf(1_000, () => differs(1, count)),
      0,
    );
  assert.ok(shareOf(200, () => differs(2, 8)) > 0.95);
  assert.equal(differs(10, 3), false);
});

test("a doubled figure is unconfirmed, and not within noise, while its pairs are too few to prove it", () => {
  const pairs = [160, 240, 180, 220].map((cost) => ({ old: { "CPU per block": 100 }, new: { "CPU per block": cost } }));
  assert.equal(compareFigures(pairs)[0]?.outcome, "unconfirmed");
});

function outcomeWith(entries: Entry[], more: Partial<Outcome> = {}): Outcome {
  const counts = { runs: { old: 1, new: 1, mixed: 0 }, uncompared: 0, pairs: [], together: [] };
  return {
    against: "./main",
    builds: { old: "a", new: "b" },
    accept: [],
    entries,
    doubts: [],
    trouble: null,
    ...counts,
    ...more,
  };
}

test("a bug that one shard saw on the old build counts as old in all shards", () => {
  const shards = [
    outcomeWith([
      { state: "new", name: "finding a" },
      { state: "undecided", name: "finding b" },
    ]),
    outcomeWith([{ state: "in both", name: "finding a" }]),
  ] as const;
  assert.deepEqual(comparedVerdict(joinOutcomes(shards)), {
    verdict: "inconclusive",
    why: "nothing new so far, but 1 undecided: finding b; 1 in both",
  });
});

test("a shard that only presumes a fault to be old doesn't overrule another shard's proof", () => {
  const presumed = outcomeWith([{ state: "in both", name: "known fault a", isWeak: true }]);
  const proven = outcomeWith([{ state: "new", name: "known fault a" }]);
  assert.equal(comparedVerdict(joinOutcomes([presumed, proven])).why, "1 new: known fault a");
});

test("a change is accepted only if all shards accept it, and the page lists a name that accepts nothing", () => {
  const strict = outcomeWith([{ state: "new", name: "rollback" }], { accept: ["rolback"] });
  const joined = joinOutcomes([outcomeWith([], { accept: ["rollback", "rolback"] }), strict]);
  assert.equal(comparedVerdict(joined).verdict, "failed");
  assert.match(comparisonPage(joined, { trials: 1, themes: {} }).join("\n"), /match nothing: `rolback`/);
});

test("the page for a pull request hides private findings, escapes text from nodes, and lists what wasn't covered", () => {
  const outcome = outcomeWith([
    { state: "new", name: "finding secret", what: "secret", path: "secret.md", isPrivate: true },
    { state: "differs", name: "status GET /x", what: "<b>@all</b> [x](y)" },
  ]);
  const page = comparisonPage(outcome, { trials: 1, themes: { payments: 1, blend: 0 } });
  assert.equal(page[0], "## FAILED: 1 new: a finding that may need a private report; 1 difference");
  assert.doesNotMatch(page.join("\n"), /secret|payments/);
  assert.ok(page.includes("- `status GET /x`: `<b>@all</b>` \\[x\\](y)"), page.join("\n"));
  assert.match(page.at(-1) ?? "", /^- the themes blend\n- all figures/);
});

test("--against takes a file, a checkout, a release or an image, and refuses a path that is missing", (t) => {
  const folder = scratch(t);
  writeFileSync(join(folder, "0.2.1"), "");
  mkdirSync(join(folder, "main"));
  assert.deepEqual(
    ["0.2.1", "main", "v0.4.0-rc.2", "registry.example:5000/node:1"].map((one) => oldBuildNamed(one, folder)),
    [
      { type: "file", name: join(folder, "0.2.1") },
      { type: "checkout", name: join(folder, "main") },
      { type: "release", name: "0.4.0-rc.2" },
      { type: "image", name: "registry.example:5000/node:1" },
    ],
  );
  for (const missing of ["./old", "target/release/node", ""])
    assert.throws(() => oldBuildNamed(missing, folder), { code: "NR-CLI-VALUE" });
});

test("builds that split only in a later epoch are incompatible, and an earlier split is reported once", () => {
  const standings = (atOnce: boolean) => {
    const ran = (splits: boolean) => {
      const experiment = new Experiment(() => assert.fail("no job is needed"));
      const run = splits ? runWith(["fork"], {}, "compatibility") : runWith([], { sometimes: { compatibility: true } });
      experiment.summaries.mixed.push(run, run);
      experiment.summaries.old.push(runWith([]));
      return experiment;
    };
    const together = new Together({
      mixed: () => ran(atOnce),
      acrossEpochs: () => ran(true),
      upgradeOfAll: () => null,
    });
    return WAYS.filter((way) => together.standingOf(way).is === "broken");
  };
  assert.deepEqual(standings(false), ["mixed network across epochs"]);
  assert.deepEqual(standings(true), ["mixed network"]);
});

test("a crash that the old build has shown in another scenario proves no incompatibility", () => {
  const { trial } = runWith(["exit"], { isCut: true }, "compatibility");
  const failures = trial.failures.map((one) => ({ ...one, trace: { bug: "exit", role: "crash" as const } }));
  const experiment = new Experiment(() => assert.fail("no job is needed"));
  for (let runs = 0; runs < 2; runs++) experiment.summaries.mixed.push(new RunSummary({ ...trial, failures }, false));
  experiment.summaries.old.push(runWith([]));
  const old = new Shown();
  const together = new Together({ mixed: () => experiment, acrossEpochs: () => null, upgradeOfAll: () => null }, old);
  assert.equal(together.standingOf("mixed network").is, "broken");
  old.add("finding exit", "");
  assert.equal(together.standingOf("mixed network").is, "open");
});

test("a bug isn't new if another shard saw it only on the old build", () => {
  const shards = [
    outcomeWith([{ state: "new", name: "finding a" }]),
    outcomeWith([], { oldFaults: ["finding a"] }),
  ] as const;
  assert.equal(comparedVerdict(joinOutcomes(shards)).why, "nothing new; 1 in both");
});
