/** The table of the test peer's cases. */

import { type Damage, type ForgedFlaw, type PeerLimit, type PeerRules, WAYS, type Way } from "../../model/peer.ts";
import { afterFinalBlocks, afterRecentBlocks, wholeChain } from "./serving.ts";
import { damaged, damagedBeforeChild, type Fault, forged, requested, type Trial, troubled } from "./trials.ts";

interface KindOfCase {
  /** Text that completes "the peer offers ...". */
  readonly words: string;
  /** What a node must do. */
  readonly rule: string;
  /** Returns the ways to deliver this case to nodes with these rules; none if the case doesn't apply to them. */
  ways(rules: PeerRules): readonly Way[];
  readonly run: Trial;
}

const forgery = (flaw: ForgedFlaw, that: string, rule: string): KindOfCase => ({
  words: `a block ${that}`,
  rule,
  ways: ({ forges }) => WAYS.filter((way) => forges[flaw] && (forges[flaw].only ?? way) === way),
  run: forged(flaw),
});

const copy = (damage: Damage, that: string, rule: string): KindOfCase => ({
  words: `a copy of a new block ${that}`,
  rule: `${rule}, and the node still accepts the valid block`,
  ways: ({ damages }) => (damages[damage] ? WAYS : []),
  run: damaged(damage),
});

const download = (that: string, fault: Fault, limit?: PeerLimit): KindOfCase => ({
  words: `a download that ${that}`,
  rule: `the node ${limit ? "stops reading, and " : ""}gets the blocks from the honest peer`,
  ways: ({ limits }) => (!limit || limits.includes(limit) ? ["download"] : []),
  run: troubled(fault),
});

const request = (that: string, known: Parameters<typeof requested>[0]): KindOfCase => ({
  words: `a request for blocks that ${that}`,
  rule: "a request names at most five further known blocks, and each only once",
  ways: ({ limits }) => (limits.includes("known-blocks") ? ["download"] : []),
  run: requested(known),
});

const served = (blocks: string, run: Trial): KindOfCase => ({
  words: `a request for ${blocks}`,
  rule: "a download has each block after the newest known one, once and in order",
  ways: () => ["download"],
  run,
});

const PROOF = "the proof shows that the block's signer has won the slot";
const SIGNATURE = "the leader's key signs the header";
const BODY = "the root hash in the header matches the block's body";
const ENCODING = "a message is exactly one block";

const FORGERIES: Readonly<Record<ForgedFlaw, readonly [that: string, rule: string]>> = {
  "false-leader-proof": ["whose leader's proof is well-formed but false", PROOF],
  "malformed-leader-proof": ["whose leader's proof is malformed", PROOF],
  "false-signature": ["with a true proof and a false signature", SIGNATURE],
  "unknown-parent": ["whose parent doesn't exist", "a block extends a known block"],
  "future-slot": ["of a slot far in the future", "a block's slot has begun"],
  "slot-of-parent": ["in the slot of its parent", "a block's slot is after its parent's"],
  "slot-zero": ["in slot 0", "only the genesis has slot 0"],
  "wrong-body-root": ["whose root isn't that of its body", BODY],
  "forged-transaction": ["with a forged transaction", "each transaction of a block is valid"],
  "oversized-body": ["whose transactions are too large", "a block's body stays within the size limit"],
  "uncle-on-chain": ["whose uncle is its own parent", "an uncle isn't on the block's chain"],
  "uncle-not-older": ["with an uncle of its own slot", "an uncle is older than the block"],
  "uncle-of-other-chain": ["whose uncle extends another chain", "an uncle's parent is on the block's chain"],
  "uncle-with-false-signature": ["whose uncle has a false signature", "an uncle's leader signs its header"],
  "uncle-with-false-proof": ["whose uncle has a false proof", "an uncle's leader has won its slot"],
  "too-many-uncles": ["with one uncle too many", "a block has no more uncles than the limit allows"],
};

const COPIES: Readonly<Record<Damage, readonly [that: string, rule: string]>> = {
  "damaged-signature": ["with a damaged signature", SIGNATURE],
  "changed-body": ["with another body", BODY],
  "unknown-version": ["with an unknown version", "a header has a known version"],
  "trailing-bytes": ["with one more byte", ENCODING],
  "cut-off": ["without its last byte", ENCODING],
};

function rowsOf<Name extends string>(
  table: Readonly<Record<Name, readonly [string, string]>>,
  row: (name: Name, that: string, rule: string) => KindOfCase,
) {
  const names = Object.keys(table) as Name[];
  return Object.fromEntries(names.map((name) => [name, row(name, table[name][0], table[name][1])])) as Record<
    Name,
    KindOfCase
  >;
}

const TABLE = {
  ...rowsOf(FORGERIES, forgery),
  ...rowsOf(COPIES, copy),
  "request-too-long": request("names six known blocks", (id) => Array.from({ length: 6 }, id)),
  "request-repeats": request("names a known block twice", (id) => Array<string>(2).fill(id())),
  "download-silent": download("never begins", {
    count: 1,
    lasts: true,
    answer: () => ({ blocks: [], ending: "silence" }),
  }),
  "download-refused": download("is refused", {
    count: 1,
    lasts: true,
    answer: () => ({ blocks: [], ending: "refusal" }),
  }),
  "download-unreadable": download("begins with an unreadable block", {
    count: 1,
    lasts: true,
    answer: ([first = ""]) => ({ blocks: [first.slice(0, 80)], ending: "end" }),
  }),
  "download-stalls": download("stalls after its first block", {
    count: 2,
    answer: (blocks) => ({ blocks: blocks.slice(0, 1), ending: "silence" }),
  }),
  "download-breaks-off": download("breaks off inside a message", {
    count: 2,
    answer: (blocks) => ({ blocks: blocks.slice(0, 1), ending: "break" }),
  }),
  "download-repeats": download("repeats its first block", {
    count: 2,
    answer: ([first = ""]) => ({ blocks: [first, first, first], ending: "end" }),
  }),
  "download-out-of-order": download("has a child before its parent", {
    count: 2,
    answer: (blocks) => ({ blocks: blocks.toReversed(), ending: "end" }),
  }),
  "download-overlong": download(
    "promises a message beyond the limit",
    { count: 2, answer: (blocks) => ({ blocks: blocks.slice(0, 1), ending: "overlong" }) },
    "message-length",
  ),
  "download-empty": download("has no blocks", { count: 1, lasts: true, answer: () => ({ blocks: [], ending: "end" }) }),
  "copy-before-download": {
    words: "a damaged copy of a block that the node has yet to download",
    rule: "the node still accepts the valid block",
    ways: () => ["gossip"],
    run: damagedBeforeChild,
  },
  // These cases come last, because they need a chain with final blocks.
  "request-recent-blocks": served("blocks that aren't final", afterRecentBlocks),
  "request-final-blocks": served("the blocks after an old final block", afterFinalBlocks),
  "request-whole-chain": served("the whole chain", wholeChain),
} satisfies Record<string, KindOfCase>;

/** The name of a case of the test peer. */
export type PeerCase = keyof typeof TABLE;
export const CASE_KINDS: Readonly<Record<PeerCase, KindOfCase>> = TABLE;
export const PEER_CASES = Object.keys(TABLE) as PeerCase[];
