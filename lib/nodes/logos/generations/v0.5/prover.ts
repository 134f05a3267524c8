/**
 * Builds transactions with private notes. The run chooses the inputs, the nonces and the fee, so that it can open every
 * note. A node's wallet only makes the proof.
 */

import * as v from "valibot";
import { bytesToHex, concatBytes, hexToBytes } from "../../../../core/bytes.ts";
import type { ErrorCode } from "../../../../core/error-codes.ts";
import { CodedError, must } from "../../../../core/errors.ts";
import { sumBy } from "../../../../core/statistics/sum.ts";
import { pause, waitFor } from "../../../../core/wait.ts";
import { hex32Schema } from "../../../../model/chain/json.ts";
import { type HeaderId, type NotePublicKey, ZERO_ID } from "../../../../model/chain/types.ts";
import type { OwnedNote } from "../../../../model/node/ledger.ts";
import type { Act, BuiltTx } from "../../../../model/operations.ts";
import type { Caller } from "../../../client/caller.ts";
import { post } from "../../../real/client.ts";
import { forkOf } from "../../api/probes.ts";
import { LOGOS_ROUTES } from "../../api/routes.ts";
import { NO_PROOF } from "../../api/samples.ts";
import { PRICES } from "../../api/service-client.ts";
import { ECONOMY } from "../../economy.ts";
import { nodeKeys } from "../../keys.ts";
import { reasonOf, WALLET_TIMEOUT_MS } from "../../ledger.ts";
import type { KeptNetwork } from "../../note-scheme.ts";
import { PHASE } from "../../services.ts";
import { encodeProof } from "../../transactions/binary.ts";
import { idOfTransaction } from "../../transactions/transaction.ts";
import { transferSchema } from "./decode.ts";
import { channelOpening, encodeMessage, encodeTransfer, type TransferPayload } from "./encoding.ts";
import type { History, NoteState } from "./history.ts";
import { isKnownTo, type KeptNote, type Notebook } from "./notebook.ts";

/** A wallet spends from the root of the block that is this far below its tip, so younger notes must wait. */
const ROOT_DEPTH = 4;
/** A transaction waits for its inputs for as long as the chain needs for this many blocks. */
const PATIENCE_BLOCKS = 40;
/** A payment waits this long for the nodes to learn of its notes. A slower node need not list them. */
const IMPORT_MS = 1_000;
/** The wallet adds a reserve of this many percent, which the limit on the fee cuts down to exactly that limit. */
const ANY_RESERVE = 1e9;

const MOST_MESSAGE_BYTES = (ECONOMY.max_transactions_size * 7) / 8;

/** The node's own limit on a request. It finishes a proof that nobody waits for, so an earlier retry only adds work. */
const PROOF_MS = 30_000;

const IMPORT = post("/wallet/notes/import", v.unknown());
const FUND = post(
  "/wallet/fund",
  v.object({
    funded_tx: v.object({
      fork_digest: hex32Schema,
      ops: v.array(v.object({ opcode: v.number(), payload: v.unknown() })),
    }),
    transfer_proof: v.record(v.string(), v.unknown()),
  }),
);

export type Message = Extract<Act, { type: "message" }>;
type Transfer = Extract<Act, { type: "transfer" }>;

/** A transfer with its proof. */
interface Proved {
  readonly fork_digest: string;
  readonly payload: TransferPayload;
  readonly proof: object;
}

/** A transfer for a node's wallet to prove. Without `inputs`, it chooses them among the notes of `payers`. */
export interface Order {
  readonly tip: HeaderId | null;
  readonly messages: readonly Message[];
  readonly inputs?: { readonly notes: readonly KeptNote[]; readonly root: string };
  readonly payers: readonly NotePublicKey[];
  readonly outputs: readonly KeptNote[];
  readonly fee: number;
  /** If set, the wallet adds this reserve to the least fee by its own arithmetic, and may go above `fee`. */
  readonly reservePercent?: number;
}

export function spendStateOf(tip: NoteState): NoteState {
  let state = tip;
  while (state.parent && state.height > tip.height - ROOT_DEPTH) state = state.parent;
  return state;
}

const has = ({ wallets }: NoteState, { id, owner }: KeptNote) => wallets.get(owner)?.has(id) === true;

export class Prover {
  readonly #network: KeptNetwork;
  readonly #book: Notebook;
  readonly #history: History;
  readonly #nodes = new Map<string, Caller>();
  /** The nodes that are late with an import, so that no further payment waits for them. */
  readonly #late = new Set<string>();

