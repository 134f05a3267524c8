import { Map as ImmutableMap, Set as ImmutableSet } from "immutable";
import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { U64_END } from "./encoding.ts";
import { isSoundKey } from "./keys.ts";
import { channelAfter, type LedgerState } from "./ledger.ts";
import { genesisHashes, headerId, noteId, notePk } from "./suite.ts";
import {
  type ChannelInscribe,
  type Genesis,
  type HeaderId,
  type Hex32,
  type LeaderNote,
  type Note,
  type NoteId,
  type SignedTx,
  ZERO_ID,
} from "./types.ts";

/** Default stake of a node's leader note. */
export const DEFAULT_STAKE = 1_000n;

export interface GenesisNode {
  /** The node's name, only used in messages. */
  readonly name: string;
  /** Ed25519 public key for the note, the lottery and the header signatures. */
  readonly leaderKey: Hex32;
  /** Defaults to {@link DEFAULT_STAKE}. */
  readonly stake?: bigint;
}

export interface GenesisPlan {
  readonly nodes: readonly GenesisNode[];
  /** Owners and values of the spendable notes. They don't take part in the lottery. */
  readonly wallets: readonly Note[];
}

/**
 * Creates the first transaction of a network. Its outputs are each node's leader note, in order, then one note per
 * wallet. Its only operation is the inscription "genesis" on channel zero. The same plan always gives the same id.
 * @throws CodedError NR-CHAIN-GENESIS if no network can start from the plan
 */
export function buildGenesis(plan: GenesisPlan): Genesis {
  const leaderOutputs = plan.nodes.map((node) => ({ value: node.stake ?? DEFAULT_STAKE, pk: notePk(node.leaderKey) }));
  const outputs = [...leaderOutputs, ...plan.wallets.map(({ value, pk }) => ({ value, pk }))];
  const tx: SignedTx = {
    tx: { ops: [GENESIS_INSCRIPTION], ledger: { inputs: [], outputs }, executionGasPrice: 0n, storageGasPrice: 0n },
    opProofs: [{ type: "none" }],
    ledgerProof: new Uint8Array(128),
  };
  const names = new Map(plan.nodes.map((node) => [node.leaderKey, node.name]));
  const leaderKeys = plan.nodes.map((node) => node.leaderKey);
  return genesisOf(tx, leaderKeys, (key) => names.get(key) ?? key);
}

const GENESIS_INSCRIPTION: ChannelInscribe = {
  type: "inscribe",
  channel: ZERO_ID,
  inscription: new TextEncoder().encode("genesis"),
  parent: ZERO_ID,
  signer: ZERO_ID,
};

/**
 * Creates the genesis from a transaction and the keys of its leader notes, which are its first outputs.
 * @throws CodedError NR-CHAIN-GENESIS for duplicate or invalid keys, keys that don't own the notes, notes without
 *   value, a supply beyond u64, or a network without leaders
 */
export function genesisOf(tx: SignedTx, leaderKeys: readonly Hex32[], nameOf = (key: Hex32): string => key): Genesis {
  const { outputs } = tx.tx.ledger;
  if (leaderKeys.length === 0) throw malformed("it has no leader note", "Add at least one node to the topology.");
  if (leaderKeys.length > outputs.length) {
    throw malformed(`it has ${leaderKeys.length} leaders but only ${outputs.length} outputs`);
  }
  const seen = new Set<Hex32>();
  for (const [index, key] of leaderKeys.entries()) {
    if (!isSoundKey(key)) throw malformed(`the leader key of ${nameOf(key)} is not a valid Ed25519 key`);
    if (seen.has(key)) throw malformed(`two nodes have the leader key ${key}`, "Give each node a different identity.");
    if (outputs[index]?.pk !== notePk(key)) throw malformed(`output ${index} does not belong to ${nameOf(key)}`);
    seen.add(key);
  }
  if (outputs.some((note) => note.value <= 0n))
    throw malformed("an output has no value", "Give every note a value of at least 1.");
  const supply = outputs.reduce((sum, note) => sum + note.value, 0n);
  if (supply >= U64_END) throw malformed(`the sum of all notes is ${supply}, which exceeds a u64`);

  const hashes = genesisHashes(tx.tx, leaderKeys.length);
  const leaders = leaderKeys.map((key, index): LeaderNote => {
    const { value, pk } = outputs[index] as Note;
    return { note: noteId(hashes.ledger, index, value, pk), value, key };
  });
  const genesis: Genesis = { id: genesisId(hashes.tx), tx, leaders };
  ledgerHashes.set(genesis, hashes.ledger);
  return genesis;
}

/** A placeholder genesis for node kinds that don't run the embedded chain. */
export const NO_GENESIS: Genesis = {
  id: ZERO_ID,
  tx: {
    tx: { ops: [], ledger: { inputs: [], outputs: [] }, executionGasPrice: 0n, storageGasPrice: 0n },
    opProofs: [],
    ledgerProof: new Uint8Array(0),
  },
  leaders: [],
};

/** Caches the hash of each genesis's outputs, from which their note ids are derived. */
const ledgerHashes = new WeakMap<Genesis, Hex32>();

function malformed(what: string, hint = "Use the genesis exactly as the run generated it."): CodedError {
  return new CodedError("NR-CHAIN-GENESIS", `the genesis is invalid: ${what}`, { hint });
}

/** Returns the id of block zero. Its block root is the genesis transaction's hash, and all other fields are zero. */
export function genesisId(tx: Hex32): HeaderId {
  const leadership = { proof: new Uint8Array(128), entropy: ZERO_ID, leaderKey: ZERO_ID, voucher: ZERO_ID };
  return headerId({ parent: ZERO_ID, slot: 0, blockRoot: tx, leadership });
}

export interface GenesisNote {
  readonly id: NoteId;
  readonly note: Note;
}

const notesOf = new WeakMap<Genesis, readonly GenesisNote[]>();

/** Returns the notes that the genesis creates, in order. Cached per object, because each note costs a hash. */
export function genesisNotes(genesis: Genesis): readonly GenesisNote[] {
  return getOrMake(notesOf, genesis, ({ tx, leaders }) => {
    const ledger = ledgerHashes.get(genesis) ?? genesisHashes(tx.tx, leaders.length).ledger;
    return tx.tx.ledger.outputs.map((note, index) => ({ id: noteId(ledger, index, note.value, note.pk), note }));
  });
}

/** Returns the ledger before the first block. */
export function genesisLedger(genesis: Genesis): LedgerState {
  return {
    notes: ImmutableMap(genesisNotes(genesis).map(({ id, note }) => [id, note])),
    channels: ImmutableMap(genesis.tx.tx.ops.map((op) => [op.channel, channelAfter(op)])),
    leaderNotes: ImmutableSet(genesis.leaders.map((leader) => leader.note)),
  };
}
