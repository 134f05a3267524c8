import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { nameViolation } from "../../../../lib/expectations/all-rules.ts";
import { foldHistory } from "../../../../lib/expectations/diagnosis/fold-history.ts";
import { liveness } from "../../../../lib/expectations/liveness.ts";
import { quoted } from "../../../../lib/expectations/titles.ts";
import { scenario } from "../../../../lib/index.ts";
import type { RunEvent } from "../../../../lib/model/events/events.ts";
import { LOGOS_USUAL_ERRORS } from "../../../../lib/nodes/logos/usual-errors.ts";
import type { JudgedExpectation } from "../../../../lib/runner/record/judged.ts";
import { CoverageTotals, coverageOf } from "../../../../lib/search/generate/coverage.ts";
import { Experiments } from "../../../../lib/search/shrink/experiments.ts";
import { traced } from "../../../../lib/search/triage/causes.ts";
import { type Failure, failuresOf, isSame } from "../../../../lib/search/triage/failure.ts";
import { titleOf } from "../../../../lib/search/triage/finding-title.ts";
import { bugOf, keyOf, troubleOf } from "../../../../lib/search/triage/identity.ts";
import { nameOf, observationsOf } from "../../../../lib/search/triage/observations.ts";
import { isAccepted, withFormerName } from "../../../../lib/search/triage/stored-names.ts";
import { bundlesOf, mainFailures } from "../../../../lib/search/triage/symptoms.ts";
import { tracedFailures } from "../../../../lib/search/workers/remains.ts";
import { readRecordedRun } from "../../../../lib/suites/recorded/recorded-run.ts";
import { astray, caused, panicked, type Script } from "../../../support/failures.ts";
import { optionsOf, Recording } from "../../../support/recording.ts";
import { simulate } from "../../../support/simulate.ts";
import { plannerOf } from "../support.ts";

const written = scenario("three")
  .topologyWith((t) => t.validators(3))
  .build();
const { plan } = plannerOf(written).resolve(written.document);
const node = "validator-1";

function judged(kind: string, more: Partial<JudgedExpectation> = {}): JudgedExpectation {
  return { kind, expectation: kind, outcome: "failed", summary: kind, figures: {}, limits: {}, findings: [], ...more };
}

/** Returns the bugs of a run in which a node panics at 50 s for a known reason, starts again at 51 s, and exits once. */
function bugsAfterKnownPanic(exit: { start: number; t: number }, ...others: JudgedExpectation[]) {
  const events = [
    { type: "node.started", node, start: 1, handle: "", by: "run", t: 0 },
    { type: "node.started", node, start: 2, handle: "", by: "fault", t: 51_000 },
    { type: "node.ended", node, expected: false, why: "exit code 1", code: 1, signal: null, ...exit },
    { type: "log.panicked", node, location: "a.rs:1", message: "zero", at: 50_000, count: 1, t: 60_000 },
  ].map((event, seq) => ({ ...event, seq })) as RunEvent[];
  const logs = judged("log-errors", { outcome: "passed", known: [{ id: "zero", title: "", count: 1 }] });
  const expectations = [judged("no-unexpected-exit"), logs, ...others];
  const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
  const failures = failuresOf({ verdict: "failed", expectations }, { plan, events });
  return mainFailures(traced(failures, { plan, events, expectations, history, complaints: [], usualErrors: [] })).map(
    bugOf,
  );
}

test("a known panic explains the node's exit and its late recovery, but not a failure of the agreement check", () => {
  const exit = { start: 1, t: 50_100 };
  assert.deepEqual(bugsAfterKnownPanic(exit, judged("fault-recovery")), []);
  assert.deepEqual(bugsAfterKnownPanic(exit, judged("fault-recovery"), judged("agreement")), ["agreement"]);
});

test("a known panic doesn't explain an exit after the node has restarted", () => {
  assert.deepEqual(bugsAfterKnownPanic({ start: 2, t: 52_000 }), ["no-unexpected-exit (exit code 1)"]);
});

function failure(expectation: string, script: Script): Failure {
  return { expectation, finding: "", summary: "", ...caused(script) };
}

