import assert from "node:assert/strict";
import { test } from "node:test";
import { getOrMake } from "../../../../lib/core/get-or-make.ts";
import { randomStream } from "../../../../lib/core/random.ts";
import type { NodeKind } from "../../../../lib/model/node/node-kind.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../../lib/nodes/logos/known-faults.ts";
import type { WrittenDocument } from "../../../../lib/plan/written.ts";
import { rankOf } from "../../../../lib/search/compare/decider.ts";
import { WAYS, type Way } from "../../../../lib/search/compare/entry.ts";
import type { Case, Wanted } from "../../../../lib/search/compare/question.ts";
import { Compatibility } from "../../../../lib/search/compare/rules/compatibility.ts";
import { ObservationQuestion, observationKey } from "../../../../lib/search/compare/rules/observation.ts";
import { Seen } from "../../../../lib/search/compare/seen.ts";
import type { Side } from "../../../../lib/search/runs/entries.ts";
import type { Scenario, Table } from "../../../../lib/search/runs/table.ts";
import type { Trace } from "../../../../lib/search/triage/failure.ts";
import type { Role } from "../../../../lib/search/triage/identity.ts";
import type { Lead } from "../../../../lib/search/triage/lead.ts";
import { hasManyCauses, nameOf, observationsOf, Shown } from "../../../../lib/search/triage/observations.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { caused, panicked } from "../../../support/failures.ts";
import { SLOW } from "../../../support/marks.ts";

/** Returns a run with these bugs. Only the fields that a comparison reads are set. */
function runWith(bugs: readonly string[], coverage = {}, expectation = "ledger", role: Role = "proof"): Trial {
  const failures = bugs.map((bug) => ({ expectation, finding: "", summary: bug, ...caused({ bug, role }) }));
  const run = { coverage: { isCut: false, faults: [], undecided: [], sometimes: {}, ...coverage } };
  return { verdict: bugs.length > 0 ? "failed" : "passed", why: "", failures, run } as unknown as Trial;
}

const clean = () => runWith([]);
const bug = () => runWith(["bug"]);
const known = () => runWith([], { known: ["rare"] });
const missed = () => runWith([], { probed: ["deposit"], untested: { deposit: 1 } });
const taken = () => runWith([], { probed: ["deposit"] });
const lead = (kind: Lead["kind"] = "error"): Trial => ({
  ...clean(),
  leads: [{ id: "odd", kind, text: "", count: 1 }],
});
const answering =
  (value: string, topic = "status") =>
  (): Trial =>
    ({
      ...clean(),
      run: { ...clean().run, observed: { facts: [{ topic, subject: "limit", value }] } },
    }) as unknown as Trial;

const scenarioNamed = (id: string): Scenario => ({ id, jobFor: () => assert.fail("no job is needed") });

function results() {
  const all = new Map<string, Trial[]>();
  return {
    resultsOf: ({ id }: Pick<Scenario, "id">, side: Side) => getOrMake(all, `${side} ${id}`, (): Trial[] => []),
  };
}

/**
 * Starts the investigation of whether the bug in the trial that `showing` returns is new. A scenario with a higher
 * number is longer.
 */
