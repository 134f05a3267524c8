import * as v from "valibot";
import { u64Schema } from "../../chain/json.ts";
import type { BlockUsage } from "../../model/chain-rules.ts";
import type { NodeClient } from "../../model/node-client.ts";
import type { Caller } from "../client/caller.ts";
import { get } from "../real/client.ts";
import { headBytes } from "./transaction.ts";

interface Cost {
  readonly gas: number;
  readonly bytes: number;
}

const ID = 32;
const list = v.array(v.unknown());

/** The cost of an operation: its gas, and the size of its opcode, payload and proof. Null if it is unknown. */
const costSchema: v.GenericSchema<unknown, Cost | null> = v.union([
  v.pipe(
    v.object({ opcode: v.literal(0), payload: v.object({ inputs: list, outputs: list }) }),
    v.transform(({ payload: { inputs, outputs } }) => ({
      gas: 590,
      bytes: 3 + ID * inputs.length + (8 + ID) * outputs.length + 128,
    })),
  ),
  v.pipe(
    v.object({ opcode: v.literal(17), payload: v.object({ inscription: v.string() }) }),
    v.transform(({ payload }) => ({ gas: 56, bytes: 5 + 3 * ID + payload.inscription.length / 2 + 64 })),
  ),
  v.pipe(
    v.unknown(),
    v.transform(() => null),
  ),
]);

export const USAGE = get<BlockUsage>(
  "/cryptarchia/blocks/{id}",
  v.pipe(
    v.object({
      uncle_headers: v.optional(v.array(v.object({ header: v.object({ slot: u64Schema }) })), []),
      transactions: v.array(
        v.object({ mantle_tx: v.object({ fork_digest: v.optional(v.string()), ops: v.array(costSchema) }) }),
      ),
    }),
    v.transform(({ uncle_headers, transactions }) => {
      const costs = transactions.flatMap(({ mantle_tx }) => mantle_tx.ops);
      const uncleSlots = uncle_headers.map(({ header }) => header.slot);
      if (!costs.every((cost) => cost !== null)) return { gas: null, bytes: null, uncleSlots };
      const sum = (part: keyof Cost) => costs.reduce((total, cost) => total + cost[part], 0);
      const heads = transactions.reduce((total, { mantle_tx }) => total + headBytes(mantle_tx), 0);
      return { gas: sum("gas"), bytes: heads + Math.ceil(sum("bytes")), uncleSlots };
    }),
  ),
);

const PRICES = get(
  "/mantle/gas-prices",
  v.object({ tip: v.string(), execution_base_gas_price: u64Schema, storage_gas_price: u64Schema }),
);

/** Returns the calls that show what a block has used, and what that did to the prices. */
export function marketOf(caller: Caller): NonNullable<NodeClient["market"]> {
  return {
    usage: (id, options) => caller.find(USAGE, { id }, options),
    async prices(tip, options) {
      const found = await caller.find(PRICES, { tip }, options);
      return found?.tip === tip
        ? { execution: found.execution_base_gas_price, storage: found.storage_gas_price }
        : null;
    },
  };
}
