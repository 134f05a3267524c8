import type { ChainFeature } from "../../../model/operations.ts";

/**
 * The types of operation on a channel. To test a flaw, a run also sends a valid copy of each type. The types are
 * ordered so that these copies don't invalidate each other.
 */
export const CHANNEL_ACTS = ["deposit", "withdraw", "move", "configure"] as const;
export type ChannelAct = (typeof CHANNEL_ACTS)[number];

interface KindOfFlaw {
  readonly needs: ChainFeature | null;
  readonly alsoNeeds?: ChainFeature;
  /** Text that completes "a transaction that ...". */
  readonly words: string;
  /**
   * Describes the valid transactions that are sent before the invalid one, because they may trigger a bug by
   * themselves.
   */
  readonly setUp?: string;
  /**
   * Set if a node can detect the defect without its ledger, and so must refuse the transaction on submission.
   * Transactions with other defects only have to stay out of blocks.
   */
  readonly mustRefuse?: true;
  /**
   * The operations that can have this flaw. Each is tested separately, because a node validates each with different
   * code.
   */
  readonly in?: readonly ChannelAct[];
}

const mustRefuse = true;
/** With private notes, no true proof of these flaws can be had, and a false proof would hide the flaw. */
const OPEN = { alsoNeeds: "open-notes" } as const;
const STRICT = { alsoNeeds: "strict-forms" } as const;
export const DEPOSITING = "open a channel, deposit a note";
const OF_SIGNATURES = { needs: "channels", in: ["withdraw", "move", "configure"] } as const;
const OF_NOTES = { needs: "channel-notes", in: ["deposit", "withdraw", "move"] } as const;
const OF_DEPOSITS = { needs: "channel-notes", in: ["deposit"] } as const;
const OF_MOVES = { needs: "channel-notes", in: ["move"] } as const;

