import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../lib/cli/registry.ts";
import { reasonOfExit } from "../../../lib/expectations/compatibility.ts";
import { logErrors } from "../../../lib/expectations/log-errors.ts";
import { cutNote } from "../../../lib/model/logs/log-limit.ts";
import type { KnownFault } from "../../../lib/model/node/known-fault.ts";
import type { RunContext } from "../../../lib/model/run-context.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { logosProtocol } from "../../../lib/nodes/logos/protocol.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 3, executors: 0 });
const START = Date.parse("2026-01-01T00:00:00Z");

const line = (second: number, text: string, level = "ERROR") =>
  `${new Date(START + 1_000 * second).toISOString()} \u001b[31m${level}\u001b[0m chain::service: ${text}`;
const panic = (second: number) =>
  line(second, 'A panic occurred panic_payload="no key 7" panic_location="src/lib.rs:9:14"');

/** Returns a word without digits for a number, so that grouping errors by template doesn't erase it. */
const word = (n: number) => String(n).replaceAll(/\d/g, (digit) => "ghijklmnop"[Number(digit)] ?? "");

interface Setting {
  readonly before?: (recording: Recording) => unknown;
  readonly failOnUnusual?: boolean;
  readonly failOn?: readonly string[];
  readonly isAttached?: boolean;
  readonly programs?: { name: string }[];
  readonly knownFaults?: readonly KnownFault[];
}

/** Judges the logs of the first nodes. */
function judge(logs: readonly Iterable<string>[], setting: Setting = {}, recording = new Recording(plan).boot()) {
  const { before, failOnUnusual, failOn, isAttached, programs = [], knownFaults = [] } = setting;
  before?.(recording);
  const context = {
    plan,
    wallAtStart: START,
    nodeKind: {
      ...builtIn().registry.nodeKinds.get("logos")?.program,
      protocol: logosProtocol,
      knownFaults,
    },
    recorded: recording.evidence().events,
    events: { emit: recording.at.bind(recording, 90_000) },
    cluster: { log: (name: string) => logs[Number(name.at(-1))] ?? [], ...(!isAttached && { starts: {} }) },
  } as unknown as RunContext;
  const options = optionsOf(logErrors, { failOnUnusual, failOn });
  logErrors.observing?.readLogs?.(context, options);
  return logErrors.judge({ ...recording.evidence(), plan: { ...plan, programs }, knownFaults }, options);
}

const MIXED = [
  [line(30, "lost block 0xab12 [1, 2]"), line(31, "Failed to connect to peer: None"), line(32, "odd", "WARN")],
  [line(12, "lost block 0xcd34 [3]"), line(50, "disk full"), line(51, "got ERROR from a peer", "INFO")],
];

function restart(recording: Recording): void {
  const fault = { fault: "fault-1", kind: "restart", target: "validator-2" };
  recording.at(0, "fault.planned", { ...fault, at: 10_000 } as never).at(10_000, "fault.started", fault as never);
  recording.at(20_000, "fault.healed", { ...fault, seen: "" } as never);
}

test("logged errors are grouped by template, rarest first, and only unusual groups are warnings", () => {
  const { outcome, summary, findings, warnings = [] } = judge(MIXED, { before: restart });
  assert.equal(outcome, "passed");
  assert.equal(summary, "4 errors in 3 groups, 1 usual: failed dial 1");
  assert.deepEqual(findings, [
    "1 usual error of validator-0, at 31s: Failed to connect to peer: None",
    "1 error of validator-1, at 50s: disk full",
    "2 errors of validator-0 and validator-1, first at 12s: lost block 0xcd34 [3] (during restart of validator-2)",
  ]);
  assert.deepEqual(
    warnings.map(({ node, fields }) => [node, fields["module"], fields["template"], fields["fault"]]),
    [
      ["validator-1", "chain::service", "disk full", null],
      [undefined, "chain::service", "lost block # #", "restart"],
    ],
  );
});

test("an option makes unusual logged errors fail the run, unless they are known bugs", () => {
  const where = { template: "disk full" };
  const knownFaults = [{ id: "full", title: "full", expectation: "log-errors", kind: "log-error", where }];
  const { outcome, violations, known } = judge(MIXED, { failOnUnusual: true, knownFaults });
  assert.deepEqual([outcome, violations?.length, known?.[0]?.id], ["failed", 1, "full"]);
});

