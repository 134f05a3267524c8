import assert from "node:assert/strict";
import { test } from "node:test";
import { nameViolation } from "../../../../lib/expectations/all-rules.ts";
import { BUILT_IN_EXPECTATIONS } from "../../../../lib/expectations/built-in.ts";
import { foldHistory } from "../../../../lib/expectations/diagnosis/fold-history.ts";
import { scenario } from "../../../../lib/index.ts";
import type { Violation } from "../../../../lib/model/verdict.ts";
import type { JudgedExpectation } from "../../../../lib/runner/record/judged.ts";
import { traced } from "../../../../lib/search/triage/causes.ts";
import { type Failure, failuresOf, isSame } from "../../../../lib/search/triage/failure.ts";
import { fileNamesFor, inWords, titleOf } from "../../../../lib/search/triage/finding-title.ts";
import { bugOf } from "../../../../lib/search/triage/identity.ts";
import { findingOf, nameOf } from "../../../../lib/search/triage/observations.ts";
import { stepsInWords } from "../../../../lib/search/triage/steps-in-words.ts";
import { isAccepted, withFormerName } from "../../../../lib/search/triage/stored-names.ts";
import type { Trigger } from "../../../../lib/search/triage/story.ts";
import { bundlesOf } from "../../../../lib/search/triage/symptoms.ts";
import { astray, caused } from "../../../support/failures.ts";
import { Recording } from "../../../support/recording.ts";
import { plannerOf } from "../support.ts";

const three = () => scenario("three").topologyWith((t) => t.validators(3));
const written = three().build();
const { plan } = plannerOf(written).resolve(written.document);
const node = "validator-1";

function violation(kind: string, fields: Violation["fields"] = {}): Violation {
  return { kind, text: `${node} did something at 12.5s`, node, atMs: 60_000, fields };
}

function failuresIn(kind: string, more: Partial<JudgedExpectation>, { events } = new Recording(plan)) {
  const bare = {
    kind,
    expectation: kind,
    outcome: "failed",
    summary: "",
    figures: {},
    limits: {},
    findings: [],
  } as const;
  const expectations = [{ ...bare, ...more }];
  const history = foldHistory({ plan, events, occupancy: () => 0.9 });
  const remains = { plan, events, expectations, history, complaints: [], usualErrors: [] };
  return traced(failuresOf({ verdict: "failed", expectations }, remains), remains);
}

const titlesOf = (failures: readonly Failure[]) => failures.map(({ trace }) => trace?.title);

/** Returns the kinds that `explain` describes, without those that are only warnings. */
function documentedKinds(): readonly string[] {
  const described = [...BUILT_IN_EXPECTATIONS.values()].flatMap(({ rules = {} }) => Object.entries(rules));
  return described.flatMap(([kind, { isWarning }]) => (isWarning ? [] : kind)).filter((kind) => !kind.includes(" "));
}

test("every kind of violation has a short title without numbers", () => {
  // Add `frequent-error`, which is only a warning, because a search reports it as an anomaly and so needs a title for
  // it.
  const kinds = [...documentedKinds(), "frequent-error"];
  assert.ok(kinds.length > 70, `only ${kinds.length} kinds were read`);
  // These kinds of violation need no title of their own, because they stand for the failure of a whole check.
  const ofChecks = [
    ...["silence", "standstill", "step-failed", "unexpected-exit", "not-ready", "equivocation"],
    ...["invalid-transfer", "balance-mismatch", "mempool-not-empty", "log-rule-broken", "usage-too-high"],
    ...["threshold-broken", "node-behind", "endpoint-too-slow", "limit-too-low", "series-beyond-limit"],
    ...["start-failed", "chain-discarded", "final-block-lost", "blocks-missed", "blocks-late"],
  ];
  const unfit = kinds
    .filter((kind) => !ofChecks.includes(kind))
    .filter((kind) => !/^[a-z][^\d.;]{10,90}$/.test(nameViolation({ kind, fields: {} })?.title ?? ""));
  assert.deepEqual(unfit, []);
});

test("a finding's title has the details that tell bugs apart, but none that are specific to one run", () => {
  const said = `{"code":500,"message":"Item 0x${"ab".repeat(32)} is already there"}`;
  const panic = { location: "ledger/src/lib.rs:7:1", message: `no block ${"ab".repeat(32)} at validator-2\nmore` };
  const contradiction = violation("false-statement", { about: "height", said: "6", seen: "24" });
  assert.deepEqual(
    titlesOf([
      ...failuresIn("odd-requests", { violations: [violation("status-5xx", { route: "POST /a", status: 500, said })] }),
      ...failuresIn("log-errors", { violations: [violation("panic", panic)] }),
      ...failuresIn("log-errors", { violations: [violation("log-error", { template: "can't send # to #" })] }),
      ...failuresIn("no-contradiction", {
        figures: { contradictions: 1 },
        limits: { contradictions: 0 },
        violations: [contradiction],
      }),
      ...failuresIn("keep-up", { figures: { behind: 1 } }),
      ...failuresIn("resources", { figures: { residentMiB: 9 }, limits: { maxResidentMiB: 5 } }),
    ]),
    [
      'a node answers POST /a with status 500 "Item … is already there"',
      'a node panics in ledger/src/lib.rs:7:1: "no block … at a node"',
      `a node logs the error "can't send … to …"`,
      "a node reports a wrong height for its tip",
      "a node stays behind the others",
      'the figure "resident memory" breaks its limit',
    ],
  );
});