test("a search groups one node's symptoms into one finding, and doesn't treat them as consequences of a rule violation", () => {
  const all = [
    failure("ledger", { bug: "ledger", node }),
    failure("keep-up", { bug: "first", role: "symptom", node }),
    failure("convergence", { bug: "follows", role: "symptom", node }),
    failure("liveness", { bug: "follows too", role: "symptom" }),
    failure("leadership", { bug: "second", role: "symptom", node: "validator-2" }),
  ];
  assert.deepEqual(mainFailures(all).map(bugOf), ["ledger", "first", "second"]);
});

test("shrinking doesn't switch to the same symptom with another cause", () => {
  const after = (...signs: string[]) => failure("agreement", { identity: astray(signs[0]), signs });
  assert.deepEqual(
    [after("noise", "rare"), after("common")].map((one) => isSame(one, after("rare"))),
    [true, false],
  );
});

test("each kind of violation is a separate symptom, and one that host problems explain isn't a bug", () => {
  const violation = (kind: string, more = {}) => ({
    kind,
    text: `${kind} seen`,
    node,
    atMs: 40_000,
    fields: {},
    ...more,
  });
  const violations = [violation("first"), violation("second"), violation("late", { lateSinceMs: 35_000 })];
  const expectations = [judged("chain-rules", { summary: "first seen, and 2 more", violations })];
  const symptoms = (percent: number) => {
    const { events } = new Recording(plan)
      .boot()
      .opened(1, 0)
      .at(45_000, "machine.waits", { ms: 30_000, percent })
      .closed(50, 1);
    return failuresOf({ verdict: "failed", expectations }, { plan, events }).map(({ summary }) => summary);
  };
  assert.deepEqual(symptoms(1), ["first seen, and 2 more", "second seen", "late seen"]);
  assert.deepEqual(symptoms(95), ["first seen, and 2 more", "second seen"]);
});

test("a network-wide failure is a separate finding if it began well before a single node's failure", () => {
  const bugs = (atMs: number) =>
    mainFailures([
      failure("keep-up", { bug: "late node", role: "symptom", node, atMs: 100_000 }),
      failure("operations", { bug: "left out", role: "symptom", atMs }),
    ]).map(bugOf);
  assert.deepEqual([bugs(10_000), bugs(90_000)], [["late node", "left out"], ["late node"]]);
});

test("a node's silent exit isn't a second bug if another node panics at the same time", () => {
  const bugs = (t: number) => {
    const exit = { start: 1, expected: false, why: "exit code 1", code: 1, signal: null };
    const { events } = new Recording(plan)
      .boot()
      .at(50_100, "node.ended", { node, ...exit })
      .at(t, "node.ended", { node: "validator-2", ...exit })
      .at(200_000, "log.panicked", { node, message: "zero", at: 50_000, count: 1 });
    const expectations = [judged("no-unexpected-exit")];
    const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
    const failures = failuresOf({ verdict: "failed", expectations }, { plan, events });
    return traced(failures, { plan, events, expectations, history, complaints: [], usualErrors: [] }).map(bugOf);
  };
  assert.deepEqual(
    [bugs(54_000), bugs(150_000)],
    [["panic: zero"], ["panic: zero", "no-unexpected-exit (exit code 1)"]],
  );
});

test("two nodes that exit in the same way have one failure, which names both", () => {
  const exit = { start: 1, expected: false, why: "exit code 1", code: 1, signal: null };
  const { events } = new Recording(plan)
    .boot()
    .at(50_000, "node.ended", { node, ...exit })
    .at(51_000, "node.ended", { node: "validator-2", ...exit });
  const expectations = [judged("no-unexpected-exit")];
  const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
  const failures = failuresOf({ verdict: "failed", expectations }, { plan, events });
  const found = traced(failures, { plan, events, expectations, history, complaints: [], usualErrors: [] });
  assert.deepEqual(
    found.map(({ trace }) => [trace?.node, trace?.otherNodes]),
    [["validator-2", [node]]],
  );
});

test("invalid transactions with different flaws are different findings", () => {
  const violations = ["a", "b"].map((flaw) => ({ kind: "wrong-included", text: "", fields: { flaw } }));
  const report = { verdict: "failed", expectations: [judged("operations", { violations })] } as const;
  assert.equal(failuresOf(report, { plan, events: [] }).length, 2);
});

