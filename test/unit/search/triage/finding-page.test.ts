import assert from "node:assert/strict";
import { test } from "node:test";
import { foldHistory } from "../../../../lib/expectations/diagnosis/fold-history.ts";
import { scenario } from "../../../../lib/index.ts";
import type { Violation } from "../../../../lib/model/verdict.ts";
import { faultsOf } from "../../../../lib/search/generate/document.ts";
import type { Need } from "../../../../lib/search/shrink/experiments.ts";
import { withPlannedRestart } from "../../../../lib/search/shrink/planned-restart.ts";
import type { Failure, Trace } from "../../../../lib/search/triage/failure.ts";
import { type FindingFacts, findingPage } from "../../../../lib/search/triage/finding-page.ts";
import { harmOf } from "../../../../lib/search/triage/harm.ts";
import { type Logs, lastWords, logClues } from "../../../../lib/search/triage/log-clues.ts";
import { isUnedited } from "../../../../lib/search/triage/markdown.ts";
import { storyOf } from "../../../../lib/search/triage/story.ts";
import { caused, type Script } from "../../../support/failures.ts";
import { Recording } from "../../../support/recording.ts";
import { plannerOf } from "../support.ts";

const written = scenario("three")
  .topologyWith((t) => t.validators(3))
  .build();
const planner = plannerOf(written);
const { plan } = planner.resolve(written.document);
const node = "validator-1";

function failure(expectation: string, trace: Script = {}, summary = ""): Failure {
  return { expectation, finding: "", summary, ...caused({ bug: expectation, role: "proof", node, ...trace }) };
}

function pageOf(more: Partial<FindingFacts>): string {
  const shrunk = { isSmallest: true, own: { failed: 1, runs: 1 }, overSeeds: { failed: 4, runs: 9 }, needs: [] };
  const lists = { symptoms: [], linked: [], steps: [], expected: [], requests: [], otherRuns: [] };
  const texts = { title: "t", build: "b", source: "// s", file: "f", command: "c", folder: null };
  return findingPage({ ...lists, ...texts, shrunk, harm: "rule", failure: failure("ledger"), ...more });
}

test("a finding's page escapes text from nodes, and shows whether the user has edited it", () => {
  const page = pageOf({
    title: "`x` <b> [a](b) @all\n# more",
    failure: failure("ledger", { logLines: ["```", "# no heading"] }),
  });
  assert.equal(page.split("\n")[0], "# \\`x\\` \\<b\\> \\[a\\](b) `@all` \\# more");
  assert.ok(page.includes("````text\n```\n# no heading\n````"));
  assert.match(page, /4 of 9 runs with other seeds/);
  assert.deepEqual([page, `${page}my notes\n`, page.replace("Actual", "Seen"), ""].map(isUnedited), [
    true,
    false,
    false,
    false,
  ]);
});

test("a finding's page asks for a private report only if the evidence shows that a stranger could stop nodes or make money", () => {
  const sent: Need[] = [{ type: "traffic", text: "", runs: 3 }];
  const crash = failure("no-unexpected-exit", { role: "crash" });
  const harms = [
    harmOf([failure("ledger", { rule: "spent-twice" })], [], true),
    harmOf([crash], sent, false),
    harmOf([failure("log-errors"), failure("keep-up", { role: "symptom", rule: "chain-stalled" })], sent, false),
    harmOf([crash], sent, true),
    harmOf([crash], [], false),
    harmOf([failure("ledger", { rule: "wrong-status" })], sent, false),
  ];
  assert.deepEqual(harms, ["money", "attack", "attack", "crash", "crash", "rule"]);
  assert.deepEqual(
    harms.map((harm) => pageOf({ harm }).includes("private report")),
    [true, true, true, false, false, false],
  );
  assert.match(pageOf({ harm: "crash", shrunk: null }), /Shrink the scenario before you publish this page/);
});

function storyAt(atMs: number, { events }: Recording, violation?: Violation) {
  return storyOf({ role: "proof", node, atMs }, violation, events, foldHistory({ plan, events, occupancy: () => 0.9 }));
}

