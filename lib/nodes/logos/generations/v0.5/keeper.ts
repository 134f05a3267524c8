/** The clients of nodes with private notes. They show the same wallets and ledger as those of open notes do. */

import * as v from "valibot";
import { CodedError } from "../../../../core/errors.ts";
import { sumBy } from "../../../../core/statistics/sum.ts";
import { hex32Schema, u64Schema } from "../../../../model/chain/json.ts";
import { type HeaderId, type NoteId, type NotePublicKey, ZERO_ID } from "../../../../model/chain/types.ts";
import { channelSigner } from "../../../../model/chain/wallet.ts";
import type { Holdings } from "../../../../model/node/chain-ledger.ts";
import type { Output, TxDraft } from "../../../../model/node/ledger.ts";
import type { CallOptions, Made } from "../../../../model/node/node-client.ts";
import type { FundingOrder, NodeFunded, Reply } from "../../../../model/node/node-services.ts";
import type { Act } from "../../../../model/operations.ts";
import type { Caller } from "../../../client/caller.ts";
import { get } from "../../../real/client.ts";
import { feesOf } from "../../api/ledger-client.ts";
import { LOGOS_ROUTES } from "../../api/routes.ts";
import { PRICES } from "../../api/service-client.ts";
import { channelTip, reasonOf } from "../../ledger.ts";
import type { KeptNetwork, NoteKeeper } from "../../note-scheme.ts";
import { reserved } from "../../transactions/acts.ts";
import { atLatestBlock } from "../../transactions/late-wallet.ts";
import { transactionsSchema } from "../../transactions/operations.ts";
import { valueAt } from "../../unknown/document.ts";
import { costIn, MINED_CLAIM, messagesIn } from "./decode.ts";
import { costOf, encodeMessage, messageId, type Shape } from "./encoding.ts";
import { History, type NoteState } from "./history.ts";
import { isKnownTo, type KeptNote, NOBODY, Notebook } from "./notebook.ts";
import { type Message, ownedNote, Prover, spendStateOf } from "./prover.ts";

/** A payment's notes stay reserved for this many blocks, as in a node's own wallet. */
const RESERVED_BLOCKS = 10;
/** A wallet splits its money into this many notes, so that it can pay again while its change is too young to spend. */
const SPREAD = 4;
const MOST_INPUTS = 4;

const CONTENT = get("/cryptarchia/blocks/{id}", v.object({ transactions: transactionsSchema }));
const LISTED = get(
  "/wallet/{pk}/balance",
  v.object({ tip: hex32Schema, balance: u64Schema, notes: v.record(hex32Schema, u64Schema) }),
);

const targetsSchema = v.array(v.object({ public_key: hex32Schema }));

const sumOf = (notes: readonly { readonly value: number | bigint }[]) => sumBy(notes, ({ value }) => Number(value));
const messagesOf = (message: TxDraft["message"]): Message[] =>
  message ? [{ type: "message", ...message, signer: channelSigner() }] : [];