test("a trial whose workload sent nothing is undecided, and a trial that passes still reports its warnings", () => {
  const warnings = [{ kind: "log-error", text: "", fields: { template: "block # is lost" } }];
  const idle = { outcome: "inconclusive", figures: { included: 0, wrong: 0 } } as const;
  const all = [
    judged("operations", idle),
    judged("odd-requests", idle),
    judged("log-errors", { outcome: "passed", warnings }),
  ];
  const totals = new CoverageTotals();
  totals.add({ ...coverageOf(all, { plan, events: [] }, written.customs), refused: [], falseAlarm: 0 });
  assert.deepEqual([...totals.undecided.keys()], ["operations", "odd-requests"]);
  assert.deepEqual([...totals.warnings], [["log-errors: block # is lost", 1]]);
});

test("a node's error message identifies its bug, whichever check sees it", () => {
  const answered = (kind: string, said: string, atMs: number) =>
    ({ kind, text: said, node, atMs, fields: { route: "POST /x", status: 500, said } }) as const;
  const expectations = [
    judged("operations", {
      violations: [
        answered("status-5xx", "Item 12 is already there", 1),
        answered("status-5xx", "channel closed", 2),
        answered("status-5xx", "Internal server error", 3),
        answered("resend-refused", "Item 0xab12cd is already there", 4),
      ],
    }),
    judged("odd-requests", {
      violations: [answered("status-5xx", '{"code":500,"message":"Item 3 is already there"}', 5)],
    }),
  ];
  const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
  const remains = { plan, events: [], expectations, history, complaints: [], usualErrors: [] };
  const leads = mainFailures(traced(failuresOf({ verdict: "failed", expectations }, remains), remains));
  assert.deepEqual(
    leads.map((one) => [bugOf(one), one.trace?.symptom]),
    [
      ['the answer 500 "Item N is already there"', "Item 12 is already there"],
      ['the answer 500 "channel closed"', "channel closed"],
      ["operations (status-5xx)", "Internal server error"],
    ],
  );
  assert.deepEqual(
    leads.map((one) => leads.filter((other) => isSame(one, other)).length),
    [1, 1, 1],
  );
  const again = traced(failuresOf({ verdict: "failed", expectations }, remains), remains).find(
    ({ finding }) => finding === "resend-refused",
  );
  assert.ok(again && leads[0] && isSame(again, leads[0]), "shrinking may keep any request that gets this answer");
});

test("each rule of a custom check is a bug of its own", () => {
  const violations = ["index-lost", "cache-stale"].map((kind) => ({ kind, text: kind, fields: {} }));
  const expectations = [judged("mine", { violations, figures: { broken: 2 }, limits: { broken: 0 } })];
  const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
  const remains = { plan, events: [], expectations, history, complaints: [], usualErrors: [] };
  const leads = mainFailures(traced(failuresOf({ verdict: "failed", expectations }, remains), remains));
  assert.deepEqual(leads.map(bugOf), ["mine (broken): index-lost", "mine (broken): cache-stale"]);
});

test("a comparison tells panics apart by the later words of their messages, but not by lines and ids", () => {
  const nameFor = (location: string, end: string) => {
    const fields = { location, message: `failed to apply the block to the ledger state: ${end}` };
    const expectations = [judged("log-errors", { violations: [{ kind: "panic", text: "", node, fields }] })];
    const run = { plan, events: [], expectations, complaints: [], usualErrors: [] };
    const history = foldHistory({ ...run, occupancy: () => 0.9 });
    const failures = traced(failuresOf({ verdict: "failed", expectations }, run), { ...run, history });
    return observationsOf({ verdict: "failed", why: "", failures }).map(nameOf).join();
  };
  const name = nameFor("a.rs:7:1", "ParentMissing(12D3KooWx, [ab, 3]) in /tmp/one");
  assert.equal(nameFor("a.rs:9:1", "ParentMissing(12D3KooWy, [4]) in /tmp/two"), name);
  assert.notEqual(nameFor("a.rs:90:5", "BalanceOverflow"), name);
  assert.ok(isAccepted(name, ["finding panic in a.rs: failed to apply the block to the ledger …"]));
});

