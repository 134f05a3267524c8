/** Tunes the offline search for whole questions, such as "How do I run my tests in CI?". */

import { stemmer } from "stemmer";
import type { DefaultTheme } from "vitepress";

/** These words form a question, but say nothing about its subject. */
const STOP_WORDS = new Set(
  `a about an and are as at be by can could d did do does for from get has have how i if in into is it its ll m me my of on
  or our s should so t that the their there this to ve want was we what when where whether which will with would you your`.split(
    /\s+/,
  ),
);

declare global {
  var searchTermOf: (word: string) => string | null;
}

/**
 * VitePress sends the search's functions to the browser as text, so they can't use imports. They call this global
 * function instead, which the build and the theme both define.
 */
export function defineSearchTerms(): void {
  globalThis.searchTermOf = (word) => (STOP_WORDS.has(word.toLowerCase()) ? null : stemmer(word));
}

export const search: DefaultTheme.LocalSearchOptions = {
  detailedView: true,
  miniSearch: {
    options: { processTerm: (word) => globalThis.searchTermOf(word) },
    searchOptions: {
      boost: { title: 3, titles: 1, text: 1 },
      // Only the last word can be unfinished.
      prefix: (_term, at, terms) => at === terms.length - 1,
      fuzzy: (term) => (term.length > 5 ? 0.2 : false),
      // A guide answers a question better than the reference does, and users rarely look for the contributors' pages.
      boostDocument: (id: string) => {
        if (/contributing|changelog/i.test(id)) return 0.4;
        return /\/docs\/[^/]+$/.test(id) ? 1.5 : 1;
      },
    },
  },
};
