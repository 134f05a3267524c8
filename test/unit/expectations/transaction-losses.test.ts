import assert from "node:assert/strict";
import test from "node:test";
import { transactionInclusion } from "../../../lib/expectations/transaction-inclusion.ts";
import { logosChain } from "../../../lib/nodes/logos/chain.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const [HUB, A, B] = ["validator-0", "validator-1", "validator-2"];
const REAL = logosChain.mempool ?? assert.fail("logos nodes have no rules");
const EMBEDDED = { ...REAL, evictsWhenLeading: false, reportsIncluded: true };

interface Story {
  readonly rules?: typeof REAL | null;
  /** Records events before `A` accepts the transaction at 100 s, or between then and the mempool query at 112 s. */
  readonly before?: (it: Recording) => unknown;
  readonly between?: (it: Recording) => unknown;
  /** The nodes that have the transaction at the time of that query. */
  readonly pending: readonly string[];
  readonly options?: object;
  /** The height of the block that finally includes the transaction. */
  readonly height?: number;
}

/** Judges a run whose only transaction reaches the chain after it was sent again. */
function judge({ rules = EMBEDDED, before, between, pending, options, height = 2 }: Story) {
  const nodeKind = rules === REAL ? "logos" : "reference";
  const it = new Recording(planOf({ validators: 3, executors: 0 }, { nodeKind })).boot().block(1).opened(2, 1);
  const send = (t: number, node: string) =>
    it
      .at(t, "tx.submitted", { workload: "w", n: 0, tx: "t", node, intended: 100_000 })
      .at(t, "tx.accepted", { tx: "t", node });
  if (rules) it.at(4_000, "mempool.rules", rules);
  for (const node of [HUB, A, B]) it.at(5_000, "block.proposed", { node, block: "b1" });
  before?.(it);
  it.at(100_000, "tx.planned", { workload: "w", n: 0, intended: 100_000 });
  send(100_000, A);
  between?.(it);
  const unknown = [HUB, A, B].filter((node) => !pending.includes(node));
  if (rules) it.at(112_000, "tx.traced", { tx: "t", askedAt: 112_000, waiting: 1, pending: [...pending], unknown });
  send(112_010, B);
  it.block(height, { slot: 60, txs: ["t"] }).closed(70, height);
  return transactionInclusion.judge(it.evidence(), optionsOf(transactionInclusion, options));
}

const restart = (node: string, t: number) => (it: Recording) =>
  it
    .at(t, "node.ended", { node, start: 1, expected: true, why: "stopped" })
    .at(t + 500, "node.started", { node, start: 2, handle: "pid", by: "fault" })
    .at(t + 1_000, "node.answered", { node, start: 2 });
const silence = (from: number, to: number) => (it: Recording) =>
  it
    .at(from, "node.reachable", { node: HUB, reachable: false, why: "timeout" })
    .at(to, "node.reachable", { node: HUB, reachable: true, why: "" });
const leads = (it: Recording) => it.at(104_000, "block.proposed", { node: A, block: "x2" });
const removes = (evicted: number) => (it: Recording) =>
  it.at(104_000, "block.proposed", { node: A, block: "x2", evicted });
const includes = (it: Recording) => it.block(2, { slot: 52, branch: "x", parent: "b1", on: [A], txs: ["t"] });
const cut = (it: Recording) =>
  it
    .at(99_000, "links.set", { conditions: [{ from: A, to: HUB, delayMs: 0, jitterMs: 0, loss: 1 }] })
    .at(99_900, "links.set", { conditions: [] });

const STORIES: readonly (readonly [string, Story, string | null])[] = [
  ["its node forgets it", { pending: [] }, "transaction-forgotten"],
  ["its node restarts", { pending: [], between: restart(A, 101_000) }, null],
  ["the user allows drops", { pending: [], options: { maxDroppedPercent: 100 } }, null],
  ["a real node forgets it", { pending: [], rules: REAL }, "transaction-forgotten"],
  [
    "a real node forgets it, and has removed nothing as a leader",
    { pending: [], rules: REAL, between: removes(0) },
    "transaction-forgotten",
  ],
  ["a real node has removed one as a leader", { pending: [], rules: REAL, between: removes(1) }, null],
  ["a real node may have evicted it as a leader", { pending: [], rules: REAL, between: leads }, null],
  ["a real node has it in its own branch", { pending: [], rules: REAL, between: includes }, null],
  ["its node abandons its block", { pending: [], between: includes }, "transaction-lost-in-reorganisation"],
  ["its node keeps it to itself", { pending: [A] }, "transactions-not-passed-on"],
  ["its node does so after a restart", { pending: [A], before: restart(A, 70_000) }, "mute-after-restart"],
  ["its node was cut off", { pending: [A], before: cut }, null],
  ["its node's neighbour had just restarted", { pending: [A], before: restart(HUB, 90_000) }, null],
  [
    "its node's neighbour was briefly silent long before",
    { pending: [A], before: silence(80_000, 81_000) },
    "transactions-not-passed-on",
  ],
  ["its node's neighbour was briefly silent just before", { pending: [A], before: silence(96_000, 97_000) }, null],
  ["its node's neighbour was silent for long", { pending: [A], before: silence(70_000, 81_000) }, null],
  ["all nodes have it", { pending: [HUB, A, B] }, null],
];
for (const [what, story, kind] of STORIES) {
  test(`sending a transaction again ${kind ? "doesn't hide a fault" : "is allowed"} if ${what}`, () => {
    const { outcome, violations = [], figures } = judge(story);
    assert.deepEqual(
      violations.map((one) => [one.kind, one.node]),
      kind ? [[kind, A]] : [],
    );
    assert.deepEqual(
      [outcome, figures["lossesAllowed"], figures["lossesNotAllowed"]],
      kind ? ["failed", 0, 1] : ["passed", 1, 0],
    );
  });
}

