import { bytesToHex } from "../../core/bytes.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import { loggedNumber } from "../../model/logs/log-text.ts";

/** Colour codes stand around the time, the level and the target, but never inside the message. */
const PROPOSAL = /proposed block (?:with id )?HeaderId\((?:([0-9a-f]{64})|\[(\d{1,3}(?:, \d{1,3}){31})\])\)/;
/**
 * Matches a log line that looks like a proposal but isn't one: the node uses the same words when it couldn't add its
 * block to its own chain.
 */
const OTHER_MESSAGE = /own proposed block/;

/**
 * Returns the block that a real node announces as its own in this line of its log; null for all other lines. Logos nodes
 * write the id in hexadecimal, and nomos nodes as a list of bytes.
 */
export function proposalIn(line: string): HeaderId | null {
  const [, hex, bytes] = PROPOSAL.exec(line) ?? [];
  if ((hex ?? bytes) === undefined || OTHER_MESSAGE.test(line)) return null;
  return hex ?? bytesToHex(Uint8Array.from(bytes?.split(", ") ?? [], Number));
}

/** Returns how many transactions a leader has removed from its mempool, because they didn't apply to its block. */
export function evictedIn(line: string): number | undefined {
  const count = / transactions \((\d+) removed\)/.exec(line)?.[1];
  return count === undefined ? undefined : loggedNumber(count);
}