function asking(showing: () => Trial, { side = "new" as Side, isPresumedOld = false, isTrial = false } = {}) {
  const table = results();
  const seen = Object.assign(new Seen({} as WrittenDocument, { program: {} } as NodeKind), {
    isPresumedOld: () => isPresumedOld,
  });
  const sample: Case[] = [];
  const [observation] = observationsOf(showing());
  assert.ok(observation);
  const question = new ObservationQuestion(observation, side, {
    table,
    sample,
    seen,
    smaller: () => [],
    isExplained: () => false,
    sparesOldNodes: () => false,
  });
  const see = (number: number, first = showing()) => {
    const found = {
      scenario: { ...scenarioNamed(`${number}`), ...(isTrial && { trial: number }) },
      first,
      seconds: number,
    };
    seen.add(found, side);
    if (new Shown().add(first).has(observation)) question.add(found);
    return found;
  };
  const run = (number: number, on: Side, make: () => Trial, count = 1) => {
    for (const trial of Array.from({ length: count }, make)) {
      table.resultsOf({ id: `${number}` }, on).push(trial);
      seen.add({ scenario: scenarioNamed(`${number}`), first: trial, seconds: number }, on);
    }
  };
  /** Makes the runs that the investigation asks for, one at a time, and returns their number. */
  const decide = (make: (on: Side) => Trial) => {
    let runs = 0;
    for (let round = question.rule().next; round; round = question.rule().next, runs++) {
      const lacks = (one: Wanted) => one.runs - table.resultsOf(one.scenario, one.side).length;
      const { scenario, side: on } = round.wanted.reduce((most, one) => (lacks(one) > lacks(most) ? one : most));
      run(Number(scenario.id), on, () => make(on));
    }
    return runs;
  };
  /** Adds trials. Each pair says whether the new and the old build showed the bug; null means no run. */
  const addTrials = (pairs: readonly (readonly [mine: boolean, old: boolean | null])[]) => {
    for (const [mine, old] of pairs) {
      const number = 100 + sample.length;
      sample.push(see(number, mine ? showing() : clean()));
      if (old !== null) run(number, "old", old ? showing : clean);
    }
    return question;
  };
  see(1);
  const next = () => Number(question.rule().next?.wanted[0]?.scenario.id);
  return { question, see, run, decide, addTrials, next };
}

function decided(make: (side: Side) => Trial, showing = bug, options = {}) {
  const { question, decide } = asking(showing, options);
  const runs = decide(make);
  return { state: question.state, runs };
}

const shareOf = (rounds: number, holds: () => boolean) => Array.from({ length: rounds }).filter(holds).length / rounds;
const times = (length: number, mine: boolean, old: boolean | null) =>
  Array.from({ length }, () => [mine, old] as const);

test(
  "two reruns confirm a chain split between builds in a network without faults, but not in a network with faults",
  SLOW,
  () => {
    const outcomeWith = (faults: readonly string[]) => {
      const split = () => runWith(["split"], { faults }, "compatibility", "symptom");
      return decided((side) => (side === "mixed" ? split() : clean()), split, { side: "mixed" });
    };
    assert.deepEqual(outcomeWith([]), { state: "new", runs: 4 });
    assert.deepEqual(outcomeWith(["kill"]), { state: "new", runs: 8 });
  },
);

test(
  "a bug that is equally frequent in both builds is rarely called new, even when tested after every run",
  SLOW,
  () => {
    const random = randomStream("equal builds");
    for (const rate of [0.2, 0.3, 0.5]) {
      const share = shareOf(4_000, () => decided(() => (random.float() < rate ? bug() : clean())).state === "new");
      assert.ok(share < 0.01, `${share} at the rate ${rate}`);
    }
  },
);

test("confirming a bug that only the new build has takes eight runs, and more if it is rare", () => {
  assert.deepEqual(
    decided((side) => (side === "new" ? bug() : clean())),
    { state: "new", runs: 8 },
  );
  const random = randomStream("rare bug");
  const isNew = () => decided((side) => (side === "new" && random.float() < 0.5 ? bug() : clean())).state === "new";
  assert.ok(shareOf(50, isNew) > 0.9);
});

test(
  "a comparison calls a bug new without reruns if most trials show it on the new build and none of the same trials shows it on the old build",
  SLOW,
  () => {
    const after = (...pairs: (readonly [boolean, boolean | null])[]) => asking(bug).addTrials(pairs);
    const frequent = after(...times(7, true, false), ...times(2, false, false));
    assert.deepEqual([frequent.state, frequent.rule().next], ["new", undefined]);
    assert.equal(after(...times(7, true, null), ...times(9, false, false)).state, "undecided");
    assert.equal(after(...times(9, true, false), ...times(1, false, true)).state, "undecided", "repeats must tell");
    assert.equal(after(...times(5, true, false), [true, null]).state, "new", "a later trial undoes no proof");
  },
);

test(
  "a bug of both builds is rarely called new, even if the old build runs only the trials that showed it",
  SLOW,
  () => {
    const random = randomStream("equal trials");
    for (const rate of [0.1, 0.3, 0.5]) {
      const pair = () => (random.float() < rate ? ([true, random.float() < rate] as const) : ([false, null] as const));
      const share = shareOf(1_000, () => asking(bug).addTrials(Array.from({ length: 11 }, pair)).state === "new");
      assert.ok(share < 0.005, `${share} at the rate ${rate}`);
    }
  },
);

