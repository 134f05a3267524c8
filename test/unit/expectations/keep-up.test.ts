import assert from "node:assert/strict";
import test from "node:test";
import { keepUp } from "../../../lib/expectations/keep-up.ts";
import { foldStakeAlive } from "../../../lib/model/evidence/folds/reach.ts";
import { findWindow } from "../../../lib/model/evidence/folds/window.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

/** A star of three nodes with validator-0 as its hub. */
const plan = planOf({ validators: 3, executors: 0 });
const node = "validator-1";
const LAST = 150;
const judge = (recording: Recording) => keepUp.judge(recording.evidence(), optionsOf(keepUp));

interface Story {
  /** Returns the height that the node has when the others have this one. */
  readonly has: (height: number) => number;
  /** Records more events before the block of this height. */
  readonly before?: Readonly<Record<number, (recording: Recording, t: number) => unknown>>;
  /** Slots from one block to the next. */
  readonly every?: number;
}

function record({ has, before = {}, every = 1 }: Story): Recording {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  for (let height = 2; height <= LAST; height++) {
    const slot = height * every;
    before[height]?.(recording, slot * 2_000);
    recording.block(height, { slot, on: ["validator-0", "validator-2"] });
    const own = has(height);
    if (own === has(height - 1)) continue;
    const view = { node, tip: `b${own}`, height: own, slot: own * every, lib: "genesis", libHeight: 0 };
    recording.at(slot * 2_000 + 600, "chain.view", view);
  }
  return recording.closed(LAST * every, LAST);
}

/** The node stays at height `from` until the others reach height `to`. */
const stuck = (from: number, to: number) => (height: number) => (height > from && height < to ? from : height);
const NEVER = Number.POSITIVE_INFINITY;
const cut = (from: string, to: string) => ({ conditions: [{ from, to, delayMs: 0, jitterMs: 0, loss: 0.5 }] });

test("the keep-up check fails on a permanently stalled node, and names the node and the setting that would allow the stall", () => {
  const { outcome, summary } = judge(record({ has: stuck(12, NEVER) }));
  assert.equal(outcome, "failed");
  assert.match(summary, /^validator-1 stayed at height 12 while others reached 150: .* until the end, at most 40s/);
  assert.match(summary, /\.without\("keep-up"\)/);
});

test("a node that catches up again fails the keep-up check only if it was behind for too long", () => {
  assert.equal(judge(record({ has: stuck(12, 30) })).outcome, "passed");
  assert.match(judge(record({ has: stuck(12, 50) })).summary, /^validator-1 stayed at height 12 .* beginning at 3\d/);
});

test("the keep-up check fails a node that follows the chain at half speed", () => {
  assert.match(judge(record({ has: (height) => Math.ceil(height / 2) })).summary, /^validator-1 fell behind/);
});

test("on a slow chain, the keep-up check lets a node stay two blocks behind, but not three", () => {
  assert.equal(judge(record({ has: stuck(12, 15), every: 60 })).outcome, "passed");
  assert.equal(judge(record({ has: stuck(12, 17), every: 60 })).outcome, "failed");
});

test("a node at the far end of a long topology may always be a few blocks behind", () => {
  assert.equal(judge(record({ has: (height) => Math.max(1, height - 6) })).outcome, "passed");
});

test("a node that is far behind passes the keep-up check while it is catching up", () => {
  const before = {
    10: (it: Recording, t: number) => it.at(t, "node.ended", { node, start: 1, expected: true, why: "as asked" }),
    70: (it: Recording, t: number) => it.at(t, "node.started", { node, start: 2, handle: "pid", by: "fault" }),
  };
  const has = (height: number) => (height < 70 ? Math.min(9, height) : Math.floor(1.5 * (height - 70)));
  assert.equal(judge(record({ has, before })).outcome, "passed");
});

type Step = (recording: Recording, t: number) => unknown;
const stop =
  (name: string): Step =>
  (it, t) =>
    it.at(t, "node.ended", { node: name, start: 1, expected: true, why: "as asked" });
