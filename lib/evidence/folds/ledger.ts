import type { HeaderId } from "../../chain/types.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { EventOf, RunEvent } from "../../model/events.ts";
import { branchOf, type SeenEvent } from "./chain.ts";

/** The wallets' ledger at a block, computed only from the genesis and the transfers in blocks. */
export interface ReplayedLedger {
  /** Balance of each key; keys with a balance of 0 are omitted. */
  readonly balances: ReadonlyMap<string, bigint>;
  readonly total: bigint;
  /** Descriptions of transfers that break the ledger's rules. */
  readonly violations: readonly string[];
}

type Funded = EventOf<"wallets.funded">["wallets"];

/** Everything that a run recorded about balances and transfers. */
export interface ValueEvidence {
  /** Wallets of the genesis; null when they were not recorded. */
  readonly funded: Funded | null;
  readonly balances: readonly EventOf<"node.balances">[];
  /** The size of each node's mempool at the end of the run. */
  readonly mempools: readonly EventOf<"node.mempool">[];
  /** Returns the ledger at a block; null if a block of its branch or that block's transfers weren't recorded. */
  ledgerAt(tip: HeaderId): ReplayedLedger | null;
}

export function foldValue(events: readonly RunEvent[]): ValueEvidence {
  const blocks = new Map<HeaderId, SeenEvent>();
  const transfers = new Map<HeaderId, EventOf<"block.transfers">>();
  const known = new Map<HeaderId, ReplayedLedger | null>();
  const mempools = new Map<string, EventOf<"node.mempool">>();
  for (const event of events) {
    if (event.type === "block.seen") blocks.set(event.block, event);
    if (event.type === "block.transfers") transfers.set(event.block, event);
    if (event.type === "node.mempool") mempools.set(event.node, event);
    // The final readings begin with this event, so discard mempool sizes that were polled during the drive.
    if (event.type === "wallets.funded") mempools.clear();
  }
  const funded = events.find((event) => event.type === "wallets.funded")?.wallets ?? null;
  return {
    funded,
    balances: events.filter((event) => event.type === "node.balances"),
    mempools: [...mempools.values()],
    ledgerAt: (tip) => getOrMake(known, tip, () => replay(funded ?? [], branchOf(blocks, tip), transfers)),
  };
}

function replay(
  funded: Funded,
  branch: readonly SeenEvent[],
  transfers: ReadonlyMap<HeaderId, EventOf<"block.transfers">>,
): ReplayedLedger | null {
  if (branch[0]?.height !== 1) return null;
  const unspent = new Map(funded.map(({ note, pk, value }) => [note, { pk, value: BigInt(value) }]));
  const spentIn = new Map<string, string>();
  const violations: string[] = [];
  for (const { block, height, node, txs } of branch) {
    if (txs.length === 0) continue;
    const recorded = transfers.get(block);
    if (!recorded) return null;
    for (const { tx, inputs, outputs } of recorded.transfers) {
      const where = `transaction ${tx} in block ${block} at height ${height}, first seen on ${node},`;
      let incoming = 0n;
      for (const note of inputs) {
        const spent = unspent.get(note);
        const before = spentIn.get(note);
        if (!spent)
          violations.push(
            `${where} spends note ${note}, which ${before === undefined ? "never existed" : `${before} had already spent`}`,
          );
        incoming += spent?.value ?? 0n;
        unspent.delete(note);
        spentIn.set(note, tx);
      }
      const outgoing = outputs.reduce((sum, { value }) => sum + BigInt(value), 0n);
      if (incoming !== outgoing) violations.push(`${where} has inputs of ${incoming} but outputs of ${outgoing}`);
      for (const { note, pk, value } of outputs) unspent.set(note, { pk, value: BigInt(value) });
    }
  }
  const balances = new Map<string, bigint>();
  let total = 0n;
  for (const { pk, value } of unspent.values()) {
    balances.set(pk, (balances.get(pk) ?? 0n) + value);
    total += value;
  }
  return { balances, total, violations };
}
