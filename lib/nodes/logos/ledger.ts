import * as v from "valibot";
import type { ChannelId, MessageId, NotePublicKey } from "../../chain/types.ts";
import { channelSigner } from "../../chain/wallet.ts";
import { bytesToHex, hexToBytes } from "../../core/bytes.ts";
import { CodedError, must } from "../../core/errors.ts";
import type { LedgerClient, Output, OwnedNote, TxDraft } from "../../model/ledger.ts";
import type { CallOptions, NodeResponse } from "../../model/node-client.ts";
import type { Caller } from "../client/caller.ts";
import { ECONOMY } from "./economy.ts";
import { atLatestBlock } from "./late-wallet.ts";
import { noteId } from "./note-id.ts";
import { BLOCK_OPERATIONS, inscriptionsOf } from "./operations.ts";
import { probeFees } from "./probes.ts";
import { LOGOS_ROUTES } from "./routes.ts";
import {
  headBytes,
  type InscribeOp,
  inscriptionId,
  type LogosOp,
  type MantleTx,
  transactionHash,
} from "./transaction.ts";
import { INPUTS_PER_TRANSFER } from "./wallets.ts";

/** The node proves that it owns the notes before it responds, which takes up to a second. */
export const WALLET_TIMEOUT_MS = 15_000;

/** The maximum fee, in units. The price rises every epoch; this covers the longest inscription after 80 epochs. */
const MAX_FEE = 100_000_000;

const GAS = ECONOMY.gas_profile;

/** The execution gas of each operation, and its size with the opcode and the proof, but without its lists. */
export const TRANSFER = { gas: GAS.transfer, bytes: 131 };
export const INSCRIPTION = { gas: GAS.channel_inscribe, bytes: 165 };
export const DEPOSIT = { gas: GAS.channel_deposit, bytes: 198 };
export const INPUT_BYTES = 32;
export const OUTPUT_BYTES = 40;
/** An epoch raises the price of storage by at most this factor, rounded up. */
const STORAGE_RISE = 9 / 8;

type Fork = Pick<MantleTx, "fork_digest">;

/**
 * Builds transactions here and lets the node only sign them. Its own funding would choose and reserve notes where no
 * other node and no step can see it.
 */
export function ledgerOf(caller: Caller): LedgerClient {
  let hasForks = true;
  /** The digest covers the binary form of all parameters, and changes with each era. So only the node knows it. */
  async function fork(signal: AbortSignal): Promise<Fork> {
    const answer = hasForks ? await caller.find(LOGOS_ROUTES.fork, {}, { signal, timeoutMs: WALLET_TIMEOUT_MS }) : null;
    hasForks = answer !== null;
    return answer?.fork_digest ? { fork_digest: answer.fork_digest } : {};
  }

  return {
    async notes(pk, signal) {
      // The node answers 404 for a wallet without notes.
      const wallet = await atLatestBlock(caller).find(LOGOS_ROUTES.notes, { pk }, { signal });
      return Object.entries(wallet?.notes ?? {}).map(([id, value]) => ({ id, value, pk }));
    },

    async inscriptions(id, signal) {
      const operations = await caller.find(BLOCK_OPERATIONS, { id }, { signal, timeoutMs: WALLET_TIMEOUT_MS });
      return operations && inscriptionsOf(operations);
    },

    async prices(signal) {
      const prices = await caller.find(LOGOS_ROUTES.prices, {}, { signal });
      if (!prices && (await probeFees(caller, signal)).isFree) return () => ({ least: 0, safe: 0 });
      if (!prices) {
        throw new CodedError("NR-NODE-KIND", `${caller.node} doesn't tell its gas prices, so wallets can't pay fees`, {
          hint: "Use a release.",
        });
      }
      const head = await fork(signal);
      return (draft) => {
        const { gas, bytes } = costOf(draft, head);
        const at = (storage: number) => gas * prices.execution_base_gas_price + bytes * storage;
        const fees = {
          least: at(prices.storage_gas_price),
          safe: at(Math.ceil(prices.storage_gas_price * STORAGE_RISE)),
        };
        const canFall = prices.execution_base_gas_price > 1 || prices.storage_gas_price > 1;
        // Prices are rounded up, so none falls below 1.
        const lowest = { least: gas + bytes, safe: gas + bytes * Math.ceil(STORAGE_RISE) };
        return canFall ? { ...fees, lowest } : fees;
      };
    },

    async sign(draft, author, signal) {
      const parts = partsOf(draft, author);
      const ops = parts.map(({ op }) => op);
      const mantle_tx = { ...(await fork(signal)), ops };
      const id = transactionHash(mantle_tx);
      const proofs: object[] = [];
      for (const { owners } of parts) {
        if (owners) {
          const options = { signal, timeoutMs: WALLET_TIMEOUT_MS };
          proofs.push({ ZkSig: (await caller.call(LOGOS_ROUTES.sign, { tx_hash: id, pks: owners }, options)).sig });
        } else proofs.push({ Ed25519Sig: bytesToHex(channelSigner().sign(hexToBytes(id))) });
      }
      const message = ops.find((op) => op.opcode === 17);
      const body = { mantle_tx, ops_proofs: proofs };
      const lastOutputId = () => {
        // The last transfer has all outputs.
        const { payload } = must(
          ops.findLast((op) => op.opcode === 0),
          "the last transfer",
        );
        return noteId(payload, payload.outputs.length - 1);
      };
      return { id, body, lastOutputId, ...(message && { message: inscriptionId(message) }) };
    },

    async submit({ body }, signal) {
      const answer = await caller.tryCall(LOGOS_ROUTES.submit, body, { signal, timeoutMs: WALLET_TIMEOUT_MS });
      // The node's server answers 408 if the node is too slow. That says nothing about the transaction.
      if ("refused" in answer && answer.refused.status === 408)
        throw caller.refusal(LOGOS_ROUTES.submit, answer.refused);
      return "value" in answer ? null : reasonOf(answer.refused);
    },
  };
}