const start =
  (name: string): Step =>
  (it, t) =>
    it.at(t, "node.started", { node: name, start: 2, handle: "pid", by: "fault" });
const FAULTS: Readonly<Record<string, readonly [begin: Step, end: Step]>> = {
  "a stop": [stop(node), start(node)],
  "a stop of the hub": [stop("validator-0"), start("validator-0")],
  "a pause": [
    (it, t) => it.at(t, "node.paused", { node, paused: true }),
    (it, t) => it.at(t, "node.paused", { node, paused: false }),
  ],
  "a clock offset": [
    (it, t) => it.at(t, "node.clock", { node, offsetMs: -60_000 }),
    (it, t) => it.at(t, "node.clock", { node, offsetMs: 0 }),
  ],
  "a bad link": [
    (it, t) => it.at(t, "links.set", cut("validator-0", node)),
    (it, t) => it.at(t, "links.set", { conditions: [] }),
  ],
};

for (const [fault, [begin, end]] of Object.entries(FAULTS)) {
  test(`${fault} excuses a node's lag while it lasts and for a while afterwards, but not forever`, () => {
    assert.equal(judge(record({ has: stuck(10, NEVER), before: { 11: begin } })).outcome, "passed");
    assert.equal(judge(record({ has: stuck(10, 100), before: { 11: begin, 60: end } })).outcome, "passed");
    assert.equal(judge(record({ has: stuck(10, NEVER), before: { 11: begin, 60: end } })).outcome, "failed");
  });
}

test("a fault elsewhere in the network doesn't excuse a node that falls behind", () => {
  const slowed: Step = (it, t) => it.at(t, "links.set", cut("validator-0", "validator-2"));
  for (const fault of [stop("validator-2"), slowed]) {
    assert.equal(judge(record({ has: stuck(10, NEVER), before: { 11: fault } })).outcome, "failed");
  }
});

test("a problem on the host excuses a node's lag only if it covers the time of the lag", () => {
  const starved = (ms: number) => ({
    60: (it: Recording, t: number) => it.at(t, "machine.waits", { ms, percent: 80 }),
  });
  assert.equal(judge(record({ has: stuck(12, 60), before: starved(90_000) })).outcome, "inconclusive");
  assert.equal(judge(record({ has: stuck(12, 60), before: starved(10_000) })).outcome, "failed");
});

test("the keep-up check fails if all nodes stall, unless they are attached nodes with an unknown block rate", () => {
  const recording = new Recording(plan).boot().block(1).opened(2, 1).block(2).closed(60, 2);
  assert.match(judge(recording).summary, /^validator-0, validator-1 and validator-2 stalled: no chain grew/);
  const evidence = recording.evidence();
  const events = evidence.events.map((one) => (one.type === "node.started" ? { ...one, by: "foreign" as const } : one));
  assert.equal(keepUp.judge({ ...evidence, events }, optionsOf(keepUp)).outcome, "passed");
});

test("a run doesn't pass if its heal stage gave up waiting for the nodes", () => {
  const late: Step = (it, t) => it.at(t, "stage.ended", { stage: "heal", outcome: "late", ms: 1 });
  assert.equal(judge(record({ has: (height) => height, before: { 100: late } })).outcome, "inconclusive");
  const services = new Recording({ ...plan, customNodeKind: true }).boot().opened(2, 0);
  late(services, 60_000);
  assert.match(judge(services.closed(40, 0)).summary, /^not every node was ready after the drive/);
});

test("a node that never answers after its restart doesn't relax the liveness check forever", () => {
  const { events } = record({ has: stuck(10, NEVER), before: { 11: stop(node), 20: start(node) } });
  const search = findWindow(events);
  assert.ok("window" in search);
  const { stakes } = foldStakeAlive({ events, plan }, search.window);
  assert.deepEqual([stakes(15).length, stakes(25).length, stakes(100).length], [2, 2, 3]);
});
