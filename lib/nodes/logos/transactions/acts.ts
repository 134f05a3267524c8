import * as v from "valibot";
import { bytesToHex, hexToBytes } from "../../../core/bytes.ts";
import { CodedError, must } from "../../../core/errors.ts";
import type { Signer } from "../../../model/chain/keys.ts";
import type { TxHash } from "../../../model/chain/types.ts";
import type { NodeClient } from "../../../model/node/node-client.ts";
import type { Act, ChainFeature, ChainOperations, OperationsClient, TxAnswer } from "../../../model/operations.ts";
import type { Plan } from "../../../model/plan.ts";
import { Caller } from "../../client/caller.ts";
import { rewardsOf } from "../api/decode.ts";
import { forkOf, probeFees, probeForms } from "../api/probes.ts";
import { LOGOS_ROUTES } from "../api/routes.ts";
import { NO_PROOF } from "../api/samples.ts";
import { NO_VOUCHER, servicesOf } from "../api/service-client.ts";
import { ECONOMY } from "../economy.ts";
import { overlaid } from "../files/overlaid.ts";
import { PADDING_KEY } from "../keys.ts";
import { reasonOf, WALLET_TIMEOUT_MS } from "../ledger.ts";
import { keeperOf, type NoteScheme } from "../note-scheme.ts";
import { type ActForms, type EncodedAct, encodeAct, type Listed, sizeOf, USUAL_FORMS } from "./act-encoding.ts";
import { encodeSigned } from "./binary.ts";
import { gasOf } from "./costs.ts";
import { transferSchema } from "./operations.ts";
import { headBytes, idOfTransaction, noteId, operationId, outputId } from "./transaction.ts";

/** A price rises by an eighth in an epoch, rounded up. This reserve covers four such rises. */
export const reserved = (price: number) => 2 * price + 3;
const RESERVE_PERCENT = 400;
/** A node needs some seconds to read a request of several megabytes. */
const SUBMIT_MS = 25_000;
const QUOTED = 200;

/** Returns all operations of `logos-blockchain-node`. */
export function logosOperations({ chain }: Pick<Plan, "chain">, notes: NoteScheme): ChainOperations {
  // A valid transaction must fit into the blocks of every era, because it may wait until the next one.
  const least = (usual: number, key: "blockBytes" | "blockTransactions") =>
    Math.min(usual, ...(chain?.eras ?? []).map((era) => era[key] ?? usual));
  const blockBytes = least(ECONOMY.max_transactions_size, "blockBytes");
  const features: ChainFeature[] = [
    "fees",
    "open-notes",
    "channels",
    "signature-lists",
    "channel-notes",
    "funding",
    "node-wallet",
    "any-order",
    "strict-forms",
    // What is too large for one era may fit into another.
    ...(chain?.eras?.some((era) => era.blockBytes) ? [] : (["excess"] as const)),
    // Blend would wait for the providers that a wallet declares, and no node runs them.
    ...(chain?.blend || chain?.eras?.some((era) => era.minStake)
      ? []
      : (["declarations", "unique-providers", "withdrawal-notes"] as const)),
  ];
  return {
    features: features.filter((feature) => !notes.lacks.includes(feature)),
    limits: {
      inputs: notes.limits.inputs,
      outputs: notes.limits.outputs,
      messages: 254,
      messageBytes: Math.floor((blockBytes * 7) / 8),
      blockBytes,
      blockTxs: least(chain?.settings?.blockTransactions ?? ECONOMY.max_transactions, "blockTransactions"),
    },
    tipAfter: notes.messageId,
    overHttp: {
      // A transaction with a fork digest can't be replayed, because the digest may cover its network's start time.
      submission: ({ id, body }) =>
        v.is(boundSchema, body) ? null : { path: LOGOS_ROUTES.submit.path, body: JSON.stringify(body), mark: id },
      infoPath: LOGOS_ROUTES.info.path,
      block: (id) => ({ path: LOGOS_ROUTES.block.path.replace("{id}", id) }),
    },
    at: ({ planned, client }) => operationsClient(planned.name, client),
  };
}

