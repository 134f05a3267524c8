import { formatDuration } from "../../../core/duration.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { epochSlots } from "../../../model/node/chain-definition.ts";
import { slotNow } from "../../../model/run-context.ts";
import { kindName } from "../../../model/traits.ts";
import { readWhole } from "../../../plan/read.ts";
import { gauge } from "../../faults/run/processes.ts";
import type { Check, WaitOptions } from "../check.ts";
import { argument, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { askEach } from "./state-waits.ts";
import { nodesText, runningNode } from "./views.ts";

/** A node's time, by its own clock. */
export interface NodeTime {
  /**
   * Returns the node's present slot, which is 0 until the genesis.
   * @example const slot = await node.slot();
   */
  slot(): Promise<number>;
  /**
   * Returns the node's current epoch, counted from 0.
   * @example const epoch = await node.epoch();
   */
  epoch(): Promise<number>;
}

/** Waits for the clocks of nodes. A node's ledger reaches the new slot or epoch only with the next block. */
export interface TimeWaits {
  /**
   * Waits until each node's clock is at this slot or a later one.
   * @example await expect(nodes).toReachSlot(100);
   */
  toReachSlot(slot: number, options?: WaitOptions): Promise<void>;
  /**
   * Waits until each node's clock is in this epoch or a later one.
   * @example await expect(nodes).toReachEpoch(2);
   */
  toReachEpoch(epoch: number, options?: WaitOptions): Promise<void>;
  /**
   * Waits until each node reports that it is waiting for the genesis, or with `not`, until no node does.
   * @example await expect(node).toAwaitGenesis();
   */
  toAwaitGenesis(options?: WaitOptions): Promise<void>;
}

const SLOT_METRIC = "time_current_slot";

export function nodeTime(tools: StepTools, name: string): NodeTime {
  return {
    slot: async () => await slotOf(tools, runningNode(tools, name)),
    async epoch() {
      const length = slotsInEpoch(tools, "epoch");
      return Math.floor((await slotOf(tools, runningNode(tools, name))) / length);
    },
  };
}

export function timeWaits(tools: StepTools, nodes: readonly string[], check: Check): TimeWaits {
  const { chainStart, clock, plan, signal } = tools.ctx;
  const subject = nodesText(nodes);
  const msUntil = (slot: number) => Math.max(0, Math.ceil(chainStart + slot * plan.consensus.slotMs - clock.now()));
  const reach = (verb: string, first: number, options: WaitOptions | undefined, text: (slot: number) => string) => {
    const look = () =>
      askEach(tools, nodes, async (node) => {
        const slot = await slotOf(tools, node);
        // Nodes also report slot 0 before the genesis, so slot 0 counts only once the chain has started.
        if (slot === 0 && msUntil(0) > 0) return { holds: false, seen: `${node.planned.name} awaits the genesis` };
        const holds = slot >= first;
        return { holds, seen: `${node.planned.name} is ${text(slot)}`, needs: holds ? "step" : undefined };
      });
    return check({
      subject,
      verb,
      nodes,
      blocks: 0,
      extraMs: 1_000 * Math.ceil(msUntil(first) / 1_000),
      options,
      look,
    });
  };

  return {
    toReachSlot(slot, options) {
      argument(readWhole("toReachSlot", slot, 0));
      return reach(`reach slot ${slot}`, slot, options, (now) => `at slot ${now}`);
    },

    toReachEpoch(epoch, options) {
      argument(readWhole("toReachEpoch", epoch, 0));
      const length = slotsInEpoch(tools, "toReachEpoch");
      const text = (now: number) => `in epoch ${Math.floor(now / length)}, at slot ${now}`;
      return reach(`reach epoch ${epoch}`, epoch * length, options, text);
    },

    toAwaitGenesis(options) {
      const look = () =>
        askEach(tools, nodes, async ({ planned: { name }, client }) => {
          const { height } = await client.info({ signal });
          const says = await client.awaitsGenesis?.({ signal });
          const left = chainStart - clock.now();
          const holds = height === 0 && (says ?? left > 0);
          const time = formatDuration(100 * Math.round(Math.abs(left) / 100));
          const state = holds ? "awaits the genesis" : `follows the chain at height ${height}`;
          const seen = `${name} ${state}, ${time} ${left > 0 ? "before" : "after"} slot 0`;
          // Once the chain has begun, a node never waits for the genesis again.
          return { holds, seen, isFinal: !holds && left <= 0 };
        });
      const extraMs = 1_000 * Math.ceil(msUntil(0) / 1_000);
      return check({ subject, verb: "await the genesis", nodes, blocks: 0, extraMs, options, look });
    },
  };
}

/** Returns a node's slot. If the node answers but doesn't report a slot, this returns the run's slot. */
async function slotOf({ ctx }: StepTools, { client }: RunningNode): Promise<number> {
  const { nodeKind, signal } = ctx;
  if (client.currentSlot) return await client.currentSlot({ signal });
  const hasMetric = nodeKind.program.metrics?.includes(SLOT_METRIC);
  const reported = hasMetric ? gauge(await client.metrics({ signal }), SLOT_METRIC) : null;
  if (reported !== null) return Math.max(0, reported);
  await client.info({ signal });
  return Math.max(0, slotNow(ctx));
}

function slotsInEpoch({ ctx: { nodeKind, plan } }: StepTools, call: string): number {
  if (nodeKind.chain && nodeKind.chainSettings?.includes("epoch")) return epochSlots(plan);
  throw wrongUse(
    `${call} needs epochs, but ${kindName(nodeKind.name)} nodes have none`,
    "Use slots, or run real nodes.",
  );
}