test(
  "after one run of the old build, a comparison schedules all reruns of a frequent bug or a rule violation at once",
  SLOW,
  () => {
    const afterControl = (showing: () => Trial, isFrequent: boolean) => {
      const { run, addTrials } = asking(showing);
      run(1, "old", clean);
      return addTrials(times(3, isFrequent, null))
        .rule()
        .next?.wanted.find(({ side }) => side === "new")?.runs;
    };
    assert.deepEqual([afterControl(known, false), afterControl(known, true), afterControl(bug, false)], [1, 4, 4]);
  },
);

test("a run of the old build that had no chance to show a bug is no evidence that the bug is new", SLOW, () => {
  for (const blind of [runWith(["other"], { isCut: true }), runWith([], { undecided: ["ledger"] })])
    assert.deepEqual(
      decided((side) => (side === "new" ? bug() : blind)),
      { state: "undecided", runs: 3 },
    );
});

test("earlier runs of a script don't count, because it may start another program by now", () => {
  const observations = observationsOf(bug());
  const row = {
    side: "old",
    trial: 1,
    program: "same",
    clock: "real",
    scenario: "one",
    seen: observations.map(nameOf),
  };
  const isRecalled = (old: { version: string; scriptPath?: string }) => {
    const seen = new Seen({} as WrittenDocument, { program: {} } as NodeKind);
    seen.recall({ rows: [row], earlierRows: [row] } as unknown as Table, old);
    return observations.some((one) => seen.has("old", one));
  };
  assert.deepEqual([{ version: "1" }, { version: "1", scriptPath: "/node.sh" }].map(isRecalled), [true, false]);
});

test("a rare known bug is presumed old in any commit of the node, unless the commit is known to have the fix", () => {
  const isPresumed = (id: string, old: { version: string; treatedAs?: string }) => {
    const seen = new Seen({} as WrittenDocument, { program: {}, knownFaults: LOGOS_KNOWN_FAULTS } as NodeKind);
    seen.recall({ rows: [], earlierRows: [] } as unknown as Table, old);
    return observationsOf(runWith([], { known: [id] })).every((one) => seen.isPresumedOld(one));
  };
  assert.ok(isPresumed("withdrawal-lost", { version: "0.0.0+3ae4ba9f4" }));
  assert.ok(isPresumed("withdrawal-lost", { version: "0.0.0+f36529bdb" }));
  assert.ok(!isPresumed("withdrawal-lost", { version: "0.2.2+0800c4511" }));
  assert.ok(!isPresumed("included-but-pending", { version: "0.0.0+f36529bdb", treatedAs: "0.4.0" }));
  assert.ok(!isPresumed("empty-withdrawal", { version: "0.0.0+f36529bdb" }));
});

test(
  "a bug that is listed as known for the old build's version is presumed old, unless reruns show it only on the new build",
  SLOW,
  () => {
    const stateAfter = (mine: () => Trial, isPresumedOld: boolean) =>
      decided((side) => (side === "new" ? mine() : clean()), known, { isPresumedOld }).state;
    assert.deepEqual([stateAfter(clean, true), stateAfter(clean, false)], ["in both", "undecided"]);
    assert.equal(stateAfter(known, true), "new");
    let repeats = 0;
    assert.equal(
      stateAfter(() => (repeats++ === 0 ? clean() : known()), true),
      "new",
      "one miss proves nothing",
    );
  },
);

/** Returns a run in which one node has a failure. Of two builds, only `validator-0` runs the new one. */
function failingAt(node: string, role: Role, more: Trace = {}): Trial {
  const { run, ...trial } = runWith(["bug"], {}, "ledger", role);
  const failures = trial.failures.map((one) => ({ ...one, trace: { node, atMs: 10_000, ...more } }));
  const observed = { facts: [], newNodes: ["validator-0"] };
  return { ...trial, failures, run: { ...run, observed } } as unknown as Trial;
}

