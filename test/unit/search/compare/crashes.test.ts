/** Tests which crashes and losses count as one bug. The checks judge recorded runs, whose logs lie in a folder. */
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { cleanStop } from "../../../../lib/expectations/clean-stop.ts";
import { logErrors } from "../../../../lib/expectations/log-errors.ts";
import { noContradiction } from "../../../../lib/expectations/no-contradiction.ts";
import { noUnexpectedExit } from "../../../../lib/expectations/no-unexpected-exit.ts";
import { panicsIn } from "../../../../lib/model/logs/log-text.ts";
import type { Violation } from "../../../../lib/model/verdict.ts";
import { referenceKind } from "../../../../lib/nodes/embedded/kind.ts";
import type { WrittenDocument } from "../../../../lib/plan/written.ts";
import { ObservationQuestion } from "../../../../lib/search/compare/rules/observation.ts";
import { Seen } from "../../../../lib/search/compare/seen.ts";
import { Symptoms } from "../../../../lib/search/compare/symptoms.ts";
import type { Side } from "../../../../lib/search/runs/entries.ts";
import { isSame } from "../../../../lib/search/triage/failure.ts";
import { bugOf, keyOf } from "../../../../lib/search/triage/identity.ts";
import { nameOf, observationsOf } from "../../../../lib/search/triage/observations.ts";
import { isAccepted } from "../../../../lib/search/triage/stored-names.ts";
import { bundlesOf } from "../../../../lib/search/triage/symptoms.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { tracedFailures } from "../../../../lib/search/workers/remains.ts";
import { scratch } from "../../../support/program.ts";
import { optionsOf, planOf, Recording } from "../../../support/recording.ts";

const plan = planOf({ validators: 2, executors: 0 });
const node = "validator-0";
const booted = () => new Recording(plan).boot();

/** Returns a run as a search sees it. @param violations those of the check `chain-rules` */
function judged(t: TestContext, run: Recording, log: readonly string[] = [], violations: Violation[] = []): Trial {
  const folder = scratch(t);
  mkdirSync(join(folder, "logs"));
  writeFileSync(join(folder, `logs/${node}.log`), `${log.join("\n")}\n`);
  const evidence = run.at(99_000, "log.read", { logs: 1, lines: 1, errors: 0, groups: [], cut: [] }).evidence();
  const ofChain = { outcome: "failed", summary: "", figures: {}, limits: {}, findings: [], violations } as const;
  const judgements = {
    "no-unexpected-exit": noUnexpectedExit.judge(evidence, optionsOf(noUnexpectedExit, {})),
    "log-errors": logErrors.judge(evidence, optionsOf(logErrors, {})),
    "clean-stop": cleanStop.judge(evidence, optionsOf(cleanStop, {})),
    "no-contradiction": noContradiction.judge(evidence, {}),
    ...(violations.length > 0 && { "chain-rules": ofChain }),
  };
  const expectations = Object.entries(judgements).map(([kind, one]) => ({ ...one, kind, expectation: kind }));
  const failures = tracedFailures({ ...evidence, folder, report: { verdict: "failed", expectations } }, referenceKind);
  const coverage = { isCut: false, faults: [], undecided: [], sometimes: {} };
  return { verdict: failures.length > 0 ? "failed" : "passed", why: "", failures, run: { coverage } } as never;
}

/**
 * Returns the state of the new build's failure in a scenario where each build always gives the same run.
 * @param elsewhere the old build's runs of other scenarios
 */
