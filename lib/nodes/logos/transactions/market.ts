import * as v from "valibot";
import { sum } from "../../../core/statistics/sum.ts";
import { u64Schema } from "../../../model/chain/json.ts";
import type { BlockUsage } from "../../../model/node/chain-rules.ts";
import type { NodeClient } from "../../../model/node/node-client.ts";
import type { Caller } from "../../client/caller.ts";
import { get } from "../../real/client.ts";
import { PRICES } from "../api/service-client.ts";
import { bytesOf, gasOf } from "./costs.ts";
import { opSchema } from "./operations.ts";
import { headBytes } from "./transaction.ts";

const list = v.array(v.unknown());
const signed = v.object({
  ChannelMultiSigProof: v.object({ signatures: v.union([list, v.record(v.string(), v.unknown())]) }),
});

const signaturesIn = (proof: unknown) =>
  v.is(signed, proof) ? Object.values(proof.ChannelMultiSigProof.signatures) : undefined;

function total(parts: readonly (number | null)[]): number | null {
  return parts.every((part) => part !== null) ? sum(parts) : null;
}

const slotSchema = v.object({ slot: u64Schema });
/** An uncle is a signed header up to release 0.4, and only a header in later builds. */
const uncleSchema = v.union([v.object({ header: slotSchema }), slotSchema]);

export const USAGE = get<BlockUsage>(
  "/cryptarchia/blocks/{id}",
  v.pipe(
    v.object({
      header: v.optional(v.object({ body_root: v.optional(v.unknown()) })),
      uncle_headers: v.optional(v.array(uncleSchema)),
      transactions: v.array(
        v.object({
          mantle_tx: v.object({ fork_digest: v.optional(v.string()), ops: v.array(opSchema) }),
          ops_proofs: v.fallback(list, []),
        }),
      ),
    }),
    v.transform(({ header, uncle_headers, transactions }) => ({
      gas: total(
        transactions.flatMap(({ mantle_tx, ops_proofs }) =>
          mantle_tx.ops.map(({ opcode }, i) => gasOf(opcode, signaturesIn(ops_proofs[i]))),
        ),
      ),
      bytes: total(transactions.flatMap(({ mantle_tx }) => [headBytes(mantle_tx), ...mantle_tx.ops.map(bytesOf)])),
      // Uncles came together with the root of a block's body.
      uncleSlots:
        uncle_headers?.map((one) => ("header" in one ? one.header : one).slot) ?? (header?.body_root ? null : []),
    })),
  ),
);

/** Returns the client methods that read a block's resource usage and the resulting gas prices. */
export function marketOf(caller: Caller): NonNullable<NodeClient["market"]> {
  return {
    async usage(id, options) {
      const usage = await caller.find(USAGE, { id }, options);
      if (usage?.uncleSlots === null)
        caller.transport.onUnknownValue?.(`GET ${USAGE.path}`, "the field uncle_headers is missing");
      return usage;
    },
    async prices(tip, options) {
      const found = await caller.find(PRICES, { tip }, options);
      return found?.tip === tip
        ? { execution: found.execution_base_gas_price, storage: found.storage_gas_price }
        : null;
    },
  };
}
