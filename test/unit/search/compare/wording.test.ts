import assert from "node:assert/strict";
import { test } from "node:test";
import { readErrors } from "../../../../lib/expectations/log-errors/read.ts";
import { stemOf } from "../../../../lib/model/evidence/log-groups.ts";
import type { NodeKind } from "../../../../lib/model/node/node-kind.ts";
import type { RunContext } from "../../../../lib/model/run-context.ts";
import { logosProtocol } from "../../../../lib/nodes/logos/protocol.ts";
import { LOGOS_USUAL_ERRORS } from "../../../../lib/nodes/logos/usual-errors.ts";
import type { WrittenDocument } from "../../../../lib/plan/written.ts";
import { entriesFrom } from "../../../../lib/search/compare/entries.ts";
import { Questions } from "../../../../lib/search/compare/questions.ts";
import { ObservationQuestion } from "../../../../lib/search/compare/rules/observation.ts";
import { Seen } from "../../../../lib/search/compare/seen.ts";
import { Wording, wordsIn } from "../../../../lib/search/compare/wording.ts";
import type { LoggedError } from "../../../../lib/search/observed.ts";
import type { Side } from "../../../../lib/search/runs/entries.ts";
import type { Scenario } from "../../../../lib/search/runs/table.ts";
import { answerName, type Failure } from "../../../../lib/search/triage/failure.ts";
import { findingOf, leadNamed, nameOf, type Observation } from "../../../../lib/search/triage/observations.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { astray, caused, panicked, type Script } from "../../../support/failures.ts";
import { planOf, Recording } from "../../../support/recording.ts";

const runWith = (observed: object) =>
  ({ failures: [], run: { observed, document: {}, coverage: { undecided: [], sometimes: {} } } }) as unknown as Trial;
const old = (stem: string, module = "chain"): LoggedError => ({ isNew: false, module, stem });
const mine = (stem: string, module = "chain"): LoggedError => ({ isNew: true, module, stem });
const failureWith = (trace: Script): Failure => ({
  expectation: "odd-requests",
  finding: "",
  summary: "",
  ...caused({ bug: "bug", ...trace }),
});

const SCENARIO: Scenario = { id: "a", jobFor: () => assert.fail("no job is needed") };

/** Returns the investigation of an observation that appeared in the first of these runs of one scenario. */
function questionOn(observation: Observation, runs: readonly (readonly [Side, Trial])[], scenario = SCENARIO) {
  const seen = new Seen({} as WrittenDocument, { program: {} } as NodeKind);
  for (const [side, first] of runs) seen.add({ scenario, first, seconds: 1 }, side);
  const [side, first] = runs[0] ?? assert.fail("a run is needed");
  const question = new ObservationQuestion(observation, side, {
    table: { resultsOf: (_, wanted) => runs.flatMap(([own, trial]) => (own === wanted ? trial : [])) },
    sample: [],
    seen,
    smaller: () => [],
    isExplained: () => false,
    sparesOldNodes: () => false,
  });
  question.add({ scenario, first, seconds: 1 });
  return { question, seen };
}

const logging = (stem: string) => leadNamed({ id: stem, kind: "error", text: "", count: 1, stem });

/** @param elsewhere the errors of runs of other scenarios */
function isReworded(stem: string, here: readonly LoggedError[], elsewhere: readonly LoggedError[] = []) {
  const { question, seen } = questionOn(logging(stem), [["mixed", runWith({ errors: here })]]);
  seen.wording.add(runWith({ errors: elsewhere }), "mixed");
  return question.isReworded;
}

test("a logged error counts as reworded if the same module of the other build logs a different error in its place", () => {
  const both = [old("no parent"), mine("parent is missing")];
  assert.deepEqual([isReworded("parent is missing", both), isReworded("no parent", both)], [true, true]);
});

test("a logged error counts as new unless it replaces an error of the same module in the same scenario", () => {
  const error = mine("bad proof");
  assert.equal(isReworded("bad proof", [error]), false);
  assert.equal(isReworded("bad proof", [error, old("no peer", "network")]), false);
  assert.equal(isReworded("bad proof", [error], [old("no parent")]), false);
  assert.equal(isReworded("bad proof", [error, old("no parent")], [mine("no parent")]), false);
  assert.equal(isReworded("bad proof", [{ ...error, isGrave: true }, old("no parent")]), false);
});

