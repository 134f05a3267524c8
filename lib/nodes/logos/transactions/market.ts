import * as v from "valibot";
import { sum } from "../../../core/statistics/sum.ts";
import { u64Schema } from "../../../model/chain/json.ts";
import type { BlockUsage } from "../../../model/node/chain-rules.ts";
import type { NodeClient } from "../../../model/node/node-client.ts";
import type { Caller } from "../../client/caller.ts";
import { get } from "../../real/client.ts";
import { PRICES } from "../api/service-client.ts";
import { bytesOf, gasOf } from "./costs.ts";
import { headBytes } from "./transaction.ts";

const list = v.array(v.unknown());
const signed = v.object({
  ChannelMultiSigProof: v.object({ signatures: v.union([list, v.record(v.string(), v.unknown())]) }),
});
const opSchema = v.object({ opcode: v.number(), payload: v.optional(v.unknown()) });

const signaturesIn = (proof: unknown) =>
  v.is(signed, proof) ? Object.values(proof.ChannelMultiSigProof.signatures) : undefined;

function total(parts: readonly (number | null)[]): number | null {
  return parts.every((part) => part !== null) ? sum(parts) : null;
}

export const USAGE = get<BlockUsage>(
  "/cryptarchia/blocks/{id}",
  v.pipe(
    v.object({
      uncle_headers: v.optional(v.array(v.object({ header: v.object({ slot: u64Schema }) })), []),
      transactions: v.array(
        v.object({
          mantle_tx: v.object({ fork_digest: v.optional(v.string()), ops: v.array(opSchema) }),
          ops_proofs: v.fallback(list, []),
        }),
      ),
    }),
    v.transform(({ uncle_headers, transactions }) => ({
      gas: total(
        transactions.flatMap(({ mantle_tx, ops_proofs }) =>
          mantle_tx.ops.map(({ opcode }, i) => gasOf(opcode, signaturesIn(ops_proofs[i]))),
        ),
      ),
      bytes: total(transactions.flatMap(({ mantle_tx }) => [headBytes(mantle_tx), ...mantle_tx.ops.map(bytesOf)])),
      uncleSlots: uncle_headers.map(({ header }) => header.slot),
    })),
  ),
);

/** Returns the client methods that read a block's resource usage and the resulting gas prices. */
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
