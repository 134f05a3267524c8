import assert from "node:assert/strict";
import test from "node:test";
import { RecentActivity } from "../../../../lib/expectations/ledger/recent-activity.ts";
import { compareTxs } from "../../../../lib/expectations/ledger/transactions.ts";
import type { Visit } from "../../../../lib/expectations/ledger/visit.ts";
import { Timeline } from "../../../../lib/model/evidence/folds/timeline.ts";
import { planOf, Recording } from "../../../support/recording.ts";

const [NODE, OTHER] = ["validator-0", "validator-1"];

/** Returns the explanations for why a transaction of block b1 is still in a node's mempool after these blocks. */
async function pendingAfter(blocks: (run: Recording) => unknown) {
  const run = new Recording(planOf({ validators: 2, executors: 0 })).boot();
  blocks(run.at(1_000, "tx.accepted", { tx: "tx", node: NODE } as never));
  const activity = new RecentActivity();
  activity.update(run.events);
  const block = { id: "b1", height: 1 };
  const state = { block, included: new Map([["tx", { tx: "tx", block }]]) };
  const timeline = new Timeline(run);
  const visit = { name: NODE, ledger: { mempoolKnowsChain: false }, activity, timeline, state, line: [state] };
  const { doubts } = await compareTxs(visit as unknown as Visit, [], ["tx"]);
  return doubts.map(({ finding }) => finding.fields["after"]);
}

test("a transaction that is in a block but still pending is excused by a fork only if the node may have switched branches", async () => {
  const rivals = (own: string, rival: string) => (run: Recording) =>
    run.block(1, { txs: ["tx"], on: [own] }).block(1, { branch: "r", on: [rival] });
  assert.deepEqual(await pendingAfter(rivals(OTHER, NODE)), ["fork"]);
  assert.deepEqual(await pendingAfter(rivals(NODE, OTHER)), ["plain-block"]);
  const outgrown = (run: Recording) => rivals(NODE, OTHER)(run).block(2, { branch: "r", on: [OTHER] });
  assert.deepEqual(await pendingAfter(outgrown), ["fork"]);
});