test("a logged error counts as reworded only if the old build logs its counterpart at the same events", () => {
  const isRewordedAt = (oldSeconds: readonly number[], newSeconds: readonly number[]) => {
    const plan = planOf({ validators: 2, executors: 0 });
    const run = new Recording(plan);
    for (const [i, name] of ["old", "new"].entries()) {
      const life = { node: `validator-${i}`, start: 1 };
      run.at(0, "node.started", { ...life, handle: "", by: "run", program: { name, version: "0.0.0" } });
      run.at(2_000, "node.answered", life);
      run.at(50_000, "node.stopped", { ...life, asked: "SIGINT", ms: 2_000, outcome: "clean", code: 0, signal: null });
    }
    const lines = (text: string, seconds: readonly number[]) =>
      seconds.map((second) => `${new Date(1_000 * second).toISOString()} ERROR chain: ${text}`);
    readErrors({
      plan,
      wallAtStart: 0,
      nodeKind: {},
      recorded: [...run.events],
      events: { emit: run.at.bind(run, 60_000) },
      cluster: {
        log: (node: string) => (node === "validator-0" ? lines("cold", oldSeconds) : lines("corrupt", newSeconds)),
      },
    } as unknown as RunContext);
    return questionOn(logging("corrupt"), [["mixed", runWith(wordsIn(run.events))]]).question.isReworded;
  };
  const often = Array.from({ length: 20 }, (_, i) => 10 + i);
  assert.deepEqual([isRewordedAt([1], [1]), isRewordedAt([10], [30]), isRewordedAt(often, often)], [true, true, true]);
  assert.equal(isRewordedAt([1], [1, 30]), false, "the old error comes only at the start");
  assert.equal(isRewordedAt([49], [30]), false, "the old error comes only at the stop");
  assert.equal(isRewordedAt([10], often), false, "the old error comes only once");
});

test("one logged error of the old build can't count as the earlier wording of two errors that the new build always logs together", () => {
  const errors = [old("no parent"), mine("parent is missing"), mine("bad proof")];
  assert.equal(isReworded("bad proof", errors), false);
  assert.equal(isReworded("bad proof", [...errors, old("wrong proof")]), true);
  const runs = [errors, errors.slice(0, 2)].map((some) => ["mixed", runWith({ errors: some })] as const);
  const stems = ["parent is missing", "bad proof"].filter(
    (stem) => questionOn(logging(stem), runs).question.isReworded,
  );
  assert.deepEqual(stems, ["parent is missing"], "a repeat tells them apart");
});

test("new nodes may cause an old node's serious error, so that error doesn't count as the old wording of a new error", () => {
  const errors = [{ ...old("a service has ended"), isGrave: true as const }, mine("no answer")];
  assert.equal(isReworded("a service has ended", errors), false);
  assert.ok(questionOn(logging("a service has ended"), [["old", runWith({ errors })]]).question.isReworded);
});

test("a server error of the old build in a saved scenario excuses the new build only there, because that scenario has its own environment variables", () => {
  const answering = (bug: string) => ({ ...runWith({}), failures: [failureWith({ bug, answers: ["GET /x 500"] })] });
  const observation = findingOf(failureWith({ bug: "new words", answers: ["GET /x 500"] }));
  const control = ["old", answering("old words")] as const;
  const runs = [["new", answering("new words")] as const, control, control];
  const { question, seen } = questionOn(observation, runs, { ...SCENARIO, renamed: (trial) => trial });
  assert.deepEqual([question.state, seen.has("old", observation)], ["in both", false]);
});

test("a failure counts as an old bug if the old build returns the same status for each of its requests, whatever the error text", () => {
  const run = new Recording(planOf({ validators: 2, executors: 0 }));
  const request = { route: "GET /x", field: "id", oddity: "unknown" };
  for (const [node, name, statuses] of [
    ["validator-0", "old", [500, 404]],
    ["validator-1", "new", [500, 500]],
  ] as const) {
    run.at(0, "node.started", { node, start: 1, handle: "", by: "run", program: { name, version: "0.0.0" } });
    for (const [i, oddity] of ["unknown", "empty"].entries()) {
      const answer = { status: statuses[i] ?? null, said: `the words of ${name}`, isUpAfter: true };
      run.at(1, "request.answered", { node, ...request, oddity, request: "", sentAt: 0, ...answer });
    }
  }
  const wording = new Wording();
  wording.add(runWith(wordsIn(run.events)), "mixed");
  const isOld = (oddities: readonly string[], status = 500, kind = "status-5xx") => {
    const answers = oddities.map((oddity) => answerName({ kind, fields: { ...request, oddity, status } }));
    return wording.hasAnswered("old", findingOf(failureWith({ answers })));
  };
  assert.equal(isOld(["unknown"]), true);
  assert.equal(isOld(["unknown", "empty"]), false);
  assert.deepEqual([isOld(["unknown"], 503), isOld(["unknown"], 500, "exit-on-request")], [false, false]);
});

