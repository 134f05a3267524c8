import assert from "node:assert/strict";
import test from "node:test";
import { noUnexpectedExit } from "../../../lib/expectations/no-unexpected-exit.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 2, executors: 0 });
const judge = (recording: Recording) => noUnexpectedExit.judge(recording.evidence(), optionsOf(noUnexpectedExit));

test("the no-unexpected-exit check passes when every node exit was caused by the runner", () => {
  const recording = new Recording(plan).boot();
  recording.at(9_000, "node.ended", { node: "validator-1", start: 1, expected: true, why: "SIGTERM, as asked" });
  assert.equal(judge(recording).outcome, "passed");
});

test("the no-unexpected-exit check fails on an unexpected exit, and names the node, time and cause", () => {
  const recording = new Recording(plan).boot();
  recording.at(9_000, "node.ended", { node: "validator-1", start: 1, expected: false, why: "SIGSEGV, not by us" });
  const judgement = judge(recording);
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /^validator-1 ended unexpectedly/);
  assert.deepEqual(judgement.findings, ["validator-1, start 1, ended at 9s: SIGSEGV, not by us"]);
});

test("the no-unexpected-exit check is inconclusive when no node was started", () => {
  assert.equal(judge(new Recording(plan)).outcome, "inconclusive");
});

const node = "validator-1";
const opened = () => new Recording(plan).boot().opened(2, 1);
const silent = (recording: Recording, t: number) =>
  recording.at(t, "node.reachable", { node, reachable: false, why: "no answer in 2s" });
const answers = (recording: Recording, t: number) =>
  recording.at(t, "node.reachable", { node, reachable: true, why: "answers" });

test("the no-unexpected-exit check fails on a node that is unresponsive for long, even if it answers again", () => {
  const judgement = judge(answers(silent(opened(), 20_000), 113_000).closed(90, 1));
  assert.equal(judgement.outcome, "failed");
  assert.equal(
    judgement.summary,
    "validator-1 stopped answering without a fault, for 93s; at most 30s allowed; --set expectations.no-unexpected-exit.options.maxSilenceMs=null allows any silence",
  );
  assert.deepEqual(judgement.findings, ["validator-1 stopped answering at 20s, for 93s: no answer in 2s"]);
  assert.match(judge(silent(opened(), 20_000).closed(90, 1)).findings[0] ?? "", /at 20s, for good/);
  assert.equal(judge(answers(silent(opened(), 20_000), 49_000).closed(90, 1)).outcome, "passed");
});

test("the no-unexpected-exit check accepts unresponsiveness that begins during a pause or a restart", () => {
  const paused = silent(opened().at(18_000, "node.paused", { node, paused: true }), 20_000);
  paused.at(30_000, "node.paused", { node, paused: false });
  assert.equal(judge(answers(paused, 90_000).closed(90, 1)).outcome, "passed");
  const restarted = opened()
    .at(18_000, "node.ended", { node, start: 1, expected: true, why: "SIGTERM, as asked" })
    .at(19_000, "node.started", { node, start: 2, handle: "pid 2", by: "fault" });
  silent(restarted, 19_100).at(90_000, "node.answered", { node, start: 2 });
  assert.equal(judge(answers(restarted, 90_000).closed(90, 1)).outcome, "passed");
});

test("a later fault doesn't excuse a node that had already hung", () => {
  const hung = silent(opened(), 20_000).at(80_000, "node.ended", { node, start: 1, expected: true, why: "as asked" });
  assert.equal(judge(hung.closed(90, 1)).outcome, "failed");
});

test("a node that hangs in a requested stop is left to clean-stop, unless it had hung before the request", () => {
  const killed = (silentAt: number) =>
    silent(opened(), silentAt)
      .at(90_000, "node.stopped", {
        node,
        start: 1,
        asked: "SIGINT",
        ms: 31_000,
        outcome: "killed",
        code: null,
        signal: "SIGKILL",
      })
      .at(90_000, "node.ended", { node, start: 1, expected: true, why: "as asked" });
  assert.deepEqual(
    [59_100, 45_000, 20_000].map((at) => judge(killed(at).closed(90, 1)).outcome),
    ["passed", "failed", "failed"],
  );
});

test("a problem on the host makes an unresponsive node inconclusive, but doesn't excuse an exit", () => {
  const stalled = () => silent(opened(), 20_000).at(70_000, "machine.stalled", { ms: 50_000, asleep: false });
  const judgement = judge(answers(stalled(), 70_100).closed(90, 1));
  assert.equal(judgement.outcome, "inconclusive");
  assert.match(judgement.summary, /^the machine may have caused this: validator-1 stopped answering/);
  const crashed = stalled().at(80_000, "node.ended", { node, start: 1, expected: false, why: "SIGSEGV, not by us" });
  assert.equal(judge(crashed.closed(90, 1)).outcome, "failed");
});

test("a problem on the host doesn't excuse a node that stays unresponsive beyond the limit afterwards", () => {
  const judged = (ms: number) =>
    judge(answers(silent(opened(), 20_000).at(100_000, "machine.waits", { ms, percent: 80 }), 110_000).closed(90, 1));
  assert.equal(judged(70_000).outcome, "inconclusive");
  assert.equal(judged(10_000).outcome, "failed");
});