test("a rare crash of an old node in a mixed network is presumed to be an old bug once eight reruns don't show it", () => {
  const ask = (first: () => Trial) => asking(first, { side: "mixed", isTrial: true });
  const ofOldNode = () => failingAt("validator-1", "crash");
  const early = ask(ofOldNode);
  for (const side of ["old", "new", "mixed", "mixed"] as const) early.run(1, side, clean);
  assert.equal(early.question.state, "undecided", "the new build may often provoke it");

  const rare = ask(ofOldNode);
  assert.equal(rare.decide(clean), 10, "each build alone, and eight repeats");
  assert.equal(rare.question.state, "in both");
  assert.match(rare.question.describe().evidence ?? "", /^presumed: only a node of the old build has shown it/);
  rare.see(2);
  assert.equal(rare.question.state, "undecided", "a second scenario has shown it");

  const provoked = ask(ofOldNode);
  let repeats = 0;
  provoked.decide((side) => (side === "mixed" && ++repeats > 2 ? ofOldNode() : clean()));
  assert.equal(provoked.question.state, "new");

  // The named node needn't be the culprit: a rule violation can name the node that reported a bad block, and a delay
  // can name the victim.
  for (const [node, role] of [
    ["validator-0", "crash"],
    ["validator-1", "proof"],
    ["validator-1", "symptom"],
  ] as const) {
    const { question, decide } = ask(() => failingAt(node, role));
    decide(clean);
    assert.equal(question.state, "undecided", `${role} of ${node}`);
  }
});

test("an old node's crash excuses neither an unrelated failure of that node, nor the same crash of a new node", () => {
  const stateOf = (first: () => Trial) => {
    const { question, decide } = asking(first, { side: "mixed", isTrial: true });
    decide(clean);
    return question.state;
  };
  const crashingAt = (atMs: number) => () => {
    const trial = failingAt("validator-1", "proof");
    const crash = {
      ...runWith(["other"], {}, "log-errors", "crash").failures[0],
      trace: { node: "validator-1", atMs },
    };
    return { ...trial, failures: [...trial.failures, crash] } as Trial;
  };
  assert.equal(stateOf(crashingAt(11_000)), "in both");
  assert.equal(stateOf(crashingAt(200_000)), "undecided");
  assert.equal(
    stateOf(() => failingAt("validator-1", "crash", { otherNodes: ["validator-0"] })),
    "undecided",
  );
});

test(
  "in a comparison, an anomaly stays unexplained until it recurs, and is then undecided until enough runs confirm it as new",
  SLOW,
  () => {
    const { question, run, decide } = asking(lead);
    run(1, "old", clean);
    assert.equal(question.state, "open lead");
    run(1, "new", lead);
    assert.equal(question.state, "undecided");
    let repeats = 1;
    decide((side) => (side === "new" && repeats++ % 5 !== 3 ? lead() : clean()));
    assert.equal(question.state, "new");
  },
);

test(
  "an anomaly that most trials show leaves a comparison undecided, unless the old build has shown it in one of them",
  SLOW,
  () => {
    const delay = () => lead("tolerance");
    assert.equal(
      asking(delay).addTrials([
        [true, null],
        [false, null],
        [true, null],
      ]).state,
      "undecided",
    );
    assert.equal(
      asking(delay).addTrials([
        [true, true],
        [true, null],
      ]).state,
      "in both",
    );
  },
);

test("a bug counts as fixed even if the old build doesn't show it in every repeat", SLOW, () => {
  let repeats = 0;
  const { state } = decided((side) => (side === "old" && repeats++ !== 1 ? bug() : clean()), bug, { side: "old" });
  assert.equal(state, "fixed");
});

test(
  "a delay, or a panic with a standard message such as a failed unwrap(), on the old build excuses the new build only in the same scenario",
  SLOW,
  () => {
    const panic = (message: string) => runWith([`panic in ledger/src/lib.rs:10:5: ${message}`]);
    const runs = [lead("tolerance"), panic("called `Result::unwrap()` on an `Err` …"), lead(), panic("no LIB")];
    assert.deepEqual(
      runs.map((trial) => observationsOf(trial).some(hasManyCauses)),
      [true, true, false, false],
    );
  },
);

test(
  "two panics with the same standard message in one source file are tracked separately, so that a frequent old one doesn't hide a new one",
  SLOW,
  () => {
    const keysAt = (line: number) =>
      observationsOf(runWith([`panic in a/lib.rs:${line}:5: index out of bounds`], {}, "log-errors", "crash")).map(
        (one) => observationKey("new", one),
      );
    assert.notDeepEqual(keysAt(10), keysAt(200));
  },
);

