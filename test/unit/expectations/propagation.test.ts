import assert from "node:assert/strict";
import test from "node:test";
import { BUILT_IN_EXPECTATIONS, EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import { foldHistory } from "../../../lib/expectations/diagnosis/fold-history.ts";
import { lookUp } from "../../../lib/expectations/diagnosis/lives.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { withRequest } from "../../../lib/plan/request.ts";
import { Sources } from "../../../lib/plan/sources.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const { liveness, propagation, thresholds } = EXPECTATIONS;
const star = planOf({ validators: 4, executors: 0 });
const NAMES = star.topology.nodes.map(({ name }) => name);
const HEARD = NAMES.filter((name) => name !== "validator-2");
const plan = { ...star, consensus: { slotMs: 1_000, k: 10, f: 0.2, tieBreak: "first-seen" as const } };
const judge = (recording: Recording) => propagation.judge(recording.evidence(), optionsOf(propagation));

interface Story {
  readonly blocks?: number;
  /** Slots from one block of the chain to the next. */
  readonly every?: number;
  /** validator-2 makes a competing block this many slots before each block of the chain. */
  readonly earlier?: number;
  /** The nodes whose logs show their proposals. */
  readonly logs?: readonly string[];
  readonly before?: (recording: Recording, height: number) => void;
}

/** Records real nodes: three take turns, propose 0.1 s into their slot, and all show the block 0.4 s later. */
function record({ blocks = 12, every = 5, earlier, logs = NAMES, before }: Story): Recording {
  const recording = new Recording(plan).boot().opened(2, 0);
  const propose = (node: string, block: string, slot: number) => {
    if (logs.includes(node))
      recording.at(slot * 1_000 + 900, "block.proposed", { node, block, at: slot * 1_000 + 100 });
  };
  for (let height = 1; height <= blocks; height++) {
    const slot = 2 + every * height;
    before?.(recording, height);
    if (earlier !== undefined) {
      recording.block(height, { slot: slot - earlier, branch: "x", parent: `b${height - 1}`, on: ["validator-2"] });
      propose("validator-2", `x${height}`, slot - earlier);
    }
    recording.block(height, { slot, on: earlier !== undefined && height % 2 === 1 ? HEARD : NAMES });
    propose(HEARD[height % 3] ?? "", `b${height}`, slot);
  }
  return recording.closed(2 + every * blocks, blocks);
}

test("the propagation check fails and names a node whose blocks nobody builds on", () => {
  const { outcome, summary, findings } = judge(record({ earlier: 3 }));
  assert.equal(outcome, "failed");
  assert.equal(
    summary,
    'only 0 of the 12 blocks of validator-2 reached the chain, and neither a tie nor a fault explains the loss of 12; .without("propagation") switches this check off',
  );
  assert.equal(
    findings[0],
    "block x1 of validator-2 in slot 4 is not in the chain: the leader of slot 7 didn't build on it",
  );
});

test("the propagation check fails a node whose proposed blocks are never seen", () => {
  const before = (recording: Recording, height: number) =>
    recording.at(5_000 * height, "block.proposed", { node: "validator-2", block: `x${height}`, at: 5_000 * height });
  assert.match(judge(record({ before })).summary, /^only 0 of the 12 blocks of validator-2 /);
});

test("the propagation check tolerates a node whose blocks lose every tie between forks, or that loses a few other blocks", () => {
  for (const story of [
    { earlier: 0, blocks: 100 },
    { earlier: 1, blocks: 100 },
    { earlier: 3, blocks: 6 },
  ]) {
    assert.equal(judge(record(story)).outcome, "passed", JSON.stringify(story));
  }
});

test("a loss above a limit that the user wrote is inconclusive while it may be chance", () => {
  const evidence = record({ earlier: 3, blocks: 6 }).evidence();
  const { outcome, summary } = propagation.judge(evidence, optionsOf(propagation, { maxLostPercent: 20 }));
  assert.equal(outcome, "inconclusive");
  assert.match(summary, /^validator-2 lost 6 of 6 blocks, and at most 20 % are allowed; about 10 of its blocks would/);
  assert.equal(
    propagation.judge(record({}).evidence(), optionsOf(propagation, { maxLostPercent: 20 })).outcome,
    "passed",
  );
});

test("a written limit on lost blocks is as strict if it equals the default", () => {
  const evidence = record({ earlier: 3, blocks: 6 }).evidence();
  const options = { maxLostPercent: 10 };
  const check = { kind: "propagation", name: "propagation", options, custom: false };
  const judged = (named: readonly (typeof check)[]) => {
    const plan = withRequest(
      { ...evidence.plan, expectations: [check] },
      BUILT_IN_EXPECTATIONS,
      new Sources(new Map()),
      named,
    );
    return propagation.judge({ ...evidence, plan }, optionsOf(propagation, options)).outcome;
  };
  assert.deepEqual([judged([]), judged([check])], ["passed", "inconclusive"]);
});

test("the propagation check ignores blocks that are lost soon after a restart, but counts later ones", () => {
  const before = (recording: Recording, height: number) => {
    if (height !== 1) return;
    recording.at(2_500, "node.ended", { node: "validator-2", start: 1, expected: true, why: "SIGTERM" });
    recording.at(3_000, "node.answered", { node: "validator-2", start: 2 });
  };
  assert.equal(judge(record({ earlier: 3, blocks: 18, before })).outcome, "passed");
  assert.equal(judge(record({ earlier: 3, blocks: 30, before })).outcome, "failed");
});

test("a node's short outage doesn't excuse the blocks that are lost long after it, but a long one does", () => {
  const node = "validator-2";
  const silentFor = (ms: number) => (recording: Recording, height: number) => {
    if (height === 1) recording.at(5_000, "node.reachable", { node, reachable: false, why: "timeout" });
    if (height === Math.ceil(ms / 5_000))
      recording.at(5_000 + ms, "node.reachable", { node, reachable: true, why: "" });
  };
  assert.equal(judge(record({ earlier: 3, blocks: 18, before: silentFor(1_000) })).outcome, "failed");
  assert.equal(judge(record({ earlier: 3, blocks: 18, before: silentFor(10_000) })).outcome, "passed");
});

test("a problem on the host excuses only the blocks that were lost while it lasted", () => {
  const starvedUntil = (last: number) => (recording: Recording, height: number) => {
    if (height <= last) recording.at(5_000 * height - 2_000, "machine.waits", { ms: 5_000, percent: 80 });
  };
  assert.equal(judge(record({ earlier: 3, before: starvedUntil(2) })).outcome, "failed");
  const { outcome, summary } = judge(record({ earlier: 3, before: starvedUntil(12) }));
  assert.equal(outcome, "inconclusive");
  assert.match(summary, /^the machine may have caused this: only 0 of the 12 blocks of validator-2 /);
});

test("if the logs show no block proposals, no check fails, and the summaries say what went unchecked", () => {
  const hidden = record({ earlier: 3, logs: [] });
  assert.equal(judge(hidden).outcome, "passed");
  assert.match(
    judge(hidden).summary,
    /^no node's blocks were checked, because no block's leader is known \(neither their headers/,
  );
  assert.match(
    EXPECTATIONS["no-contradiction"].judge(hidden.evidence(), {}).summary,
    /; no block was checked, because none has a known leader$/,
  );
  assert.match(
    judge(record({ logs: ["validator-0"] })).summary,
    /^all 4 blocks .*; 8 blocks of unknown leaders went unchecked/,
  );
  assert.match(judge(record({ blocks: 0 })).summary, /^no block was made in the window, so none was checked; no block/);
});

test("a block's propagation time counts from its proposal, and a threshold can limit it for one node", () => {
  const recording = new Recording(plan).boot().opened(2, 0);
  for (let height = 1; height <= 20; height++) {
    const [slot, tip] = [5 * height, `b${height}`];
    recording.block(height, { slot, on: HEARD });
    recording.at(slot * 1_000 + 800, "block.applied", {
      node: "validator-2",
      block: tip,
      parent: `b${height - 1}`,
      tip,
    });
    recording.at(slot * 1_000 + 800, "chain.view", { node: "validator-2", tip, height, slot, lib: "", libHeight: 0 });
    recording.at(slot * 1_000 + 900, "block.proposed", { node: "validator-0", block: tip, at: slot * 1_000 + 400 });
  }
  const judged = judge(recording.closed(100, 20));
  assert.deepEqual([judged.figures["arrivalP50Ms"], judged.figures["arrivalP95Ms"]], [100, 400]);
  const limit = (subject: string) =>
    thresholds.judge(
      { ...recording.evidence(), judgementOf: () => judged },
      optionsOf(thresholds, { limits: [{ subject, op: "<", limitMs: 300 }] }),
    );
  assert.equal(limit("propagation.arrivalP95Ms on validator-1").outcome, "passed");
  assert.equal(limit("propagation.arrivalP90Ms on validator-2").outcome, "failed");
  assert.match(
    limit("propagation.arrivalP95Ms").findings.join("\n"),
    /400ms for the block of slot 5 from validator-0 to validator-2/,
  );
});

test("reorganisations are counted by depth", () => {
  const recording = new Recording(plan).boot().opened(2, 0);
  let [height, slot] = [1, 2];
  recording.block(height, { slot });
  for (const depth of [1, 1, 2, 4]) {
    for (let up = 1; up <= depth; up++) {
      const parent = up === 1 ? `b${height}` : `x${height + up - 1}`;
      recording.block(height + up, { slot: ++slot, branch: "x", parent, on: ["validator-2"] });
    }
    for (let up = 0; up <= depth; up++) recording.block(++height, { slot: ++slot, on: up === depth ? NAMES : HEARD });
  }
  const { reorgsDepth1, reorgsDepth2, reorgsDeeper, deepestReorg } = judge(recording.closed(slot, height)).figures;
  assert.deepEqual([reorgsDepth1, reorgsDepth2, reorgsDeeper, deepestReorg], [2, 1, 1, 4]);
});

test("the why command names the leader that a log shows, and counts a node's blocks", () => {
  const history = foldHistory(record({ earlier: 3 }).evidence());
  assert.match(
    lookUp("slot 4", history)[0]?.fate ?? "",
    /by validator-2\).* lost to block b1 \(slot 7, by validator-1\)/,
  );
  assert.match(lookUp("validator-2", history)[0]?.fate ?? "", /; the chain has 0 of its 12 blocks$/);
});

test("two proposals by one node for one slot are a contradiction, but one block proposed by two nodes is not", () => {
  const twice = record({ earlier: 0 });
  const check = () => EXPECTATIONS["no-contradiction"].judge(twice.evidence(), {});
  twice.at(70_000, "block.proposed", { node: "validator-0", block: "b1" });
  assert.equal(check().outcome, "passed");
  twice
    .block(13, { slot: 62, branch: "y", parent: "b11" })
    .at(70_000, "block.proposed", { node: "validator-2", block: "y13" });
  assert.match(check().summary, /^validator-2 signed two blocks for one slot/);
});

test("the liveness check distinguishes slots that nodes skipped from blocks that were lost", () => {
  const summary = (story: Story) => liveness.judge(record(story).evidence(), optionsOf(liveness)).summary;
  assert.doesNotMatch(summary({ blocks: 100 }), /unusually/);
  assert.match(
    summary({ blocks: 85, every: 7 }),
    /below the 119 expected blocks: the nodes made 85 proposals where their stakes promise 129, so they probably skip slots, and 0 of/,
  );
  assert.match(
    summary({ blocks: 85, every: 7, earlier: 3 }),
    /promise 129, and 85 of the 170 slots with a proposal have/,
  );
  assert.doesNotMatch(summary({ blocks: 85, every: 7, logs: ["validator-0"] }), /proposals/);
});

test("a node whose blocks reach nobody is a known bug only after a quick restart, and if it logs having no peers", () => {
  const node = "validator-2";
  const judged = (downMs: number, usual: string, failOnKnownFaults?: true) => {
    const before = (recording: Recording, height: number) => {
      if (height === 1) recording.at(2_500, "node.ended", { node, start: 1, expected: true, why: "as asked" });
      if (height !== Math.ceil(downMs / 5_000)) return;
      recording.at(2_500 + downMs, "node.started", { node, start: 2, handle: "pid 1", by: "fault" });
      recording.at(2_600 + downMs, "node.answered", { node, start: 2 });
    };
    const groups = [{ module: "", template: "", message: "", at: 9_000, counts: { [node]: 40 }, usual }];
    const recording = record({ earlier: 3, blocks: 50, before });
    const evidence = recording.at(300_000, "log.read", { logs: 4, lines: 40, errors: 40, groups, cut: [] }).evidence();
    const strict = { ...plan, ...(failOnKnownFaults && { failOnKnownFaults }) };
    const { outcome, known } = propagation.judge(
      { ...evidence, plan: strict, knownFaults: LOGOS_KNOWN_FAULTS },
      optionsOf(propagation),
    );
    return [outcome, known?.[0]?.id];
  };
  assert.deepEqual(judged(1_000, "no peers"), ["passed", "unheard-after-restart"]);
  assert.deepEqual(judged(1_000, "no peers", true), ["failed", "unheard-after-restart"]);
  assert.deepEqual(judged(1_000, "broken stream"), ["failed", undefined]);
  assert.deepEqual(judged(16_000, "no peers"), ["failed", undefined]);
});

test("blocks lost after a quick restart are reported, and are a known bug only if gossip never carried them", () => {
  const node = "validator-2";
  const judged = (wasGossiped: boolean) => {
    const recording = new Recording(plan).boot().opened(2, 0);
    recording.at(2_500, "node.ended", { node, start: 1, expected: true, why: "as asked" });
    recording.at(3_500, "node.started", { node, start: 2, handle: "pid 1", by: "fault" });
    recording.at(3_600, "node.answered", { node, start: 2 });
    const propose = (by: string, block: string, slot: number) =>
      recording.at(slot * 1_000 + 900, "block.proposed", { node: by, block, at: slot * 1_000 + 100 });
    // The node's first 80 blocks get into the chain, so its total hides the loss of the last 22.
    for (let height = 1; height <= 102; height++) {
      const slot = 2 + 5 * height;
      const isOwn = height <= 80;
      if (!isOwn) propose(node, `x${height}`, slot - 3);
      recording.block(height, { slot, on: isOwn && !wasGossiped && height % 40 > 0 ? [node] : NAMES });
      propose(isOwn ? node : "validator-0", `b${height}`, slot);
    }
    const groups = [{ module: "", template: "", message: "", at: 9_000, counts: { [node]: 40 }, usual: "no peers" }];
    recording.closed(512, 102).at(600_000, "log.read", { logs: 4, lines: 40, errors: 40, groups, cut: [] });
    const evidence = { ...recording.evidence(), knownFaults: LOGOS_KNOWN_FAULTS };
    const { outcome, known } = propagation.judge(evidence, optionsOf(propagation));
    return [outcome, known?.[0]?.id];
  };
  assert.deepEqual(judged(true), ["failed", undefined]);
  assert.deepEqual(judged(false), ["passed", "unheard-after-restart"]);
});

test("a node's lost blocks count as the known gossip bug only if all its peers restarted quickly and their blocks reach it late", () => {
  const node = "validator-2";
  const judged = (peer: string, downMs: number, hearsUntilHeight: number, joinsAt?: number) => {
    const recording = new Recording(plan).boot().opened(2, 0);
    recording.at(2_500, "node.ended", { node: peer, start: 1, expected: true, why: "as asked" });
    recording.at(2_500 + downMs, "node.started", { node: peer, start: 2, handle: "pid 1", by: "fault" });
    recording.at(2_600 + downMs, "node.answered", { node: peer, start: 2 });
    if (joinsAt) recording.at(joinsAt, "node.started", { node, start: 1, handle: "pid 2", by: "fault" });
    const propose = (by: string, block: string, slot: number) =>
      recording.at(slot * 1_000 + 900, "block.proposed", { node: by, block, at: slot * 1_000 + 100 });
    for (let height = 1; height <= 50; height++) {
      const slot = 20 + 5 * height;
      propose(node, `x${height}`, slot - 3);
      recording.block(height, { slot, on: height <= hearsUntilHeight || height % 5 === 0 ? NAMES : HEARD });
      propose("validator-1", `b${height}`, slot);
    }
    const evidence = { ...recording.closed(270, 50).evidence(), knownFaults: LOGOS_KNOWN_FAULTS };
    const { outcome, known } = propagation.judge(evidence, optionsOf(propagation));
    return [outcome, known?.[0]?.id];
  };
  // The hub of the star is the only peer.
  assert.deepEqual(judged("validator-0", 1_000, 0), ["passed", "deaf-after-peers-restart"]);
  assert.deepEqual(judged("validator-0", 1_000, 50), ["failed", undefined]);
  assert.deepEqual(judged("validator-0", 1_000, 6), ["failed", undefined], "it heard them after the restart");
  assert.deepEqual(judged("validator-0", 1_000, 0, 9_000), ["failed", undefined], "it joined after the restart");
  assert.deepEqual(judged("validator-0", 16_000, 0), ["failed", undefined]);
  assert.deepEqual(judged("validator-3", 1_000, 0), ["failed", undefined]);
});
