import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { TxHash } from "../../../model/chain/types.ts";
import type { NodeView } from "../../../model/feed.ts";
import { askEach } from "../nodes/state-waits.ts";
import { finalHeight, viewOf } from "../nodes/views.ts";
import type { Sight } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import { amountOf, grouped } from "./arguments.ts";
import type { Watched } from "./transaction.ts";
import { ASKED_AT_ONCE, blocksWith, needOf } from "./under-way.ts";

type State = "pending" | "included" | "final";

/** A wait for more transactions than this counts them, instead of describing each. */
export const MOST_DESCRIBED = 4;
/**
 * While a node's chain is unchanged, the pause between two polls is this many ms times the number of watched
 * transactions.
 */
const REST_MS = 1;

/**
 * Returns a function that looks at many transactions on one node, and sums up where they are.
 * @param isWanted false for `not`, which needs all of them out of the state
 */
export function watchMany(
  tools: StepTools,
  node: string,
  txs: readonly Watched[],
  state: State,
  isWanted: boolean,
): () => Promise<readonly Sight[]> {
  const { clock } = tools.ctx;
  let last: { readonly chain: string; readonly at: number; readonly sights: readonly Sight[] } | undefined;
  return async () => {
    const view = viewOf(tools, node);
    if ("holds" in view) return [view];
    const chain = `${view.start} ${view.tip} ${view.lib}`;
    if (last?.chain === chain && clock.now() - last.at < REST_MS * txs.length) return last.sights;
    const sights = await askEach(tools, [node], (running) => count(tools, running, view, txs, state, isWanted));
    last = { chain, at: clock.now(), sights };
    return sights;
  };
}

async function count(
  tools: StepTools,
  running: RunningNode,
  view: NodeView,
  txs: readonly Watched[],
  state: State,
  isWanted: boolean,
): Promise<Sight> {
  const ids = txs.map(({ id }) => id);
  const blocks = blocksWith(tools, view.tip, ids);
  const finalUpTo = finalHeight(tools, view);
  const isFinal = (id: TxHash) => (blocks.get(id)?.height ?? Number.POSITIVE_INFINITY) <= finalUpTo;
  const pending = await pendingOf(tools, running, state === "pending" ? ids : ids.filter((id) => !blocks.has(id)));
  const isInState = {
    pending: (id: TxHash) => pending.has(id),
    included: (id: TxHash) => blocks.has(id),
    final: isFinal,
  };
  const wrong = ids.filter((id) => isInState[state](id) !== isWanted);
  const all = amountOf(ids.length, "transaction");
  if (wrong[0] === undefined) {
    return { holds: isWanted, seen: `on ${view.node}, ${isWanted ? "each" : "none"} of ${all} is ${state}` };
  }
  const placeOf = (id: TxHash) => {
    if (pending.has(id)) return "in its mempool";
    if (!blocks.has(id)) return "neither in its mempool nor in its chain";
    return isFinal(id) ? "in final blocks" : "in blocks that are not final";
  };
  const places = [...Map.groupBy(wrong, placeOf)].map(
    ([place, { length, 0: first = "" }]) => `${grouped(length)} ${place} (first ${first.slice(0, 8)})`,
  );
  const are = `${wrong.length === 1 ? "is" : "are"} ${isWanted ? "not " : ""}${state}`;
  const lacking = isWanted ? txs.filter(({ id }) => !(state === "pending" ? pending : blocks).has(id)) : [];
  const needs = lacking.map(({ issued }) => needOf(tools, issued, view, state));
  return {
    holds: !isWanted,
    needs: needs.includes("step") ? "step" : needs[0],
    seen: `on ${view.node} at height ${view.height}, ${grouped(wrong.length)} of ${all} ${are}: ${places.join(", ")}`,
    isFinal: wrong.some((id) => isFinal(id) && !pending.has(id)),
  };
}

async function pendingOf({ ctx }: StepTools, { client }: RunningNode, ids: readonly TxHash[]): Promise<Set<TxHash>> {
  const pending = new Set<TxHash>();
  for (let from = 0; from < ids.length; from += ASKED_AT_ONCE) {
    const asked = ids.slice(from, from + ASKED_AT_ONCE);
    const statuses = await client.txStatus(asked, { signal: ctx.signal });
    for (const [index, id] of asked.entries()) if (statuses[index]?.type === "pending") pending.add(id);
  }
  return pending;
}
