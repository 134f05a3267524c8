/** Splits the manual and a question into the terms that a search compares, and corrects the question's typos. */

import { distance } from "fastest-levenshtein";
import { STOP_WORDS, SYNONYMS, stemOf } from "./question-words.ts";

const WORD = /[\p{L}\p{N}]+/gu;
/** Matches a flag, or words that hyphens or underscores join, as in a variable or an error code. */
const NAME = /(?<![\w-])--[a-z][\w-]*|[a-z\d]+(?:[-_][a-z\d]+)+/gi;
/** The minimum length of a term for prefix and typo matching. Shorter terms would match too many other words. */
export const SHORTEST_INEXACT = 5;

/** Returns true for the term of a whole name, such as `--node-bin`. */
export const isName = (term: string) => /[-_]/.test(term);

/** Returns the stems of a text's words. A name such as `withRunDuration` or `--node-bin` counts whole and by its parts. */
export function termsOf(text: string): string[] {
  const names = (text.toLowerCase().match(NAME) ?? []).flatMap((name) =>
    /^--.*-/.test(name) ? [name, name.slice(2)] : name,
  );
  const words = (text.match(WORD) ?? []).flatMap((word) => {
    const parts = word.split(/(?<=[a-z])(?=[A-Z])/);
    return parts.length > 1 ? [word, ...parts] : word;
  });
  return [...names, ...words.flatMap((word) => (STOP_WORDS.has(word.toLowerCase()) ? [] : stemOf(word)))];
}

/**
 * Corrects the question's words that aren't in the manual. Splits a word if the manual writes it as two. Replaces a
 * word that has one typo with the most frequent matching word in the manual.
 */
export function corrected(question: string, manual: string): string {
  const text = manual.toLowerCase();
  const uses = Map.groupBy(text.match(WORD) ?? [], (word) => word);
  const words = [...uses].sort(([, a], [, b]) => b.length - a.length).map(([word]) => word);
  const stems = words.map(stemOf);
  return question.replace(/(?<!\S)\p{L}+(?=[?.,]?(\s|$))/gu, (written) => {
    const [word, stem] = [written.toLowerCase(), stemOf(written)];
    const isKnown = STOP_WORDS.has(word) || SYNONYMS.has(stem) || stems.some((own) => own.startsWith(stem));
    if (isKnown || word.length < SHORTEST_INEXACT) return written;
    const pair = words
      .filter((first) => word.startsWith(first) && uses.has(word.slice(first.length)))
      .map((first) => `${first} ${word.slice(first.length)}`)
      .find((two) => new RegExp(`\\b${two.replace(" ", "[ -]")}\\b`).test(text));
    return pair ?? words.find((own) => isTypoOf(word, own)) ?? written;
  });
}

/** Returns true if one letter is wrong, missing or extra, or if two neighbours are swapped. */
function isTypoOf(written: string, word: string): boolean {
  const at = written.split("").findIndex((letter, i) => letter !== word[i]);
  const swapped = written.slice(0, at) + written.charAt(at + 1) + written.charAt(at) + written.slice(at + 2);
  return swapped === word || distance(written, word) === 1;
}
