import { CodedError } from "../../../core/errors.ts";
import { type Look, waitFor } from "../../../core/wait.ts";
import { names } from "../../../model/evidence/text.ts";
import type { NodeView } from "../../../model/feed.ts";
import { epochSlots } from "../../../model/node/chain-definition.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { AwaitedMoment } from "../moments.ts";
import { CALL_TIMEOUT_MS, doneIf, orNotYet } from "./processes.ts";

interface Watch {
  readonly intervalMs: number;
  look(): Promise<Look<string>> | Look<string>;
}

/**
 * Each function gets the names of the nodes to watch. The fault starts when the first of these nodes reaches the state.
 */
const WATCHES: Readonly<Record<AwaitedMoment, (ctx: RunContext, nodes: readonly string[]) => Watch>> = {
  downloading,
  proposed,
  finalized,
  "epoch-change": epochChange,
};

/**
 * Waits until a target is in a state. Returns null then, or what was last seen at the deadline.
 * @param targets if there are none yet, any node will do
 */
export async function awaitMoment(
  ctx: RunContext,
  moment: AwaitedMoment,
  targets: readonly string[],
  timeoutMs: number,
): Promise<string | null> {
  const { clock, plan, signal } = ctx;
  const nodes = targets.length > 0 ? targets : plan.topology.nodes.map(({ name }) => name);
  const { intervalMs, look } = WATCHES[moment](ctx, nodes);
  try {
    await waitFor({ clock, what: `the moment "${moment}"`, timeoutMs, intervalMs, signal, look });
    return null;
  } catch (thrown) {
    if (thrown instanceof CodedError && thrown.code === "NR-CORE-DEADLINE") return thrown.message;
    throw thrown;
  }
}

/**
 * A node counts as downloading once it is this many blocks behind. With a smaller lag, it may only be waiting for
 * gossip.
 */
const BEHIND_BLOCKS = 2;

/** A download can be over between two polls of the block feed, so a node that may be behind is asked directly. */
function downloading({ cluster, feed, signal }: RunContext, nodes: readonly string[]): Watch {
  const call = { timeoutMs: CALL_TIMEOUT_MS, signal };
  const isBehind = (height: number) => height + BEHIND_BLOCKS <= feed.head().height;
  return {
    intervalMs: 10,
    async look() {
      for (const { planned, start, client } of cluster.running().filter((one) => nodes.includes(one.planned.name))) {
        const view = feed.views().find((one) => one.node === planned.name && one.start === start);
        if (view && !isBehind(view.height)) continue;
        const look = await orNotYet(signal, async () => {
          const { peers } = await client.networkInfo(call);
          return doneIf(peers > 0 && isBehind((await client.info(call)).height), "");
        });
        if (look.done) return look;
      }
      return { done: false, seen: `${names(nodes)} never had a peer while it was ${BEHIND_BLOCKS} blocks behind` };
    },
  };
}

/**
 * Reads the nodes' logs directly, because a block appears there before it becomes the node's tip. The feed reads logs
 * only every 2 s, which is too slow.
 */
function proposed({ cluster, feed, nodeKind: { proposalIn } }: RunContext, nodes: readonly string[]): Watch {
  const logs = proposalIn ? nodes.map((node) => cluster.followLog?.(node) ?? (() => cluster.log?.(node) ?? [])) : [];
  const logged = () => logs.flatMap((lines) => [...lines()].flatMap((line) => proposalIn?.(line) ?? []));
  const before = new Set(logged());
  const { slot } = feed.head();
  const isOwn = ({ node, tip }: NodeView) =>
    nodes.includes(node) && (feed.block(tip)?.slot ?? 0) > slot && !before.has(tip) && feed.leaderOf(tip) === node;
  const hasNew = () => logged().some((block) => !before.has(block)) || feed.views().some(isOwn);
  return { intervalMs: proposalIn ? 150 : 20, look: () => doneIf(hasNew(), `${names(nodes)} made no block`) };
}

function finalized({ feed }: RunContext, nodes: readonly string[]): Watch {
  const hasFinal = ({ node, lib }: NodeView) => nodes.includes(node) && (feed.block(lib)?.height ?? 0) > 0;
  const seen = `${names(nodes)} had no final block but the genesis`;
  return { intervalMs: 100, look: () => doneIf(feed.views().some(hasFinal), seen) };
}

/** The fault begins in the last half slot of an epoch, so that it is in force when the next one starts. */
function epochChange({ chainStart, clock, plan }: RunContext): Watch {
  const { slotMs } = plan.consensus;
  const epochMs = epochSlots(plan) * slotMs;
  const epoch = Math.floor((clock.now() + slotMs / 2 - chainStart) / epochMs);
  const due = chainStart + (epoch + 1) * epochMs - slotMs / 2;
  return { intervalMs: slotMs / 10, look: () => doneIf(clock.now() >= due, `epoch ${epoch} hadn't ended`) };
}