test("a full disk counts as a finding's trigger even if the node doesn't restart", () => {
  const run = new Recording(plan)
    .boot()
    .opened(1, 0)
    .at(3_000, "fault.planned", { fault: "chaos 1", kind: "disk-full", target: node, at: 19_000 })
    .at(19_000, "fault.started", { fault: "chaos 1", kind: "disk-full", target: node, targets: [node] })
    .at(19_100, "fault.effective", { fault: "chaos 1", seen: "" })
    .at(42_000, "fault.ended", { fault: "chaos 1" });
  assert.deepEqual(storyAt(24_000, run).triggers, [{ name: "writes to a full disk", of: "node" }]);
});

test("a finding's triggers list a start with an empty disk only once after a wipe, and omit the restart after a full disk", () => {
  const run = new Recording(plan).boot().opened(1, 0);
  for (const [i, kind] of ["wipe", "disk-full"].entries()) {
    const [fault, at] = [`chaos ${i + 1}`, 10_000 * (i + 1)];
    run
      .at(at, "fault.planned", { fault, kind, target: node, at })
      .at(at, "fault.started", { fault, kind, target: node, targets: [node] })
      .at(at + 100, "fault.effective", { fault, seen: "" })
      .at(at + 5_000, "node.started", { node, start: i + 2, handle: "", by: "fault" })
      .at(at + 5_100, "fault.ended", { fault });
  }
  const { triggers, timeline } = storyAt(26_000, run.closed(30, 0));
  assert.deepEqual(
    triggers.map(({ name }) => name),
    ["a start with an empty disk", "writes to a full disk"],
  );
  assert.equal(timeline.filter(({ text }) => text.includes("empty disk")).length, 1);
});