const TABLE = {
  "wrong-owner": { needs: null, words: "is signed by another key than that of its input" },
  overspend: { needs: null, words: "pays more than it spends" },
  "input-twice": { ...OPEN, needs: null, words: "has the same input twice" },
  "spent-input": { setUp: "send a payment", needs: null, words: "spends a note which is already spent" },
  "unknown-input": { needs: null, words: "spends a note which doesn't exist" },
  "no-inputs": { ...OPEN, needs: null, mustRefuse, words: "has no inputs" },
  "zero-output": { ...OPEN, needs: null, mustRefuse, words: "has an output of 0 tokens" },
  "forged-message": { needs: null, mustRefuse, words: "has a message with a forged signature" },
  "weak-author": { needs: "strict-forms", words: "has a message by a key for which anyone can sign" },
  "foreign-author": { needs: null, words: "writes into the channel of another key" },
  "unknown-parent": { needs: null, words: "has a message whose parent doesn't exist" },
  "stale-parent": { needs: null, words: "has a message whose parent already has a successor" },
  "overflowing-outputs": { ...OPEN, needs: "excess", words: "has outputs whose sum only fits after an overflow" },
  "no-fee": { ...OPEN, needs: "fees", words: "pays no fee" },
  "overspend-in-first": {
    ...OPEN,
    needs: "fees",
    words: "has two transfers, of which the first pays more than it spends",
  },
  "input-in-two-transfers": { ...OPEN, needs: "fees", words: "has two transfers with the same input" },
  "missing-proof": { needs: "excess", mustRefuse, words: "has no proof for its last operation" },
  // Release 0.2.0, the last without fees, panics on this flaw. That would leave all later flaws untested.
  "wrong-proof-type": { needs: "fees", words: "has a transfer with the kind of proof that messages have" },
  "too-many-outputs": { needs: "excess", mustRefuse, words: "has one output too many" },
  "too-many-messages": { needs: "excess", mustRefuse, words: "has one operation too many" },
  "message-too-long": { needs: "excess", mustRefuse, words: "has a message which is one byte too long" },
  "larger-than-block": { needs: "excess", mustRefuse, words: "is larger than a block" },
  "zero-threshold": { needs: "channels", mustRefuse, words: "gives a channel the threshold 0" },
  "zero-transfer-threshold": {
    needs: "channels",
    mustRefuse,
    words: "lets a channel's notes move without a signature",
  },
  "no-keys": { needs: "channels", mustRefuse, words: "gives a channel no keys" },
  "weak-key": { ...STRICT, needs: "channels", words: "gives a channel a key for which anyone can sign" },
  "needless-signature": { ...STRICT, needs: "channels", words: "signs a channel's first configuration" },
  "out-of-turn": { needs: "channels", words: "has a message by a key of the channel whose turn it isn't" },
  "too-few-signatures": { ...OF_SIGNATURES, words: "has one signature too few" },
  "too-many-signatures": { ...OF_SIGNATURES, words: "has one signature too many" },
  "former-keys": { ...OF_SIGNATURES, words: "is signed by a key which the channel no longer has" },
  "foreign-signature": { ...OF_SIGNATURES, words: "is signed by a key which the channel doesn't have" },
  "index-twice": { ...OF_SIGNATURES, alsoNeeds: "signature-lists", mustRefuse, words: "has the same signature twice" },
  "index-beyond-keys": { ...OF_SIGNATURES, words: "has a signature whose index is beyond the channel's keys" },
  "unknown-channel": { needs: "channels", words: "deposits into a channel which doesn't exist" },
  "spend-deposit": { setUp: DEPOSITING, needs: "channels", words: "spends a note which is in a channel" },
  "no-notes": { ...OF_NOTES, mustRefuse, words: "names no note" },
  "note-twice": { ...OF_NOTES, words: "names the same note twice" },
  "foreign-notes": { setUp: "open two channels, deposit notes", ...OF_NOTES, words: "names a note from another place" },
  "unknown-note": { ...OF_NOTES, words: "names a note which doesn't exist" },
  "spent-note": { ...OF_DEPOSITS, words: "names a note which is already spent" },
  "wrong-depositor": { ...OF_DEPOSITS, words: "is signed by another key than that of its note" },
  "channel-underspend": { ...OF_MOVES, words: "pays less than it spends" },
  "channel-zero-output": { ...OF_MOVES, mustRefuse, words: "has an output of 0 tokens" },
  "channel-overspend": { ...OF_MOVES, words: "pays more than it spends" },
  "unknown-declaration": { needs: "declarations", words: "withdraws a declaration which doesn't exist" },
  "forged-declaration": { needs: "declarations", mustRefuse, words: "has a declaration with a forged signature" },
  "weak-provider": { ...STRICT, needs: "declarations", words: "declares a provider for which anyone can sign" },
  "zero-port": { ...STRICT, needs: "declarations", words: "declares a provider at port 0" },
  "declared-unknown-note": { needs: "declarations", words: "locks a note which doesn't exist" },
  "declared-deposit": { setUp: DEPOSITING, needs: "declarations", words: "locks a note which is in a channel" },
  "declared-foreign-note": { needs: "declarations", words: "locks a note without the signature of its owner" },
  "locked-twice": { needs: "declarations", words: "locks one note for two providers" },
  "provider-twice": { needs: "unique-providers", words: "declares one provider with two ZK keys" },
  "zk-id-twice": { needs: "unique-providers", words: "declares two providers with one ZK key" },
  "locked-deposit": { setUp: "open a channel", needs: "declarations", words: "locks a note, and deposits it" },
  "withdrawn-twice": { needs: "declarations", words: "withdraws a declaration twice" },
  "stale-nonce": { needs: "declarations", words: "withdraws a declaration without raising its nonce" },
  "foreign-withdrawal": {
    needs: "declarations",
    words: "withdraws a declaration without the signature of its note's owner",
  },
  "withdrawn-other-note": { needs: "withdrawal-notes", words: "withdraws a declaration, but names another note" },
  // This flaw comes last, because it uses up the wallet's only declaration.
  "locked-input": {
    setUp: "declare a provider",
    needs: "declarations",
    words: "spends a note which a declaration has locked",
  },
} as const satisfies Record<string, KindOfFlaw>;

export type Flaw = keyof typeof TABLE;
/** The flaws: the ways in which a workload makes a transaction invalid on purpose. */
export const FLAW_KINDS: Readonly<Record<Flaw, KindOfFlaw>> = TABLE;
export const FLAWS = Object.keys(TABLE) as Flaw[];
