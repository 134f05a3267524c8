/** Tunes the offline search for whole questions, such as "How do I run my tests in CI?". */

import type { DefaultTheme } from "vitepress";
import { STOP_WORDS, SYNONYMS, stemOf, WEAK_TERMS, weightOfPage } from "../../lib/cli/manual/question-words.ts";

const termsOf = (word: string) => (STOP_WORDS.has(word.toLowerCase()) ? [] : [stemOf(word)]);

const TERMS = {
  ofPage: termsOf,
  ofQuestion: (word: string) => termsOf(word).flatMap((term) => [term, SYNONYMS.get(term) ?? []].flat()),
  weightOfPage,
  weight(term: string): number {
    if (WEAK_TERMS.has(term)) return 0.25;
    return term.includes("-") ? 3 : 1;
  },
};

declare global {
  var searchTerms: typeof TERMS;
}

/**
 * VitePress sends the search's functions to the browser as text, so they can't use imports or constants. They use this
 * global object instead, which the build and the theme both define.
 */
export function defineSearchTerms(): void {
  globalThis.searchTerms = TERMS;
}

export const search: DefaultTheme.LocalSearchOptions = {
  detailedView: true,
  miniSearch: {
    options: {
      // A flag, a variable or an error code counts as a whole, and by its words.
      tokenize: (text) => [...(text.match(/[a-z\d]+([-_][a-z\d]+)+/gi) ?? []), ...(text.match(/[a-z\d]+/gi) ?? [])],
      processTerm: (word) => searchTerms.ofPage(word),
    },
    searchOptions: {
      processTerm: (word) => searchTerms.ofQuestion(word),
      boost: { title: 2, titles: 0.5, text: 1 },
      boostTerm: (term) => searchTerms.weight(term),
      // Only the last word can be unfinished.
      prefix: (term, at, terms) => at === terms.length - 1 && !/^\d+$/.test(term),
      fuzzy: (term) => (term.length > 5 ? 1 : false),
      boostDocument: (id: string) => searchTerms.weightOfPage(id),
    },
  },
};