test(
  "a panic with a standard message may move to another source line, but one such panic in the old build doesn't excuse two in the new build",
  SLOW,
  () => {
    const at = (...lines: number[]) =>
      runWith(
        lines.map((line) => `panic in a/lib.rs:${line}:5: index out of bounds`),
        {},
        "log-errors",
        "crash",
      );
    const stateOfFirst = (...lines: number[]) =>
      decided(
        (side) => (side === "new" ? at(...lines) : at(7)),
        () => at(...lines),
      ).state;
    assert.deepEqual([stateOfFirst(9), stateOfFirst(90, 7), stateOfFirst(7, 90)], ["in both", "new", "in both"]);
    const { state } = decided(
      (side) => at(side === "new" ? 9 : 7),
      () => at(9, 90),
    );
    assert.notEqual(state, "new", "a second panic in one run doesn't make the moved one new");
  },
);

/** Returns a run in which each of these nodes panics with a standard message, at its line and column of one file. */
function panickingAt(places: Readonly<Record<string, string>>): Trial {
  const failures = Object.entries(places).map(([node, place]) => {
    const identity = panicked("index out of bounds", { location: `a/lib.rs:${place}` });
    return { expectation: "log-errors", finding: "", summary: "", ...caused({ identity, node }) };
  });
  return { ...bug(), failures, run: { ...clean().run, observed: { newNodes: ["new"] } } } as unknown as Trial;
}

test("a panic with a standard message is another bug if the old build has it only in another column", () => {
  const stateAt = (place: string) => {
    const mine = () => panickingAt({ new: place });
    return decided((side) => (side === "new" ? mine() : panickingAt({ old: "7:5" })), mine).state;
  };
  assert.deepEqual(["90:5", "90:31"].map(stateAt), ["in both", "new"]);
});

test("a panic that has moved to another line is old, even if one network has it on both builds", () => {
  const mixed = () => panickingAt({ new: "9:5", old: "7:5" });
  const runs = { mixed, new: () => panickingAt({ new: "9:5" }), old: () => panickingAt({ old: "7:5" }) };
  assert.equal(decided((side) => runs[side](), mixed, { side: "mixed" }).state, "in both");
});

test(
  "two panics from one source line in one run are counted separately if their messages end differently",
  SLOW,
  () => {
    const failures = ["timeout", "corrupt"].map((rest) => ({
      ...{ expectation: "log-errors", finding: "", summary: "" },
      ...caused({ identity: panicked("the store has failed", { location: "a/lib.rs:7:5", rest }) }),
    }));
    assert.deepEqual(
      observationsOf({ ...bug(), failures }).map(({ rest }) => rest),
      ["timeout", "corrupt"],
    );
  },
);

test(
  "if the old build lost an operation only in another scenario, that excuses the new build's loss only if reruns don't reproduce it",
  SLOW,
  () => {
    const after = (mine: () => Trial, old: () => Trial) => {
      const { question, run, decide } = asking(missed);
      run(9, "old", missed);
      decide((side) => (side === "new" ? mine() : old()));
      return [question.state, question.isShared];
    };
    assert.deepEqual(after(missed, taken), ["new", false]);
    assert.deepEqual(after(taken, taken), ["in both", false]);
    assert.deepEqual(after(missed, missed), ["in both", true]);
  },
);

test("if a lost operation doesn't repeat in one scenario, a comparison tries the others, shortest first", SLOW, () => {
  const { question, see, run, next } = asking(missed);
  run(9, "old", missed);
  for (const number of [5, 4, 3, 2]) see(number);
  for (const number of [1, 2, 3, 4, 5]) {
    assert.deepEqual([question.state, next()], ["undecided", number]);
    run(number, "new", taken, 3);
  }
  assert.equal(question.state, "undecided");
  for (const number of [1, 2, 3, 4, 5]) run(number, "new", taken, 5);
  assert.equal(question.state, "in both");
  run(1, "new", missed);
  assert.equal(question.state, "undecided", "a late repeat counts");
});