const lacks = (second: number, bytes: string) =>
  line(
    second,
    `Failed to reconstruct block from proposal: UnresolvedReference { index: 0, prefix: TxHashPrefix([${bytes}]) }`,
  );

test("a logged failure to reconstruct a block counts as the known bug only if the missing transaction is in the node's own chain", () => {
  const before = (recording: Recording) => recording.block(1, { slot: 0, on: ["validator-0"], txs: ["fb0985aa"] });
  const logs = [[lacks(20, "251, 9, 133"), lacks(21, "251, 9, 134")], [lacks(20, "251, 9, 133")]];
  const { known, warnings = [] } = judge(logs, { before, knownFaults: LOGOS_KNOWN_FAULTS });
  assert.deepEqual(
    known?.map(({ id, count }) => [id, count]),
    [["rival-blocks", 1]],
  );
  assert.deepEqual(
    warnings.map(({ count }) => count),
    [2],
  );
});

test("a logged error about a block's missing transaction is excused only if the node was cut off from the transaction's sender at the time", () => {
  const cuts = [0, 1].map((to) => ({ from: "validator-2", to: `validator-${to}`, loss: 1, delayMs: 0, jitterMs: 0 }));
  const before = (recording: Recording) =>
    recording
      .at(2_000, "tx.accepted", { tx: "01aa", node: "validator-2" })
      .at(5_000, "links.set", { conditions: cuts })
      .at(6_000, "tx.accepted", { tx: "02aa", node: "validator-2" })
      .at(7_000, "tx.accepted", { tx: "04aa", node: "validator-1" })
      .at(9_000, "links.set", { conditions: [] })
      .at(15_000, "tx.accepted", { tx: "03aa", node: "validator-2" });
  const warns = (...logs: string[][]) => Boolean(judge(logs, { before }).warnings?.length);
  assert.deepEqual(
    [...["1", "2", "3", "4"].map((tx) => warns([lacks(20, tx)])), warns([], [], [lacks(20, "2")])],
    [true, false, true, true, true],
  );
});

test("a logged error that proves a bug fails the run by default", () => {
  const invalid = "Failed to create valid block during proposal: Body root mismatch";
  const { outcome, summary, warnings } = judge([[line(5, invalid), line(6, "disk full")]]);
  assert.deepEqual([outcome, summary, warnings?.length], ["failed", `1 error of validator-0, at 5s: ${invalid}`, 1]);
});

test("failOn fails the run only for errors that begin with one of its texts", () => {
  const logs = [[line(5, "block 7 is too large: Size { bytes: 9 }"), line(6, "disk full")]];
  const { outcome, violations = [], warnings = [] } = judge(logs, { failOn: ["block # is too large"] });
  assert.deepEqual([outcome, violations.length, warnings.length], ["failed", 1, 1]);
});

test("a logged broken invariant or invalid own block fails the run, but a node's own late block doesn't", () => {
  const outcomeOf = (message: string) => judge([[line(5, message)]]).outcome;
  const own = (error: string) =>
    outcomeOf(`Failed to apply our own proposed block 7: Unexpected("Failure while applying block: ${error}")`);
  assert.deepEqual(
    ["Ledger(InvalidProof)", "InvalidBlock(size)", "Ledger(ParentNotFound(6))", "Storage(no space)"].map(own),
    ["failed", "failed", "passed", "passed"],
  );
  const ofToday = (error: string) =>
    outcomeOf(`Failed to apply our own proposed block HeaderId(7): ChainNetworkServiceError(Cryptarchia(${error}))`);
  assert.deepEqual(
    ["InvalidLeaderProof", 'InvalidUncles("too many")', "DeferredProofVerification(Zk)", "FutureBlock { }"].map(
      ofToday,
    ),
    ["failed", "failed", "failed", "passed"],
  );
  assert.equal(outcomeOf("Failed to prune ledger state for block 7 which should exist."), "failed");
  assert.equal(outcomeOf("Fork tip Branch {"), "failed");
});

test("a routine error message in a log counts as unusual if it has a different cause", () => {
  const causes = ["I/O error: sending stopped by peer: error 0", "message too large"];
  const { warnings } = judge([causes.map((cause) => line(5, `Sending response failed: Peer 12D3: ${cause}`))]);
  assert.equal(warnings?.length, 1);
  assert.match(warnings[0]?.text ?? "", /too large/);
});