function stateOf(mine: Trial, old: Trial, elsewhere: readonly Trial[] = []) {
  const seen = new Seen({} as WrittenDocument, referenceKind);
  const results: Record<Side, Trial[]> = { new: [], old: [], mixed: [] };
  const caseOf = (id: string, first: Trial) => ({ scenario: { id, jobFor: () => assert.fail() }, first, seconds: 1 });
  for (const [i, trial] of elsewhere.entries()) seen.add(caseOf(`other ${i}`, trial), "old");
  const table = { resultsOf: (_: unknown, side: Side) => results[side] };
  const background = {
    table,
    sample: [],
    seen,
    smaller: () => [],
    isExplained: () => false,
    sparesOldNodes: () => false,
  };
  const question = new ObservationQuestion(observationsOf(mine)[0] ?? assert.fail("no failure"), "new", background);
  question.add(caseOf("own", mine));
  for (let round = question.rule().next; round; round = question.rule().next) {
    for (const { side } of round.wanted.filter(({ side, runs }) => results[side].length < runs)) {
      const trial = { ...(side === "new" ? mine : old) };
      results[side].push(trial);
      seen.add(caseOf("own", trial), side);
    }
  }
  return question.state;
}

/** Asserts that the old build's crash doesn't excuse the new build's, in the same scenario or in others. */
function assertDiffers(t: TestContext, mine: Trial, old: Trial): void {
  assert.equal(stateOf(mine, old), "undecided", "a crashed run can't show that the old build lacks another crash");
  assert.equal(stateOf(mine, judged(t, booted()), [old, old, old]), "new");
}

const line = (second: number, level: string, text: string) => `1970-01-01T00:00:${second}Z ${level} node: ${text}`;
const CALM = line(40, "INFO", "applied a block");
const namesIn = (trial: Trial) => observationsOf(trial).map(nameOf);

function ended(end: { signal?: string; code?: number; start?: number; cause?: "memory" }, run = booted()): Recording {
  return run.at(50_000, "node.ended", { node, start: 1, expected: false, why: "", code: null, signal: null, ...end });
}

test("crashes with the same signal or exit code are two bugs if the nodes' last messages differ", (t) => {
  const aborting = (message: string) => judged(t, ended({ signal: "SIGABRT" }), [CALM, message]);
  const [overflow, memory] = [
    aborting("fatal runtime error: stack overflow"),
    aborting("memory allocation of 4096 bytes failed"),
  ];
  assertDiffers(t, overflow, memory);
  assert.equal(stateOf(aborting("memory allocation of 17 bytes failed"), memory), "in both");
  assert.ok(!isSame(overflow.failures[0] ?? assert.fail(), memory.failures[0] ?? assert.fail()));

  const exiting = (error: string) => judged(t, ended({ code: 1 }), [CALM, line(49, "ERROR", error)]);
  assertDiffers(t, exiting("the database is locked"), exiting("no key in the store"));
});

test("an error doesn't name a crash if it came long before, if the node ran on, or if a signal killed the node", (t) => {
  const nameAfter = (end: Parameters<typeof ended>[0], ...log: string[]) => namesIn(judged(t, ended(end), log)).join();
  const error = (second: number) => line(second, "ERROR", "a peer is gone");
  assert.equal(nameAfter({ code: 1 }, error(10)), "finding no-unexpected-exit (exit code 1)");
  assert.equal(nameAfter({ code: 1 }, error(48), line(49, "INFO", "on")), "finding no-unexpected-exit (exit code 1)");
  assert.equal(nameAfter({ signal: "SIGSEGV" }, error(49)), "finding no-unexpected-exit (SIGSEGV)");
});

test("a crash at a node's start, or at its memory limit, differs from another crash with the same signal", (t) => {
  const restarted = booted().at(49_000, "node.started", { node, start: 2, handle: "", by: "fault" });
  const running = judged(t, ended({ signal: "SIGKILL" }));
  assertDiffers(t, judged(t, ended({ signal: "SIGKILL", start: 2 }, restarted)), running);
  assertDiffers(t, judged(t, ended({ signal: "SIGKILL", cause: "memory" })), running);
});

