import type { Proof, Transaction } from "../chain/types.ts";
import { hex } from "../config/common.ts";
import { list, optional, or, struct } from "../config/decode.ts";
import { transaction } from "../config/transaction.ts";
import { ed25519Verify } from "../crypto/keys.ts";
import { failure, json, Refusal, text } from "./answer.ts";
import { readBody, readId, readQuery } from "./input.ts";
import type { Routes } from "./server.ts";

const refuse = (reason: string) =>
  new Refusal(text(422, `Failed to deserialize the JSON body into the target type: ${reason}`));

/** Runs the checks that the real node does on submission. Fees and parents are only checked by the leader. */
function checkProofs({ hash, ops, proofs }: Transaction): void {
  if (proofs.length !== ops.length) {
    throw refuse(`The number of proofs (${proofs.length}) does not match the number of operations (${ops.length})`);
  }
  for (const [index, op] of ops.entries()) {
    const proof = proofs[index] as Proof;
    if (op.opcode !== 17) continue;
    if (!("Ed25519Sig" in proof)) throw refuse("Channel verification error: Invalid proof type");
    if (!ed25519Verify(op.payload.signer, hash, proof.Ed25519Sig)) {
      throw refuse("Channel verification error: Invalid signature");
    }
  }
}

export const transactionRoutes: Routes = {
  "POST /mempool/add/tx": (node, request) => {
    const added = readBody(request, transaction);
    checkProofs(added);
    node.submit(added);
    return json(null);
  },
  "POST /blend/transactions/disperse": (node, request) => {
    const added = readBody(request, transaction);
    checkProofs(added);
    node.submit(added);
    return json(added.hash);
  },
  "GET /mempool/view": ({ mempool }) => json([...mempool.waiting.keys()]),
  "GET /mantle/metrics": ({ mempool }) =>
    json({ pending_items: mempool.waiting.size, last_item_timestamp: mempool.lastArrival }),
  "POST /mantle/status": ({ mempool }, request) => {
    // The real node forgets a transaction as soon as it is included in a block.
    const hashes = readBody(request, list(hex()));
    return json(hashes.map((hash) => (mempool.waiting.has(hash) ? "Pending" : "Unknown")));
  },
  "GET /mantle/gas-prices": ({ chain }, request) => {
    const { tip } = readQuery(request, struct({ tip: or(optional(hex()), null) }));
    const entry = tip === null ? chain.tip : chain.entries.get(tip);
    if (!entry) throw failure(500, `Ledger state corresponding to block 0x${tip} not found`);
    return json({ tip: entry.id, execution_base_gas_price: 1, storage_gas_price: entry.storagePrice });
  },
  "GET /channel/:id": ({ chain }, request) => {
    const channel = chain.tip.ledger.channels.get(readId(request, hex()));
    if (!channel) throw failure(404, "Channel not found");
    return json({
      accredited_keys: [channel.key],
      configuration_threshold: 1,
      tip_message: channel.message,
      tip_slot: channel.slot,
      tip_sequencer: 0,
      tip_sequencer_starting_slot: channel.startingSlot,
      posting_timeframe: 0,
      posting_timeout: 0,
      transfer_threshold: 1,
    });
  },
};
