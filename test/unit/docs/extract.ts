import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "../../..");

/** A piece of TypeScript in a page. */
export interface Code {
  /** `docs/traffic.md:7`, its first line. */
  readonly at: string;
  readonly text: string;
}

export interface Block extends Code {
  /** The language that its fence names, or `indented`. */
  readonly language: string;
  /** The paragraph before it, on one line. */
  readonly introduction: string;
}

/** Every page of the documentation. */
export function pages(): string[] {
  const atRoot = ["README.md", "CHANGELOG.md", "SECURITY.md", "CONTRIBUTING.md"];
  return [...atRoot, ...globSync("docs/**/*.md", { cwd: ROOT }).toSorted()];
}

/** Fenced and indented blocks of a page. */
export function blocksOf(page: string): Block[] {
  const lines = readFileSync(join(ROOT, page), "utf8").split("\n");
  const blocks: Block[] = [];
  for (let i = 0; i < lines.length; i++) {
    const fence = /^```(\w*)$/.exec(lines[i] ?? "");
    const from = i + 1;
    const taken: string[] = [];
    const introduction = lines
      .slice(lines.lastIndexOf("", i - 2) + 1, i)
      .join(" ")
      .trim();
    if (fence) {
      for (i++; i < lines.length && lines[i] !== "```"; i++) taken.push(lines[i] ?? "");
      blocks.push({
        at: `${page}:${from + 1}`,
        text: `${taken.join("\n")}\n`,
        language: fence[1] || "text",
        introduction,
      });
    } else if (/^ {4}\S/.test(lines[i] ?? "") && (lines[i - 1] ?? "") === "") {
      for (; /^( {4}|$)/.test(lines[i] ?? "?") && i < lines.length; i++) taken.push((lines[i] ?? "").slice(4));
      blocks.push({
        at: `${page}:${from}`,
        text: `${taken.join("\n").trimEnd()}\n`,
        language: "indented",
        introduction,
      });
      // The line that ended this block may open the next.
      i--;
    }
  }
  return blocks;
}

/** Scenario files that pages show in full: they can be planned as they stand. */
export function wholeScenarios(): Code[] {
  return pages()
    .flatMap(blocksOf)
    .filter(({ language, text }) => language === "ts" && /^export default (?!defineConfig)/m.test(text));
}

/** Returns the pages that describe tasks. Leaves out the reference and background pages. */
export function taskPages(): string[] {
  return globSync("docs/*.md", { cwd: ROOT }).toSorted();
}

/** Builder calls that the docs show outside a scenario: `.wallets(10)`. */
export function fragments(): Code[] {
  // The examples of the API have a test of their own.
  return pages()
    .filter((page) => page !== "docs/reference/api.md")
    .flatMap(blocksOf)
    .filter(({ language, text }) => (language === "ts" || language === "indented") && /^\s*\.\w+\(/.test(text));
}

/** All other TypeScript of pages. */
export function modules(): Code[] {
  const others = new Set([...wholeScenarios(), ...fragments()].map(({ at }) => at));
  return pages()
    .flatMap(blocksOf)
    .filter(({ language, at }) => language === "ts" && !others.has(at));
}

/** Shell commands in the docs, starting at the program's name and without trailing comments. */
export function commandLines(): Code[] {
  const program = /^(?:nomos-run|scripts\/run|dist\/nomos-run) /;
  const shown = pages()
    .flatMap(blocksOf)
    .filter(({ language }) => ["indented", "sh", "text"].includes(language))
    .flatMap(({ at, text }) =>
      text.split("\n").map((line) => ({ at, text: line.replace(/\s+[#|>].*$| {2,}.*$/, "") })),
    );
  const inline = pages().flatMap((page) =>
    [...readFileSync(join(ROOT, page), "utf8").matchAll(/`(nomos-run [^`]+)`/g)].map(([, text = ""]) => ({
      at: page,
      text,
    })),
  );
  return [...shown, ...inline].filter(({ text }) => program.test(text));
}