test("two failures of a lagging node with different log warnings count as different bugs only if one node has logged both warnings", () => {
  const behind = (...signs: string[]) => failureWith({ identity: astray(signs[0]), signs });
  assert.equal(new Wording().isAlikeButForWords(behind("no parent"), behind("parent is missing")), true);
  assert.equal(new Wording().isAlikeButForWords(behind("no parent"), behind("bad proof", "no parent")), false);
  assert.equal(new Wording().isAlikeButForWords(behind("no parent"), behind()), false);
});

test("a rare logged error of the old build isn't taken as the earlier wording of a frequent new error, unless a run of only the old build logs it in the same scenario", () => {
  const frequent = Array.from({ length: 5 }, () => ["mixed", runWith({ errors: [mine("bad proof")] })] as const);
  const first = ["mixed", runWith({ errors: [mine("bad proof"), old("no parent")] })] as const;
  const after = (...more: (readonly [Side, Trial])[]) =>
    questionOn(logging("bad proof"), [first, ...more]).question.isReworded;
  assert.deepEqual([after(), after(...frequent)], [true, false]);
  assert.equal(after(...frequent, ["old", runWith({ errors: [] })]), false);
  assert.equal(after(...frequent, ["old", runWith({ errors: [old("no parent")] })]), true);
});

test("two warnings don't count as rewordings of each other once either build has logged both", () => {
  const behind = (warning: string) => ({
    ...runWith({}),
    failures: [{ ...failureWith({ identity: astray(warning), signs: [warning] }), savedName: undefined }],
  });
  const stateAfter = (side: Side, elsewhere: Trial) => {
    const first = behind("bad proof");
    const observation = findingOf(first.failures[0] ?? assert.fail());
    const { question, seen } = questionOn(observation, [
      ["new", first],
      ["old", behind("no parent")],
      ["old", behind("no parent")],
    ]);
    seen.add({ scenario: { ...SCENARIO, id: "other" }, first: elsewhere, seconds: 1 }, side);
    return question.state;
  };
  assert.equal(stateAfter("new", behind("no peer")), "in both");
  assert.equal(stateAfter("new", behind("no parent")), "undecided");
  assert.equal(stateAfter("old", behind("bad proof")), "undecided");
});

test("a usual error counts as reworded if only its details have other words, unless the new build logs the usual one too", () => {
  const isRewordedIn = (oldError: string, newErrors: readonly string[]) => {
    const plan = planOf({ validators: 2, executors: 0 });
    const run = new Recording(plan);
    for (const [i, name] of ["old", "new"].entries()) {
      const program = { name, version: "0.0.0" };
      run.at(0, "node.started", { node: `validator-${i}`, start: 1, handle: "", by: "run", program });
    }
    const log = (node: string) =>
      (node === "validator-0" ? [oldError] : newErrors).map((text) => `2026-01-01T00:00:01Z ERROR chain: ${text}`);
    readErrors({
      plan,
      wallAtStart: Date.parse("2026-01-01T00:00:00Z"),
      nodeKind: { usualErrors: LOGOS_USUAL_ERRORS, protocol: logosProtocol },
      recorded: [...run.events],
      events: { emit: run.at.bind(run, 2_000) },
      cluster: { log, starts: {} },
    } as unknown as RunContext);
    const stem = stemOf(newErrors[0] ?? "");
    return questionOn(logging(stem), [["mixed", runWith(wordsIn(run.events))]]).question.isReworded;
  };
  const sending = (cause: string) => `Sending response failed: Error { kind: ${cause} }`;
  assert.equal(isRewordedIn(sending("connection lost"), [sending("peer is gone")]), true);
  assert.equal(isRewordedIn(sending("connection lost"), [sending("bad length"), sending("connection lost")]), false);
  const lacking = (tx: string) => `Failed to reconstruct block from proposal: UnresolvedReference { prefix: ${tx} }`;
  assert.equal(isRewordedIn(lacking("TxHashPrefix([1, 2])"), [lacking("Prefix(0x0102)")]), true);
});

/**
 * Returns the entries of a comparison that has made these runs. Each run uses `SCENARIO` unless it names another
 * scenario.
 */
function entriesAfter(...runs: (readonly [Side, Trial, Scenario?])[]) {
  const resultsOf = ({ id }: Scenario, wanted: Side) =>
    runs.flatMap(([side, trial, scenario = SCENARIO]) => (side === wanted && scenario.id === id ? trial : []));
  const seen = new Seen({} as WrittenDocument, { program: {} } as NodeKind);
  const queue = { table: { resultsOf, rows: [] }, listeners: [] };
  const questions = new Questions({ seen, queue, accept: [], smaller: () => [], log: () => {} } as never);
  for (const [side, first, scenario = SCENARIO] of runs)
    questions.take({ scenario: { ...scenario, trial: 1, jobFor: () => ({}) as never }, first, seconds: 1 }, side);
  return entriesFrom(questions, [], { accept: [], assumptions: {}, shown: String });
}

