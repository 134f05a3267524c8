import { valueError } from "../../core/refusals.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { pageAdvice } from "../../report/error-text.ts";
import { tableText, wrap } from "../../report/screen.ts";
import { builtTexts } from "../../scenario/loader/declarations.ts";
import type { CommandDetail } from "../command.ts";
import { allEntries, bareName, type Entry, entriesNamed, GLOSSARY } from "../manual/glossary.ts";
import { addressOf, mentionsOf, type Section, sectionsOf } from "../manual/search.ts";

const MAX_SECTIONS = 3;

/** Explains a name that an error, a run or a search shows. */
export const explainCommand: CommandDetail = {
  options: [],
  examples: [
    ["explain NR-PLAN-TX-RATE", "explain one error code"],
    ["explain final-blocks-stay", "explain a check, one of its rules, or a kind of violation"],
    ["explain block.seen", "explain an event and its fields"],
    ["explain events", `list the names of one topic: ${Object.keys(GLOSSARY).join(", ")}`],
    ["explain", "list the names of all topics"],
  ],
  async run(args, { output }) {
    const [written] = args.positionals;
    const topics = Object.entries(GLOSSARY).filter(([word]) => written === undefined || word === bareName(written));
    if (written === undefined || topics.length > 0) {
      const lists = topics.map(([, { entries }]) => tableText(entries().map(({ name, summary }) => [name, summary])));
      return output.write(lists.join("\n"));
    }
    const entries = allEntries();
    const pages = [...builtTexts("manual.br", "the pages of the manual")].filter(([path]) => path.endsWith(".md"));
    const sections = pages.flatMap(([path, text]) => sectionsOf(path, text));
    const bare = bareName(written);
    // A search names bugs in the format `check (rule): way`.
    const [, check = "", rule = ""] = /^\W*(\w\S*) \((.*?)\)/.exec(written) ?? [];
    const found =
      [bare, rule, check].map((name) => entriesNamed(name, entries)).find(({ length }) => length > 0) ??
      [bare, bare.toUpperCase()].flatMap((name) => entryFromManual(name, sections)).slice(0, 1);
    const texts = found.map((entry) => entryText(entry, placesOf(entry, sections), output.columns()));
    if (texts.length > 0) return output.write(texts.join("\n"));
    const names = [
      ...entries.map(({ name }) => name),
      ...pages.flatMap(([, text]) => text.match(/\bNOMOS_\w+/g) ?? []),
    ];
    throw valueError(
      `there is no error code, check, rule, event or variable ${JSON.stringify(written)}`,
      `${didYouMean(bare.toLowerCase(), names) || didYouMean(bare.toUpperCase(), names)}\`nomos-run explain\` lists names, and \`nomos-run docs\` searches the manual.`,
    );
  },
};

/** Describes a name that only the manual has, with its table row if it has one. */
function entryFromManual(name: string, sections: readonly Section[]): Entry[] {
  const [best] = /\w/.test(name) ? mentionsOf(name, sections) : [];
  if (!best) return [];
  const [, ...cells] = best.excerpt.slice(2, -2).split(" | ");
  // The cells of a wider table mean nothing without their headings.
  const paragraphs = best.isRow && cells.length === 1 ? cells : [];
  return [{ name, summary: `see "${best.headings.join(": ")}" in the manual`, paragraphs }];
}

/** Returns the arguments with which `docs` prints more about an entry. */
function placesOf({ name, aliases = [], more }: Entry, sections: readonly Section[]): readonly string[] {
  if (more) return [more];
  const mentions = [name, ...aliases].flatMap((each) => mentionsOf(each, sections));
  return [...new Set(mentions.map(addressOf))].slice(0, MAX_SECTIONS);
}

function entryText({ name, summary, paragraphs }: Entry, places: readonly string[], columns: number): string {
  const body = paragraphs.map((text) =>
    text.startsWith("- ") ? wrap(text.slice(2), columns, "    ").replace("    ", "  - ") : wrap(text, columns, "  "),
  );
  const blocks = [
    [`${name}: ${summary}`],
    [...body, ...pageAdvice(paragraphs.join(" "))],
    places.map((place) => `  More: nomos-run docs ${place}`),
  ];
  return blocks
    .filter(({ length }) => length > 0)
    .map((lines) => `${lines.join("\n")}\n`)
    .join("\n");
}