  /** The proof of another transaction, which makes a false proof whose points are on the curve. */
  #lastProof: object | undefined;

  constructor(network: KeptNetwork, book: Notebook, history: History) {
    this.#network = network;
    this.#book = book;
    this.#history = history;
  }

  connect(caller: Caller): void {
    this.#nodes.set(caller.node, caller);
    this.#late.delete(caller.node);
  }

  async tipOf(caller: Caller, signal: AbortSignal | undefined): Promise<NoteState> {
    const options = { timeoutMs: WALLET_TIMEOUT_MS, ...(signal && { signal }) };
    const { tip } = await caller.call(LOGOS_ROUTES.info, {}, options);
    const state = await this.#history.at(caller, tip, options);
    if (state) return state;
    throw new CodedError("NR-NODE-STATE", `${caller.node} no longer has its tip ${tip}`);
  }

  /** Waits until `look` finds something at a node's tip. */
  until<T>(
    caller: Caller,
    what: string,
    signal: AbortSignal | undefined,
    look: (tip: NoteState) => T | undefined,
  ): Promise<T> {
    const { clock, plan } = this.#network;
    const { slotMs, f } = plan.consensus;
    return waitFor<T>({
      clock,
      what,
      ...(signal && { signal }),
      timeoutMs: (PATIENCE_BLOCKS * slotMs) / f,
      intervalMs: slotMs / 2,
      look: async () => {
        const tip = await this.tipOf(caller, signal);
        const value = look(tip);
        return value === undefined ? { done: false, seen: `height ${tip.height}` } : { done: true, value };
      },
    });
  }

