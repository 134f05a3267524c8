/**
 * Finds the leader of a block from its header. The header's entropy contribution is a hash of the slot, the winning
 * note and that note's secret key. It hides the leader from strangers, but the run has made all keys.
 */

import { getOrMake } from "../../core/get-or-make.ts";
import type { NoteId, NotePublicKey } from "../../model/chain/types.ts";
import type { BlockOutline } from "../../model/feed.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import type { NewNote } from "../../model/node/chain-ledger.ts";
import { stakeOwnerOf } from "../../model/twins.ts";
import { elementFromHex, elementOf, type KeyPair } from "../real/keys.ts";
import type { NetworkPlan } from "../real/network.ts";
import { absorbed, EMPTY } from "../real/poseidon2.ts";
import { type KeyRule, nodeKeys, nullifierKey, underRule } from "./keys.ts";
import { isPlanned } from "./protocol.ts";
import { createdNotes } from "./transactions/transaction.ts";
import { walletKeys } from "./transactions/wallets.ts";

const DOMAIN = elementOf("NONCE_CONTRIB_V1");
/** A new note must age before it can win, so only the notes of the genesis win in this many epochs. */
const GENESIS_EPOCHS = 2;

interface Owner {
  readonly secret: string;
  /** The key with which its notes enter the lottery. */
  readonly stakingKey: bigint;
  /** The nodes that have the key. */
  readonly holders: Set<string>;
}

export class Leaders {
  readonly #plan: NetworkPlan;
  readonly #owners = new Map<NotePublicKey, Owner>();
  /** The largest notes come first, because they win most slots. */
  readonly #genesis: readonly NewNote[];
  /** The unspent notes that transfers have made for a node's own keys. */
  readonly #later = new Map<NoteId, NewNote>();
  #hasMatched = false;

  constructor(plan: NetworkPlan, rule: KeyRule, genesis: readonly NewNote[]) {
    this.#plan = plan;
    this.#genesis = genesis.toSorted((a, b) => Number(b.value - a.value));
    const wallets = underRule(walletKeys(plan), rule);
    const keys = new Map(plan.topology.nodes.map(({ name }) => [name, nodeKeys(plan.seed, name, rule)]));
    const stakingKeyOf = (secret: bigint) => (rule === "direct" ? secret : nullifierKey(secret));
    const hold = (node: string, { public: key, secret }: KeyPair) =>
      getOrMake(this.#owners, key, () => ({
        secret,
        stakingKey: stakingKeyOf(elementFromHex(secret)),
        holders: new Set<string>(),
      })).holders.add(node);
    for (const [node, { stake, fees, blend }] of keys) {
      const shared = keys.get(stakeOwnerOf(plan, node))?.stake ?? stake;
      for (const pair of [stake, shared, fees, blend, ...wallets]) hold(node, pair);
    }
  }

  /** Records the keys that a configuration patch gives to a node. */
  notePatch(node: string, patch: string): void {
    for (const { secret, holders } of this.#owners.values()) if (patch.includes(secret)) holders.add(node);
  }

  /**
   * Returns the nodes that have the key of a block's winning note. The list is empty if no note can have won the block,
   * and null if that is unknown. Call it once for each block, and after the block's parent.
   */
  of({ slot, election }: Partial<BlockOutline> & Pick<BlockOutline, "slot">): readonly string[] | null {
    if (!election) return null;
    const found = this.#winnerOf(slot, elementFromHex(election.entropy));
    for (const transfer of election.transfers) {
      for (const input of transfer.inputs) this.#later.delete(input);
      if (!transfer.outputs.some(({ pk }) => this.#isOwnKey(pk))) continue;
      for (const note of createdNotes(transfer)) if (this.#isOwnKey(note.owner)) this.#later.set(note.id, note);
    }
    this.#hasMatched ||= found !== undefined;
    if (found) return [...found.holders];
    return this.#knowsEveryNote(slot) ? [] : null;
  }

  #winnerOf(slot: number, entropy: bigint): Owner | undefined {
    const start = absorbed([DOMAIN, BigInt(slot)], EMPTY);
    for (const { id, owner: key } of [...this.#genesis, ...this.#later.values()]) {
      const owner = this.#owners.get(key);
      if (owner && absorbed([elementFromHex(id), owner.stakingKey, 1n], start)[0] === entropy) return owner;
    }
    return undefined;
  }

  /** All nodes have the wallets' keys, so a wallet's note can't identify a leader. */
  #isOwnKey(key: NotePublicKey): boolean {
    return this.#owners.get(key)?.holders.size === 1;
  }

  /**
   * Returns true if all notes that can win this slot are known, so that a header that matches none of them must be
   * foreign. An earlier header must have matched first, because an unknown build may compute the entropy from other
   * values.
   */
  #knowsEveryNote(slot: number): boolean {
    return (
      this.#hasMatched &&
      isPlanned(this.#plan) &&
      slot < GENESIS_EPOCHS * epochSlots(this.#plan) &&
      this.#genesis.every(({ owner }) => this.#owners.has(owner))
    );
  }
}