test("a finding's page says from which moment the times of its steps count", () => {
  const story = { triggers: [], timeline: [{ t: 19_000, text: "fault" }], isAfterRestart: false };
  const page = pageOf({ failure: failure("ledger", { story, began: "noon", driveAtMs: 14_000 }) });
  assert.match(page, /start of the run, at `noon`\. The steps' times count from 14s\./);
});

test("a restart caused by a known panic counts as a finding's trigger, and the saved scenario reproduces it with a kill fault", () => {
  const asked = { route: "POST /a", field: "", oddity: "zero", request: "POST /a", status: null, said: "" };
  const end = { start: 1, expected: true, allowed: true, why: "exit code 1", panics: [{ message: "zero" }] };
  const story = storyAt(
    115_000,
    new Recording(plan)
      .boot()
      .opened(1, 0)
      .at(100_100, "request.answered", { node, ...asked, sentAt: 100_000, isUpAfter: false })
      .at(100_200, "node.ended", { node, ...end, allowed: true })
      .at(112_200, "node.started", { node, start: 2, handle: "", by: "fault" }),
  );
  assert.deepEqual(story.triggers, [{ name: "a restart", of: "node" }]);
  const planned = withPlannedRestart(written.document, failure("ledger", { story }), planner);
  assert.deepEqual(
    faultsOf(planned).map((fault) => [fault.kind, fault.targets, "forMs" in fault && fault.forMs]),
    [["kill", [node], 12_000]],
  );
});

/**
 * Returns the logs of some nodes.
 * @param lines for each node, the time in seconds and the text of each line
 */
function logsOf(...lines: (readonly (readonly [number, string])[])[]): Logs {
  const nodes = lines.map((_, i) => `validator-${i}`);
  return {
    nodes,
    linesOf: (name) =>
      (lines[nodes.indexOf(name)] ?? []).map(([s, text]) => `${new Date(1_000 * s).toISOString()} ${text}`),
    startedAt: 0,
    openedAt: 10_000,
    closedAt: 900_000,
    usualErrors: [{ name: "dial", pattern: /^dial failed/ }],
  };
}

test("a finding quotes the lines in which a node differs from its healthy peers, however early, but not routine lines", () => {
  const routine = [
    [1, "INFO chain: recovered height=0"],
    [2, "INFO leader: starting proposals"],
    [3, "WARN time: no NTP server"],
    [590, "WARN time: no NTP server"],
  ] as const;
  const own = [
    ...routine.slice(0, 3),
    [4, "ERROR leader: service 7 timed out"],
    [50, "INFO chain: recovered height=3"],
    [595, "ERROR net: dial failed"],
  ] as const;
  const logs = logsOf(routine, own, [...routine, [591, "ERROR sync: message too large"]]);
  const clues = logClues(logs, { node, healthy: ["validator-0", "validator-2"], until: 600_000, restartedAt: 49_000 });
  assert.deepEqual(
    Object.entries(clues).map(([name, quotes]) => [name, quotes.map(({ text }: { text: string }) => text)]),
    [
      ["own", ["ERROR leader: service 7 timed out"]],
      ["missing", ["INFO leader: starting proposals"]],
      ["changed", ["INFO chain: recovered height=3"]],
      ["others", ["ERROR sync: message too large"]],
    ],
  );
});

test("a backtrace has the node's own frames, from a field of the panic's line or from Rust's report", () => {
  const frames = [
    "   0: node::panic::log_and_exit_hook",
    "   1: core::panicking::panic_bounds_check",
    "             at /rustc/library/core/src/panicking.rs:280:5",
    "   2: <ledger::Config as ledger::Operation>::verify",
    "             at ./ledger/src/config.rs:88:20",
    "   3: <unknown>",
    "   4: leader::propose_block::{{closure}}",
  ];
  const field = `ERROR node: A panic occurred panic_payload="x" panic_backtrace=${JSON.stringify(frames.join("\n"))}`;
  const report = ["thread 'main' panicked at a.rs:1:2:", "x", "stack backtrace:", ...frames];
  for (const logs of [logsOf([[1, field]]), { ...logsOf([]), linesOf: () => report }]) {
    assert.deepEqual(lastWords(logs, "validator-0", 2_000, true).backtrace, [
      "<ledger::Config as ledger::Operation>::verify at ./ledger/src/config.rs:88:20",
      "leader::propose_block::{{closure}}",
    ]);
  }
});

test("an invalid transaction in a block is rated as a way to make money, unless it is only malformed", () => {
  const harms = ["overspend", "zero-output"].map((flaw) =>
    harmOf([failure("operations", { rule: "wrong-included", flaw })], [], false),
  );
  assert.deepEqual(harms, ["money", "rule"]);
});

test("if the chain stalls when a long outage of all nodes begins, the finding names the nodes' restart as its trigger", () => {
  const targets = plan.topology.nodes.map(({ name }) => name);
  const fault = { fault: "chaos 1", kind: "kill", target: targets.join(", ") };
  const run = new Recording(plan)
    .boot()
    .opened(1, 0)
    .at(3_000, "fault.planned", { ...fault, at: 61_000 })
    .at(61_000, "fault.started", { ...fault, targets })
    .at(61_100, "fault.effective", { fault: "chaos 1", seen: "" });
  for (const name of targets) run.at(120_000, "node.started", { node: name, start: 2, handle: "", by: "fault" });
  const { events } = run.at(120_100, "fault.ended", { fault: "chaos 1" });
  const history = foldHistory({ plan, events, occupancy: () => 0.9 });
  const { triggers } = storyOf({ role: "symptom", atMs: 60_000 }, undefined, events, history);
  assert.deepEqual(triggers, [{ name: "a restart", of: "node" }]);
});

test("a finding's page recommends private disclosure if traffic alone causes a fork", () => {
  const harmWith = (hasFaults: boolean) =>
    harmOf([failure("agreement")], [{ type: "traffic", text: "", runs: 2 }], hasFaults);
  assert.deepEqual([harmWith(false), harmWith(true)], ["attack", "fork"]);
});

test("a finding's page warns that traffic alone may cause a fork or a standstill, until a fault is shown to be necessary", () => {
  const rate = { failed: 2, runs: 2 };
  const warns = (harm: FindingFacts["harm"], ...needs: Need[]) =>
    pageOf({ harm, shrunk: { isSmallest: false, own: rate, overSeeds: rate, needs } }).includes("traffic alone");
  assert.deepEqual(
    [warns("fork"), warns("standstill"), warns("standstill", { type: "fault", text: "", runs: 3 })],
    [true, true, false],
  );
});

test("a finding's page leaves out a scenario that is too long for an issue tracker", () => {
  const page = pageOf({ source: "// a request\n".repeat(7_000) });
  assert.ok(page.length < 65_536 && page.includes("so attach"));
});

test("the page of a simulated finding says from which moment the times of its steps count", () => {
  const story = { timeline: [{ t: 38_200, text: "fault" }] } as unknown as Trace["story"];
  const page = pageOf({ failure: failure("ledger", { ...(story && { story }), driveAtMs: 3_200 }) });
  assert.match(page, /Times count from the start of the run\. The steps' times count from 3\.2s\./);
});