  /** Builds a transaction of messages and one transfer. It waits until the transfer's inputs are old enough to spend. */
  async build(caller: Caller, acts: readonly Act[], signal: AbortSignal | undefined): Promise<BuiltTx> {
    const messages = acts.filter((act) => act.type === "message");
    const transfer = acts.at(-1);
    if (transfer?.type !== "transfer" || messages.length !== acts.length - 1) {
      throw new CodedError(
        "NR-NODE-KIND",
        `${caller.node} has private notes, so a transaction can have only messages and one transfer`,
        {
          hint: "Spend at most four notes at once, and leave out deposits.",
        },
      );
    }
    const outputs = this.#book.make(transfer.outputs);
    const proved =
      (await this.#prove(caller, messages, transfer, outputs, signal)) ??
      (await this.#forge(caller, transfer, outputs, signal));
    return await this.seal(messages, proved, outputs, transfer.wrongProof);
  }

  /** Returns null if the transaction is wrong on purpose, so that no proof of it exists. */
  async #prove(
    caller: Caller,
    messages: readonly Message[],
    transfer: Transfer,
    outputs: readonly KeptNote[],
    signal: AbortSignal | undefined,
    retries = 2,
  ): Promise<Proved | null> {
    const notes = transfer.inputs.flatMap(
      ({ id, pk }) => (this.#book.get(id)?.owner === pk && this.#book.get(id)) || [],
    );
    const fee = feeOf(transfer);
    const isWhole = notes.length > 0 && new Set(notes).size === transfer.inputs.length;
    if (!isWhole || fee < 0 || transfer.wrongProof || isOversized(messages, outputs)) return null;
    const hidden = notes.find(({ opening }) => !opening);
    if (hidden)
      throw new CodedError(
        "NR-NODE-KIND",
        `note ${hidden.id} is private to the node that made it, so only that node's wallet can spend it`,
      );
    // A note that is already spent gets a true proof from the last block that had it, so only its nullifier is wrong.
    const state = await this.until(
      caller,
      `the inputs to be ${ROOT_DEPTH} blocks deep on ${caller.node}`,
      signal,
      (tip) => {
        let at: NoteState | null = tip;
        for (
          let left = this.#network.plan.consensus.k;
          at && left > 0 && !notes.every((note) => at && has(at, note));
          left--
        )
          at = at.parent;
        const spent = at && spendStateOf(at);
        return at && spent && notes.every((note) => has(at, note) && has(spent, note)) ? at : undefined;
      },
    );
    const inputs = { notes, root: spendStateOf(state).root };
    const knows = ({ node }: Caller) =>
      notes.every((note) => isKnownTo(node, note) && this.#book.holds(node, note.owner));
    const others = [...this.#nodes.values()].filter(({ node }) => node !== caller.node && !this.#late.has(node));
    let failure: unknown;
    // A node that was down when a note was made doesn't know it, so another node proves it.
    for (const prover of [
      ...(knows(caller) ? [caller] : []),
      ...others.filter(knows),
      ...(knows(caller) ? [] : [caller]),
    ]) {
      try {
        // The wallet must add no further input, so name a payer that has no notes.
        const payers = [nodeKeys(this.#network.plan.seed, prover.node, "nullifier").blend.public];
        const answer = await this.fund(prover, { tip: state.id, messages, inputs, payers, outputs, fee }, signal);
        // A busy wallet may get to the request only after the node has dropped the state of that block.
        if ("refusal" in answer && retries > 0 && prover === caller && !(await hasStateOf(caller, state.id)))
          return await this.#prove(caller, messages, transfer, outputs, signal, retries - 1);
        if ("refusal" in answer)
          throw new CodedError("NR-NODE-STATUS", `${prover.node} makes no proof of the transaction: ${answer.refusal}`);
        if (answer.payload.excess_value === fee && answer.payload.inputs.length === notes.length) return answer;
        throw new CodedError(
          "NR-NODE-KIND",
          `${prover.node} has private notes, and proves no transaction whose fee is too low`,
        );
      } catch (thrown) {
        // Another node's proof must not hide that a wallet which knows the notes refuses to prove them.
        const isRefusal = thrown instanceof CodedError && !SILENT.includes(thrown.code) && (await isFollowing(prover));
        if (signal?.aborted || !(thrown instanceof CodedError) || (isRefusal && prover === caller)) throw thrown;
        failure ??= thrown;
      }
    }
    throw failure;
  }

  async fund(
    prover: Caller,
    order: Order,
    signal: AbortSignal | undefined,
  ): Promise<Proved | { readonly refusal: string }> {
    const { tip, messages, inputs, payers, outputs, fee, reservePercent } = order;
    const request = {
      tip,
      tx_builder: {
        mantle_tx: { ops: messages.flatMap(operationsOf).map(jsonOf) },
        funding_inputs: inputs?.notes.map(({ opening, nullifier }) => ({ note: opening, nullifier })) ?? [],
        funding_outputs: outputs.map(({ opening }) => opening),
        funding_root: inputs?.root ?? ZERO_ID,
        openings: {},
        channel_multi_sig_proofs: {},
      },
      change_public_key: payers[0],
      funding_public_keys: payers,
      max_tx_fee: reservePercent === undefined ? fee : 2 * fee,
      priority_fee_percent: reservePercent ?? ANY_RESERVE,
    };
    const answer = await prover.tryCall(FUND, request, { timeoutMs: PROOF_MS, ...(signal && { signal }) });
    if ("refused" in answer) return { refusal: reasonOf(answer.refused) };
    const { funded_tx, transfer_proof: proof } = answer.value;
    const payload = funded_tx.ops.at(-1)?.payload;
    if (!v.is(transferSchema, payload)) throw prover.malformed(FUND, "no transfer");
    return { fork_digest: funded_tx.fork_digest, payload, proof };
  }

  /** Writes a transfer that can't be proved, with a proof that is well formed but false. */
  async #forge(
    caller: Caller,
    transfer: Transfer,
    outputs: readonly KeptNote[],
    signal: AbortSignal | undefined,
  ): Promise<Proved> {
    const { fork_digest = ZERO_ID } = await forkOf(caller, signal);
    const payload = {
      inputs: transfer.inputs.map(({ id }) => this.#book.get(id)?.nullifier ?? id),
      outputs: outputs.map(({ id }) => id),
      commitment_merkle_root: spendStateOf(await this.tipOf(caller, signal)).root,
      excess_value: Math.max(0, feeOf(transfer)),
    };
    return { fork_digest, payload, proof: this.#lastProof ?? { ZkTransfer: NO_PROOF } };
  }

  /** Signs the messages, and tells the nodes of the new notes before any block can have them. */
  async seal(
    messages: readonly Message[],
    proved: Proved,
    outputs: readonly KeptNote[],
    wrongProof?: Transfer["wrongProof"],
  ): Promise<BuiltTx> {
    const { fork_digest, payload, proof } = proved;
    this.#lastProof = proof;
    const written = messages.flatMap(operationsOf);
    const encoded = [...written, { opcode: 0, bytes: encodeTransfer(payload), payload }];
    const id = idOfTransaction({ fork_digest }, encoded);
    const signed = (signer: Message["signer"]) => ({
      ChannelInscribe: { signature: bytesToHex(signer.sign(hexToBytes(id))), step_proofs: [] },
    });
    const last = wrongProof === "none" ? [] : [wrongProof ? signed(wrongProof) : proof];
    const ops_proofs = [...written.map(({ signer }) => (signer ? signed(signer) : UNSIGNED)), ...last];
    await this.#announce(outputs);
    return {
      id,
      body: { mantle_tx: { fork_digest, ops: encoded.map(jsonOf) }, ops_proofs },
      binary: () =>
        concatBytes(
          hexToBytes(fork_digest),
          Uint8Array.of(encoded.length),
          ...encoded.flatMap(({ opcode, bytes }) => [Uint8Array.of(opcode), bytes]),
          ...ops_proofs.map(encodeProof),
        ),
      proofs: 1,
      ...(wrongProof && { hasWrongProof: true }),
      noteOf: (_act, index) => ownedNote(must(outputs[index], `output ${index}`)),
    };
  }

  async #announce(notes: readonly KeptNote[]): Promise<void> {
    const over = new AbortController();
    const waiting = new Set<string>();
    const tell = async (caller: Caller) => {
      const { node } = caller;
      for (const { opening, owner, knownTo } of notes) {
        if (!this.#book.holds(node, owner) || knownTo === "all") continue;
        waiting.add(node);
        // Ignore a node that is down. It then need not list the note.
        const answer = await caller.tryCall(IMPORT, { note: opening, note_set: "ledger" }).catch(() => null);
        if (answer) this.#late.delete(node);
        // A node that follows the chain must take the note, so the check of the ledger expects it even after a refusal.
        const mustKnow = answer && ("value" in answer || (await isFollowing(caller)));
        if (mustKnow && !over.signal.aborted) knownTo.add(node);
      }
      waiting.delete(node);
    };
    const told = [...this.#nodes.values()].map((caller) => ({
      isLate: this.#late.has(caller.node),
      done: tell(caller),
    }));
    const prompt = Promise.all(told.flatMap(({ isLate, done }) => (isLate ? [] : [done])));
    await Promise.race([prompt, pause(this.#network.clock, IMPORT_MS, over.signal)]);
    over.abort();
    for (const node of waiting) this.#late.add(node);
  }
}

const SILENT: readonly ErrorCode[] = ["NR-NODE-UNREACHABLE", "NR-NODE-TIMEOUT"];

/** Returns false if a node is starting, stopping or silent. */
async function isFollowing(caller: Caller): Promise<boolean> {
  return (await caller.call(PHASE, {}).catch(() => null))?.phase === "Following";
}

async function hasStateOf(caller: Caller, tip: HeaderId): Promise<boolean> {
  return "value" in (await caller.tryCall(PRICES, { tip }));
}

export const ownedNote = ({ id, owner, value }: KeptNote): OwnedNote => ({ id, pk: owner, value: Number(value) });

const feeOf = ({ inputs, outputs }: Transfer) =>
  sumBy(inputs, ({ value }) => value) - sumBy(outputs, ({ value }) => value);

/** A wallet can't read a request that is beyond the limits of the chain. */
function isOversized(messages: readonly Message[], outputs: readonly KeptNote[]): boolean {
  return (
    outputs.length > 8 ||
    messages.length > 254 ||
    sumBy(messages, ({ inscription }) => inscription.length) > MOST_MESSAGE_BYTES
  );
}

interface Written {
  readonly opcode: number;
  readonly bytes: Uint8Array;
  readonly payload: object;
  readonly signer?: Message["signer"];
}

/** The proof of the operation that creates a channel, which nobody owns yet. */
const UNSIGNED = { ChannelMultiSigProof: { signatures: {} } };

const jsonOf = ({ opcode, payload }: Written) => ({ opcode, payload });

function operationsOf({ channel, inscription, parent, signer }: Message): Written[] {
  const message = { channel, inscription, parent, signer: signer.key };
  const payload = { channel_id: channel, inscription: bytesToHex(inscription), parent, signer: signer.key };
  const writing = { opcode: 17, bytes: encodeMessage(message), payload: { ...payload, mini_blocks: [] }, signer };
  return parent === ZERO_ID ? [channelOpening(message), writing] : [writing];
}