test("findings from custom checks and workloads get titles, and a violation may supply its own title", () => {
  const violations = [violation("index-lost"), { ...violation("stale"), title: "a cache is stale" }];
  const thrown = { workload: "pay", outcome: "failed", why: "validator-2 refused 12 payments", figures: {} } as const;
  assert.deepEqual(
    titlesOf([
      ...failuresIn("mine", { violations }),
      ...failuresIn("mine", { summary: "3 caches are stale" }, new Recording(plan).at(1_000, "workload.ended", thrown)),
    ]),
    [
      "the check mine finds index-lost",
      "a cache is stale",
      'the check mine fails with "… caches are stale"',
      'the workload pay fails with "a node refused … payments"',
    ],
  );
});

function titled(title: string): Failure {
  return { expectation: "x", finding: "", summary: "", ...caused({ bug: "x", title }) };
}

test("a finding's title names the last two of the triggers that it needs", () => {
  const triggers = ["a partition", "a pause", "a restart"].map((name): Trigger => ({ name, of: "node" }));
  assert.equal(titleOf(titled("a node lags"), triggers, written.document), "After a pause and a restart, a node lags");
});

test("a finding's title doesn't name its trigger twice", () => {
  const restart: Trigger = { name: "a restart", of: "node" };
  const request: Trigger = { name: "a request to POST /a", of: "node", subject: "POST /a" };
  const ofPeer: Trigger = { name: "a restart of another node", of: "peer" };
  const [lost] = failuresIn("chain-rules", { violations: [violation("height-fell-over-restart")] });
  const title = (failure: Failure | undefined, ...triggers: Trigger[]) =>
    failure && titleOf(failure, triggers, written.document);
  assert.deepEqual(
    [
      title(lost, restart),
      title(titled("a node fails POST /a"), request),
      title(titled("a node fails POST /a"), restart, request),
      title(titled("a node lags"), { name: "another node's absence", of: "peer" }, ofPeer),
      title(titled("a node lags"), { name: "a pause at another node", of: "peer" }, ofPeer),
    ],
    [
      "After a restart, a node loses blocks that it had stored",
      "A node fails POST /a",
      "After a restart, a node fails POST /a",
      "After a restart of another node, a node lags",
      "After a pause at another node and a restart of another node, a node lags",
    ],
  );
});

test("a finding's title calls a network calm only if the scenario has no faults and no workloads", () => {
  const cut = three()
    .enableNodeControl()
    .chaosWith((chaos) => chaos.powerCut({ at: "5s", for: "90s", targets: "validator-1" }))
    .withRunDuration("3m");
  const [gap] = failuresIn("liveness", { violations: [{ ...violation("gap-too-long"), lateSinceMs: 1_000 }] });
  assert.deepEqual(
    [written, cut.build()].map(({ document }) => gap && titleOf(gap, [], document)),
    ["In a calm network, no block is made for too long", "No block is made for too long"],
  );
});

test("each distinct way of violating a rule, such as a price too high or too low, is a separate bug that also matches the rule's name", () => {
  const off = (price: string, said: number) => violation("price-off-rule", { price, said, due: 5 });
  const failures = failuresIn("chain-rules", {
    violations: [off("storage", 9), off("storage", 8), off("storage", 2), off("execution", 9)],
  });
  assert.deepEqual(
    failures.map((failure) => withFormerName(failure).map(bugOf)),
    ["storage too high", "storage too low", "execution too high"].map((way) => [
      `chain-rules (price-off-rule): ${way}`,
      "chain-rules (price-off-rule)",
    ]),
  );
  assert.deepEqual(
    failures.map((one) => failures.filter((other) => isSame(one, other)).length),
    [1, 1, 1],
  );
  const accepts = (name: string) => failures.map((one) => isAccepted(nameOf(findingOf(one)), [`finding ${name}`]));
  assert.deepEqual(accepts("chain-rules (price-off-rule)"), [true, true, true]);
  assert.deepEqual(accepts("chain-rules (price-off-rule): storage too low"), [false, true, false]);
});