test("an operation that both builds lose doesn't excuse a scenario that the old build couldn't run", SLOW, () => {
  const { question, see, run, next } = asking(missed);
  run(1, "old", clean, 3);
  see(2);
  assert.equal(next(), 2);
  run(2, "old", missed, 2);
  run(1, "new", missed);
  assert.deepEqual([question.state, question.rule().next], ["undecided", undefined]);
});

test(
  "a lost operation counts as an old bug everywhere only after both builds have shown it in three scenarios",
  SLOW,
  () => {
    const { question, see, run } = asking(missed);
    for (const number of [1, 2, 3, 4]) see(number);
    for (const number of [1, 2, 3]) {
      assert.equal(question.state, "undecided");
      run(number, "old", missed, 2);
    }
    assert.equal(question.state, "in both");
  },
);

test(
  "if both builds lose deposits in some scenarios, that doesn't excuse a scenario in which only the new build loses one",
  SLOW,
  () => {
    const { question, see, run, decide } = asking(missed);
    decide((side) => (side === "new" ? missed() : taken()));
    for (const number of [2, 3, 4]) {
      see(number);
      run(number, "old", missed);
    }
    assert.equal(question.state, "new");
  },
);

const split = () => runWith(["exit"], { isCut: true }, "compatibility");
const joined = () => runWith([], { sometimes: { compatibility: true } });

/** Tests every way in which two builds can run together: mixed networks, upgrade and rollback. */
function together(make: (way: Way, side: Side) => Trial, isOld = () => false) {
  const table = results();
  const scenarios = {
    mixed: () => scenarioNamed("mixed network"),
    acrossEpochs: () => scenarioNamed("mixed network across epochs"),
    upgradeOfAll: (back: boolean) => scenarioNamed(back ? "rollback" : "upgrade"),
    upgradeWithBlend: () => scenarioNamed("upgrade with Blend"),
  };
  const tested = new Compatibility(scenarios, table, isOld, true);
  let runs = 0;
  const wantedNow = () => tested.questions.flatMap((question) => question.rule().next?.wanted ?? []);
  for (let wanted = wantedNow(); wanted.length > 0; wanted = wantedNow()) {
    for (const { scenario, side } of wanted) table.resultsOf(scenario, side).push(make(scenario.id as Way, side));
    runs += wanted.length;
  }
  const mixed = scenarios.mixed();
  const isExplained = table.resultsOf(mixed, "mixed").some((trial) => tested.speaksFor(mixed, trial));
  return { summary: [...WAYS.map((way) => tested.resultOf(way).is), runs].join(" "), isExplained };
}

test(
  "a chain split between builds at an epoch change is reported only once the builds have kept one chain in the basic mixed network",
  SLOW,
  () => {
    const table = results();
    const [mixed, acrossEpochs] = [() => scenarioNamed("plain"), () => scenarioNamed("epochs")];
    const upgrades = { upgradeOfAll: () => null, upgradeWithBlend: () => null };
    const ways = new Compatibility({ mixed, acrossEpochs, ...upgrades }, table, () => false, true);
    table.resultsOf(acrossEpochs(), "mixed").push(split(), split());
    table.resultsOf(acrossEpochs(), "old").push(joined());
    assert.equal(ways.resultOf("mixed network across epochs").is, "open");
    table.resultsOf(mixed(), "mixed").push(joined());
    assert.equal(ways.resultOf("mixed network across epochs").is, "broken");
  },
);

test("an undecided compatibility test says what it needs to reach a result", () => {
  const scenarios = { mixed: () => null, acrossEpochs: () => null, upgradeWithBlend: () => null, hasOneNode: true };
  const upgradeOfAll = (back: boolean) => scenarioNamed(back ? "rollback" : "upgrade");
  const ways = new Compatibility({ ...scenarios, upgradeOfAll }, results(), () => false, true);
  const whyOf = (way: Way) => ways.questions.find(({ name }) => name === way)?.describe().what ?? "";
  assert.match(whyOf("mixed network"), /needs two validators/);
  assert.match(whyOf("rollback"), /a larger --budget/);
});

