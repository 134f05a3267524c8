import { valueError } from "../../core/refusals.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { pageAdvice } from "../../report/error-text.ts";
import { tableText, wrap } from "../../report/screen.ts";
import type { CommandDetail } from "../command.ts";
import { allEntries, type Entry, entriesNamed, GLOSSARY } from "../manual/glossary.ts";

/** Explains a name that an error, a run or a search shows. */
export const explainCommand: CommandDetail = {
  options: [],
  examples: [
    ["explain NR-PLAN-TX-RATE", "explain one error code"],
    ["explain final-blocks-stay", "explain a check, one of its rules, or a kind of violation"],
    ["explain block.seen", "explain an event and its fields"],
    ["explain events", `list the names of one topic: ${Object.keys(GLOSSARY).join(", ")}`],
    ["explain", "list all names"],
  ],
  async run(args, { output }) {
    const [written] = args.positionals;
    const topics = Object.entries(GLOSSARY).filter(([word]) => written === undefined || word === written);
    if (written === undefined || topics.length > 0) {
      const lists = topics.map(([, { entries }]) => tableText(entries().map(({ name, summary }) => [name, summary])));
      return output.write(lists.join("\n"));
    }
    const entries = allEntries();
    // A search names bugs in the format `check (rule): way`.
    const [, check = "", rule = ""] = /^(\S+) \((.*?)\)/.exec(written) ?? [];
    const found = [written, rule, check].map((name) => entriesNamed(name, entries)).find(({ length }) => length > 0);
    if (found) return output.write(found.map((entry) => entryText(entry, output.columns())).join("\n"));
    const names = entries.map(({ name }) => name);
    throw valueError(
      `there is no error code, check, rule, event or variable ${JSON.stringify(written)}`,
      `${didYouMean(written.toLowerCase(), names) || didYouMean(written.toUpperCase(), names)}\`nomos-run explain\` lists them all.`,
    );
  },
};

function entryText({ name, summary, paragraphs, more }: Entry, columns: number): string {
  const body = paragraphs.map((text) =>
    text.startsWith("- ") ? wrap(text.slice(2), columns, "    ").replace("    ", "  - ") : wrap(text, columns, "  "),
  );
  const blocks = [
    [`${name}: ${summary}`],
    [...body, ...pageAdvice(paragraphs.join(" "))],
    more ? [`  More: nomos-run docs ${more}`] : [],
  ];
  return blocks
    .filter(({ length }) => length > 0)
    .map((lines) => `${lines.join("\n")}\n`)
    .join("\n");
}
