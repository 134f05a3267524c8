/** The gas and bytes that `logos-blockchain-node` charges for. Wallets and checks both compute fees from them. */

import * as v from "valibot";
import type { TxDraft } from "../../../model/node/ledger.ts";
import { ECONOMY } from "../economy.ts";
import { headBytes, type MantleTx } from "./transaction.ts";
import { INPUTS_PER_TRANSFER } from "./wallets.ts";

const GAS = ECONOMY.gas_profile;
/** The operations, by their opcodes. */
export const OPERATIONS: Readonly<Record<number, { readonly name: string; readonly gas: number }>> = {
  0: { name: "transfer", gas: GAS.transfer },
  16: { name: "channel-config", gas: GAS.channel_config },
  17: { name: "inscribe", gas: GAS.channel_inscribe },
  18: { name: "deposit", gas: GAS.channel_deposit },
  19: { name: "channel-withdraw", gas: GAS.channel_withdraw },
  20: { name: "channel-transfer", gas: GAS.channel_transfer },
  32: { name: "declare", gas: GAS.sdp_declare },
  33: { name: "withdraw", gas: GAS.sdp_withdraw },
  34: { name: "activity", gas: GAS.sdp_active },
  48: { name: "leader-claim", gas: GAS.leader_claim },
  64: { name: "work-claim", gas: GAS.claim_pow_reward },
};
/** The opcodes that a channel's keys sign together. Their gas is charged once for each signature. */
const PER_SIGNATURE = new Set([16, 19, 20]);

/** Returns the execution gas of an operation. Null if it is unknown. */
export function gasOf(opcode: number, signatures?: readonly unknown[]): number | null {
  const gas = OPERATIONS[opcode]?.gas ?? null;
  if (gas === null || !PER_SIGNATURE.has(opcode)) return gas;
  return signatures ? gas * signatures.length : null;
}

/** The fixed size of each operation, including its opcode and proof, and the size of each input and output. */
const BYTES = { transfer: 131, message: 165, deposit: 166, input: 32, output: 40 };

const list = v.array(v.unknown());
const transfer = v.object({ inputs: list, outputs: list });
const inscription = v.object({ inscription: v.string() });
const deposit = v.object({ inputs: list, metadata: list });

/** Returns the size of an operation in a block. Null if it is unknown. */
export function bytesOf({ opcode, payload }: { readonly opcode: number; readonly payload?: unknown }): number | null {
  if (opcode === 0 && v.is(transfer, payload))
    return BYTES.transfer + BYTES.input * payload.inputs.length + BYTES.output * payload.outputs.length;
  if (opcode === 17 && v.is(inscription, payload)) return BYTES.message + Math.ceil(payload.inscription.length / 2);
  if (opcode === 18 && v.is(deposit, payload))
    return BYTES.deposit + BYTES.input * payload.inputs.length + payload.metadata.length;
  return null;
}

/** Computes a draft's cost without encoding it, because a wallet calls this again for each note that it adds. */
export function costOf({ inputs, outputs, message, deposit }: TxDraft, fork: Pick<MantleTx, "fork_digest">) {
  const transfers = Math.max(1, Math.ceil(inputs.length / INPUTS_PER_TRANSFER));
  const notes = transfers * BYTES.transfer + inputs.length * BYTES.input + outputs.length * BYTES.output;
  const others =
    (message ? BYTES.message + message.inscription.length : 0) + (deposit ? BYTES.deposit + BYTES.input : 0);
  return {
    gas: transfers * GAS.transfer + (message ? GAS.channel_inscribe : 0) + (deposit ? GAS.channel_deposit : 0),
    bytes: headBytes(fork) + notes + others,
  };
}