test("a panic fails the run in each of its forms, however long the node lives on", () => {
  const rest = new Array<string>(300).fill(line(60, "on", "INFO"));
  const { outcome, summary, findings } = judge([
    [panic(7), panic(9), ...rest],
    ["thread 'Overwatch' (17) panicked at src/a.rs:1:2:", "overflow", ...rest],
    [line(8, 'A panic occurred panic.payload="closed" panic.location="b.rs:3:4"'), ...rest],
  ]);
  assert.equal(outcome, "failed");
  assert.equal(summary, "validator-0 panicked 2 times, first at 7s in src/lib.rs:9:14: no key 7, and 2 more");
  assert.deepEqual(findings, [
    "validator-2 panicked at 8s in b.rs:3:4: closed",
    "validator-1 panicked in src/a.rs:1:2: overflow",
  ]);
});

test("a log line that only quotes a panic doesn't count as a panic", () => {
  const quote = 'inscribed "A panic occurred panic_payload="x""';
  const fields = `inscribed ${JSON.stringify('panic_payload="x" panic_location="a.rs:1:2"')}`;
  assert.equal(judge([[line(5, quote, "INFO"), line(6, quote), line(7, fields)]]).outcome, "passed");
});

test("when a run of an earlier version is rechecked, a panic is excused only during the node start that a step expected to fail", () => {
  const before = (recording: Recording) =>
    recording.at(8_000, "node.ended", { node: "validator-0", start: 1, expected: true, why: "", allowed: true });
  assert.equal(judge([[panic(7)]], { before }).outcome, "passed");
  assert.equal(judge([[panic(30)]], { before }).outcome, "failed");
  assert.equal(judge([[panic(7), panic(30)]], { before }).outcome, "failed");
  assert.equal(judge([[], [panic(7)]], { before }).outcome, "failed");
});

test("a full disk excuses the panic that it causes, but no earlier or other one", () => {
  const before = (recording: Recording) =>
    recording
      .at(6_500, "node.disk", { node: "validator-0", condition: "full" })
      .at(8_000, "node.ended", { node: "validator-0", start: 1, expected: true, why: "", allowed: true });
  const write = (second: number) => line(second, "Storage request failed err=File too large");
  assert.equal(judge([[write(7), panic(7)]], { before }).outcome, "passed");
  assert.equal(judge([[panicAt(7, "No space left on device")]], { before }).outcome, "passed");
  assert.equal(judge([[panic(6), write(7)]], { before }).outcome, "failed");
  assert.equal(judge([[panic(6), write(7), panic(7)]], { before }).outcome, "failed");
  assert.equal(judge([[write(2), panic(7)], [write(7)]], { before }).outcome, "failed", "no write of it has failed");
});

test("an attached run ignores what was logged before it began", () => {
  const old = [panic(-60), "thread 'main' panicked at src/a.rs:1:2:", "overflow", line(-50, "disk full")];
  const { summary } = judge([[...old, line(1, "on", "INFO")]], { isAttached: true });
  assert.equal(summary, "no error in 5 lines of 1 log");
});

test("the log-errors check doesn't judge missing logs, and names a truncated log", () => {
  assert.equal(logErrors.judge(new Recording(plan).boot().evidence(), optionsOf(logErrors)).notJudged, true);
  assert.equal(judge([]).notJudged, true);
  assert.match(judge([[cutNote()]]).summary, /the oldest lines of validator-0 are gone/);
});

test("the result for a log with hundreds of different errors is limited in size, and keeps the rarest", () => {
  const noise = Array.from({ length: 600 }, (_, i) => line(5, `no ${word(i >> 1)}`));
  const { summary, warnings = [] } = judge([[...noise, line(80, "disk full")]]);
  assert.equal(summary, "601 errors in more than 100 groups");
  assert.equal(warnings.length, 20);
  assert.match(warnings[0]?.text ?? "", /disk full/);
});

const known = (kind: string, where: KnownFault["where"]): readonly KnownFault[] => [
  { id: "old", title: "old", expectation: "log-errors", kind, where },
];
const panicAt = (second: number, message: string, location = "a.rs:1:2") =>
  line(second, `A panic occurred panic_payload="${message}" panic_location="${location}"`);

