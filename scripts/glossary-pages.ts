/**
 * Writes the entries of `explain` as pages for the website, one page for each topic.
 *
 * usage: node scripts/glossary-pages.ts FOLDER
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Entry, GLOSSARY } from "../lib/cli/manual/glossary.ts";

function sectionOf({ name, summary, paragraphs }: Entry): string {
  const text = [`\`${name}\`: ${summary}`, ...paragraphs].join("\n\n");
  // Escape `<` outside code, because VitePress would read it as the start of a tag.
  return `## ${name}\n\n${text.replaceAll(/`[^`]*`|</g, (found) => (found === "<" ? "&lt;" : found))}\n`;
}

const [folder] = process.argv.slice(2);
if (!folder) throw new Error("usage: node scripts/glossary-pages.ts FOLDER");
mkdirSync(folder, { recursive: true });
for (const [topic, { title, entries }] of Object.entries(GLOSSARY)) {
  const head = `# ${title}\n\nIn a terminal, \`nomos-run explain NAME\` prints an entry of this page.\n`;
  writeFileSync(join(folder, `${topic}.md`), [head, ...entries().map(sectionOf)].join("\n"));
}
