/**
 * The simplest valid transaction for each type of operation. If a build doesn't accept one, nomos-run may be encoding
 * that type wrongly. Both runs and `doctor` send these.
 */

import type { BoundNode } from "../../../model/backend/binding.ts";
import type { Signer } from "../../../model/chain/keys.ts";
import { ZERO_ID } from "../../../model/chain/types.ts";
import type { Output } from "../../../model/node/ledger.ts";
import type { Act, BuiltTx, ChainFeature } from "../../../model/operations.ts";

/** A wallet and the node through which it sends. */
export interface PlainSender {
  readonly pk: string;
  readonly at: BoundNode;
  /** A key that nothing else uses. It also names the channel. */
  readonly signer: Signer;
  /**
   * Sends a transaction with an operation and a transfer, which pays the fee and the outputs. Waits until a block
   * includes the transaction.
   */
  send(act: Act | null, outputs?: readonly Output[]): Promise<BuiltTx>;
}

/** The name of each type of operation in messages. */
export const ACT_NAMES: Readonly<Record<Act["type"] | "fund", string>> = {
  transfer: "a transfer",
  message: "a message",
  configure: "a configuration of a channel",
  deposit: "a deposit",
  move: "a transfer inside a channel",
  withdraw: "a withdrawal from a channel",
  declare: "a declaration",
  retire: "a withdrawal of a declaration",
  fund: "a payment that the node funds",
};

/** Names a type of operation from a stored event. */
export const actName = (act: string): string => ALL_NAMES[act] ?? act;

/**
 * The names of all types of operation, including reward claims. Claims aren't probed, because a node has a reward only
 * after an epoch.
 */
const ALL_NAMES: Readonly<Record<string, string>> = { ...ACT_NAMES, claim: "a claim of a reward" };

const VALUE = 100;

const signed = ({ signer }: PlainSender) => ({ channel: signer.key, signatures: [{ index: 0, signer }] });

function open({ signer, send }: PlainSender, outputs: readonly Output[] = []): Promise<BuiltTx> {
  return send(
    { type: "message", channel: signer.key, parent: ZERO_ID, inscription: new Uint8Array(1), signer },
    outputs,
  );
}

async function deposited(sender: PlainSender) {
  const inputs = [(await open(sender, [{ value: VALUE, pk: sender.pk }])).noteOf(1, 0)];
  return [(await sender.send({ type: "deposit", channel: sender.signer.key, inputs })).noteOf(0, 0)];
}

interface Plainest {
  /** The type of the last operation that this probe sends. */
  readonly act: Act["type"];
  readonly needs: ChainFeature | null;
  send(sender: PlainSender): Promise<unknown>;
}

export const PLAINEST: readonly Plainest[] = [
  { act: "transfer", needs: null, send: ({ send }) => send(null) },
  { act: "message", needs: null, send: open },
  {
    act: "configure",
    needs: "channels",
    async send(sender) {
      await open(sender);
      const first = { type: "configure", keys: [sender.signer.key], threshold: 1, ...signed(sender) } as const;
      await sender.send(first);
      await sender.send({ ...first, after: first });
    },
  },
  {
    act: "withdraw",
    needs: "channels",
    send: async (sender) => sender.send({ type: "withdraw", inputs: await deposited(sender), ...signed(sender) }),
  },
  {
    act: "move",
    needs: "channel-notes",
    async send(sender) {
      const inputs = await deposited(sender);
      await sender.send({ type: "move", inputs, outputs: inputs, ...signed(sender) });
    },
  },
  {
    act: "retire",
    needs: "declarations",
    async send({ pk, at, signer: provider, send }) {
      const note = (await send(null, [{ value: VALUE, pk }])).noteOf(0, 0);
      await send({ type: "declare", note, provider, at });
      await send({ type: "retire", note, provider, at });
    },
  },
];