test("many known panics don't hide a new one", () => {
  const old = Array.from({ length: 12 }, (_, i) => panicAt(i, `old ${word(i)}`));
  const knownFaults = known("panic", { message: { pattern: "^old" } });
  assert.equal(judge([old], { knownFaults }).outcome, "passed");
  assert.match(judge([[...old, panicAt(50, "new")]], { knownFaults }).summary, /panicked at 50s in a.rs:1:2: new$/);
});

test("all panics of one source line are counted, although only a few of their messages are kept", () => {
  const log = Array.from({ length: 300 }, (_, i) => panicAt(5, `old ${word(i)}`));
  assert.equal(judge([log], { knownFaults: known("panic", { message: { pattern: "^old" } }) }).known?.[0]?.count, 300);
  assert.match(judge([log]).violations?.at(-1)?.text ?? "", /296 times, .*: old k \(and other messages\)$/);
});

test("a failed assertion shows its two values, but they are no part of its message", () => {
  const failed = (left: string) => [REPORT, "assertion `left == right` failed", `  left: ${left}`, " right: 1"];
  for (const log of [failed("Old"), [JSON.stringify({ log: failed("Old").join("\n") })]]) {
    const { text, fields } = judge([log]).violations?.[0] ?? assert.fail();
    assert.match(text, /failed \(left: Old, right: 1\)$/);
    assert.equal(fields["message"], "assertion `left == right` failed");
  }
  const log = [REPORT, "boom", ...failed("Old"), ...failed("Fresh")];
  const { violations = [] } = judge([log], { knownFaults: known("panic", { values: { pattern: "left: Old" } }) });
  assert.deepEqual(
    violations.map(({ fields }) => fields["values"]),
    [undefined, "left: Fresh, right: 1"],
  );
});

test("a panic is reported even after 30 panics from other source files", () => {
  const log = Array.from({ length: 31 }, (_, i) => panic(i).replace("lib.rs", `${word(i)}.rs`));
  assert.equal(judge([log]).violations?.length, 31);
});

test("two panics from one source line are reported separately even if their long messages differ only at the end", () => {
  const log = ["channel closed", "negative balance"].map((cause) =>
    panicAt(5, `${"it has failed: ".repeat(9)}${cause}`),
  );
  assert.equal(judge([log]).violations?.length, 2);
});

test("many known groups of errors don't hide a new one", () => {
  const old = Array.from({ length: 10_050 }, (_, i) => line(5, `old ${word(i)}`));
  const knownFaults = known("log-error", { template: { pattern: "^old" } });
  assert.equal(judge([old], { knownFaults, failOnUnusual: true }).outcome, "passed");
  const logs = [[...old, line(70, "disk full"), line(71, "disk full")]];
  assert.match(judge(logs, { knownFaults, failOnUnusual: true }).summary, /^2 errors .* disk full$/);
});

test("a known bug with a maximum count doesn't hide a logged error that occurs more often", () => {
  const old = Array.from({ length: 150 }, (_, i) => line(5, `old ${word(i)}`));
  const knownFaults = known("log-error", { template: { pattern: "^old" }, count: { atMost: 1 } });
  const logs = [[...old, line(70, "old again"), line(71, "old again")]];
  assert.match(judge(logs, { knownFaults, failOnUnusual: true }).summary, /^2 errors .* old again$/);
});

test("a known bug doesn't cover a log line that contains a different number", () => {
  const errors = [[line(5, "os error 11"), line(6, "os error 28"), line(7, "os error 11")]];
  const judged = judge(errors, { knownFaults: known("log-error", { message: "os error 11" }), failOnUnusual: true });
  assert.deepEqual([judged.summary, judged.known?.[0]?.count], ["1 error of validator-0, at 6s: os error 28", 2]);
  const panics = [[panicAt(5, "code 11"), panicAt(6, "code 28")]];
  assert.match(judge(panics, { knownFaults: known("panic", { message: "code 11" }) }).summary, /code 28$/);
});

test("a known bug that restarts cause doesn't cover the same panic without a restart", () => {
  const setting = { before: restart, knownFaults: known("panic", { fault: "restart" }) };
  assert.equal(judge([[panic(15)]], setting).outcome, "passed");
  assert.match(judge([[panic(15), panic(40)]], setting).summary, /^validator-0 panicked at 40s in/);
});

