/** The words that the searches of `docs` and of the website treat specially. */

import { stemmer } from "stemmer";

/** The manual repeats a few thousand words, and stemming each use would take most of a search's time. */
const stems = new Map<string, string>();

/** Returns a word's stem, which is the same for its British and its American spelling. */
export function stemOf(word: string): string {
  const known = stems.get(word);
  if (known !== undefined) return known;
  const american = word
    .toLowerCase()
    .replace(/(?<=\w{3}[iy])s(?=(e|ed|es|er|ing|ations?)$)/, "z")
    .replace(/(?<=\w{3})our(?=(s|ed|ing|al)?$)/, "or");
  const stem = stemmer(american);
  stems.set(word, stem);
  return stem;
}

/** These words form a question, but say nothing about its subject. */
export const STOP_WORDS = new Set(
  `a about an and are as at be between by can could d did do does during for from get has have how i if in into is it its
  ll m me mean my of on or our s should so t that the their there this to ve want was we what when where whether which
  will with would you your`.split(/\s+/),
);

/** Most questions have one of these words. At full weight, a heading with such a word would outrank the real subject. */
export const WEAK_TERMS = new Set(
  "add make network node nomos nomos-run own run scenario see set test use work".split(" ").map(stemOf),
);

/** Maps words that people often use to the manual's own terms. A search looks for both. */
export const SYNONYMS = new Map(
  Object.entries({
    binary: "bin",
    crash: "kill",
    custom: "own",
    faster: "fast",
    k8s: "kubernetes",
    latency: "delay",
    reproduce: "replay",
    rerun: "replay",
    split: "partition",
    timeout: "deadline",
  }).map(([asked, written]) => [stemOf(asked), stemOf(written)]),
);

/** A guide answers a question best, and users rarely look for the background or the contributors' pages. */
export function weightOfPage(path: string): number {
  if (/(^|\/)(background|contributing|changelog|glossary|migration)\b/i.test(path)) return 0.6;
  return /(^|\/)docs\/[^/]+$/.test(path) ? 1.4 : 1;
}
