import * as v from "valibot";
import { bytesToHex } from "../../core/bytes.ts";
import type { ChannelId, MessageId, NotePublicKey } from "../../model/chain/types.ts";
import { channelSigner } from "../../model/chain/wallet.ts";
import type { Output, OwnedNote, TxDraft } from "../../model/node/ledger.ts";
import type { CallOptions, NodeResponse } from "../../model/node/node-client.ts";
import type { Caller } from "../client/caller.ts";
import { LOGOS_ROUTES } from "./api/routes.ts";
import { type InscribeOp, type LogosOp } from "./transactions/transaction.ts";

/** The node proves that it owns the notes before it responds, which takes up to a second. */
export const WALLET_TIMEOUT_MS = 15_000;

/** The maximum fee, in units. The price rises every epoch; this covers the longest inscription after 80 epochs. */
const MAX_FEE = 100_000_000;

/** Returns the operation that writes a message to a channel. All channels use the same signing key. */
export function inscribeOp({ channel, parent, inscription }: NonNullable<TxDraft["message"]>): InscribeOp {
  const payload = { channel_id: channel, inscription: bytesToHex(inscription), parent, signer: channelSigner().key };
  return { opcode: 17, payload };
}

/**
 * Returns the id of a channel's last message, or null if it has none. The 0.2 releases answer with status 500 for a
 * channel without messages.
 */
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
  /** Notes that the node spends before those in its own wallet. */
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
