import { must } from "../../core/errors.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import { txHash } from "../../model/chain/suite.ts";
import type { ChannelId, MessageId } from "../../model/chain/types.ts";
import { signInscription } from "../../model/chain/wallet.ts";
import type { Made } from "../../model/node/node-client.ts";
import type { RunContext } from "../../model/run-context.ts";

/** Writes a message to a channel through a node. The node's own wallet signs it, if it has one. */
export async function inscribe(
  { client, planned }: RunningNode,
  message: { readonly channel: ChannelId; readonly parent: MessageId; readonly inscription: Uint8Array },
  { nodeKind, plan }: RunContext,
  signal: AbortSignal,
): Promise<Made> {
  const kept = nodeKind.chain?.keptWallets?.(plan);
  if (kept) {
    const wallet = must(client.wallet, `the wallet of ${planned.name}`);
    return await wallet.inscribe({ ...message, from: kept.payerOf(planned.name) }, { signal });
  }
  const signed = signInscription(message);
  const answer = await client.submit(signed, { signal });
  return answer.accepted ? { accepted: true, tx: txHash(signed.tx) } : answer;
}