test("builds count as incompatible only if a mixed network fails twice and the old build alone passes", () => {
  const breaking = (...broken: Way[]) =>
    together((way, side) => (side === "mixed" && broken.includes(way) ? split() : joined())).summary;
  assert.equal(breaking(), "working working working working working 4");
  assert.equal(breaking("mixed network"), "broken working working needless working 6");
  assert.equal(breaking("mixed network across epochs"), "working working working broken working 6");
  assert.equal(breaking("rollback"), "working working broken working working 7");
  assert.equal(breaking("upgrade", "rollback"), "working broken needless working needless 6");
  assert.equal(breaking("upgrade with Blend"), "working working working working broken 6");
});

test("an upgrade counts as broken if the nodes keep running and keep their chain, but make no more blocks", () => {
  const summaryWith = (failing: Way, check: string, faults: readonly string[]) => {
    const stalled = () => runWith(["stall"], { faults, sometimes: { compatibility: true } }, check, "symptom");
    return together((way, side) => (side === "mixed" && way === failing ? stalled() : joined())).summary;
  };
  for (const check of ["fault-recovery", "leadership"])
    assert.equal(summaryWith("upgrade with Blend", check, ["upgrade"]), "working working working working broken 6");
  assert.equal(summaryWith("mixed network", "leadership", []), "working working working working working 4");
});

test(
  "an incompatibility between builds explains the other failures in its run only if it recurs, and counts as new only if the old build alone passes",
  SLOW,
  () => {
    assert.match(
      together((_, side) => (side === "old" ? runWith(["exit"], { isCut: true }) : split())).summary,
      /^open/,
    );
    assert.equal(together((_, side) => (side === "old" ? clean() : split())).isExplained, true);
    let runs = 0;
    assert.equal(together(() => (runs++ === 0 ? split() : joined())).isExplained, false);
  },
);

test(
  "a crash doesn't make two builds incompatible if the old build has shown that crash in another scenario",
  SLOW,
  () => {
    const make = (_: Way, side: Side) => (side === "old" ? clean() : runWith(["exit"], {}, "compatibility", "crash"));
    assert.match(together(make).summary, /^broken/);
    assert.match(together(make, () => true).summary, /^open/);
  },
);

test(
  "a difference seen in only some runs gets a lower priority, and no more runs once it can't be confirmed",
  SLOW,
  () => {
    const { question, run } = asking(answering("5"));
    run(1, "old", answering("6"), 2);
    run(1, "new", answering("5"));
    assert.equal(question.rule().next?.purpose, "confirm");
    run(1, "new", clean);
    assert.equal(question.rule().next?.purpose, "difference");
    run(1, "new", clean, 3);
    assert.deepEqual([question.rule().next, question.state], [undefined, "unconfirmed"]);
  },
);

test(
  "missed blocks don't make two builds incompatible if a bug of the old build breaks a node in the same scenario",
  SLOW,
  () => {
    const missing = runWith(["missed blocks"], {}, "compatibility");
    const broken = () => ({ ...missing, failures: [...missing.failures, ...bug().failures] });
    const stateWith = (control: () => Trial) =>
      decided((side) => (side === "old" ? control() : broken()), broken, { side: "mixed" }).state;
    assert.deepEqual([stateWith(bug), stateWith(clean)], ["in both", "new"]);
  },
);

test("an old rule violation doesn't explain missed blocks if the builds have exchanged their blocks in spite of it", () => {
  const stateBeside = (role: Role) => {
    const old = () => runWith(["bug"], { sometimes: { compatibility: true } }, "ledger", role);
    const missing = runWith(["missed blocks"], {}, "compatibility");
    const broken = () => ({ ...missing, failures: [...missing.failures, ...old().failures] });
    const { question, see, decide } = asking(broken, { side: "mixed" });
    see(2, old());
    decide((side) => (side === "old" ? old() : broken()));
    return question.state;
  };
  assert.deepEqual([stateBeside("proof"), stateBeside("crash")], ["new", "in both"]);
});

test(
  "a comparison orders suspected bugs by both the duration and the number of the reruns that they need, and leaves very slow ones for last",
  SLOW,
  () => {
    const inOrder = (
      [
        [30, 2],
        [10, 8],
        [54, 8],
        [18, 20],
        [220, 8],
      ] as const
    ).map(([seconds, proofRuns]) => rankOf({ seconds, proofRuns }));
    assert.deepEqual(
      inOrder,
      inOrder.toSorted((a, b) => a - b),
    );
  },
);