test("a run without transaction traces counts resent transactions, and says that it didn't judge the cause", () => {
  const { outcome, summary } = judge({ rules: null, pending: [] });
  assert.equal(outcome, "passed");
  assert.match(summary, /1 sent again, for reasons that were not judged/);
});

/** Judges a run of real nodes that lead all the time, in which some of 40 transactions of `A` reach no neighbour. */
function amongLeaders(stuck: number, { downMs = 500, from = 0, isThirdDown = false } = {}) {
  const star = planOf({ validators: 3, executors: 0 });
  const nodes = star.topology.nodes.map((one) => ({
    ...one,
    neighbours: [HUB, A, B].filter((name) => name !== one.name),
  }));
  const it = new Recording({ ...star, topology: { ...star.topology, nodes } }).boot().block(1).opened(2, 1);
  it.at(4_000, "mempool.rules", REAL)
    .at(10_000, "node.ended", { node: A, start: 1, expected: true, why: "stopped" })
    .at(10_000 + downMs, "node.started", { node: A, start: 2, handle: "pid", by: "fault" })
    .at(11_000 + downMs, "node.answered", { node: A, start: 2 });
  const txs = Array.from({ length: 40 }, (_, n) => `t${n}`);
  for (const [n, tx] of txs.entries()) {
    const t = 200_000 + n * 4_000;
    if (isThirdDown && n === from) it.at(t - 500, "node.ended", { node: B, start: 1, expected: true, why: "stopped" });
    it.at(t, "tx.planned", { workload: "w", n, intended: t })
      .at(t, "tx.submitted", { workload: "w", n, tx, node: A, intended: t })
      .at(t, "tx.accepted", { tx, node: A });
    for (const node of [HUB, A, B]) it.at(t + 500, "block.proposed", { node, block: `x${n}` });
    if (n >= from && n < from + stuck)
      it.at(t + 1_000, "tx.traced", { tx, askedAt: t + 1_000, waiting: 1, pending: [A], unknown: [HUB] });
  }
  it.block(2, { slot: 190, txs }).closed(200, 2);
  const evidence = { ...it.evidence(), knownFaults: LOGOS_KNOWN_FAULTS };
  const { outcome, known = [] } = transactionInclusion.judge(evidence, optionsOf(transactionInclusion));
  return [outcome, ...known.map(({ id }) => id)];
}

test("a node that forwards no transactions is detected even if its neighbours lead often, and is a known bug only after a quick restart", () => {
  assert.deepEqual(amongLeaders(6), ["passed"]);
  assert.deepEqual(amongLeaders(25), ["passed", "mute-after-restart"]);
  assert.deepEqual(amongLeaders(25, { downMs: 13_000 }), ["passed", "mute-after-restart"]);
  assert.deepEqual(amongLeaders(25, { downMs: 16_000 }), ["failed"]);
  assert.deepEqual(amongLeaders(25, { from: 15 }), ["failed"], "it published at first");
  const relayed = amongLeaders(25, { from: 15, isThirdDown: true });
  assert.deepEqual(relayed, ["passed", "mute-after-restart"], "a third node relayed around the dead link at first");
});

/** Judges a run in which `A` makes two empty blocks before its transaction is sent again. */
function leftOut(rules: typeof REAL, meanwhile?: (it: Recording) => unknown, leader = A, logged = ["b2", "b3"]) {
  const between = (it: Recording) => {
    meanwhile?.(it);
    it.block(2, { slot: 53, leader }).block(3, { slot: 54, leader });
    for (const block of logged) it.at(108_000, "block.proposed", { node: leader, block, evicted: 0 });
  };
  const { violations = [] } = judge({ rules, between, pending: [HUB, A, B], height: 4 });
  return violations.map(({ kind }) => kind);
}

test("having to resend a transaction is a violation if leaders had it and their blocks had room, unless a fault or the node's rules explain it", () => {
  assert.deepEqual(leftOut(EMBEDDED), ["unexplained-resend"]);
  assert.deepEqual(leftOut(REAL, removes(0)), ["unexplained-resend"]);
  assert.deepEqual(leftOut(REAL, removes(1)), [], "a leader removed one");
  assert.deepEqual(leftOut(REAL, removes(0), A, ["b2"]), [], "the log doesn't tell what one block removed");
  assert.deepEqual(leftOut(EMBEDDED, restart(B, 101_000)), [], "a node restarted");
  assert.deepEqual(leftOut(EMBEDDED, includes), [], "its block was abandoned");
  assert.deepEqual(leftOut(EMBEDDED, undefined, B), [], "nobody saw that the leader had it");
});
