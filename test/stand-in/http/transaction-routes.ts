import { refusalOf } from "../chain/admission.ts";
import { sizeOf } from "../chain/fees.ts";
import { fork } from "../chain/fork.ts";
import { KINDS, zkSign } from "../chain/proofs.ts";
import { isChanged, skipsRule } from "../command/formats.ts";
import { isSince, RECORDED, thresholdField } from "../command/version.ts";
import { hex } from "../config/common.ts";
import { list, optional, or, struct } from "../config/decode.ts";
import { transaction } from "../config/transaction.ts";
import type { Node } from "../node/node.ts";
import { failure, json, Refusal, text } from "./answer.ts";
import { type Request, readBody, readId, readQuery } from "./input.ts";
import type { Routes } from "./routes.ts";

const BLOCK_BYTES = 2 ** 21;

function submit(node: Node, request: Request): string {
  const added = readBody(request, transaction);
  const fatal = added.proofs.length > 0 && added.ops.find(({ opcode }) => isChanged(`exits-on-opcode ${opcode}`));
  if (fatal) node.log.panic(`not implemented: opcode ${fatal.opcode}`, "core/src/mantle/ops/mod.rs:1:1");
  // If the node skips the check of the last transfer's proof, it can't notice that this proof is missing or of the
  // wrong kind.
  if (skipsRule("InvalidProof") && added.ops.at(-1)?.opcode === 0)
    added.proofs[added.ops.length - 1] = { ZkSig: zkSign(added.hash, []) };
  const reason = refusalOf(added);
  if (reason) throw new Refusal(text(422, `Failed to deserialize the JSON body into the target type: ${reason}`));
  // Only release 0.2.0 lets a proof of the wrong type get this far, and then it panics.
  if (added.ops.some(({ opcode }, at) => !(KINDS[opcode].proof in (added.proofs[at] ?? {})))) {
    node.log.panic("Mismatch between proof type and operation type", "core/src/mantle/encoding.rs:434:9");
  }
  const size = sizeOf(added);
  if (size > BLOCK_BYTES) throw failure(500, `Item is too large: ${size} bytes exceeds maximum ${BLOCK_BYTES} bytes`);
  if ((added.digest ?? fork.digest) !== fork.digest) throw failure(500, "The transaction belongs to another fork");
  node.submit(added);
  return added.hash;
}

export const transactionRoutes: Routes = {
  "POST /mempool/add/tx": (node, request) => {
    submit(node, request);
    return json(null);
  },
  "POST /blend/transactions/disperse": (node, request) => json(submit(node, request)),
  "GET /mempool/view": ({ mempool }) => json([...mempool.waiting.keys()]),
  "GET /mantle/metrics": ({ mempool }) =>
    json({ pending_items: mempool.waiting.size, last_item_timestamp: mempool.lastArrival }),
  "POST /mantle/status": ({ mempool }, request) => {
    // Before 0.3.6, the real node forgets a transaction as soon as it is included in a block.
    const isRetained = (hash: string) => isSince("0.3.6") && mempool.retained.has(hash);
    const statusOf = (hash: string) =>
      mempool.waiting.has(hash) ? "Pending" : isRetained(hash) ? "Retained" : "Unknown";
    return json(readBody(request, list(hex())).map(statusOf));
  },
  "GET /mantle/gas-prices": ({ chain }, request) => {
    const { tip } = readQuery(request, struct({ tip: or(optional(hex()), null) }));
    const entry = tip === null ? chain.tip : chain.entries.get(tip);
    if (!entry) throw failure(404, "Ledger state not found for block");
    return json({ tip: entry.id, execution_base_gas_price: 1, storage_gas_price: entry.storagePrice });
  },
  "GET /channel/:id": ({ chain }, request) => {
    const channel = chain.tip.ledger.channels.get(readId(request, hex()));
    if (!channel) throw isSince(RECORDED) ? failure(404, "Channel not found") : failure(500, "channel not found");
    return json({
      accredited_keys: channel.keys,
      configuration_threshold: channel.configurationThreshold,
      tip_message: channel.message,
      ...(isSince("0.3.0") && { config_tip_hash: channel.configuration }),
      tip_slot: channel.slot,
      tip_sequencer: channel.writer,
      tip_sequencer_starting_slot: channel.startingSlot,
      posting_timeframe: channel.timeframe,
      posting_timeout: channel.timeout,
      ...(!isSince("0.2.1") && { balance: channel.balance, withdrawal_nonce: channel.withdrawals }),
      [thresholdField()]: channel.transferThreshold,
    });
  },
};