test("a server error that only the new build returns is a bug, but any other changed HTTP status is only a difference", () => {
  const stateWith = (old: string, mine: string) =>
    decided((side) => answering(side === "new" ? mine : old)(), answering(mine)).state;
  assert.deepEqual([stateWith("400", "500"), stateWith("200", "200, 503")], ["new", "new"]);
  assert.deepEqual(
    [stateWith("400", "404"), stateWith("500", "400"), stateWith("500", "503")],
    Array(3).fill("differs"),
  );
});

test("a server error that has repeated only on the new build stays undecided until all its confirming runs have ended", () => {
  const { question, run } = asking(answering("500"));
  run(1, "old", answering("400"), 2);
  run(1, "new", answering("500"), 2);
  assert.equal(question.state, "undecided");
});

test("a logged error that didn't repeat in four scenarios is still tested in a fifth", () => {
  const { question, see, decide } = asking(lead);
  for (const number of [2, 3, 4]) see(number);
  decide(clean);
  see(5);
  decide((side) => (side === "new" ? lead() : clean()));
  assert.equal(question.state, "new");
});

test("a comparison returns to the trial that showed a bug if a slightly shorter scenario shows it only sometimes", () => {
  const nextAfterMisses = (trial: number) => {
    const { see, run, next } = asking(bug);
    see(trial);
    run(1, "old", clean, 5);
    run(1, "new", bug, 3);
    run(1, "new", clean, 2);
    return next();
  };
  assert.deepEqual([1.5, 9].map(nextAfterMisses), [1.5, 1]);
});

test("all reruns of a rule violation after an upgrade are scheduled at once", () => {
  const { question, run } = asking(bug, { side: "mixed" });
  run(1, "old", clean);
  assert.deepEqual(
    question.rule().next?.wanted.map(({ runs }) => runs),
    [4, 4],
  );
});

test("a bug that the old build shows once doesn't excuse the same bug in every run of the new build", () => {
  for (const showing of [bug, known, lead]) {
    const { question, see, run, decide } = asking(showing);
    see(2);
    run(1, "old", showing);
    assert.equal(question.state, "undecided");
    decide((side) => (side === "new" ? showing() : clean()));
    assert.equal(question.state, "new");
  }
});

test("a bug of the old build in another scenario doesn't excuse a scenario in which only the new build has it", () => {
  const { question, run, decide } = asking(bug);
  run(9, "old", bug, 2);
  decide((side) => (side === "new" ? bug() : clean()));
  assert.equal(question.state, "new");
});

test("a bug that both builds always have takes two runs of the old build, and none once it has shown in three scenarios", () => {
  assert.deepEqual(decided(bug), { state: "in both", runs: 2 });
  const { question, run } = asking(bug);
  for (const number of [7, 8, 9]) run(number, "old", bug);
  assert.deepEqual([question.state, question.rule().next], ["in both", undefined]);
});

/** Returns the state of a bug that the old build has shown in another scenario, after runs with these rates. */
function stateAt(rates: Record<"old" | "own", number>, random: ReturnType<typeof randomStream>) {
  const { question, run, decide } = asking(bug);
  run(9, "old", bug);
  decide((side) => (random.float() < (side === "old" ? rates.old : rates.own) ? bug() : clean()));
  return question.state;
}

test(
  "a bug in half of the runs is missed less than once in 100 times, although the old build has it rarely",
  SLOW,
  () => {
    const random = randomStream("rare old bug");
    const share = shareOf(2_000, () => stateAt({ old: 0.02, own: 0.5 }, random) === "in both");
    assert.ok(share < 0.01, `${share}`);
  },
);

test("a bug that is equally frequent in both builds nearly always ends as a bug of both", SLOW, () => {
  const random = randomStream("equal rates");
  for (const rate of [0.02, 0.1, 0.2, 0.5, 0.9]) {
    const share = shareOf(200, () => stateAt({ old: rate, own: rate }, random) === "in both");
    assert.ok(share > 0.9, `${share} at the rate ${rate}`);
  }
});

test("a failure that the old build has shown only in a saved scenario needs as many quiet repeats as any other", () => {
  assert.deepEqual(decided(clean, bug, { isPresumedOld: true }), { state: "in both", runs: 9 });
});
