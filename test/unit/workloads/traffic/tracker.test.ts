import assert from "node:assert/strict";
import test from "node:test";
import type { WorkloadStage } from "../../../../lib/workloads/traffic/stage.ts";
import { type Tracked, Tracker, type TrackerRules, UNSENT } from "../../../../lib/workloads/traffic/tracker.ts";
import { ScriptedChain } from "./scripted-chain.ts";

type Tx = Tracked & { readonly tx: string };

/** Tracks the transactions `a1`, `b1` and `a2`, which were sent at the height 0. The letter names the sender. */
function tracking(rules: Partial<TrackerRules<Tx>> = {}) {
  const chain = new ScriptedChain();
  const sent: string[] = [];
  const tasks: Promise<void>[] = [];
  const stage = { ctx: chain, tasks: { add: (task: Promise<void>) => tasks.push(task) } } as unknown as WorkloadStage;
  const tracker = new Tracker<Tx>({
    kind: "signed transfer",
    attempt: async (_, { tx }) => sent.push(tx) > 0,
    depthOf: ({ tx }, feed) => feed.txDepth(tx),
    finalDepth: 4,
    ...rules,
  });
  const txs = ["a1", "b1", "a2"].map((tx, n): Tx => ({ ...UNSENT, sentAt: 0, n, tx }));
  for (const tx of txs) tracker.add(tx);
  /** Adds blocks, and returns the transactions that the tracker then resends. */
  const grow = async (...blocks: string[][]) => {
    tracker.follow(stage, chain.grow(...blocks.map((block) => block.map((tx) => ({ tx })))));
    await Promise.all(tasks);
    return sent.splice(0);
  };
  return { chain, tracker, txs, grow };
}

test("a transaction is resent each time its timeout passes without a block including it", async () => {
  const { grow } = tracking();
  assert.deepEqual(await grow(["b1"], []), []);
  assert.deepEqual(await grow([]), ["a1", "a2"]);
  assert.deepEqual(await grow([], []), []);
  assert.deepEqual(await grow(["a1"]), ["a2"]);
});

test("a transaction isn't resent while it is being sent, or while its sender's earlier one is missing", async () => {
  const { grow, txs } = tracking({ senderOf: ({ tx }) => tx[0] });
  Object.assign(txs[1] ?? {}, { isSending: true });
  assert.deepEqual(await grow([], [], []), ["a1"]);
});

test("transactions that a reorganisation removed are resent in their original order", async () => {
  const { chain, grow } = tracking({ resendsAbandoned: true });
  await grow(["a2", "b1", "a1"]);
  chain.forkAt(0);
  assert.deepEqual(await grow(["b1"], []), ["a1", "a2"]);
});

test("the transaction tracker forgets a transaction once it is final, and no sooner", async () => {
  const final: string[] = [];
  const { grow } = tracking({ onFinal: ({ tx }) => final.push(tx) });
  await grow(["a1", "b1"], ["a2"], [], []);
  assert.deepEqual(final, []);
  await grow([]);
  assert.deepEqual(final, ["a1", "b1"]);
});
