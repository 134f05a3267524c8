import { hexToBytes } from "../../core/bytes.ts";
import { must } from "../../core/errors.ts";
import { MAX_BLOCK_TXS, MAX_COUNT } from "../../model/chain/encoding.ts";
import { ROUTES } from "../../model/chain/http/routes.ts";
import { signedTxToJson } from "../../model/chain/json.ts";
import { MAX_BLOCK_BYTES } from "../../model/chain/ledger.ts";
import { ledgerHash, messageId, noteId, txHash } from "../../model/chain/suite.ts";
import type { Op, SignedTx } from "../../model/chain/types.ts";
import { channelSigner, signTx, type Wallet } from "../../model/chain/wallet.ts";
import type { Act, BuiltTx, ChainOperations } from "../../model/operations.ts";
import type { Plan } from "../../model/plan.ts";
import { walletNamed } from "./named-keys.ts";

/** The largest message. A request is limited to 10 MiB, and JSON needs up to four characters per byte. */
const MESSAGE_BYTES = 2 * 2 ** 20;
const SUBMIT_MS = 15_000;
const NO_ROOM = /^Mempool is (half )?full/;

/** The embedded chain has transfers and messages. A transaction has one transfer, whose inputs have one owner. */
export function embeddedOperations({ seed, wallets }: Plan): ChainOperations {
  const owners = new Map((wallets.named ?? []).map(({ name }) => walletNamed(seed, name)).map((one) => [one.pk, one]));
  return {
    features: ["open-notes"],
    limits: {
      inputs: MAX_COUNT,
      outputs: MAX_COUNT,
      messages: MAX_COUNT,
      messageBytes: MESSAGE_BYTES,
      blockBytes: MAX_BLOCK_BYTES,
      blockTxs: MAX_BLOCK_TXS,
    },
    tipAfter: (act) => messageId(must(opsOf(act)[0], "a message")),
    overHttp: {
      submission({ body }) {
        const tx = body as SignedTx;
        // Use part of the signature to recognise the transaction in a block, because a block's JSON has the signatures
        // of its transactions but not their ids.
        const mark = tx.ledgerProof.subarray(32, 48).join();
        return { path: ROUTES.submit.path, body: JSON.stringify(signedTxToJson(tx)), mark };
      },
      infoPath: ROUTES.chainInfo.path,
      block: (id) => ({ path: ROUTES.block.path, body: JSON.stringify(id) }),
    },
    at: ({ client }) => ({
      prices: async () => () => 0,
      build: async (acts) => build(acts, owners),
      async submit({ body }, signal) {
        const answer = await client.submit(body as SignedTx, { signal, timeoutMs: SUBMIT_MS });
        if (answer.accepted) return { type: "accepted" };
        const { status, reason: text } = answer;
        // Like the nodes that it imitates, the embedded node refuses with status 500.
        return { type: NO_ROOM.test(text) || status === 408 || status === 429 ? "busy" : "refused", status, text };
      },
    }),
  };
}

function opsOf(act: Act): Op[] {
  if (act.type !== "message") return [];
  const { channel, parent, inscription, signer } = act;
  return [{ type: "inscribe", channel, parent, inscription, signer: signer.key }];
}

export function build(acts: readonly Act[], owners: ReadonlyMap<string, Wallet>): BuiltTx {
  const {
    inputs,
    outputs,
    author: sender,
  } = must(
    acts.find((act) => act.type === "transfer"),
    "the transfer of a transaction",
  );
  const ledger = {
    inputs: inputs.map(({ id }) => id),
    outputs: outputs.map(({ value, pk }) => ({ value: BigInt(value), pk })),
  };
  const signers = acts.flatMap((act) => (act.type === "message" ? act.signer : []));
  const [author = channelSigner()] = signers;
  const owner = owners.get(sender ?? inputs[0]?.pk ?? "")?.signer ?? author;
  const signed = signTx(acts.flatMap(opsOf), author, ledger, owner);
  const id = txHash(signed.tx);
  const opProofs = signed.opProofs.map((proof, i) => {
    const signer = signers[i] ?? author;
    return signer === author ? proof : { ...proof, signature: signer.sign(hexToBytes(id)) };
  });
  let hash: string | undefined;
  return {
    id,
    body: { ...signed, opProofs },
    noteOf(_act, index) {
      const { value, pk } = must(outputs[index], `output ${index}`);
      return { id: noteId((hash ??= ledgerHash(ledger)), index, BigInt(value), pk), value, pk };
    },
  };
}
