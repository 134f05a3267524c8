import type { HeaderId, TxHash, TxStatus } from "../../model/chain/types.ts";
import { blockText, type Inclusion } from "./state.ts";
import { type Doubt, findingOn, type Visit } from "./visit.ts";

/**
 * Chooses up to `count` transactions to ask about. Half are the newest of the chain, a quarter are spread over its
 * older blocks, and a quarter are outside it: accepted by a node, or in an abandoned block.
 */
export function chooseTxs({ state, line, activity }: Visit, count: number): TxHash[] {
  const quarter = Math.ceil(count / 4);
  const inChain = line.flatMap(({ last }) => last.txs);
  const older = inChain.slice(2 * quarter);
  const stride = Math.ceil(older.length / quarter);
  const abandoned = line.flatMap(({ block }) => activity.rivalsOf(block).flatMap(({ txs }) => txs));
  const outside = [...abandoned, ...[...activity.accepted.keys()].slice(-4 * count)];
  return [
    ...new Set([
      ...inChain.slice(0, 2 * quarter),
      ...older.filter((_, index) => index % stride === 0),
      ...outside.filter((tx) => !state.included.get(tx)).slice(0, quarter),
    ]),
  ];
}

/** Compares a node's mempool and the statuses of these transactions with its chain. */
export async function compareTxs(
  visit: Visit,
  txs: readonly TxHash[],
  listed: readonly TxHash[],
): Promise<{ asked: number; doubts: Doubt[] }> {
  const { reader, options } = visit;
  const statuses = (txs.length > 0 ? await reader.statuses?.(txs, options) : undefined) ?? [];
  const pending = new Set([...listed, ...txs.filter((_, index) => statuses[index]?.type === "pending")]);
  const doubts = [
    ...[...pending].flatMap((tx) => stillPending(visit, visit.state.included.get(tx))),
    ...txs.flatMap((tx, index) => wrongStatus(visit, tx, statuses[index])),
  ];
  return { asked: statuses.length, doubts };
}

function stillPending(visit: Visit, inclusion: Inclusion | undefined): Doubt[] {
  if (!inclusion) return [];
  const { tx, block } = inclusion;
  const hasRival = hadRival(visit, inclusion);
  if (!visit.ledger.mempoolKnowsChain && mayHaveComeLate(visit, inclusion, hasRival)) return [];
  const fork = hasRival ? ", after a fork at that block" : "";
  const text = `still has transaction ${tx} in its mempool, although its chain includes it in ${blockText(block)}${fork}`;
  const accepted = visit.activity.accepted.get(tx);
  const hasProposed = visit.line.some((state) =>
    visit.activity.rivalsOf(state.block).some(({ leader, txs }) => leader === visit.name && txs.includes(tx)),
  );
  const wasHeld = hasProposed || (accepted?.node === visit.name && visit.timeline.isCalmSince(accepted.t));
  const fields = { tx, said: "pending", after: hasRival ? "fork" : "plain-block", wasHeld };
  return [{ subject: tx, finding: findingOn(visit, "included-but-pending", text, block, fields) }];
}

/** True if the node may have got the block as part of a side branch, or got the transaction back from a side branch. */
function hadRival({ name, line, activity }: Visit, { tx, block }: Inclusion): boolean {
  if (activity.rivalsOf(block).length > 0 && !activity.stayedOn(name, block)) return true;
  return line.some((state) => activity.rivalsOf(state.block).some(({ txs }) => txs.includes(tx)));
}

/**
 * Returns true if the transaction may have reached the node after its block. A mempool that ignores the chain rightly
 * accepts it then.
 */
function mayHaveComeLate({ name, activity, timeline }: Visit, { tx, block }: Inclusion, hasRival: boolean): boolean {
  const accepted = activity.accepted.get(tx);
  const seenAt = activity.seenAt(block) ?? Number.NEGATIVE_INFINITY;
  if (accepted && (accepted.isRepeated || accepted.t >= seenAt)) return true;
  // Without a fork, only the node that accepted the transaction is known to have had it before the block.
  return !hasRival && !(accepted?.node === name && timeline.isCalmSince(accepted.t));
}

function wrongStatus(visit: Visit, tx: TxHash, status: TxStatus | undefined): Doubt[] {
  if (!status || status.type === "pending" || status.type === "unread") return [];
  const { state, ledger } = visit;
  const block = state.included.get(tx)?.block;
  const said = status.type === "in-block" ? status.block : null;
  if (said === (block?.id ?? null) || (said === null && !ledger.mempoolKnowsChain)) return [];
  if (!block && said !== null && state.included.hasForgotten && isInChain(visit, tx, said)) return [];
  const claim = said === null ? `doesn't know transaction ${tx}` : `says that transaction ${tx} is in block ${said}`;
  const truth = block ? `includes it in ${blockText(block)}` : `lacks it at ${blockText(state.block)}`;
  const fields = { tx, said: said ?? "unknown", model: block?.id ?? "not included" };
  const text = `${claim}, but its chain ${truth}`;
  return [{ subject: tx, finding: findingOn(visit, "wrong-status", text, block ?? state.block, fields) }];
}

function isInChain({ feed, state }: Visit, tx: TxHash, id: HeaderId): boolean {
  let block = feed.block(state.block.id);
  // If the runner hasn't read the node's tip yet, assume that the transaction is in its chain.
  if (!block) return true;
  while (block && block.id !== id) block = feed.block(block.parent);
  return block?.txs.includes(tx) ?? false;
}