test("violations of two rules at one epoch change are two findings, even after a restart", () => {
  const run = new Recording(plan)
    .boot()
    .opened(1, 0)
    .at(30_000, "node.started", { node, start: 2, handle: "", by: "fault" });
  const findings = (...kinds: string[]) =>
    bundlesOf(failuresIn("chain-rules", { violations: kinds.map((kind) => violation(kind)) }, run)).length;
  assert.equal(findings("estimate-not-used", "estimate-off-rule"), 2);
  assert.equal(findings("final-block-fell-back", "height-fell-over-restart"), 1);
});

test("the steps on a finding's page name every setting that differs from its default", () => {
  const { document } = scenario("all")
    .topologyWith((t) =>
      t.networkChain().validators(3).securityParam(30).slotDuration("2s").activeSlotCoeff(0.25).stake(0, 5_000),
    )
    .nodeEnv({ TOKIO_WORKER_THREADS: "2" })
    .wallets(20)
    .enableNodeControl()
    .transactionsWith((txs) => txs.rate(5).users(4))
    .chaosWith((chaos) =>
      chaos
        .pause({ at: "5s", targets: "validator-1", for: "7s" })
        .diskFull({ at: "15s", targets: "validator-2", for: "3s" }),
    )
    .expect("transaction-inclusion", { p95: "6s" })
    .expect("keep-up", { within: "2m" })
    .withRunDuration("25s")
    .build();
  assert.deepEqual(stepsInWords(document, "transaction-inclusion"), [
    "Start 3 validators, connected in a line, with k = 30, slots of 2s, a leader rate of f = 0.25, the stakes 5000 : 1000 : 1000, TOKIO_WORKER_THREADS=2 and 20 wallets",
    "Keep sending transfers, 5 per block (users: 4)",
    "At 5s, freeze validator-1 for 7s",
    "At 15s, fill the disk of validator-2 for 3s, and end that with a restart",
    "Let it run until 25s and then until the chain has settled, and check transaction-inclusion (p95: 6s)",
  ]);
});

test("a finding's title shortens a long chain of errors to its first part and its cause", () => {
  const titleFor = (template: string) => nameViolation({ kind: "log-error", fields: { template } })?.title;
  assert.equal(
    titleFor(
      "Failed to send blocks to peer #: Peer #: Failed to unpack data from reader: Message too large. Maximum size is #",
    ),
    'a node logs the error "Failed to send blocks to peer …: Message too large"',
  );
  assert.equal(
    titleFor("Failed to reconstruct block from proposal: UnresolvedReference { index: #, prefix: TxHashPrefix(#) }"),
    'a node logs the error "Failed to reconstruct block from proposal: UnresolvedReference"',
  );
});

test("a finding's title keeps only its last trigger if it would be too long", () => {
  const triggers = ["a partition", "a restart"].map((name): Trigger => ({ name, of: "node" }));
  const startOf = (summary: string) =>
    titleOf(
      { expectation: "", finding: "", summary, ...caused({ bug: "", title: summary }) },
      triggers,
      written.document,
    ).split(",")[0];
  assert.deepEqual(["it stops", "it stops ".repeat(12)].map(startOf), [
    "After a partition and a restart",
    "After a restart",
  ]);
});

test("the title of a finding about a node's exit is truncated at a word boundary", () => {
  const why =
    "exit code 1, not by us: the node's stored state is damaged: block 4a74597da9 is missing from the finalised chain";
  const ended = new Recording(plan).at(1_000, "node.ended", { node, start: 1, expected: false, why });
  assert.match(titlesOf(failuresIn("no-unexpected-exit", {}, ended)).join(), /from the finalised …\)$/);
});

test("a finding's file name is a few words of its title, plus a distinguishing detail if that name is taken", () => {
  const panic = { location: "core/config/src/lib.rs:7:1", message: "index out of bounds: the len is 1" };
  const failures = [
    ...failuresIn("ledger", { violations: [violation("spent-note-listed", {})] }),
    ...failuresIn("log-errors", { violations: [violation("panic", panic)] }),
    ...failuresIn("log-errors", { violations: [violation("log-error", { template: "can't build block #" })] }),
  ];
  assert.deepEqual(
    failures.map((one) => fileNamesFor(one)[0]),
    ["wallet still lists spent note", "panic config index out bounds len", "logs error cant build block"],
  );
  const story = { triggers: [{ name: "a restart", of: "node" }], timeline: [], isAfterRestart: true } as const;
  const cause = caused({ identity: astray("cancelling the download"), title: "a node stays behind the others", story });
  const behind = { expectation: "keep-up", finding: "", summary: "", ...cause };
  assert.deepEqual(
    [...new Set(fileNamesFor(behind))],
    ["stays behind others", "stays behind others after restart", "stays behind others after cancelling download"],
  );
  assert.equal(inWords(behind), 'a node stays behind the others after "cancelling the download"');
});
