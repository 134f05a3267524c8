import type { BlockOperation, GasPrices, LedgerEvent } from "../../../model/node/node-services.ts";
import { shown } from "../../../plan/shown.ts";
import { StepFailure, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { HEX_32 } from "../wallets/arguments.ts";
import type { Loose } from "./bodies.ts";
import { servicesFor } from "./service-calls.ts";

/** A block from `node.chain().blocks` or `tx.block()`, or its id. Both can give `undefined`, which is refused. */
export type BlockRef = string | { readonly id: string } | undefined;

/** Reads facts about a block from a `logos` node. These calls aren't steps, so `expect(() => ...)` can repeat them. */
export interface BlockReads {
  /**
   * Returns the gas prices after a block, by default the tip. A node forgets the prices of blocks that are older than
   * its last final block.
   * @example const prices = await node.gasPrices();
   */
  gasPrices(block?: BlockRef): Promise<GasPrices>;
  /**
   * Returns the operations of all transactions of a block, in order.
   * @example const operations = await node.operations(tx.block());
   */
  operations(block: BlockRef): Promise<readonly BlockOperation[]>;
  /**
   * Returns the events of a block and of its transactions, in order.
   * @example const events = await node.events(tx.block());
   */
  events(block: BlockRef): Promise<readonly LedgerEvent<Loose>[]>;
}

export function blockReads(tools: StepTools, name: string): BlockReads {
  const found = <T>(answer: T | null, what: string, id: string | undefined, seen = "it doesn't have that block"): T => {
    if (answer !== null) return answer;
    const block = id === undefined ? "its tip" : `block ${id.slice(0, 8)}`;
    throw new StepFailure({ nodes: [name], expected: `${name} to tell the ${what} of ${block}`, seen });
  };
  // Nodes may not serve the genesis as a block, so return an empty list for it instead of failing.
  const noneInGenesis = (id: string) => (tools.ctx.feed.block(id)?.height === 0 ? [] : null);
  return {
    async gasPrices(...given) {
      const at = servicesFor(tools, "gasPrices");
      // If the user's lookup of a block returned undefined, that must not default to the tip.
      const id = given.length === 0 ? undefined : idOf("gasPrices", given[0]);
      const seen = "it has no ledger for that block; a node keeps none below its last final block";
      return found(await at(name).gasPrices(id), "gas prices", id, seen);
    },
    async operations(block) {
      const at = servicesFor(tools, "operations");
      const id = idOf("operations", block);
      return found((await at(name).operations(id)) ?? noneInGenesis(id), "operations", id);
    },
    async events(block) {
      const at = servicesFor(tools, "events");
      const id = idOf("events", block);
      return found((await at(name).events(id)) ?? noneInGenesis(id), "events", id);
    },
  };
}

function idOf(call: string, block: BlockRef): string {
  const id = typeof block === "object" ? block?.id : block;
  if (typeof id === "string" && HEX_32.test(id)) return id;
  throw wrongUse(`${call}: ${shown(block)} is not a block`, "Pass one of node.chain().blocks, or its id.");
}