const withErrors = (...errors: readonly LoggedError[]): Trial => ({
  ...runWith({ errors, newNodes: [] }),
  leads: errors.flatMap(({ stem, isKnown }) => (isKnown ? [] : (logging(stem).lead ?? []))),
});

test("the entry for reworded errors quotes every text with its build, including a routine error that isn't investigated", () => {
  const modules = ["a", "b", "c"];
  const errors = modules.flatMap((one) => [old(`${one} is slow`, one), mine(`${one} is corrupt`, one)]);
  const usual = [{ ...old("no peer", "d"), isKnown: true as const }, mine("bad key", "d")];
  assert.deepEqual(entriesAfter(["mixed", withErrors(...errors, ...usual)]), [
    {
      state: "differs",
      name: "wording",
      what:
        'only the new build logs "a is corrupt", "b is corrupt", "c is corrupt" and "bad key", presumably in place of ' +
        'the old build\'s "a is slow", "b is slow", "c is slow" and "no peer"',
    },
  ]);
});

test("an error that only the old nodes of a mixed network log isn't listed as occurring in both builds", () => {
  const statesOf = (...errors: LoggedError[]) =>
    entriesAfter(["old", withErrors(old("no flush"))], ["mixed", withErrors(...errors)]).map(({ state }) => state);
  assert.deepEqual(statesOf(old("no flush")), ["unconfirmed"]);
  assert.deepEqual(statesOf(old("no flush"), mine("no flush")), ["in both"]);
});

const panicking = (messages: readonly string[], location = "a.rs:1:2", trace: Script = {}): Trial => ({
  ...runWith({ newNodes: ["new node"] }),
  failures: messages.map((start) => ({
    ...failureWith({ identity: panicked(start, { location }), ...trace }),
    savedName: undefined,
  })),
});

test("a panic counts as a bug of both builds if the old build panics at the same place with a different message", () => {
  const [before, after] = ["the queue is closed", "the channel was dropped"];
  const entries = entriesAfter(
    ["old", panicking([before])],
    ["new", panicking([after])],
    ["mixed", panicking([before], undefined, { node: "old node" })],
    ["mixed", panicking([after], undefined, { node: "new node" }), { ...SCENARIO, id: "other" }],
  );
  assert.deepEqual(
    entries.map(({ state, name }) => `${state}: ${name}`),
    [`in both: finding panic in a.rs: ${after}`, "differs: wording"],
  );
  assert.match(entries[0]?.evidence ?? "", /the queue is closed/);
  assert.doesNotMatch(entries[1]?.what ?? "", /queue|channel/, "a public entry quotes no panic");
});

test("the new build's panic counts as a rewording of the old build's panic only if nothing suggests another cause", () => {
  const isExcused = (before: Trial, after: Trial, ...more: Parameters<typeof entriesAfter>) =>
    entriesAfter(["new", after], ["old", before], ...more).some(
      ({ name, state }) => state === "in both" && after.failures.some((one) => nameOf(findingOf(one)) === name),
    );
  const [closed, dropped] = [panicking(["closed"]), panicking(["dropped"])];
  const other = { ...SCENARIO, id: "other" };
  const unwrap = (error: string) => panicking([`called \`Result::unwrap()\` on an \`Err\` value: ${error}`]);
  assert.equal(isExcused(closed, dropped), true);
  for (const [why, excused] of Object.entries({
    "another line": isExcused(panicking(["closed"], "a.rs:7:2"), dropped),
    "another scenario": isExcused(panicking([]), dropped, ["old", closed, other]),
    "the new build has the old panic too": isExcused(closed, dropped, ["new", closed, other]),
    "a new node has it": isExcused(closed, dropped, ["mixed", panicking(["closed"], undefined, { node: "new node" })]),
    "two new panics": isExcused(closed, panicking(["dropped", "corrupt"])),
    "only the new one is fatal": isExcused(closed, panicking(["dropped"], undefined, { isFatal: true })),
    "two payloads of unwrap()": isExcused(unwrap("Closed"), unwrap("Corrupt")),
    "an unwrap() in the old build": isExcused(unwrap("Closed"), dropped),
    "two payloads of expect()": isExcused(panicking(["no block: Closed"]), panicking(["no block: Corrupt"])),
  }))
    assert.equal(excused, false, why);
});

test("an error that comes at changing moments is no rewording of an error that comes at none of them", () => {
  const runs = (["calm", "fault"] as const).map((moment) => {
    const errors = [
      { ...old("cold"), moments: ["stop"] },
      { ...mine("corrupt"), moments: [moment] },
    ];
    return ["mixed", runWith({ errors })] as const;
  });
  assert.equal(questionOn(logging("corrupt"), runs).question.isReworded, false);
});
