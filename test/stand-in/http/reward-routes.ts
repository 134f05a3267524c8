import { voucherOf } from "../chain/build.ts";
import { BLOCK_REWARD } from "../chain/fees.ts";
import type { Operation } from "../chain/types.ts";
import { isChanged } from "../command/formats.ts";
import { isSince } from "../command/version.ts";
import { ZERO } from "../crypto/bytes.ts";
import type { Node } from "../node/node.ts";
import { failure, json, mislabelled } from "./answer.ts";
import type { Routes } from "./routes.ts";

const STARTED_AT = Date.now();

/** Returns the unclaimed vouchers of the node's blocks in earlier epochs. Only this list prevents a second claim. */
function vouchersOf({ chain, mempool, wallet }: Node): string[] {
  const entries = [...chain.back(chain.tip, 1)];
  const claimed = [...entries.flatMap(({ block }) => block.transactions), ...mempool.waiting.values()].flatMap(
    ({ ops }) => ops.flatMap(({ opcode, payload }) => (opcode === 48 ? payload.voucher_nullifier : [])),
  );
  const firstSlot = isChanged("forgets-vouchers") ? chain.rules.slotAt(STARTED_AT) : 0;
  return entries
    .filter(({ epoch, slot }) => epoch < chain.tip.epoch && slot >= firstSlot)
    .flatMap(({ aged, block, slot }) => {
      const voucher = block.header.proof_of_leadership.voucher_cm;
      const isOwn = [...aged.notes].some(([id, { pk }]) => wallet.keys.has(pk) && voucherOf(id, slot) === voucher);
      return isOwn && !claimed.includes(voucher) ? voucher : [];
    });
}

function claim(node: Node) {
  if (isChanged("claim-form")) return json({ claim: ZERO });
  const [voucher] = vouchersOf(node);
  if (!voucher) throw failure(500, "Chain leader service error: Wallet API error: No claimable voucher found");
  const pk = node.user.cryptarchia.leader.wallet.funding_pk;
  const op: Operation = { opcode: 48, payload: { rewards_root: ZERO, voucher_nullifier: voucher, pk } };
  const payment = { ops: [op], outputs: [], change: pk, from: [pk] };
  const fees = { maxFee: 2 ** 64, priorityPercent: 100, priorityUnits: 0 };
  const { ops, hash, proof } = node.wallet.pay({ ...payment, ...fees }, node.chain.tip);
  node.submit({ hash, ops, proofs: [{ PoC: { proof: "00".repeat(128) } }, proof] });
  return json({ tx_hash: hash });
}

export const rewardRoutes: Routes = {
  "POST /leader/claim": claim,
  "GET /leader/claim/vouchers": (node) => {
    const vouchers = vouchersOf(node).map((voucher) => ({ commitment: voucher, nullifier: voucher }));
    const worth = isSince("0.3.0") && { reward_amount: BLOCK_REWARD, total_claimable: BLOCK_REWARD * vouchers.length };
    return mislabelled({ tip: node.chain.tip.id, vouchers, ...worth });
  },
};
