import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { logs } from "../../../lib/expectations/logs.ts";
import { logLines } from "../../../lib/host/run-folder/log-lines.ts";
import { panicsIn } from "../../../lib/model/logs/log-text.ts";
import type { RunContext } from "../../../lib/model/run-context.ts";
import { cutLog } from "../../../lib/runner/guardian/log-watch.ts";
import { componentOf, optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 2, executors: 0 });
const rules = [
  { pattern: "panic", flags: "i", must: false, nodes: null },
  { pattern: "Online", flags: "", must: true, nodes: ["validator-0"] },
];
const component = componentOf("logs", { rules });

function judge(panics: number, online: number, lines = 100) {
  const recording = new Recording(plan).boot();
  const first = panics > 0 ? [{ line: 7, text: "thread PANICked" }] : [];
  recording.at(9_000, "log.searched", { node: "validator-0", rule: 0, lines, matches: 0, first: [] });
  recording.at(9_000, "log.searched", { node: "validator-1", rule: 0, lines: 100, matches: panics, first });
  recording.at(9_000, "log.searched", { node: "validator-0", rule: 1, lines, matches: online, first: [] });
  return logs.judge(recording.evidence(), optionsOf(logs, component.options));
}

test("the logs check passes when logs match all rules", () => {
  assert.equal(judge(0, 1).outcome, "passed");
});

test("the logs check names the node with a forbidden line, and quotes the line", () => {
  const judgement = judge(2, 1);
  assert.equal(judgement.outcome, "failed");
  assert.equal(judgement.summary, "the log of validator-1 matches /panic/i");
  assert.deepEqual(judgement.findings, ["validator-1, line 7: thread PANICked"]);
});

test("the logs check names the node whose log lacks a required line", () => {
  assert.equal(judge(0, 0).summary, "the log of validator-0 never matches /Online/");
});

test("the logs check is inconclusive when a log was not read", () => {
  assert.match(judge(0, 0, 0).summary, /the log of validator-0 is empty or could not be read/);
  assert.equal(
    logs.judge(new Recording(plan).boot().evidence(), optionsOf(logs, component.options)).outcome,
    "inconclusive",
  );
});

test("the logs check refuses rules for nodes that don't exist", () => {
  const other = componentOf("logs", { rules: [{ pattern: "x", flags: "", must: true, nodes: ["validator-7"] }] });
  assert.match(
    logs.planning?.object?.(optionsOf(logs, other.options), plan, {} as never)[0]?.message ?? "",
    /logs of validator-7 can't be read/,
  );
});

test("long log files are read line by line, even without a final newline", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-log-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const lines = Array.from({ length: 30_000 }, (_, i) => `line ${i} ${"ä".repeat(i % 40)}`);
  writeFileSync(join(folder, "a.log"), lines.join("\n"));
  assert.deepEqual([...logLines(join(folder, "a.log"))], lines);
  assert.deepEqual([...logLines(join(folder, "none.log"))], []);
});

test("the logs check is inconclusive when the guardian has removed a log's oldest lines", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-log-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "node.log");
  // The guardian pads its note to the end of a line, so these lines are much longer than the note.
  writeFileSync(path, `Online, then a panic\n${`${"x".repeat(999)}\n`.repeat(3_000)}`);
  assert.ok(await cutLog(path, 2 * 2 ** 20));

  const recording = new Recording(plan).boot();
  const events = { emit: recording.at.bind(recording, 9_000) };
  const context = { plan, events, cluster: { log: () => logLines(path) } } as unknown as RunContext;
  const options = optionsOf(logs, component.options);
  logs.observing?.readLogs?.(context, options);
  const { outcome, summary } = logs.judge(recording.evidence(), options);
  assert.equal(outcome, "inconclusive");
  assert.match(summary, /^the oldest lines of the log of .* are gone/);
});

test("the logs check matches and quotes lines without their colour codes and CR", async () => {
  const recording = new Recording(plan).boot();
  const lines = ["\u001b[31mERROR\u001b[0m \u001b[2mnode\u001b[0m: no disk\r", "\u001b[32m INFO\u001b[0m Online\r"];
  const events = { emit: recording.at.bind(recording, 9_000) };
  const context = { plan, events, cluster: { log: () => lines } } as unknown as RunContext;
  const options = optionsOf(logs, {
    rules: [
      { pattern: "^ERROR node", flags: "", must: false, nodes: ["validator-1"] },
      { pattern: "INFO Online$", flags: "", must: true, nodes: null },
    ],
  });
  logs.observing?.readLogs?.(context, options);
  assert.deepEqual(logs.judge(recording.evidence(), options).findings, ["validator-1, line 1: ERROR node: no disk"]);
});

test("the logs check finds a line that overwrites a progress bar", async () => {
  const recording = new Recording(plan).boot();
  const events = { emit: recording.at.bind(recording, 9_000) };
  const log = () => ["syncing 40 %\r\u001b[2KERROR\u001b(B store\r"];
  const options = optionsOf(logs, { rules: [{ pattern: "^ERROR store$", flags: "", must: false, nodes: null }] });
  logs.observing?.readLogs?.({ plan, events, cluster: { log } } as unknown as RunContext, options);
  assert.equal(logs.judge(recording.evidence(), options).findings[0], "validator-0, line 1: ERROR store");
});

test("a panic that a node prints both as an event and as a plain line counts once, in either order", () => {
  const event =
    '2027-01-08T12:39:00Z ERROR node: A panic occurred panic_payload="no key" panic_location="src/a.rs:5:2"';
  const plain = "A panic occurred: no key at src/a.rs:5:2";
  const found = (...log: string[]) => [...panicsIn(log)].map(({ message, location }) => `${location} ${message}`);
  const once = ["src/a.rs:5:2 no key"];
  assert.deepEqual([found(plain), found(event, plain), found(plain, event)], [once, once, once]);
  assert.equal(found(event, plain, event, plain).length, 2);
});