const EVENT = { message: "A panic occurred", panic_payload: "boom", panic_location: "a.rs:1:2" };
const REPORT = "thread 'main' panicked at a.rs:1:2:";
for (const [form, lines] of Object.entries({
  "JSON with nested fields": [JSON.stringify({ level: "ERROR", fields: EVENT, target: "node" })],
  "flat JSON with a numeric level": [JSON.stringify({ ...EVENT, level: 50 })],
  "JSON that is cut off": [JSON.stringify({ level: "ERROR", fields: EVENT }).slice(0, -1)],
  "JSON around Rust's report": [JSON.stringify({ log: `${REPORT}\nboom\nnote: run with RUST_BACKTRACE=1` })],
  "JSON for each line of Rust's report": [`${REPORT}\n`, "boom\n"].map((log) => JSON.stringify({ log })),
  "an event in other words": [line(5, 'The node crashed panic_payload="boom" panic_location="a.rs:1:2"')],
  "JSON in other words": [JSON.stringify({ level: "ERROR", fields: { ...EVENT, message: "Crash" }, target: "node" })],
  logfmt: ['level=error msg="A panic occurred" panic_payload="boom" panic_location="a.rs:1:2"'],
  "a span before the event": [line(5, `run{id=1 peer="a b"}: task: ${panicAt(5, "boom").split("service: ")[1]}`)],
  "half a line before the event": [line(5, "imported blo", "INFO") + panicAt(5, "boom")],
  "half a line before Rust's report": [line(5, `read "bl${REPORT}`, "INFO"), "boom"],
  "Rust's report in one line": [line(5, `${REPORT} boom`)],
  "Rust's report with log lines before its message": [
    REPORT,
    line(5, "imported", "INFO"),
    JSON.stringify({ timestamp: "2026-01-01T00:00:05Z", level: "DEBUG", message: "sent" }),
    "boom",
  ],
  "the report of color-eyre": [
    "\u001b[31mThe application panicked (crashed).\u001b[0m",
    "Message:  \u001b[36mboom\u001b[0m",
    line(5, "imported", "INFO"),
    "Location: \u001b[35ma.rs:1:2\u001b[0m",
  ],
  "the event of log_panics": [line(5, "thread 'main' panicked at 'boom': a.rs:1:2")],
  "the report of Rust before 1.73": ["thread 'main' panicked at 'boom', a.rs:1:2"],
})) {
  test(`a panic is found in ${form}`, () => {
    const { location, message } = judge([lines]).violations?.[0]?.fields ?? {};
    assert.deepEqual([location, message], ["a.rs:1:2", "boom"]);
  });
}

test("errors in JSON logs are grouped and dated like others, and JSON that quotes a panic isn't a panic", () => {
  const json = (level: string, message: string) =>
    JSON.stringify({ fields: { message, slot: 7 }, level, target: "store", timestamp: "2026-01-01T00:00:09Z" });
  const { outcome, warnings } = judge([[json("error", "disk full"), json("INFO", `inscribed "${REPORT} x"`)]]);
  assert.deepEqual(
    [outcome, warnings?.map(({ text, fields }) => [text, fields["module"]])],
    ["passed", [["1 error of validator-0, at 9s: disk full slot=7", "store"]]],
  );
});

test("a log that can't be read is named, and doesn't hide the panic in another", () => {
  const broken = {
    [Symbol.iterator]() {
      throw Object.assign(new Error("EIO: i/o error, read"), { code: "EIO" });
    },
  };
  const { outcome, warnings } = judge([broken, [panic(7)]]);
  assert.deepEqual(
    [outcome, warnings?.map(({ kind, node }) => [kind, node])],
    ["failed", [["log-unread", "validator-0"]]],
  );
});

test("a log that can't be read to its end leaves the check inconclusive, whatever the error", () => {
  for (const error of [Object.assign(new Error("broken"), { code: "EIO" }), new RangeError("broken")]) {
    function* cut(lines: readonly string[]) {
      yield* lines;
      throw error;
    }
    const fine = [line(1, "fine", "INFO"), line(2, "fine", "INFO")];
    for (const logs of [[cut([])], [cut(fine)], [cut([]), fine]]) {
      const { outcome, summary } = judge(logs);
      assert.equal(outcome, "inconclusive");
      assert.match(summary, /^the log of validator-0 could not be read: .*broken/);
    }
  }
});

