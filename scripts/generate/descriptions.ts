/** Copies doc comments into the JSON schemas, where `explain` and editors read them. */
import { globSync } from "node:fs";
import { resolve } from "node:path";
import type { JsonSchema } from "@valibot/to-json-schema";
import { readPage } from "./marked-tables.ts";

const COMMENT = String.raw`/\*\*((?:(?!\*/)[^])*)\*/\n`;

/** Describes each type of event, and each field that has a comment. */
export function describeEvents(document: JsonSchema): void {
  const files = globSync("lib/model/{events,node}/*.ts", { cwd: resolve(import.meta.dirname, "../..") });
  const tables = files.flatMap((file) => readPage(file).match(/^export const \w*EVENT\w* = \{$[^]*?^\}/gm) ?? []);
  const types = tables
    .join("\n")
    .matchAll(new RegExp(String.raw`^  ${COMMENT}  "?([\w.]+)"?: (.*\n(?:    .*\n)*)`, "gm"));
  const texts = [...types].map(([, comment = "", type = "", body = ""]) => {
    return [type, { description: oneLine(comment), fields: commentsIn(body, String.raw`    (\w+)`, "    ") }] as const;
  });
  describe(document, "type", new Map(texts));
}

/** Describes each kind of misbehaviour, and the options that several kinds share. */
export function describeMisbehaviours(document: JsonSchema): void {
  const source = readPage("lib/nodes/embedded/misbehaviour/misbehaviour.ts");
  const fields = commentsIn(source, String.raw`const (\w+)`, "");
  const kinds = commentsIn(source, String.raw`.*v\.literal\("([\w-]+)"`, "  ");
  describe(document, "kind", new Map([...kinds].map(([kind, description]) => [kind, { description, fields }])));
}

interface Texts {
  readonly description: string;
  readonly fields: ReadonlyMap<string, string>;
}

/**
 * @param key the field that names a variant
 * @throws Error if a variant has no comment
 */
function describe({ oneOf = [] }: JsonSchema, key: string, texts: ReadonlyMap<string, Texts>): void {
  for (const variant of oneOf as JsonSchema[]) {
    const properties = variant.properties as Record<string, JsonSchema>;
    const name = properties[key]?.const as string;
    const { description, fields } = texts.get(name) ?? {};
    if (!description || !fields) throw new Error(`the ${key} ${name} needs a doc comment, which explain prints`);
    variant.description = description;
    for (const [field, text] of fields) {
      if (properties[field]) properties[field] = { ...properties[field], description: text };
    }
  }
}

/**
 * Returns the comments with this indentation, keyed by name. The pattern `line` captures the name from the line after
 * each comment.
 */
function commentsIn(source: string, line: string, indent: string): ReadonlyMap<string, string> {
  const found = source.matchAll(new RegExp(`^${indent}${COMMENT}${line}`, "gm"));
  return new Map([...found].map(([, comment = "", name = ""]) => [name, oneLine(comment)]));
}

function oneLine(comment: string): string {
  return comment
    .replaceAll(/\s*\n +\*?\s*/g, " ")
    .replaceAll(/\{@link ([^}]+)\}/g, "`$1`")
    .trim();
}
