/** A node describes its mempool in three ways: as a list, as a count, and by the status of each transaction. */

import { type TxHash, ZERO_ID } from "../../model/chain/types.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Violation } from "../../model/verdict.ts";
import { type Doubt, findingOn, type Visit } from "./visit.ts";

/** The number of pending transactions whose status the audit queries. */
const SAMPLE = 4;

/** Returns a node's pending transactions, and an unconfirmed difference if the node reports another count. */
export async function readMempool(visit: Visit): Promise<{ listed: readonly TxHash[]; doubts: Doubt[] }> {
  const { node, reader, options, state } = visit;
  if (!reader.pending) return { listed: [], doubts: [] };
  const before = (await node.client.mempool(options)).pendingItems;
  const listed = await reader.pending(options);
  if (!listed || listed.length === before) return { listed: listed ?? [], doubts: [] };
  // Ask for the count again. Transactions come and go, so the list's length may be anywhere between the two counts.
  const after = (await node.client.mempool(options)).pendingItems;
  if (listed.length >= Math.min(before, after) && listed.length <= Math.max(before, after))
    return { listed, doubts: [] };
  const text = `counts ${counted(after, "transaction")} in its mempool, but lists ${listed.length}`;
  const fields = { said: after > listed.length ? "more" : "fewer" };
  return {
    listed,
    doubts: [{ subject: ZERO_ID, finding: findingOn(visit, "wrong-mempool-count", text, state.block, fields) }],
  };
}

/**
 * Checks that listed transactions have a status. They may be in a block before a second visit, so this asks again at
 * once: a transaction doesn't leave the mempool and return to it twice within a few requests.
 */
export async function pendingButUnknown(visit: Visit, listed: readonly TxHash[]): Promise<Violation | null> {
  const { reader, options, state } = visit;
  let suspects = listed.filter((tx) => !state.included.get(tx)).slice(-SAMPLE);
  for (let round = 0; round < 2 && suspects.length > 0; round++) {
    const statuses = await reader.statuses?.(suspects, options);
    const unknown = suspects.filter((_, index) => ["unknown", "retained"].includes(statuses?.[index]?.type ?? ""));
    const again = new Set(unknown.length > 0 ? await reader.pending?.(options) : []);
    suspects = unknown.filter((tx) => again.has(tx));
  }
  const [tx] = suspects;
  if (tx === undefined) return null;
  const text = `lists transaction ${tx} in its mempool, but gives its status as unknown`;
  return findingOn(visit, "pending-but-unknown", text, state.block, { tx });
}