const ended = (second: number) =>
  line(second, "Error while waiting for Service's task to be completed: channel closed");

test("the run fails if a service ends while its node keeps running", () => {
  const { outcome, summary } = judge([[ended(30)]]);
  assert.equal(outcome, "failed");
  assert.match(summary, /^a service ended while its node ran on: 1 error of validator-0, at 30s: .* channel closed$/);
});

test("the first unusual error just before a service ends is quoted as the reason", () => {
  const reasonIn = (...log: string[]) => {
    const recording = new Recording(plan).boot();
    judge([log], {}, recording);
    return reasonOfExit(recording.evidence().events);
  };
  const end = "Error while waiting for Service's task to be completed: Couldn't start service";
  const [earlier, usual] = [line(12, "lost a block"), line(30, "Failed to connect to peer: None")];
  const causes = [line(30, "Failed to read the saved state"), line(30, "Failed to start")];
  assert.equal(reasonIn(earlier, usual, ...causes, line(30, end)), "Failed to read the saved state");
  assert.equal(reasonIn(earlier, usual, line(30, end)), end);
  assert.equal(reasonIn(earlier, ...causes), undefined);
});

test("the edge service of Blend may end when its node becomes a core node, but for no other reason", () => {
  const edgeEnds = (error: string, text: string) =>
    judge([
      [
        line(30, `Error when handling new public epoch: ${error}, edge service shutting down.`),
        line(30, `Edge blend service is being terminated with error: ${error}`),
        line(30, `Error while waiting for Service's task to be completed: ${text}`),
      ],
    ]);
  const { outcome, warnings = [] } = edgeEnds("LocalIsCoreNode", "Local node is a core node");
  assert.deepEqual([outcome, warnings], ["passed", []]);
  assert.equal(edgeEnds("NetworkIsTooSmall(1)", "Network is too small: 1").outcome, "failed");
});

test("a service that ends with an unknown message doesn't fail the run if its node became a core node at that time", () => {
  const providers = [{ provider: "validator-0", created: 0, active: 2, withdrawn: null, nonce: 0 }];
  const outcomeAt = (second: number) => {
    const before = (recording: Recording) => {
      for (const t of [22_000, 28_000, 34_000, 40_000])
        recording.at(t, "blend.seen", { node: "validator-0", start: 1, slot: 1, isCore: t > 30_000, providers });
    };
    return judge([[ended(second)]], { before }).outcome;
  };
  assert.deepEqual([25, 30, 37].map(outcomeAt), ["failed", "passed", "failed"]);
});

/**
 * Records each node's Blend status every 6 s. The first node is a declared provider, and becomes a core node after 30
 * s.
 */
const blendSeen = (lastOwnMs: number, lastMs: number) => (recording: Recording) => {
  const providers = [{ provider: "validator-0", created: 0, active: 2, withdrawn: null, nonce: 0 }];
  for (let t = 22_000; t <= lastMs; t += 6_000) {
    const view = { start: 1, slot: 1, providers };
    if (t <= lastOwnMs) recording.at(t, "blend.seen", { ...view, node: "validator-0", isCore: t > 30_000 });
    recording.at(t, "blend.seen", { ...view, node: "validator-1", isCore: false });
  }
};

test("becoming a core node excuses the end of only one of the node's services", () => {
  const outcomeOf = (...log: string[]) => judge([log], { before: blendSeen(40_000, 40_000) }).outcome;
  const endsWith = (text: string) => line(30, `Error while waiting for Service's task to be completed: ${text}`);
  for (const edge of [endsWith("Local node is a core node"), endsWith("The node has another role")])
    assert.deepEqual(
      [outcomeOf(edge), outcomeOf(edge, ended(31)), outcomeOf(ended(29), edge)],
      ["passed", "failed", "failed"],
    );
});

test("a node's Blend declaration doesn't excuse the end of a service if the node then stops answering Blend requests", () => {
  const outcomeIfRunUntil = (ms: number) => judge([[ended(30)]], { before: blendSeen(28_000, ms) }).outcome;
  assert.deepEqual([28_000, 60_000].map(outcomeIfRunUntil), ["passed", "failed"]);
});

