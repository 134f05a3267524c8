import * as v from "valibot";
import { u64Schema } from "../../chain/json.ts";
import type { BlockUsage } from "../../model/chain-rules.ts";
import type { NodeClient } from "../../model/node-client.ts";
import type { Caller } from "../client/caller.ts";
import { get } from "../real/client.ts";
import { ECONOMY } from "./economy.ts";
import { DEPOSIT, INPUT_BYTES, INSCRIPTION, OUTPUT_BYTES, TRANSFER } from "./ledger.ts";
import { headBytes } from "./transaction.ts";

const GAS = ECONOMY.gas_profile;
const GAS_BY_OPCODE: Readonly<Record<number, number>> = {
  0: GAS.transfer,
  16: GAS.channel_config,
  17: GAS.channel_inscribe,
  18: GAS.channel_deposit,
  19: GAS.channel_withdraw,
  20: GAS.channel_transfer,
  32: GAS.sdp_declare,
  33: GAS.sdp_withdraw,
  34: GAS.sdp_active,
  48: GAS.leader_claim,
  64: GAS.claim_pow_reward,
};
/** A channel's keys sign these together, and each signature costs the operation's gas. */
const PER_SIGNATURE = new Set([16, 19, 20]);

const list = v.array(v.unknown());
const signed = v.object({ ChannelMultiSigProof: v.object({ signatures: list }) });
const opSchema = v.object({ opcode: v.number(), payload: v.optional(v.unknown()) });
type Op = v.InferOutput<typeof opSchema>;

function gasOf({ opcode }: Op, proof: unknown): number | null {
  const gas = GAS_BY_OPCODE[opcode] ?? null;
  if (gas === null || !PER_SIGNATURE.has(opcode)) return gas;
  return v.is(signed, proof) ? gas * proof.ChannelMultiSigProof.signatures.length : null;
}

const transfer = v.object({ inputs: list, outputs: list });
const inscription = v.object({ inscription: v.string() });
const deposit = v.object({ inputs: list, metadata: list });

/** Returns the size of an operation with its opcode and proof. Null if it is unknown. */
function bytesOf({ opcode, payload }: Op): number | null {
  if (opcode === 0 && v.is(transfer, payload))
    return TRANSFER.bytes + INPUT_BYTES * payload.inputs.length + OUTPUT_BYTES * payload.outputs.length;
  if (opcode === 17 && v.is(inscription, payload)) return INSCRIPTION.bytes + Math.ceil(payload.inscription.length / 2);
  // The size of a deposit includes its first input.
  if (opcode === 18 && v.is(deposit, payload))
    return DEPOSIT.bytes + INPUT_BYTES * (payload.inputs.length - 1) + payload.metadata.length;
  return null;
}

function total(parts: readonly (number | null)[]): number | null {
  return parts.every((part) => part !== null) ? parts.reduce((sum, part) => sum + part, 0) : null;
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
        transactions.flatMap(({ mantle_tx, ops_proofs }) => mantle_tx.ops.map((op, i) => gasOf(op, ops_proofs[i]))),
      ),
      bytes: total(transactions.flatMap(({ mantle_tx }) => [headBytes(mantle_tx), ...mantle_tx.ops.map(bytesOf)])),
      uncleSlots: uncle_headers.map(({ header }) => header.slot),
    })),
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
