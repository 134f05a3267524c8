/**
 * The secrets of a network's private notes. The chain shows only commitments and nullifiers, but the run has made all
 * keys and chooses the nonce of each note that it creates.
 */

import { getOrMake } from "../../../../core/get-or-make.ts";
import { deriveBytes } from "../../../../core/random.ts";
import { fromLittleEndian } from "../../../../model/chain/scalars.ts";
import type { Hex32, NoteId, NotePublicKey, TxHash } from "../../../../model/chain/types.ts";
import type { NewNote } from "../../../../model/node/chain-ledger.ts";
import type { Output } from "../../../../model/node/ledger.ts";
import type { PrivateNote } from "../../../../model/snapshot.ts";
import { elementFromHex } from "../../../real/keys.ts";
import type { NetworkPlan } from "../../../real/network.ts";
import { FIELD } from "../../../real/poseidon2.ts";
import { nodeKeys, nullifierKey, underRule } from "../../keys.ts";
import { walletKeys } from "../../transactions/wallets.ts";
import { commitmentOf, nullifierOf, type Opening, openingOf } from "./encoding.ts";

/** The owner of a leader's reward if several nodes may have made the block. */
export const NOBODY = "";

export interface KeptNote extends NewNote {
  /** Absent if a node has chosen the nonce, so that only that node can spend the note. */
  readonly opening?: Opening;
  /** Absent if the run lacks the owner's key. */
  readonly nullifier?: Hex32;
  /**
   * The nodes whose wallets must have the note. A wallet finds only those notes in a block that it has made itself or
   * was told of before.
   */
  readonly knownTo: Set<string> | "all";
}

/** A node that claims mined rewards, and the key that it pays them to. */
export interface Miner {
  readonly node: string;
  readonly payee: NotePublicKey;
}

export class Notebook {
  /** The claims that the run has asked for, by their transactions. */
  readonly claims = new Map<TxHash, Miner>();
  /** The nodes that claim by themselves, by the keys that they pay. */
  readonly autoClaims = new Map<NotePublicKey, Miner>();
  /** Set once a note belongs to a key that the run lacks, so that the run can't compute its nullifier. */
  hasForeignNotes = false;
  readonly #secrets = new Map<NotePublicKey, Hex32>();
  readonly #nullifierKeys = new Map<NotePublicKey, bigint>();
  /** The only node that holds a key. Every node holds the keys of the wallets. */
  readonly #holders = new Map<NotePublicKey, string>();
  readonly #notes = new Map<NoteId, KeptNote>();
  readonly #spenders = new Map<Hex32, KeptNote>();
  readonly #forgetful = new Set<string>();

  /** The notes whose nonces the run has chosen. */
  readonly #made: KeptNote[] = [];
  readonly #seed: string;

  constructor(plan: NetworkPlan, saved: readonly PrivateNote[] = []) {
    this.#seed = plan.seed;
    for (const key of underRule(walletKeys(plan), "nullifier")) this.#secrets.set(key.public, key.secret);
    for (const { name } of plan.topology.nodes) {
      const { stake, fees, blend } = nodeKeys(plan.seed, name, "nullifier");
      for (const key of [stake, fees, blend]) {
        this.#secrets.set(key.public, key.secret);
        this.#holders.set(key.public, name);
      }
    }
    for (const { value, owner, nonce, knownTo } of saved)
      this.#made.push(this.open(openingOf(value, owner, elementFromHex(nonce)), new Set(knownTo)));
  }

  get(id: NoteId): KeptNote | undefined {
    return this.#notes.get(id);
  }

  spentBy(nullifier: Hex32): KeptNote | undefined {
    return this.#spenders.get(nullifier);
  }

  /** Returns true if a node's wallet has the secret of a key. */
  holds(node: string, key: NotePublicKey): boolean {
    return this.#secrets.has(key) && (this.#holders.get(key) ?? node) === node;
  }

  /** @param knownTo `all` for a note whose opening the chain itself shows */
  open(opening: Opening, knownTo: KeptNote["knownTo"] = new Set()): KeptNote {
    const note = { id: commitmentOf(opening), owner: opening.public_key, value: BigInt(opening.value) };
    return this.#notes.get(note.id) ?? this.#add({ ...note, opening, knownTo });
  }

  /** Gives each output a nonce that no other note has. */
  make(outputs: readonly Output[]): KeptNote[] {
    return outputs.map(({ value, pk }) => {
      const nonce = fromLittleEndian(deriveBytes(this.#seed, "logos", "nonce", this.#made.length)) % FIELD;
      const note = this.open(openingOf(value, pk, nonce));
      this.#made.push(note);
      return note;
    });
  }

  save(): PrivateNote[] {
    return this.#made.flatMap(({ opening, owner, knownTo }) =>
      opening && knownTo !== "all" ? { value: opening.value, nonce: opening.nonce, owner, knownTo: [...knownTo] } : [],
    );
  }

  /** Records a note whose nonce only the node that made it knows. */
  infer(note: NewNote, maker = this.#holders.get(note.owner)): KeptNote {
    const knownTo = new Set(maker === undefined || this.#forgetful.has(maker) ? [] : [maker]);
    const kept = this.#notes.get(note.id) ?? this.#add({ ...note, knownTo });
    // Any node's key may spend a reward whose leader is unknown.
    for (const key of note.owner === NOBODY ? this.#holders.keys() : []) {
      this.#spenders.set(this.#nullifierOf(note.id, key) ?? note.id, { ...kept, owner: key });
    }
    return kept;
  }

  /** Returns who made a claim of mined rewards. Undefined if several nodes may have made it, or none that the run knows. */
  minerOf(claim: TxHash): Miner | undefined {
    return this.claims.get(claim) ?? (this.autoClaims.size === 1 ? [...this.autoClaims.values()][0] : undefined);
  }

  forget(node: string): void {
    this.#forgetful.add(node);
    for (const { knownTo } of this.#notes.values()) if (knownTo !== "all") knownTo.delete(node);
  }

  #add(note: Omit<KeptNote, "nullifier">): KeptNote {
    const nullifier = this.#nullifierOf(note.id, note.owner);
    const kept = { ...note, ...(nullifier && { nullifier }) };
    this.#notes.set(note.id, kept);
    if (nullifier) this.#spenders.set(nullifier, kept);
    else if (note.owner !== NOBODY) this.hasForeignNotes = true;
    return kept;
  }

  #nullifierOf(id: NoteId, owner: NotePublicKey): Hex32 | undefined {
    const secret = this.#secrets.get(owner);
    return (
      secret &&
      nullifierOf(
        id,
        getOrMake(this.#nullifierKeys, owner, () => nullifierKey(elementFromHex(secret))),
      )
    );
  }
}

export const isKnownTo = (node: string, { knownTo }: KeptNote) => knownTo === "all" || knownTo.has(node);
