import { skipsRule } from "../command/formats.ts";
import { hasForks, isSince, noteField } from "../command/version.ts";
import { hash, ZERO } from "../crypto/bytes.ts";
import { flawOf } from "./admission.ts";
import { type Channel, configured, newChannel, turnAt } from "./channel.ts";
import { BLOCK_REWARD } from "./fees.ts";
import { declarationId, noteIds, payloadBytes } from "./hashes.ts";
import { isSignedByOwners, isWeak, KINDS, meetsThreshold, signaturesIn } from "./proofs.ts";
import { DELAY_EPOCHS, isLocked, isStanding, newProvider, type Provider } from "./provider.ts";
import type { Note, Operation, Output, Proof } from "./types.ts";

/** Thrown for a transaction that the ledger doesn't allow. */
export class Invalid extends Error {}

function need(condition: unknown, reason: string): asserts condition {
  if (!condition) throw new Invalid(reason);
}

/** Like `need`, for a rule that the change `skips-rules NAME...` turns off. */
function rule(condition: boolean, reason: string): void {
  need(condition || skipsRule(reason), reason);
}

interface State {
  notes: Map<string, Note>;
  channels: Map<string, Channel>;
  providers: Map<string, Provider>;
}
type Op<Code> = Extract<Operation, { opcode: Code }>;

const sum = (notes: Output[]) => notes.reduce((total, { value }) => total + value, 0);

/** Note ids are slow to compute, so they are cached per operation. */
const idsOf = new WeakMap<Operation, string[]>();

/** The changes of one transaction. Each operation sees those before it, but the ledger sees none until `commit`. */
export class Draft {
  /** The amount that the transfers leave for the fee. */
  paid = 0;
  private readonly notes = new Map<string, Note | undefined>();
  private readonly channels = new Map<string, Channel>();
  private readonly providers = new Map<string, Provider>();
  private readonly ledger: State;
  private readonly id: string;
  private readonly slot: number;
  private readonly epoch: number;

  constructor(ledger: State, id: string, slot: number, epoch: number) {
    this.ledger = ledger;
    this.id = id;
    this.slot = slot;
    this.epoch = epoch;
  }

  add(op: Operation, proof: Proof | undefined): void {
    need(proof && KINDS[op.opcode].proof in proof, "IncorrectProofType");
    const flaw = flawOf(op, proof, this.id);
    if (flaw) throw new Invalid(flaw);
    switch (op.opcode) {
      case 0:
        this.paid += sum(this.spendOwn(op.payload.inputs, proof)) - sum(op.payload.outputs);
        return this.make(op, op.payload.outputs);
      case 16:
        return this.configure(op, proof);
      case 17:
        return this.inscribe(op);
      case 18:
        return this.deposit(op, proof);
      case 19:
        return this.withdraw(op, proof);
      case 20:
        return this.move(op, proof);
      case 32:
        return this.enlist(op, proof);
      case 33:
        return this.retire(op, proof);
      case 48:
        return this.make(op, [{ value: BLOCK_REWARD, pk: op.payload.pk }]);
    }
  }

  commit(): void {
    for (const [id, note] of this.notes) {
      if (note) this.ledger.notes.set(id, note);
      else this.ledger.notes.delete(id);
    }
    for (const [id, channel] of this.channels) this.ledger.channels.set(id, channel);
    for (const [id, provider] of this.providers) this.ledger.providers.set(id, provider);
  }

  private channel(id: string): Channel | undefined {
    return this.channels.get(id) ?? this.ledger.channels.get(id);
  }

  private allProviders(): Provider[] {
    return [...this.ledger.providers.values(), ...this.providers.values()];
  }

  private note(id: string, channel?: string): Output {
    const isDrafted = skipsRule("SpentInTransaction") ? this.notes.get(id) : this.notes.has(id);
    const note = (isDrafted ? this.notes : this.ledger.notes).get(id);
    need(note && note.channel === channel, "InvalidNote");
    return { value: note.value, pk: note.pk };
  }

  private spend(id: string, channel?: string): Output {
    const note = this.note(id, channel);
    rule(!isLocked(id, this.allProviders(), this.epoch), "LockedNote");
    this.notes.set(id, undefined);
    return note;
  }

  private spendOwn(ids: string[], proof: Proof): Output[] {
    const notes = ids.map((id) => this.spend(id));
    const owners = notes.map(({ pk }) => pk);
    rule(isSignedByOwners(this.id, proof, owners), "InvalidProof");
    return notes;
  }

  private make(op: Operation, outputs: Output[], channel?: string): void {
    const ids = idsOf.get(op) ?? noteIds(op, outputs);
    idsOf.set(op, ids);
    for (const [index, output] of outputs.entries()) {
      this.notes.set(ids[index] as string, channel ? { ...output, channel } : output);
    }
  }

