/**
 * Prints a random sample of the project's messages, comments and test titles, so that you can check whether they read
 * well without their context. The same seed gives the same sample.
 *
 * usage: node scripts/sample-texts.ts SEED [COUNT]
 */
import { globSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { type Comment, parseSync, type Span, Visitor } from "oxc-parser";
import { randomStream } from "../lib/core/random.ts";

const REPOSITORY = resolve(import.meta.dirname, "..");
/** Three words in a row. Shorter strings are mostly names or paths. */
const PROSE = /[a-z']+,? [a-z']+,? [a-z']+/i;
/** Hints are complete sentences, wherever they are in the code. */
const SENTENCE = /^[A-Z].*\.$/;
/** Matches the code before other complete messages: a message field or an error code. Other strings are fragments. */
const BEFORE_MESSAGE = /(\b(message|summary|title|description)(:| =)|"NR-[A-Z0-9-]+",|\.warn\()\s*$/;

const [seed, count = "20"] = process.argv.slice(2);
if (seed === undefined || !/^\d+$/.test(count)) {
  console.error("usage: node scripts/sample-texts.ts SEED [COUNT]");
  process.exit(64);
}

const texts = { messages: [] as string[], comments: [] as string[], "test titles": [] as string[] };
const files = globSync("{lib,scripts,bench,test}/**/*.{ts,mjs}", { cwd: REPOSITORY, exclude: ["**/released/*/**"] });
for (const file of files.toSorted()) collect(file, readFileSync(resolve(REPOSITORY, file), "utf8"));

for (const [kind, all] of Object.entries(texts)) {
  const random = randomStream(seed, kind);
  console.log(`\n${kind} (${all.length} in all)`);
  for (let n = 1; n <= Number(count) && all.length > 0; n++) {
    console.log(`${n}. ${all.splice(random.int(0, all.length - 1), 1)[0]}`);
  }
}

function collect(file: string, source: string): void {
  const { program, comments } = parseSync(file, source);
  const unquoted = ({ start, end }: Span) => oneLine(source.slice(start + 1, end - 1));
  let messageEnd = 0;
  const addMessage = (literal: Span) => {
    const text = unquoted(literal);
    // Strings inside a template are part of its message.
    if (!file.startsWith("lib/") || literal.start < messageEnd || !PROSE.test(text)) return;
    if (!SENTENCE.test(text) && !BEFORE_MESSAGE.test(source.slice(0, literal.start).slice(-60))) return;
    texts.messages.push(text);
    messageEnd = literal.end;
  };
  new Visitor({
    Literal: (node) => typeof node.value === "string" && addMessage(node),
    TemplateLiteral: addMessage,
    CallExpression({ callee, arguments: [title] }) {
      const isTest = callee.type === "Identifier" && ["test", "it"].includes(callee.name);
      if (isTest && (title?.type === "Literal" || title?.type === "TemplateLiteral")) {
        texts["test titles"].push(unquoted(title));
      }
    },
  }).visit(program);
  texts.comments.push(...paragraphs(comments, source));
}

/** Returns the text of each comment. Consecutive `//` lines count as one. */
function paragraphs(comments: readonly Comment[], source: string): string[] {
  const found: string[] = [];
  for (const [index, { type, value, start }] of comments.entries()) {
    const previous = comments[index - 1];
    const continues = type === "Line" && previous?.type === "Line" && /^\n *$/.test(source.slice(previous.end, start));
    found.push(oneLine(`${continues ? found.pop() : ""} ${value.replaceAll(/^\s*\*/gm, "")}`));
  }
  return found;
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, " ").trim();
}