test("each violated threshold is a separate bug, including a threshold with ==", () => {
  const failures = (figures: Record<string, number>) => {
    const limits = { "max(w.queue) <": 100, "sum(w.errors) ==": 0, "sum(w.lost) ==": 0 };
    const expectations = [judged("thresholds", { figures, limits })];
    return failuresOf({ verdict: "failed", expectations }, { plan, events: [] });
  };
  assert.deepEqual(failures({ "max(w.queue)": 900, "sum(w.errors)": 8, "sum(w.lost)": 0 }).map(bugOf), [
    "thresholds (max queue of w)",
    "thresholds (sum errors of w)",
  ]);
  // Each failure also keeps its former name, because scenarios and .fail marks that earlier versions saved name only
  // the check.
  assert.deepEqual(failures({ "max(w.queue)": 1, "sum(w.lost)": 2 }).flatMap(withFormerName).map(bugOf), [
    "thresholds (sum lost of w)",
    "thresholds",
  ]);
});

test("a fault that comes after the last bad sample doesn't count as the trigger of a violated threshold", async () => {
  const written = scenario("late-fault")
    .topologyWith((t) => t.validators(3))
    .withWorkload({ name: "w", metrics: ["queue"], start: async (ctx) => ctx.metric("queue", 900) })
    .enableNodeControl()
    .chaosWith((chaos) => chaos.pause({ at: "10s", for: "2s", targets: node }))
    .expectThreshold("max(w.queue) < 100")
    .withRunDuration("40s")
    .build();
  const { report, events, plan } = await simulate(written, { seed: "1" });
  const history = foldHistory({ plan, events, occupancy: () => 0.9 });
  const remains = { plan, events, expectations: report.expectations, history, complaints: [], usualErrors: [] };
  const [found] = traced(failuresOf(report, remains), remains);
  assert.deepEqual([found?.finding, found?.trace?.story?.triggers], ["max queue of w", []]);
});

test("the failure of a node that never catches up after a restart is dated to the end of that restart", async () => {
  const stuck = scenario("stuck")
    .topologyWith((t) =>
      t
        .networkFull()
        .validators(3)
        .nodeConfigPatch(1, { misbehave: { kind: "stall", fromSlot: 20 } }),
    )
    .enableNodeControl()
    .chaosWith((chaos) => chaos.stop({ at: "10s", for: "60s", targets: node }))
    .withRunDuration("3m")
    .build();
  const run = await simulate(stuck, { seed: "1" });
  const remains = { ...run, expectations: run.report.expectations, complaints: [], usualErrors: [] };
  const history = foldHistory({ ...run, occupancy: () => 0.9 });
  const failures = traced(failuresOf(run.report, run), { ...remains, history });
  const late = failures.find((one) => one.expectation === "keep-up") ?? assert.fail("the node kept up");
  const { trace } = late;
  assert.deepEqual([bugOf(late), trace?.node], ["a node goes astray after a restart", node]);
  assert.equal(keyOf(late), "a node goes astray");
  assert.ok(Number(trace?.atMs) - Number(trace?.driveAtMs) >= 70_000, JSON.stringify(trace));
});

test("a finding's title keeps the digits of a word, and leaves out numbers and ids", () => {
  assert.equal(
    quoted("GET /v2/blocks gave 503 for sha256 of Vec<u8> 0xab12cd34ef after 1.5s"),
    '"GET /v2/blocks gave … for sha256 of Vec<u8> … after …s"',
  );
  assert.equal(
    quoted("tx_3fa83ad62b509e12 of 550e8400-e29b-41d4-a716-446655440000 took 1m30s"),
    '"tx_… of …-…-…-…-… took …"',
  );
  assert.equal(quoted("validator-3 lost 12D3KooWabc9xyzQRS7 in slot N"), '"a node lost … in slot …"');
});

function tracedIn(expectations: JudgedExpectation[], events: RunEvent[] = []) {
  const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
  const remains = { plan, events, expectations, history, complaints: [], usualErrors: [] };
  return traced(failuresOf({ verdict: "failed", expectations }, remains), remains);
}