export function keeperOf(network: KeptNetwork, messageDomain: string): NoteKeeper {
  const book = new Notebook(network.plan, network.saved);
  const history = new History(network, book, messageDomain);
  const prover = new Prover(network, book, history);
  /** The height at which each note was last given to a payment. */
  const reservations = new Map<NoteId, number>();
  const idOf = (act: Message) => messageId(messageDomain, encodeMessage({ ...act, signer: act.signer.key }));

  const notesAt = ({ wallets }: NoteState, owner: NotePublicKey): KeptNote[] =>
    [...(wallets.get(owner)?.keys() ?? [])]
      .flatMap((id) => book.get(id) ?? [])
      .sort((a, b) => Number(b.value - a.value));

  /** Returns the notes that are old enough to spend and that no payment has taken, the largest first. */
  function freeNotes(tip: NoteState, owners: readonly NotePublicKey[]): KeptNote[] {
    const { wallets } = spendStateOf(tip);
    return owners
      .flatMap((owner) => notesAt(tip, owner))
      .filter(
        ({ id, owner }) =>
          wallets.get(owner)?.has(id) && tip.height >= (reservations.get(id) ?? -Infinity) + RESERVED_BLOCKS,
      )
      .sort((a, b) => Number(b.value - a.value));
  }

  /** Adds the notes that a node can't know to its answer, and leaves out the rewards whose owner the run can't know. */
  async function completed(
    caller: Caller,
    key: NotePublicKey,
    said: Holdings,
    tip: HeaderId,
    options?: CallOptions,
  ): Promise<Holdings> {
    const state = await history.at(caller, tip, options);
    const notes = new Map(said.notes);
    let { balance } = said;
    for (const [id, value] of notes) if (book.get(id)?.owner === NOBODY && notes.delete(id)) balance -= value;
    for (const note of state && book.holds(caller.node, key) ? notesAt(state, key) : []) {
      if (notes.has(note.id) || isKnownTo(caller.node, note)) continue;
      notes.set(note.id, note.value);
      balance += note.value;
    }
    return { tip, balance, notes };
  }

  async function holdingsOf(caller: Caller, pk: NotePublicKey, options?: CallOptions): Promise<Holdings> {
    const said = await atLatestBlock(caller).find(LISTED, { pk }, options);
    const tip = said?.tip ?? (await caller.call(LOGOS_ROUTES.info, {}, options)).tip;
    const notes = new Map(Object.entries(said?.notes ?? {}).map(([id, value]) => [id, BigInt(value)]));
    return await completed(caller, pk, { tip, balance: BigInt(said?.balance ?? 0), notes }, tip, options);
  }

  async function pricing(caller: Caller, signal: AbortSignal | undefined, reserve = (price: number) => price) {
    const prices = await caller.call(PRICES, {}, signal && { signal });
    return (shape: Shape) => {
      const { gas, bytes } = costOf(shape);
      return gas * reserve(prices.execution_base_gas_price) + bytes * reserve(prices.storage_gas_price);
    };
  }

  /** Chooses the fewest free notes that pay for the outputs, and adds the change. Null if the keys lack the money. */
  async function plan(
    caller: Caller,
    owners: readonly [NotePublicKey, ...NotePublicKey[]],
    outputs: readonly Output[],
    messages: readonly Message[],
    feeOf: (shape: Shape) => number,
    signal: AbortSignal | undefined,
    isUsable = (note: KeptNote) => note.opening !== undefined,
  ) {
    return await prover.until(caller, "a note that is old enough to spend", signal, (tip) => {
      const all = owners.flatMap((owner) => notesAt(tip, owner)).filter(isUsable);
      const choose = (notes: readonly KeptNote[]) => {
        for (let count = 1; count <= Math.min(MOST_INPUTS, notes.length); count++) {
          const inputs = notes.slice(0, count);
          const feeWith = (parts: number) => feeOf({ inputs: count, outputs: outputs.length + parts, messages });
          const left = sumOf(inputs) - sumOf(outputs);
          const isSplit = outputs.length <= SPREAD && 2 * sumOf(inputs) > sumOf(all) && left > 100 * feeWith(SPREAD);
          const parts = isSplit ? SPREAD : 1;
          const fee = feeWith(parts);
          const [rest, part] = [left - fee, Math.floor((left - fee) / parts)];
          const values = Array.from({ length: parts }, (_, i) => (i === 0 ? rest - part * (parts - 1) : part));
          if (rest > 0) return { tip, inputs, fee, change: values.map((value) => ({ value, pk: owners[0] })) };
        }
        return undefined;
      };
      const chosen = choose(freeNotes(tip, owners).filter(isUsable));
      for (const { id } of chosen?.inputs ?? []) reservations.set(id, tip.height);
      return chosen ?? (choose(all) ? undefined : null);
    });
  }

  async function send(
    caller: Caller,
    from: NotePublicKey,
    outputs: readonly Output[],
    messages: readonly Message[],
    options: CallOptions = {},
  ): Promise<Made> {
    const { signal } = options;
    const chosen = await plan(
      caller,
      [from],
      outputs,
      messages,
      await pricing(caller, signal, (price) => price + 1),
      signal,
    );
    if (!chosen) return { accepted: false, status: 409, reason: "the wallet doesn't have enough funds" };
    let isSent = false;
    try {
      const transfer: Act = {
        type: "transfer",
        inputs: chosen.inputs.map(ownedNote),
        outputs: [...outputs, ...chosen.change],
      };
      const { id: tx, body } = await prover.build(caller, [...messages, transfer], signal);
      isSent = true;
      const answer = await caller.tryCall(LOGOS_ROUTES.submit, body, options);
      isSent = "value" in answer;
      return "value" in answer
        ? { accepted: true, tx }
        : { accepted: false, status: answer.refused.status, reason: reasonOf(answer.refused) };
    } finally {
      if (!isSent) for (const { id } of chosen.inputs) reservations.delete(id);
    }
  }

  /**
   * Lets a node's wallet choose the inputs. The order has change for the largest notes, which the wallet takes first.
   * It then adds no change of its own, whose nonce it would keep to itself.
   */
  async function fund(
    caller: Caller,
    { from, alsoFrom, outputs, message, reservePercent }: FundingOrder,
    signal: AbortSignal,
  ): Promise<Reply<NodeFunded>> {
    const [least, messages, payers] = [
      await pricing(caller, signal),
      messagesOf(message),
      [from, ...alsoFrom] as const,
    ];
    const feeOf = (shape: Shape) => least(shape) + Math.ceil((least(shape) * reservePercent) / 100);
    const chosen = await plan(caller, payers, outputs, messages, feeOf, signal, (note) => isKnownTo(caller.node, note));
    if (!chosen) return { refusal: "the wallet doesn't have enough funds", isEarly: true };
    const opened = book.make([...outputs, ...chosen.change]);
    const proved = await prover.fund(
      caller,
      { tip: null, messages, payers, outputs: opened, fee: chosen.fee, reservePercent },
      signal,
    );
    if ("refusal" in proved) return { refusal: proved.refusal, isEarly: true };
    const inputs = proved.payload.inputs.flatMap((nullifier) => book.spentBy(nullifier) ?? []).map(ownedNote);
    const tx = await prover.seal(messages, proved, opened);
    const draft = { inputs, outputs: opened.map(ownedNote), ...(message && { message }) };
    const minFee = least({
      inputs: inputs.length,
      outputs: proved.payload.outputs.length,
      messages,
    });
    const [written] = messages;
    return {
      value: { sealed: { id: tx.id, body: tx.body, ...(written && { message: idOf(written) }) }, draft, minFee },
    };
  }

  return {
    connect: (caller) => prover.connect(caller),
    forget: (node) => book.forget(node),
    save: () => book.save(),
    notePatch(node, patch) {
      const targets = valueAt(valueAt(patch, "auto_claim") ?? null, "targets");
      for (const { public_key: payee } of v.is(targetsSchema, targets) ? targets : [])
        book.autoClaims.set(payee, { node, payee });
    },
    noteOf: (nullifier) => book.spentBy(nullifier)?.id ?? nullifier,

    client: (caller, { market, outline }) => ({
      async outline(id, options) {
        const read = await outline(id, options);
        if (!read?.messages.length) return read;
        // The answer doesn't say by which rule its messages get their ids, so the common reader has assumed an older one.
        const block = await caller.find(CONTENT, { id }, options);
        const written = block && messagesIn(block.transactions.flatMap(({ mantle_tx }) => mantle_tx.ops));
        const messages = written?.map((one) => ({
          channel: one.channel,
          id: messageId(messageDomain, encodeMessage(one)),
          blob: null,
        }));
        return messages ? { ...read, messages } : null;
      },
      balance: async (pk, options) =>
        book.holds(caller.node, pk) ? (await holdingsOf(caller, pk, options)).balance : null,
      wallet: {
        pay: ({ from, to, amount }, options) => send(caller, from, [{ value: Number(amount), pk: to }], [], options),
        async inscribe({ from, channel, parent: known, inscription }, options) {
          const parent = (known === ZERO_ID && (await channelTip(caller, channel, options))) || known;
          return await send(caller, from, [], messagesOf({ channel, parent, inscription }), options);
        },
        async prove(key, options) {
          const tip = await prover.tipOf(caller, options?.signal);
          const notes = freeNotes(tip, [key])
            .filter(({ opening }) => opening)
            .slice(-1);
          const order = {
            tip: tip.id,
            messages: [],
            inputs: { notes, root: spendStateOf(tip).root },
            payers: [key],
            outputs: [],
            fee: sumOf(notes),
          };
          const proved = await prover.fund(caller, order, options?.signal);
          if ("refusal" in proved)
            throw new CodedError("NR-NODE-STATUS", `${caller.node} makes no proof: ${proved.refusal}`);
        },
      },
      ...(market && {
        market: {
          ...market,
          async usage(id, options) {
            const [usage, block] = await Promise.all([
              market.usage(id, options),
              caller.find(CONTENT, { id }, options),
            ]);
            if (!usage || !block) return null;
            const costs = block.transactions.map(({ mantle_tx }) => costIn(mantle_tx.ops));
            const total = (part: "gas" | "bytes") =>
              costs.includes(null) ? null : sumBy(costs, (cost) => cost?.[part] ?? 0);
            return { ...usage, gas: total("gas"), bytes: total("bytes") };
          },
        },
      }),
    }),

    ledger: (caller) => ({
      async notes(pk, signal) {
        const { notes = [] } = await holdingsOf(caller, pk, { signal });
        return [...notes].map(([id, value]) => ({ id, value: Number(value), pk }));
      },
      async prices(signal) {
        const prices = await caller.call(PRICES, {}, { signal });
        return ({ inputs, outputs, message }) =>
          feesOf(costOf({ inputs: inputs.length, outputs: outputs.length, messages: messagesOf(message) }), prices);
      },
      async sign({ inputs, outputs, message, deposit }, _author, signal) {
        const [written] = messagesOf(message);
        const deposits: Act[] = deposit ? [{ type: "deposit", channel: deposit.channel, inputs: [deposit.note] }] : [];
        const { id, body, noteOf } = await prover.build(
          caller,
          [...messagesOf(message), ...deposits, { type: "transfer", inputs, outputs }],
          signal,
        );
        return {
          id,
          body,
          lastOutputId: () => noteOf(0, outputs.length - 1).id,
          ...(written && { message: idOf(written) }),
        };
      },
    }),

    operations: (caller) => ({
      lacks: async () => [],
      async prices(signal) {
        const feeOf = await pricing(caller, signal, reserved);
        return (acts) => {
          const count = (side: "inputs" | "outputs") =>
            sumBy(acts, (act) => (act.type === "transfer" ? act[side].length : 0));
          return feeOf({
            inputs: count("inputs"),
            outputs: count("outputs"),
            messages: acts.filter((act) => act.type === "message"),
          });
        };
      },
      build: (acts, signal) => prover.build(caller, acts, signal),
    }),

    services: (caller, open, signal) => ({
      operations: async (id) =>
        (await open.operations(id))?.map((one) =>
          one.opcode === MINED_CLAIM ? { ...one, type: "work-claim" } : one,
        ) ?? null,
      fund: (order) => fund(caller, order, signal),
      async claimMined(payee) {
        const reply = await open.claimMined(payee);
        if ("value" in reply) book.claims.set(reply.value, { node: caller.node, payee });
        return reply;
      },
      claimReward: async () => ({
        refusal: "it gets the reward with each of its blocks, and claims none",
        isEarly: false,
      }),
      async outputs(id, hash) {
        const { operations = [] } =
          (await history.at(caller, id, { signal }))?.block?.txs.find((tx) => tx.id === hash) ?? {};
        return operations.flatMap((one) =>
          one.type === "transfer" ? one.outputs.map(({ value, owner }) => ({ value: Number(value), pk: owner })) : [],
        );
      },
    }),

    reader: (caller, open) => ({
      async block(id, isLive, options) {
        const { block } = (await history.at(caller, id, options)) ?? {};
        if (!block) return null;
        const prices = await open.prices(block, isLive, options);
        const txs = block.txs.map(({ cost, ...tx }) => {
          const least = BigInt(cost && prices ? cost.gas * prices.execution + cost.bytes * prices.storage : 0);
          return least > tx.fee.least ? { ...tx, fee: { least, isExact: false } } : tx;
        });
        return { ...block, txs, ...(prices && { prices }) };
      },
      async holdings(key, tip, options) {
        const said = await open.holdings(key, tip, options);
        const at = said && !("failure" in said) && (said.tip ?? tip);
        if (!at) return said;
        // Without its list of notes, a balance can't be completed by those that the node doesn't know.
        return said.notes ? await completed(caller, key, said, at, options) : null;
      },
    }),
  };
}