export const boundSchema = v.object({ mantle_tx: v.object({ fork_digest: v.string() }) });
/** Releases write these operations in different ways. Transfers, messages and deposits are the same in all. */
const CHANGING_OPCODES = [16, 19, 20, 32, 33];
const SAME_IN_ALL: readonly Act["type"][] = ["transfer", "message", "deposit"];
const changingSchema = v.object({
  mantle_tx: v.object({ ops: v.looseTuple([v.object({ opcode: v.picklist(CHANGING_OPCODES) })]) }),
});
const paymentSchema = v.object({ mantle_tx: v.object({ ops: v.tuple([v.object({ payload: transferSchema })]) }) });

export function operationsClient(
  node: string,
  client: Pick<NodeClient, "transport" | "declarations">,
): OperationsClient {
  const caller = new Caller(node, client.transport);
  // Don't end the run if the node can't parse one of the operations whose format differs between releases. That
  // operation then only stays untested.
  const tolerant = new Caller(node, overlaid(client.transport, { onRefusal: () => undefined }));
  const slowly = (signal: AbortSignal) => ({ signal, timeoutMs: WALLET_TIMEOUT_MS });

  async function listedFor(act: Act, signal: AbortSignal): Promise<Listed | undefined> {
    if (act.type !== "retire" || act.nonce !== undefined) return undefined;
    const listed = (await client.declarations?.(slowly(signal)))?.find((one) => one.providerId === act.provider.key);
    if (listed) return listed;
    throw new CodedError("NR-NODE-STATE", `${node} doesn't list the declaration`);
  }

  async function proofOf({ owners, signer, signatures }: EncodedAct, id: TxHash, forms: ActForms, signal: AbortSignal) {
    const by = (key: Signer) => bytesToHex(key.sign(hexToBytes(id)));
    if (signatures) {
      const indexed = signatures.map((one) => ({ signature: by(one.signer), channel_key_index: one.index }));
      const mapped = Object.fromEntries(indexed.map((one) => [one.channel_key_index, one.signature]));
      return { ChannelMultiSigProof: { signatures: forms.mapsSignatures ? mapped : indexed } };
    }
    if (!owners) return signer && { Ed25519Sig: by(signer) };
    if (owners.length === 0) {
      // A transaction without inputs is proved with the all-zero padding key. A node has that key only if this run
      // wrote its keys, so tolerate a refusal.
      const answer = await tolerant.tryCall(LOGOS_ROUTES.sign, { tx_hash: id, pks: [PADDING_KEY] }, slowly(signal));
      return { ZkSig: "value" in answer ? answer.value.sig : NO_PROOF };
    }
    const { sig } = await caller.call(LOGOS_ROUTES.sign, { tx_hash: id, pks: owners }, slowly(signal));
    return signer ? { ZkAndEd25519Sigs: { zk_sig: sig, ed25519_sig: by(signer) } } : { ZkSig: sig };
  }

  const operations: OperationsClient = {
    async lacks(signal) {
      const { isFree } = await probeFees(caller, signal);
      const { hasChannelBalances, retiresWithNote, mapsSignatures } = await probeForms(caller, signal);
      const { fork_digest } = await forkOf(caller, signal);
      return [
        ...(isFree ? (["fees", "funding"] as const) : []),
        // No request shows whether providers must be unique. Infer that from support for notes in channels, which the
        // node gained on the same day.
        ...(hasChannelBalances ? (["channel-notes", "unique-providers"] as const) : []),
        ...(mapsSignatures ? (["signature-lists"] as const) : []),
        ...(retiresWithNote ? [] : (["withdrawal-notes"] as const)),
        // No request shows these rules either. The node had them all before its transactions got a fork digest.
        ...(fork_digest ? [] : (["strict-forms"] as const)),
      ];
    },

    async limits(signal) {
      const told = await caller.find(LOGOS_ROUTES.limits, {}, slowly(signal));
      return (
        told && {
          messageBytes: told.max_op_data_size,
          blockBytes: told.max_transactions_size,
          blockTxs: told.max_transactions,
        }
      );
    },

    async prices(signal) {
      const forms = await probeForms(caller, signal);
      // If a build doesn't report its prices, the fee reserve alone covers the initial ones.
      const prices = await caller.find(LOGOS_ROUTES.prices, {}, slowly(signal));
      const execution = reserved(prices?.execution_base_gas_price ?? 0);
      const storage = reserved(prices?.storage_gas_price ?? 0);
      const head = headBytes({ fork_digest: "" }) * storage;
      return (acts) =>
        acts
          .map((act) => encodeAct(act, forms))
          .reduce(
            (sum, one) => sum + (gasOf(one.opcode, one.signatures) ?? 0) * execution + sizeOf(one) * storage,
            head,
          );
    },

    async build(acts, signal) {
      const fork = await forkOf(caller, signal);
      const isSame = acts.every((act) => SAME_IN_ALL.includes(act.type) && !("configured" in act));
      const forms = isSame ? USUAL_FORMS : await probeForms(caller, signal);
      const encoded = await Promise.all(acts.map(async (act) => encodeAct(act, forms, await listedFor(act, signal))));
      const id = idOfTransaction(fork, encoded);
      const ops_proofs: object[] = [];
      for (const one of encoded) {
        const proof = await proofOf(one, id, forms, signal);
        if (proof) ops_proofs.push(proof);
      }
      const ops = encoded.map(({ opcode, payload }) => ({ opcode, payload: payload() }));
      const origins: string[] = [];
      return {
        id,
        body: { mantle_tx: { ...fork, ops }, ops_proofs },
        binary: () => encodeSigned(fork.fork_digest ?? "", encoded, ops_proofs),
        proofs: encoded.filter(({ owners = [] }) => owners.length > 0).length,
        ...(acts.some((act) => "wrongProof" in act) && { hasWrongProof: true }),
        noteOf(act, index) {
          const { bytes, outputs, released } = must(encoded[act], `operation ${act}`);
          if (released) return must(released[index], `note ${index}`);
          const { value, pk } = must(outputs?.[index], `output ${index}`);
          const origin = (origins[act] ??= operationId(bytes));
          return { id: outputId(origin, index, { value, pk }), value, pk };
        },
      };
    },

    async submit({ body, hasWrongProof }, signal): Promise<TxAnswer> {
      const isChanging = v.is(changingSchema, body);
      const options = { signal, timeoutMs: SUBMIT_MS };
      const answer = await (isChanging || hasWrongProof ? tolerant : caller).tryCall(
        LOGOS_ROUTES.submit,
        body,
        options,
      );
      if ("value" in answer) return { type: "accepted" };
      const { status } = answer.refused;
      const text = reasonOf(answer.refused);
      if (status === 408 || status === 429) return { type: "busy", status, text };
      if (status === 422 && isChanging) return { type: "unread", status, text };
      return { type: status >= 500 ? "failed" : "refused", status, text };
    },

    async fund(from, output, signal) {
      const order = { from, alsoFrom: [], outputs: [output], reservePercent: RESERVE_PERCENT };
      const reply = await servicesOf(caller, signal).fund(order);
      if ("refusal" in reply) return reply;
      const { sealed, draft } = reply.value;
      const [{ payload }] = v.parse(paymentSchema, sealed.body).mantle_tx.ops;
      const noteOf = (_act: number, index: number) => ({
        ...must(payload.outputs[index], `output ${index}`),
        id: noteId(payload, index),
      });
      const change = payload.outputs.findLastIndex(({ pk }) => pk === from);
      return change < 0
        ? { refusal: "the payment has no change" }
        : { tx: { ...sealed, noteOf }, inputs: draft.inputs, change: noteOf(0, change) };
    },

    async claim(signal) {
      // Don't end the run if the answer has an unknown format. Reward claims then just stay untested.
      const claimer = new Caller(node, overlaid(client.transport, { onUnknownForm: () => undefined }));
      try {
        const reply = await servicesOf(claimer, signal).claimReward();
        if ("value" in reply) return { type: "accepted", tx: reply.value };
        const meaning = NO_VOUCHER.test(reply.refusal) && ({ hasNoReward: true } as const);
        return { type: reply.isEarly ? "early" : "refused", said: reply.refusal.slice(0, QUOTED), ...meaning };
      } catch (thrown) {
        if (!(thrown instanceof CodedError) || thrown.code !== "NR-NODE-ANSWER") throw thrown;
        return { type: "unread", said: thrown.message };
      }
    },

    async rewardOf(claim, block, signal) {
      const events = (await servicesOf(tolerant, signal).events(block)) ?? [];
      const [note] = rewardsOf(events, claim).flatMap((one) => (one.type === "mint" ? one.outputs : []));
      return note ? { id: note.id, pk: note.owner, value: Number(note.value) } : null;
    },
  };
  return { ...operations, ...keeperOf(caller)?.operations(caller, operations) };
}
