/**
 * The rules of the ledger, written only for judging. They share no code with the embedded node, because a mistake in
 * shared code would go unnoticed. A block that breaks a rule is still applied, because the node that accepted it has
 * applied it too.
 */

import { type HeaderId, type NoteId, type NotePublicKey, type TxHash, ZERO_ID } from "../../model/chain/types.ts";
import type {
  DecodedBlock,
  DecodedTx,
  LedgerPart,
  NewNote,
  Operation,
  SpentRoot,
} from "../../model/node/chain-ledger.ts";
import type { LedgerRuleId } from "../ledger.rules.ts";
import {
  type BlockPlace,
  blockText,
  emptyState,
  type Inclusion,
  type ModelNote,
  type ModelState,
  type Spending,
} from "./state.ts";

/** A rule that a block breaks. */
export interface Breach {
  readonly kind: LedgerRuleId;
  /** The transaction that breaks the rule. Null if the block itself breaks it. */
  readonly tx: TxHash | null;
  /** Describes the violation, as the rest of a sentence that begins with "the transaction". */
  readonly does: string;
}

export interface Replayed {
  readonly state: ModelState;
  readonly breaches: readonly Breach[];
  readonly unknown: readonly Extract<Operation, { type: "unknown" }>[];
}

export function genesisState(id: HeaderId, effects: readonly Operation[]): ModelState {
  const { state } = replayBlock(emptyState(), { id, parent: ZERO_ID, effects, txs: [] });
  return { ...state, parent: null, last: { txs: [], owners: [] } };
}

export function replayBlock(parent: ModelState, block: DecodedBlock): Replayed {
  const draft = new Draft(parent, block);
  for (const effect of block.effects) draft.apply(effect);
  for (const tx of block.txs) draft.include(tx);
  if (block.changes) draft.compareChanges(block.changes);
  return draft.finish();
}

type Of<T extends Operation["type"]> = Operation & { readonly type: T };

/** The mutable ledger state while a block is being applied to it. */
class Draft {
  readonly #parent: ModelState;
  readonly #block: DecodedBlock;
  readonly #place: BlockPlace;
  readonly #notes: ModelState["notes"];
  /** The new notes of each key that the block touches. */
  readonly #gains = new Map<NotePublicKey, ModelNote[]>();
  readonly #spent = new Map<NoteId, Spending>();
  readonly #included = new Map<TxHash, Inclusion>();
  readonly #totals: { fees: bigint; deposited: bigint; minted: bigint };
  readonly #breaches: Breach[] = [];
  readonly #unknownOperations: Of<"unknown">[] = [];
  #locked: ModelState["locked"];
  #held: ModelState["held"];
  #channels: ModelState["channels"];
  #declarations: ModelState["declarations"];
  #unknown: ReadonlySet<LedgerPart>;
  /** The transaction that is being applied, and the sums of its transfers. */
  #tx: Inclusion | null = null;
  #incoming = 0n;
  #outgoing = 0n;
  readonly #ownNotes = new Set<NoteId>();
  readonly #created: NoteId[] = [];

  constructor(parent: ModelState, block: DecodedBlock) {
    this.#parent = parent;
    this.#block = block;
    this.#place = { id: block.id, height: parent.block.height + 1 };
    this.#notes = parent.notes.asMutable();
    this.#totals = { ...parent.totals };
    this.#locked = parent.locked;
    this.#held = parent.held;
    this.#channels = parent.channels;
    this.#declarations = parent.declarations;
    this.#unknown = parent.unknown;
  }

  include({ id, operations, fee }: DecodedTx): void {
    this.#tx = { tx: id, block: this.#place };
    this.#incoming = 0n;
    this.#outgoing = 0n;
    this.#ownNotes.clear();
    const before = this.#included.get(id) ?? this.#parent.included.get(id);
    if (before) this.#breach(null, "included-twice", `was already included in ${blockText(before.block)}`);
    this.#included.set(id, this.#tx);
    for (const operation of operations) this.apply(operation);

    const paid = this.#incoming - this.#outgoing;
    const sums = `has inputs of ${this.#incoming} but outputs of ${this.#outgoing}`;
    if (paid < 0n) this.#breach("notes", "value-created", sums);
    else if (paid < fee.least) this.#breach("notes", "fee-too-low", `pays a fee of ${paid}, but owes ${fee.least}`);
    else if (fee.isExact && paid > fee.least) {
      this.#breach("notes", "value-destroyed", fee.least > 0n ? `${sums} and a fee of ${fee.least}` : sums);
    } else this.#totals.fees += paid;
  }