test("violating a metric's upper and lower limits are two bugs, and shrinking can't switch between them", () => {
  const limits = { "max(w.queue) <": 10, "max(w.queue) >": 0 };
  const [high = assert.fail(), low = assert.fail()] = [50, 0].flatMap((value) =>
    tracedIn([judged("thresholds", { figures: { "max(w.queue)": value }, limits })]),
  );
  assert.equal(isSame(low, high), false);
  assert.equal(low.trace?.title, 'the figure "max queue of w" is too low');
  assert.deepEqual(withFormerName(high).map(bugOf), [
    "thresholds (max queue of w): too high",
    "thresholds (max queue of w)",
  ]);
});

test("a workload's error counts as the same bug whichever folder the scenario is in", () => {
  const [here = assert.fail(), there = assert.fail()] = ["/home/a/s.ts", "/ci/s.ts"].flatMap((file) => {
    const place = { source: { file, line: 7, column: 1 }, unplaced: "status 404" };
    const ended = { workload: "w", outcome: "failed", why: `status 404 (${file}:7)`, figures: {}, ...place } as const;
    return tracedIn([], [{ v: 1, seq: 0, t: 0, type: "workload.ended", ...ended }]);
  });
  assert.ok(isSame(there, here));
  assert.equal(here.trace?.title, 'the workload w fails with "status …"');
  assert.deepEqual(withFormerName(here).map(bugOf), ["w (status N)", "w (status N (/home/a/s.ts:N))"]);
});

test("the title of a finding about a refusal keeps digits that are part of a word", () => {
  const fields = { status: 500, said: '{"message": "no sha256 for block 0xff at 17"}', route: "GET /blocks" };
  assert.match(nameViolation({ kind: "status-5xx", fields })?.title ?? "", /"no sha256 for block … at …"/);
});

test("a gap between blocks is reported with its own time and text, even if the chain also has too few blocks", () => {
  const run = new Recording(plan).boot().opened(1, 0);
  for (let height = 1; height <= 40; height++) run.block(height);
  const evidence = run.closed(300, 40).evidence();
  const expectations = [judged("liveness", liveness.judge(evidence, optionsOf(liveness, {})))];
  const remains = { ...evidence, expectations, history: foldHistory(evidence), complaints: [], usualErrors: [] };
  const failures = traced(failuresOf({ verdict: "failed", expectations }, evidence), remains);
  assert.deepEqual(
    failures.map(({ finding, trace }) => [finding, trace?.rule]),
    [
      ["longest gap between blocks", "gap-too-long"],
      ["blocks", "too-few-blocks"],
    ],
  );
});

test("a lagging node's bug is named after a warning that the node keeps logging, but not after the routine warning about a failed tip request", () => {
  const warning = (t: number, text: string) => ({ node, t, text: `2026-01-01T00:00:00Z WARN chain::ibd: ${text}` });
  const complaints = [
    warning(11_000, 'failed to fetch tip from PeerId("12D3"): channel closed'),
    warning(70_000, "a passing trouble"),
    ...Array.from({ length: 30 }, (_, i) => warning(80_000 + 500 * i, "cancelling the download")),
  ];
  const violations = [{ kind: "late", text: "", node, lateSinceMs: 10_000, atMs: 99_000, fields: {} }];
  const remains = { plan, events: [], expectations: [judged("convergence", { violations })], complaints };
  const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
  const failures = failuresOf({ verdict: "failed", ...remains }, remains);
  const [late] = traced(failures, { ...remains, history, usualErrors: LOGOS_USUAL_ERRORS });
  assert.equal(troubleOf(late)?.warning, "cancelling the download");
});

test("if a lagging or forked node makes a metric exceed its limit, the finding's title describes the node's behaviour", () => {
  const folder = join(import.meta.dirname, "../../../batch/released/5ceec8b/local-chaos");
  const { lock, events, report } = readRecordedRun(folder);
  const kind = builtIn().registry.nodeKinds.get(lock.plan.nodeKind) ?? assert.fail("no such node kind");
  const [failure] = tracedFailures({ folder, plan: lock.plan, events, report }, kind);
  assert.equal(failure?.trace?.title, "a node stays behind the others");
});