  private configure(op: Op<16>, proof: Proof): void {
    const before = this.channel(op.payload.channel);
    // Anyone may create a channel, so its first configuration needs no signatures.
    rule(!!before || !hasForks() || signaturesIn(proof).length === 0, "ThresholdUnmet");
    rule(!op.payload.keys.some(isWeak), "SmallOrder");
    need(!before || meetsThreshold(this.id, proof, before.keys, before.configurationThreshold), "InvalidSignature");
    need(!isSince("0.3.0") || op.payload.parent === (before?.configuration ?? ZERO), "InvalidParent");
    this.channels.set(op.payload.channel, configured(before, op, this.slot));
  }

  private inscribe(op: Op<17>): void {
    rule(!isWeak(op.payload.signer), "SmallOrder");
    const { channel_id, parent, signer } = op.payload;
    const channel = this.channel(channel_id) ?? newChannel([signer], this.slot);
    const turn = turnAt(channel, this.slot);
    rule(channel.keys[turn.writer] === signer, "UnauthorizedSigner");
    need(parent === channel.message, "InvalidParent");
    this.channels.set(channel_id, { ...channel, ...turn, message: hash(payloadBytes(op)), slot: this.slot });
  }

  private deposit(op: Op<18>, proof: Proof): void {
    const { channel_id, inputs } = op.payload;
    const channel = this.channel(channel_id);
    need(channel, "ChannelNotFound");
    const notes = this.spendOwn(inputs, proof);
    if (isSince("0.2.1")) this.make(op, notes, channel_id);
    else this.channels.set(channel_id, { ...channel, balance: channel.balance + sum(notes) });
  }

  /** Returns a channel, after checking that enough of its keys have signed to move its money. */
  private agreeing(id: string, proof: Proof): Channel {
    const channel = this.channel(id);
    need(channel, "ChannelNotFound");
    need(meetsThreshold(this.id, proof, channel.keys, channel.transferThreshold), "InvalidSignature");
    return channel;
  }

  private withdraw(op: Op<19>, proof: Proof): void {
    const { payload } = op;
    const channel = this.agreeing(payload.channel_id, proof);
    if ("inputs" in payload) {
      for (const id of payload.inputs) this.notes.set(id, this.spend(id, payload.channel_id));
      return;
    }
    const balance = channel.balance - sum(payload.outputs);
    need(payload.withdraw_nonce === channel.withdrawals, "InvalidWithdrawNonce");
    need(balance >= 0, "InsufficientFunds");
    this.channels.set(payload.channel_id, { ...channel, balance, withdrawals: channel.withdrawals + 1 });
    this.make(op, payload.outputs);
  }

  private move(op: Op<20>, proof: Proof): void {
    const { channel_id, inputs, outputs } = op.payload;
    this.agreeing(channel_id, proof);
    need(sum(inputs.map((id) => this.spend(id, channel_id))) === sum(outputs), "UnbalancedTransfer");
    this.make(op, outputs, channel_id);
  }

  private enlist(op: Op<32>, proof: Proof): void {
    const { provider_id, zk_id, [noteField()]: note = "" } = op.payload;
    rule(!isWeak(provider_id), "SmallOrder");
    rule(!hasForks() || !op.payload.locators.some((one) => one.includes("/udp/0/")), "ZeroPort");
    const others = this.allProviders().filter((one) => isStanding(one, this.epoch));
    const lacks = (has: (declared: Provider["declared"]) => boolean) => !others.some(({ declared }) => has(declared));
    need(
      lacks((payload) => declarationId({ opcode: 32, payload }) === declarationId(op)),
      "DuplicateDeclaration",
    );
    if (isSince("0.2.1")) {
      rule(
        lacks((declared) => declared.provider_id === provider_id),
        "DuplicateProviderId",
      );
      rule(
        lacks((declared) => declared.zk_id === zk_id),
        "DuplicateZkId",
      );
    }
    rule(!isLocked(note, others, this.epoch), "NoteAlreadyUsedForService");
    rule(isSignedByOwners(this.id, proof, [this.note(note).pk, zk_id]), "InvalidZkSignature");
    this.providers.set(declarationId(op), newProvider(op, this.epoch));
  }

  private retire({ payload }: Op<33>, proof: Proof): void {
    const { declaration_id: id, nonce } = payload;
    const before = this.providers.get(id) ?? this.ledger.providers.get(id);
    need(before, "DeclarationNotFound");
    rule(before.withdraw_at === null, "DeclarationWithdrawn");
    rule(nonce > before.nonce, "InvalidNonce");
    const { zk_id, [noteField()]: note = "" } = before.declared;
    if (hasForks()) need(Math.floor(nonce / 2 ** 32) === before.created, "InvalidNonce");
    else rule(payload[noteField()] === note, "InvalidLockedNote");
    rule(isSignedByOwners(this.id, proof, [this.note(note).pk, zk_id]), "InvalidZkSignature");
    this.providers.set(id, { ...before, nonce, withdraw_at: this.epoch + DELAY_EPOCHS });
  }
}
