/** Lets tests plant incompatibilities: a stand-in refuses state and blocks from a stand-in with another format. */

import { withNovelties } from "./novelties.ts";

export const STATE_FORMAT = process.env["STAND_IN_STATE_FORMAT"] || "0";

/** One hexadecimal digit, with which the stand-in fills the proofs of its blocks. */
export const BLOCK_FORMAT = process.env["STAND_IN_BLOCK_FORMAT"] || "0";

/**
 * Makes the stand-in differ from its release in one way. `field PATH NAME` renames a field in a route's answers, and
 * `route PATH` removes a route. `refuses-opcode N`, `drops-opcode N` and `exits-on-opcode N` break one kind of
 * operation. `novelties SEED` adds fields and values to all answers at random. Other values are tested with `isChanged` where they apply.
 */
const CHANGE = process.env["STAND_IN_CHANGE"] ?? "";

export const isChanged = (change: string): boolean => CHANGE === change;

export const skipsRule = (name: string): boolean =>
  CHANGE.startsWith("skips-rules ") && CHANGE.split(" ").includes(name);

/** Returns the text of a route's answer, with the change applied. */
export function changedIn(path: string, body: string): string {
  const [kind, subject = "", field] = CHANGE.split(" ");
  if (kind === "novelties") return body.replace(/^[[{].*/gm, (line) => withNovelties(subject, path, line));
  return kind === "field" && subject === path ? body.replaceAll(`"${field}":`, `"new_${field}":`) : body;
}

/** With the change `words`, returns a reworded message with the same facts, in which no two words stay adjacent. */
export function worded(message: string): string {
  return isChanged("words") ? `So: ${message.replace(/\b[A-Za-z]{3,}(?= )/g, (word) => `${word}ish`)}` : message;
}