test("the old build's crashes in other scenarios don't excuse a crash that only its signal describes", (t) => {
  const crash = judged(t, ended({ signal: "SIGSEGV" }));
  assert.equal(stateOf(crash, judged(t, booted()), [crash, crash, crash]), "new");
  assert.equal(stateOf(crash, crash, [crash, crash, crash]), "in both");
});

const PANIC = { location: "chain/src/api.rs:135:9", message: "the relay is gone" };

function stopped(panic: typeof PANIC, signal: string | null = null, run = booted()): Recording {
  const stop = { node, start: 1, asked: "SIGINT", ms: 10, outcome: "crashed", code: signal ? null : 1 } as const;
  return run.at(60_000, "node.stopped", { ...stop, signal, panic });
}

test("panics at a stop are two bugs if their messages differ, and so are the signals that follow them", (t) => {
  const other = { location: "chain/src/api.rs:20:1", message: "the store isn't flushed" };
  assert.equal(stateOf(judged(t, stopped(PANIC)), judged(t, stopped(other))), "new");
  assert.equal(
    stateOf(judged(t, stopped(PANIC)), judged(t, stopped({ ...PANIC, location: other.location }))),
    "in both",
  );
  const [first, second] = [PANIC, other].map((panic) => namesIn(judged(t, stopped(panic, "SIGABRT"))).at(-1));
  assert.notEqual(first, second);
});

test("the names that earlier versions gave to crashes still accept them", (t) => {
  const abort = judged(t, ended({ signal: "SIGABRT" }), ["fatal runtime error: stack overflow"]);
  const names = [abort, judged(t, stopped(PANIC, "SIGABRT"))].flatMap(namesIn);
  const former = [
    "finding no-unexpected-exit (SIGABRT)",
    "finding clean-stop (panic-at-stop): chain/src/api.rs",
    "finding clean-stop (crash-at-stop): SIGABRT",
  ];
  assert.deepEqual(
    names.map((name) => former.filter((one) => isAccepted(name, [one]))),
    former.map((one) => [one]),
  );
  assert.ok(names.slice(1, 2).every((name) => isAccepted(name, ["finding clean-stop (panic-at-stop)"])));
});

const panicked = () => booted().at(49_900, "log.panicked", { node, ...PANIC, at: 49_900, count: 1 });

test("a panic has one entry, whether its node survives it, ends or is stopping", (t) => {
  const trials = [panicked(), stopped(PANIC), ended({ code: 1 }, panicked())].map((run) => judged(t, run));
  assert.equal(new Set(trials.flatMap(({ failures }) => failures.map(keyOf))).size, 1, "in a search");

  const symptoms = new Symptoms();
  for (const [i, trial] of trials.entries()) symptoms.add(`${i}`, "new", trial);
  const [survived, atStop, fatal] = trials.flatMap(namesIn);
  assert.deepEqual(Object.fromEntries(symptoms.grouped(trials.flatMap(namesIn))), {
    [`${survived}`]: fatal,
    [`${atStop}`]: fatal,
  });
  assert.equal(bundlesOf(judged(t, stopped(PANIC, "SIGABRT", panicked())).failures).length, 1, "in one run");
});

test("a panic with several lines has one entry, although the node prints it in two forms", (t) => {
  const event = `A panic occurred panic_payload="assertion failed\\n  left: 1" panic_location="${PANIC.location}"`;
  for (const plain of [
    ["A panic occurred: assertion failed", `  left: 1 at ${PANIC.location}`],
    [`thread 'main' panicked at ${PANIC.location}:`, "assertion failed", "  left: 1"],
  ]) {
    const run = booted();
    for (const { time: at, ...panic } of panicsIn([...plain, line(49, "ERROR", event)]))
      run.at(60_000, "log.panicked", { node, ...panic, ...(at && { at }), count: 1 });
    const trial = judged(t, run);
    assert.equal(trial.failures.length, 2, "both forms are recorded");
    assert.deepEqual(
      bundlesOf(trial.failures).map(({ main }) => bugOf(main)),
      [`panic in ${PANIC.location}: assertion failed\\n  left: N`],
    );
    assert.equal(namesIn(trial).length, 1);
  }
});