function transferCount({ inputs }: TxDraft): number {
  return Math.max(1, Math.ceil(inputs.length / INPUTS_PER_TRANSFER));
}

export function costOf(draft: TxDraft, fork: Fork): { readonly gas: number; readonly bytes: number } {
  const { inputs, outputs, message, deposit } = draft;
  const ops = [
    ...Array.from({ length: transferCount(draft) }, () => TRANSFER),
    ...(message ? [INSCRIPTION] : []),
    ...(deposit ? [DEPOSIT] : []),
  ];
  const lists = INPUT_BYTES * inputs.length + OUTPUT_BYTES * outputs.length + (message?.inscription.length ?? 0);
  return {
    gas: ops.reduce((sum, { gas }) => sum + gas, 0),
    bytes: ops.reduce((sum, { bytes }) => sum + bytes, headBytes(fork) + lists),
  };
}

/** An operation, and the owner of each of its inputs. The node accepts a proof with fewer keys, but never includes it. */
interface Part {
  readonly op: LogosOp;
  readonly owners?: readonly NotePublicKey[];
}

function partsOf(draft: TxDraft, author: NotePublicKey): Part[] {
  const { inputs, outputs, message, deposit } = draft;
  const ids = (notes: readonly OwnedNote[]) => notes.map(({ id }) => id);
  const parts: Part[] = [];
  if (message) parts.push({ op: inscribeOp(message) });
  if (deposit) {
    const payload = { channel_id: deposit.channel, inputs: [deposit.note.id], metadata: [] as const };
    parts.push({ op: { opcode: 18, payload }, owners: [deposit.note.pk] });
  }
  // Only the whole transaction must balance, so the last transfer can have all outputs.
  const count = transferCount(draft);
  for (let index = 0; index < count; index++) {
    const spent = inputs.slice(index * INPUTS_PER_TRANSFER, (index + 1) * INPUTS_PER_TRANSFER);
    parts.push({
      op: { opcode: 0, payload: { inputs: ids(spent), outputs: index === count - 1 ? outputs : [] } },
      owners: spent.length > 0 ? spent.map(({ pk }) => pk) : [author],
    });
  }
  return parts;
}

/** Returns the operation that writes a message with the key of all channels. */
export function inscribeOp({ channel, parent, inscription }: NonNullable<TxDraft["message"]>): InscribeOp {
  const payload = { channel_id: channel, inscription: bytesToHex(inscription), parent, signer: channelSigner().key };
  return { opcode: 17, payload };
}

/** Returns the id of a channel's last message, or null if it has none. Releases 0.2 say that with status 500. */
export async function channelTip(caller: Caller, id: ChannelId, options?: CallOptions): Promise<MessageId | null> {
  const answer = await caller.tryCall(LOGOS_ROUTES.channel, { id }, options);
  if ("value" in answer) return answer.value.tip_message;
  if (answer.refused.status === 404 || reasonOf(answer.refused) === "channel not found") return null;
  throw caller.refusal(LOGOS_ROUTES.channel, answer.refused);
}

interface Unfunded {
  readonly from: NotePublicKey;
  readonly alsoFrom?: readonly NotePublicKey[];
  readonly ops: readonly LogosOp[];
  readonly outputs: readonly Output[];
  readonly reservePercent: number;
  /** Notes that the node spends before any of its wallet. */
  readonly supplied?: readonly OwnedNote[];
}

/** Returns the request that makes a node add a transfer, which pays for the outputs and the fee. */
export function fundRequest({ from, alsoFrom = [], ops, outputs, reservePercent, supplied = [] }: Unfunded): object {
  return {
    tip: null,
    tx_builder: {
      mantle_tx: { ops },
      ledger_inputs: supplied.map(({ value, pk }, index) => ({
        op_id: [...new Uint8Array(32)],
        output_index: index,
        note: { value, pk },
      })),
      pending_transfer: { inputs: supplied.map(({ id }) => id), outputs },
      channel_multi_sig_proofs: {},
    },
    change_public_key: from,
    funding_public_keys: [from, ...alsoFrom],
    max_tx_fee: MAX_FEE,
    priority_fee_percent: reservePercent,
  };
}

const errorSchema = v.pipe(v.string(), v.parseJson(), v.object({ message: v.string() }));

/** The node sends errors as JSON, or as plain text if it couldn't parse the request. */
export function reasonOf({ text }: NodeResponse): string {
  const error = v.safeParse(errorSchema, text);
  return error.success ? error.output.message : text;
}