test("late transactions don't hide an invalid one that the same check has seen", () => {
  const violations = [
    { kind: "transactions-dropped", text: "late", lateSinceMs: 1_000, atMs: 9_000, fields: {} },
    { kind: "invalid-transaction-accepted", text: "forged", fields: {} },
  ];
  const remains = { plan, events: [], expectations: [judged("transaction-inclusion", { violations })] };
  const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
  const failures = failuresOf({ verdict: "failed", ...remains }, remains);
  const main = mainFailures(traced(failures, { ...remains, history, complaints: [], usualErrors: [] }));
  assert.deepEqual(
    main.map((one) => [bugOf(one), one.trace?.symptom]),
    [
      ["transaction-inclusion", "late"],
      ["transaction-inclusion: invalid", "forged"],
    ],
  );
});

test("shrinking doesn't switch to a panic whose message ends differently", () => {
  const panic = (rest: string) => failure("log-errors", { identity: panicked("failed", { rest }) });
  assert.deepEqual([isSame(panic("Proof"), panic("Proof")), isSame(panic("Balance"), panic("Proof"))], [true, false]);
});

test("a known crash explains much later failures only on the crashed node, and only until that node restarts", () => {
  const crash = failure("no-unexpected-exit", { bug: "panic", role: "crash", known: true, node, atMs: 50_000 });
  const isExplained = (more: Script) =>
    mainFailures([crash, failure("keep-up", { bug: "late", role: "symptom", atMs: 3_600_000, ...more })]).length === 0;
  const story = { triggers: [], timeline: [], isAfterRestart: true, restartedAt: 51_000 };
  assert.deepEqual([{ atMs: 60_000 }, {}, { node }, { node, story }].map(isExplained), [true, false, true, false]);
});

test("all kinds of wrong gas price are grouped as one finding", () => {
  const violations = [1, 9].map((said) => ({
    kind: "price-off-rule",
    text: "",
    fields: { price: "storage", said, due: 5 },
  }));
  const failures = tracedIn([judged("chain-rules", { violations })]);
  assert.deepEqual(failures.map(keyOf), ["chain-rules (price-off-rule)", "chain-rules (price-off-rule)"]);
});

/** Returns the failures of a run in which a transaction makes two nodes panic, while the second has an open request. */
function panicsBesideRequest(check: string, kind: string, answeredAt: number) {
  const panic = { location: "channel/config.rs:7:1", message: "index out of bounds" };
  const request = { route: "POST /dial", field: "addr", oddity: "nobody" };
  const run = new Recording(plan).boot().at(1_000, "tx.accepted", { node, tx: "ab" } as never);
  for (const [name, at] of [
    ["validator-0", 20_000],
    [node, 50_000],
  ] as const) {
    run.at(at + 100, "node.ended", {
      node: name,
      start: 1,
      expected: false,
      why: "exit code 1",
      code: 1,
      signal: null,
    });
    run.at(at + 100, "log.panicked", { node: name, ...panic, at, count: 1 });
  }
  const asked = { node, ...request, sentAt: 40_000, status: null, said: "", isUpAfter: false };
  run.at(answeredAt, "request.answered", asked as never);
  const first = { kind: "panic", text: "", node: "validator-0", atMs: 20_000, fields: panic };
  const unanswered = { kind, text: "", node, atMs: answeredAt, fields: request };
  const crash = judged(check, check === "log-errors" ? { violations: [first] } : {});
  return tracedIn([crash, judged("odd-requests", { violations: [unanswered] })], [...run.events]);
}

test("a request that a panic has cut off is a symptom of that panic, even if another node had the panic first", () => {
  for (const [kind, answeredAt] of [
    ["exit-on-request", 50_200],
    ["silent-after-request", 70_000],
  ] as const) {
    const bundles = bundlesOf(panicsBesideRequest("log-errors", kind, answeredAt));
    assert.deepEqual(
      bundles.map(({ main, symptoms }) => [main, ...symptoms].map(bugOf)),
      [["panic in channel/config.rs:7:1: index out of bounds", `odd-requests (${kind} POST /dial)`]],
    );
  }
});

test("a single run isn't enough to blame a crash on an unanswered request if transactions were sent too", () => {
  const titles = panicsBesideRequest("no-unexpected-exit", "exit-on-request", 50_200).map((one) =>
    titleOf(one, new Experiments(one).triggers(one), { ...written.document, workloads: [{}] } as never),
  );
  const title = 'A node panics in channel/config.rs:7:1: "index out of bounds"';
  assert.deepEqual(titles, [title, title]);
});