  apply(operation: Operation): void {
    switch (operation.type) {
      case "transfer":
        if (operation.root) this.#checkRoot(operation.root, operation.inputs);
        for (const id of operation.inputs) this.#incoming += this.#spend(id, operation);
        for (const note of operation.outputs) this.#outgoing += this.#create(note);
        return;
      case "deposit":
        return this.#deposit(operation);
      case "move":
        this.#held = this.#held
          .deleteAll(operation.inputs)
          .merge(operation.outputs.map((note) => [note.id, note] as const));
        return;
      case "release":
        return this.#release(operation);
      case "pay-out":
        for (const note of operation.outputs) this.#totals.deposited -= this.#create(note);
        return;
      case "mint":
        for (const note of operation.outputs) this.#totals.minted += this.#create(note);
        return;
      case "lock":
        this.#locked = this.#locked.set(operation.note, this.#place);
        return;
      case "message":
        return this.#write(operation);
      case "configure":
        this.#channels = this.#channels.set(operation.channel, { tip: null, signer: null, changedIn: this.#place });
        return;
      case "declare":
        return this.#declare(operation);
      case "activity":
      case "withdraw":
        return this.#renew(operation);
      case "unknown":
        this.#unknownOperations.push(operation);
        this.#unknown = new Set([...this.#unknown, ...operation.touches]);
        // Forget all locks, because the unknown operation may have unlocked any note.
        if (operation.touches.includes("declarations")) this.#locked = this.#locked.clear();
    }
  }

