/** Finds the sections of the manual that answer a question. */

import MiniSearch from "minisearch";
import { stemmer } from "stemmer";
import { STOP_WORDS, SYNONYMS, WEAK_TERMS } from "./question-words.ts";

export interface Section {
  /** The path of the section's page. */
  readonly page: string;
  readonly anchor: string;
  /** The title of the page, followed by the section's own heading unless the section begins the page. */
  readonly headings: readonly string[];
  /** 1 for the title of a page, 2 for `##`, and so on. */
  readonly level: number;
  /** The section's lines, from its heading up to the next heading of any level. */
  readonly lines: readonly string[];
}

/** Splits a page at its headings, and gives them the anchors that GitHub does. */
export function sectionsOf(page: string, text: string): Section[] {
  const sections: (Section & { lines: string[] })[] = [];
  const uses = new Map<string, number>();
  let isCode = false;
  for (const line of text.split("\n")) {
    if (line.startsWith("```")) isCode = !isCode;
    const [, marks, heading] = (!isCode && /^(#+) (.*)$/.exec(line)) || [];
    if (marks && heading) {
      const slug = heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
        .replaceAll(" ", "-");
      const earlier = uses.get(slug) ?? 0;
      uses.set(slug, earlier + 1);
      const headings = [...(sections[0]?.headings ?? []), heading];
      sections.push({
        page,
        anchor: earlier > 0 ? `${slug}-${earlier}` : slug,
        headings,
        level: marks.length,
        lines: [],
      });
    }
    sections.at(-1)?.lines.push(line);
  }
  return sections;
}

/** Returns a section with its subsections, or undefined if the page has no such anchor. */
export function sectionText(sections: readonly Section[], anchor: string): string | undefined {
  const [first, ...later] = sections.slice(sections.findIndex((one) => one.anchor === anchor));
  if (first?.anchor !== anchor) return undefined;
  const end = later.findIndex(({ level }) => level <= first.level);
  const lines = [first, ...later.slice(0, end < 0 ? undefined : end)].flatMap((section) => section.lines);
  return `${lines.join("\n").trimEnd()}\n`;
}

/** Leaves out the targets of links, whose paths would count as words. */
const withoutLinks = (text: string) => text.replace(/!?\[([^[\]]*)\]\([^)]*\)/g, "$1");

/** Returns the stems of a text's words. A name such as `withRunDuration` also counts as its parts. */
function termsOf(text: string): string[] {
  const words = (text.match(/[\p{L}\p{N}]+/gu) ?? []).flatMap((word) => {
    const parts = word.split(/(?<=[a-z])(?=[A-Z])/);
    return parts.length > 1 ? [word, ...parts] : word;
  });
  return words.flatMap((word) => (STOP_WORDS.has(word.toLowerCase()) ? [] : stemmer(word)));
}

export interface Hit extends Section {
  /** The line that has most of the question's words. */
  readonly excerpt: string;
}

/** Returns the best sections first. */
export function searchSections(sections: readonly Section[], question: string, most: number): Hit[] {
  const index = new MiniSearch({
    fields: ["heading", "title", "text"],
    tokenize: termsOf,
    processTerm: (term) => term,
  });
  index.addAll(
    sections.map(({ headings, lines }, id) => {
      return { id, title: headings[0], heading: headings.at(-1), text: withoutLinks(lines.join("\n")) };
    }),
  );
  // Rank guides higher, because a guide covers the usual case and links to the details.
  const boostDocument = (id: number) => (/^docs\/[^/]+$/.test(sections[id]?.page ?? "") ? 1.4 : 1);
  const asked = [...new Set(termsOf(question).flatMap((term) => [term, SYNONYMS.get(term) ?? []].flat()))];
  const boostTerm = (term: string) => (WEAK_TERMS.has(term) ? 0.25 : 1);
  const matchesIn = (line: string) => asked.filter((term) => termsOf(line).includes(term)).length;
  return index
    .search(question, { tokenize: () => asked, boost: { heading: 2 }, boostDocument, boostTerm })
    .slice(0, most)
    .flatMap(({ id }) => sections[id] ?? [])
    .map((section) => {
      const lines = section.lines.slice(1).map((line) => withoutLinks(line).trim());
      const [excerpt = ""] = lines.filter(Boolean).sort((a, b) => matchesIn(b) - matchesIn(a));
      return { ...section, excerpt };
    });
}