/** Returns a run whose nodes get a block in each second up to height 40. Their disks are full from height 20. */
function withFullDisk(): Recording {
  const run = booted().opened(1, 0);
  const targets = [node, "validator-1"];
  const fault = { fault: "chaos 1", kind: "disk-full", target: targets.join(", ") } as const;
  run.at(500, "fault.planned", { ...fault, at: 20_900 });
  for (let height = 1; height <= 40; height++) {
    run.at(1_000 * height, "chain.view", { node, tip: `${height}`, height, slot: height, lib: "0", libHeight: 0 });
    if (height !== 20) continue;
    run.at(20_900, "fault.started", { ...fault, targets });
    run.at(20_900, "fault.effective", { fault: fault.fault, seen: "" });
  }
  return run.at(41_000, "fault.ended", { fault: fault.fault });
}

/** Returns a run in which a node's height falls from 40 over a restart. */
function fallingTo(t: TestContext, to: number, more: Partial<Violation> = {}): Trial {
  const fall = { kind: "height-fell-over-restart", text: "", node, atMs: 45_000, fields: { from: 40, to } };
  return judged(t, withFullDisk(), [], [{ ...fall, ...more }]);
}

function contradicting(t: TestContext, about: "block" | "slot"): Trial {
  return judged(t, withFullDisk().at(41_500, "node.contradiction", { node, about, tip: "40", said: "40", seen: "" }));
}

test("blocks that a full disk has lost are one bug, whether the node still reports them or has restarted", (t) => {
  const [falls, lacks] = [fallingTo(t, 20), contradicting(t, "block")];
  const cutShort = { ...lacks, run: { coverage: { ...lacks.run?.coverage, isCut: true } } } as Trial;
  assert.deepEqual([stateOf(lacks, falls), stateOf(falls, cutShort)], ["in both", "in both"]);
  for (const [why, mine, old] of [
    ["the old build loses nothing", falls, judged(t, withFullDisk())],
    ["another node loses blocks", lacks, fallingTo(t, 20, { node: "validator-1" })],
    ["a wrong slot is no loss", contradicting(t, "slot"), falls],
    ["another rule is broken", fallingTo(t, 20, { kind: "moved-to-worse-chain" }), falls],
    ["the new node's disk wasn't full yet", fallingTo(t, 20, { atMs: 18_000 }), lacks],
    ["the old node's disk wasn't full yet", lacks, fallingTo(t, 20, { atMs: 18_000 })],
  ] as const)
    assert.equal(stateOf(mine, old), "new", why);
});

test("a false statement of the old build doesn't hide another one that the new build makes after it", (t) => {
  const stating = (...abouts: ("slot" | "height")[]) => {
    const run = booted();
    for (const about of abouts) run.at(41_500, "node.contradiction", { node, about, tip: "40", said: "4", seen: "" });
    return judged(t, run);
  };
  const both = stating("slot", "height", "slot");
  assert.deepEqual(
    namesIn(both),
    ["slot", "height"].map((about) => `finding no-contradiction (contradictions): ${about}`),
  );
  assert.equal(bundlesOf(both.failures).length, 1, "a search still makes one finding of them");
});

test("the old build's loss on a full disk excuses neither a much greater loss, nor the loss of stored blocks", (t) => {
  const stateWith = (mine: number, old: number) => stateOf(fallingTo(t, mine), fallingTo(t, old));
  assert.deepEqual([stateWith(20, 38), stateWith(10, 20)], ["new", "new"]);
  assert.equal(stateOf(fallingTo(t, 10), contradicting(t, "block")), "new");
  assert.deepEqual([stateWith(20, 25), stateWith(37, 39), stateWith(38, 10)], ["in both", "in both", "in both"]);
});
