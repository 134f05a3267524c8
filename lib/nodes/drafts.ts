/**
 * Converts the transactions of a scenario's steps into the `Act` form, so that they are encoded and signed like those
 * of the workload `operations`.
 */

import type { NotePublicKey } from "../model/chain/types.ts";
import { channelSigner } from "../model/chain/wallet.ts";
import type { SealedTx, TxDraft } from "../model/node/ledger.ts";
import type { Act, BuiltTx, ChainOperations } from "../model/operations.ts";

/**
 * Builds and signs the transaction for a draft.
 * @param build encodes and signs a list of operations, using a node of that chain
 */
export async function seal(
  { inputs, outputs, message, deposit }: TxDraft,
  author: NotePublicKey,
  chain: Pick<ChainOperations, "limits" | "tipAfter">,
  build: (acts: readonly Act[]) => BuiltTx | Promise<BuiltTx>,
): Promise<SealedTx> {
  const written = message && ({ type: "message", ...message, signer: channelSigner() } as const);
  const acts: Act[] = written ? [written] : [];
  if (deposit) acts.push({ type: "deposit", channel: deposit.channel, inputs: [deposit.note] });
  // Split the inputs over several transfers. The last one gets all outputs, since only the total must balance.
  const left = [...inputs];
  const most = chain.limits.inputs;
  while (left.length > most) acts.push({ type: "transfer", inputs: left.splice(0, most), outputs: [] });
  acts.push({ type: "transfer", inputs: left, outputs, author });
  const { id, body, noteOf } = await build(acts);
  const lastOutputId = () => noteOf(acts.length - 1, outputs.length - 1).id;
  return { id, body, lastOutputId, ...(written && { message: chain.tipAfter(written) }) };
}