test("a service may end while its node stops or has a full disk, but not after the node has restarted", () => {
  const node = "validator-0";
  const restarted = (recording: Recording) =>
    recording
      .at(40_000, "node.ended", { node, start: 1, expected: true, why: "stopped" })
      .at(40_000, "node.stopped", {
        node,
        start: 1,
        asked: "SIGINT",
        ms: 12_000,
        outcome: "clean",
        code: 0,
        signal: null,
      })
      .at(40_100, "node.started", { node, start: 2, handle: "pid 7", by: "fault" });
  const outcomes = [10, 30, 41].map((second) => judge([[ended(second)]], { before: restarted }).outcome);
  assert.deepEqual(outcomes, ["failed", "passed", "failed"]);
  const full = (recording: Recording) => recording.at(20_000, "node.disk", { node, condition: "full" });
  assert.equal(judge([[ended(30)]], { before: full }).outcome, "passed");
});

test("a routine error gives a warning if one node logs it far more often than the others while no fault explains it", () => {
  const warned = (counts: readonly number[], isCut = false) => {
    const logs = counts.map((count) => [
      line(1, "started", "INFO"),
      ...Array.from({ length: count }, () => line(70, "response failed classification=Status code: 500")),
    ]);
    const conditions = [{ from: "validator-0", to: "validator-1", delayMs: 0, jitterMs: 0, loss: 1 }];
    const before = (recording: Recording) => {
      recording.opened(2, 1);
      if (isCut) recording.at(30_000, "links.set", { conditions }).at(40_000, "links.set", { conditions: [] });
      recording.closed(40, 30);
    };
    return judge(logs, { before }).warnings?.map(({ kind, node }) => `${kind} ${node}`) ?? [];
  };
  assert.deepEqual(warned([2, 50, 0]), ["frequent-error validator-1"]);
  assert.deepEqual([warned([20, 50, 0]), warned([0, 5, 0]), warned([2, 50, 0], true)], [[], [], []]);
});

test("in a network of two builds, one node's routine error isn't reported as frequent if the other nodes log it in different words", () => {
  const often = (text: string) => Array.from({ length: 50 }, () => line(70, text));
  const logs = [
    often("no answer: 500"),
    often("response failed classification=Status code: 500"),
    often("no answer: 500"),
  ];
  const kindsWith = (...names: string[]) => {
    const before = (recording: Recording) => recording.opened(2, 1).closed(40, 30);
    return judge(logs, { before, programs: names.map((name) => ({ name })) }).warnings?.map(({ kind }) => kind);
  };
  assert.deepEqual(kindsWith("old", "new"), ["log-error"]);
  assert.deepEqual(kindsWith("only"), ["log-error", "frequent-error"]);
});

test("a flood of a usual error still gets its warning among many rare errors", () => {
  const rare = Array.from({ length: 30 }, (_, i) => line(5, `rare ${word(i)}`));
  const flood = Array.from({ length: 50 }, () => line(70, "response failed classification=Status code: 500"));
  const { warnings = [] } = judge([rare, flood, [line(1, "started", "INFO")]], {
    before: (recording) => recording.opened(2, 1).closed(40, 30),
  });
  assert.ok(warnings.some(({ kind }) => kind === "frequent-error"));
});

test("the most frequent logged error still gets a warning among many rare errors", () => {
  const rare = Array.from({ length: 30 }, (_, i) => line(5, `rare ${word(i)}`));
  const { warnings = [] } = judge([[...rare, ...Array.from({ length: 50 }, () => line(6, "flood"))]]);
  assert.ok(warnings.some(({ text }) => text.endsWith("flood")));
});

test("a logged error about an orphan block is routine if the block is being fetched, but not if it was rejected", () => {
  const orphan = (why: string) =>
    line(30, `Failed to enqueue block for orphan processing e=${why} block_id=HeaderId(1)`);
  const closed = line(
    31,
    "Failed to receive message. Error Custom { kind: NotConnected, error: ConnectionLost(Reset) }",
  );
  const usual = [orphan("orphan block is already in the queue"), orphan("orphan block is already being downloaded")];
  assert.equal(judge([[...usual, closed]]).figures["unusualGroups"], 0);
  assert.equal(judge([[orphan("orphan block is rejected")]]).figures["unusualGroups"], 1);
});