  /** A transfer of private notes proves that its inputs are under a root. The notes of its own transaction count too. */
  #checkRoot({ height, window }: SpentRoot, inputs: readonly NoteId[]): void {
    if (height === null)
      return this.#breach("notes", "unknown-root", "spends from a root that no earlier block of its chain has");
    if (this.#place.height > height + window) {
      const does = `spends from the root of height ${height}, which was replaced at least ${window} blocks ago`;
      this.#breach("notes", "root-too-old", does);
    }
    const young = inputs.find((id) => !this.#ownNotes.has(id) && (this.#notes.get(id)?.madeIn.height ?? 0) > height);
    if (young)
      this.#breach(
        "notes",
        "note-too-young",
        `spends note ${young}, which the root of height ${height} doesn't have yet`,
      );
  }

  compareChanges({ spent, created }: NonNullable<DecodedBlock["changes"]>): void {
    this.#tx = null;
    const isSame = spent === this.#spent.size && created.toSorted().join() === this.#created.toSorted().join();
    // A broken rule already explains a difference.
    if (isSame || this.#breaches.length > 0) return;
    const due = `its content spends ${this.#spent.size} notes and creates ${this.#created.length}`;
    const which = created.length === this.#created.length && spent === this.#spent.size ? " other" : "";
    const does = `adds ${spent} nullifiers and ${created.length}${which} commitments, but ${due}`;
    this.#breach("notes", "wrong-note-changes", does);
  }

  /** Returns the note's value. */
  #spend(id: NoteId, { signer, root }: Pick<Of<"transfer">, "signer" | "root"> = {}): bigint {
    const note = this.#notes.get(id);
    if (!note) {
      const before = this.#spent.get(id) ?? this.#parent.spent.get(id);
      const never = this.#parent.spent.hasForgotten ? "doesn't exist" : "never existed";
      // An unknown operation can make an open note again, but nothing frees the nullifier of a private note.
      const part = root ? null : "notes";
      if (before) this.#breach(part, "spent-twice", `spends note ${id}, which ${before.by.tx} had already spent`);
      else this.#breach("notes", "spent-unknown-note", `spends note ${id}, which ${never}`);
      if (root && this.#tx && !before) this.#spent.set(id, { by: this.#tx, madeIn: this.#place });
      return 0n;
    }
    const lock = this.#locked.get(id);
    if (lock) this.#breach("notes", "spent-locked-note", `spends note ${id}, which ${blockText(lock)} locked`);
    if (signer !== undefined && signer !== note.owner) {
      this.#breach("notes", "spent-foreign-note", `is signed by ${signer}, but spends note ${id} of ${note.owner}`);
    }
    this.#notes.delete(id);
    if (this.#tx) this.#spent.set(id, { by: this.#tx, madeIn: note.madeIn });
    if (!this.#gains.has(note.owner)) this.#gains.set(note.owner, []);
    return note.value;
  }

  /** Returns the note's value. */
  #create({ id, owner, value }: NewNote): bigint {
    if (this.#notes.has(id)) this.#breach("notes", "note-created-twice", `creates note ${id}, which exists already`);
    const note = { id, owner, value, madeIn: this.#place };
    this.#notes.set(id, note);
    this.#ownNotes.add(id);
    this.#created.push(id);
    const gains = this.#gains.get(owner);
    if (gains) gains.push(note);
    else this.#gains.set(owner, [note]);
    return value;
  }

  #deposit({ inputs, heldAs }: Of<"deposit">): void {
    for (const [index, input] of inputs.entries()) {
      const note = this.#notes.get(input);
      this.#totals.deposited += this.#spend(input);
      const id = note && heldAs?.(index, note);
      if (note && id !== undefined) this.#held = this.#held.set(id, { ...note, id });
    }
  }

  #release({ inputs }: Of<"release">): void {
    for (const id of inputs) {
      const note = this.#held.get(id);
      // Treat the withdrawal of an unknown note as an unknown operation, because another build may give deposited notes
      // other ids.
      if (!note) return this.apply({ type: "unknown", name: "a withdrawal of this note", touches: ["notes"] });
      this.#held = this.#held.delete(id);
      this.#totals.deposited -= this.#create(note);
    }
  }

  #write({ channel, id, parent, signer }: Of<"message">): void {
    const { tip, signer: author } = this.#channels.get(channel) ?? { tip: ZERO_ID, signer };
    if (tip !== null && tip !== parent) {
      this.#breach("channels", "channel-forked", `continues channel ${channel} at ${parent}, but its tip is ${tip}`);
    }
    if (author !== null && author !== signer) {
      const does = `writes to channel ${channel} as ${signer}, but it belongs to ${author}`;
      this.#breach("channels", "channel-of-another", does);
    }
    this.#channels = this.#channels.set(channel, { tip: id, signer: author, changedIn: this.#place });
  }

  #declare({ declaration: id, note }: Of<"declare">): void {
    if (this.#declarations.get(id)?.isWithdrawn === false) {
      this.#breach("declarations", "declared-twice", `makes declaration ${id}, which exists already`);
    }
    if (note && !this.#notes.has(note))
      this.#breach("notes", "locked-unknown-note", `locks note ${note}, which doesn't exist`);
    if (note) this.#locked = this.#locked.set(note, this.#place);
    this.#declarations = this.#declarations.set(id, { note, nonce: null, isWithdrawn: false, changedIn: this.#place });
  }

  #renew({ type, declaration: id, nonce }: Of<"activity" | "withdraw">): void {
    const before = this.#declarations.get(id);
    if (!before) {
      return this.#breach("declarations", "unknown-declaration", `names declaration ${id}, which nobody made`);
    }
    if (before.nonce !== null && nonce !== undefined && nonce <= before.nonce) {
      const does = `has nonce ${nonce}, but declaration ${id} has already reached ${before.nonce}`;
      this.#breach("declarations", "nonce-reused", does);
    }
    const isWithdrawn = before.isWithdrawn || type === "withdraw";
    // The note is unlocked only some epochs later. The model doesn't track epochs, so it unlocks the note at once.
    if (isWithdrawn && before.note) this.#locked = this.#locked.delete(before.note);
    const renewed = { ...before, nonce: nonce ?? before.nonce, isWithdrawn, changedIn: this.#place };
    this.#declarations = this.#declarations.set(id, renewed);
  }

  /** Records a violation, unless it relies on a `part` of the ledger that an unknown operation may have changed. */
  #breach(part: LedgerPart | null, kind: LedgerRuleId, does: string): void {
    if (part === null || !this.#unknown.has(part)) this.#breaches.push({ kind, tx: this.#tx?.tx ?? null, does });
  }

  finish(): Replayed {
    const parent = this.#parent;
    const { prices, mayBeFull } = this.#block;
    const notes = this.#notes.asImmutable();
    const wallets = parent.wallets.withMutations((all) => {
      for (const [owner, gains] of this.#gains) {
        const kept = [...(all.get(owner) ?? []), ...gains].filter((note) => notes.get(note.id) === note);
        if (kept.length > 0) all.set(owner, kept);
        else all.delete(owner);
      }
    });
    const last = { txs: [...this.#included.keys()], owners: [...this.#gains.keys()] };
    const state: ModelState = {
      block: this.#place,
      parent: this.#block.parent,
      last: { ...last, ...(prices && { prices }), ...(mayBeFull && { mayBeFull }) },
      notes,
      wallets,
      locked: this.#locked,
      held: this.#held,
      spent: parent.spent.with(this.#spent),
      included: parent.included.with(this.#included),
      channels: this.#channels,
      declarations: this.#declarations,
      totals: this.#totals,
      unknown: this.#unknown,
    };
    return { state, breaches: this.#breaches, unknown: this.#unknownOperations };
  }
}
