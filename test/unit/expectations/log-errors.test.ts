import assert from "node:assert/strict";
import test from "node:test";
import { logErrors } from "../../../lib/expectations/log-errors.ts";
import type { KnownFault } from "../../../lib/model/known-fault.ts";
import { cutNote } from "../../../lib/model/log-limit.ts";
import type { RunContext } from "../../../lib/model/run-context.ts";
import { LOGOS_USUAL_ERRORS } from "../../../lib/nodes/logos/usual-errors.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 3, executors: 0 });
const START = Date.parse("2026-01-01T00:00:00Z");

const line = (second: number, text: string, level = "ERROR") =>
  `${new Date(START + 1_000 * second).toISOString()} \u001b[31m${level}\u001b[0m chain::service: ${text}`;
const panic = (second: number) =>
  line(second, 'A panic occurred panic_payload="no key 7" panic_location="src/lib.rs:9:14"');

interface Setting {
  readonly before?: (recording: Recording) => unknown;
  readonly failOnUnusual?: boolean;
  readonly isAttached?: boolean;
  readonly knownFaults?: readonly KnownFault[];
}

/** Judges the logs of the first nodes. */
async function judge(logs: readonly (readonly string[])[], setting: Setting = {}) {
  const { before, failOnUnusual, isAttached, knownFaults = [] } = setting;
  const recording = new Recording(plan).boot();
  before?.(recording);
  const context = {
    plan,
    wallAtStart: START,
    nodeKind: { usualErrors: LOGOS_USUAL_ERRORS },
    events: { emit: recording.at.bind(recording, 90_000) },
    cluster: { log: (name: string) => logs[Number(name.at(-1))] ?? [], ...(!isAttached && { starts: {} }) },
  } as unknown as RunContext;
  const options = optionsOf(logErrors, { failOnUnusual });
  await logErrors.collect?.(context, options);
  return logErrors.judge({ ...recording.evidence(), knownFaults }, options);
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

test("errors are grouped by template, rarest first, and only unusual groups are warnings", async () => {
  const { outcome, summary, findings, warnings = [] } = await judge(MIXED, { before: restart });
  assert.equal(outcome, "passed");
  assert.equal(summary, "4 errors in 3 groups, 1 usual: failed dial 1");
  assert.deepEqual(findings, [
    "1 usual error of validator-0, at 31s: Failed to connect to peer: None",
    "1 error of validator-1, at 50s: disk full",
    "2 errors of validator-0 and validator-1, first at 12s during restart of validator-2: lost block 0xcd34 [3]",
  ]);
  assert.deepEqual(
    warnings.map(({ node, fields }) => [node, fields["module"], fields["template"], fields["fault"]]),
    [
      ["validator-1", "chain::service", "disk full", null],
      [undefined, "chain::service", "lost block # #", "restart"],
    ],
  );
});

test("an option makes unusual groups fail, unless they are known faults", async () => {
  const where = { template: "disk full" };
  const knownFaults = [{ id: "full", title: "full", expectation: "log-errors", kind: "log-error", where }];
  const { outcome, violations, known } = await judge(MIXED, { failOnUnusual: true, knownFaults });
  assert.deepEqual([outcome, violations?.length, known?.[0]?.id], ["failed", 1, "full"]);
});

test("a usual message with another cause is unusual", async () => {
  const causes = ["I/O error: sending stopped by peer: error 0", "message too large"];
  const { warnings } = await judge([causes.map((cause) => line(5, `Sending response failed: Peer 12D3: ${cause}`))]);
  assert.equal(warnings?.length, 1);
  assert.match(warnings[0]?.text ?? "", /too large/);
});

test("a panic fails the run in each of its forms, however long the node lives on", async () => {
  const rest = new Array<string>(300).fill(line(60, "on", "INFO"));
  const { outcome, summary, findings } = await judge([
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

test("a line that only quotes a panic is no panic", async () => {
  const quote = 'inscribed "A panic occurred panic_payload="x""';
  assert.equal((await judge([[line(5, quote, "INFO"), line(6, quote)]])).outcome, "passed");
});

test("a panic is excused only in the start that a step expected to fail", async () => {
  const before = (recording: Recording) =>
    recording.at(8_000, "node.ended", { node: "validator-0", start: 1, expected: true, why: "", allowed: true });
  assert.equal((await judge([[panic(7)]], { before })).outcome, "passed");
  assert.equal((await judge([[panic(30)]], { before })).outcome, "failed");
  assert.equal((await judge([[panic(7), panic(30)]], { before })).outcome, "failed");
  assert.equal((await judge([[], [panic(7)]], { before })).outcome, "failed");
});

test("a full disk excuses the panic that it causes, but no earlier one", async () => {
  const before = (recording: Recording) =>
    recording
      .at(6_500, "node.disk", { node: "validator-0", condition: "full" })
      .at(8_000, "node.ended", { node: "validator-0", start: 1, expected: true, why: "", allowed: true });
  assert.equal((await judge([[panic(7)]], { before })).outcome, "passed");
  assert.equal((await judge([[panic(6)]], { before })).outcome, "failed");
  assert.equal((await judge([[panic(6), panic(7)]], { before })).outcome, "failed");
});

test("an attached run ignores what was logged before it began", async () => {
  const old = [panic(-60), "thread 'main' panicked at src/a.rs:1:2:", "overflow", line(-50, "disk full")];
  const { summary } = await judge([[...old, line(1, "on", "INFO")]], { isAttached: true });
  assert.equal(summary, "no error in 5 lines of 1 log");
});

test("missing logs are not judged, and a cut log is named", async () => {
  assert.equal(logErrors.judge(new Recording(plan).boot().evidence(), optionsOf(logErrors)).notJudged, true);
  assert.equal((await judge([])).notJudged, true);
  assert.match((await judge([[cutNote()]])).summary, /the oldest lines of validator-0 are gone/);
});

test("a log in which every error differs gives a bounded result that keeps the rarest", async () => {
  const word = (n: number) => String(n).replaceAll(/\d/g, (digit) => "ghijklmnop"[Number(digit)] ?? "");
  const noise = Array.from({ length: 600 }, (_, i) => line(5, `no ${word(i >> 1)}`));
  const { summary, warnings = [] } = await judge([[...noise, line(80, "disk full")]]);
  assert.equal(summary, "601 errors in more than 100 groups");
  assert.equal(warnings.length, 20);
  assert.match(warnings[0]?.text ?? "", /disk full/);
});
