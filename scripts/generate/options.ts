import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import * as v from "valibot";
import { formatDuration } from "../../lib/core/duration.ts";
import { table } from "./marked-tables.ts";

/** Splits an option's comment into its meaning and an optional default, which goes into the column of defaults. */
const MEANING = /^(.*?)(?:; null means (.*)|; (\S+) if it is left out)?$/;

/**
 * Returns a table of the options in a schema called `schema`. The descriptions come from its doc comments. Limits on
 * percentiles share the comment and the row of the first.
 * @param file file with the schema, from the root
 * @throws if another option has no comment
 */
export function optionTable(file: string, entries: Readonly<Record<string, v.GenericSchema>>): string {
  const comments = commentsIn(readFileSync(resolve(import.meta.dirname, "../..", file), "utf8"));
  const rows: { names: string; meaning: string; usual: string }[] = [];
  for (const [key, schema] of Object.entries(entries)) {
    const name = `\`${key.replace(/Ms$/, "")}\``;
    const [, meaning = "", ofNull, ifLeftOut] = MEANING.exec(comments.get(key) ?? "") ?? [];
    const usual = defaultText(key, schema);
    const last = rows.at(-1);
    if (meaning !== "")
      rows.push({ names: name, meaning, usual: usual === "none" ? (ofNull ?? ifLeftOut ?? usual) : usual });
    else if (last && /^(?:p\d+|max)Ms$/.test(key)) last.names += `, ${name}`;
    else throw new Error(`${file}: the option ${key} has no comment`);
  }
  return table(
    ["Option", "Meaning", "Default"],
    rows.map(({ names, meaning, usual }) => [names, meaning, usual]),
  );
}

/** Returns the comments above the entries of the schema, without the final full stop. */
function commentsIn(source: string): ReadonlyMap<string, string> {
  const body = /const schema = v\.strictObject\(\{\n([^]*?)\n\}\);/.exec(source)?.[1] ?? "";
  const comments = body.matchAll(/^ {2}\/\*\*([^]*?)\*\/\n {2}(\w+)/gm);
  return new Map(
    [...comments].map(([, text = "", key = ""]) => [
      key,
      text
        .replaceAll(/\n +\* ?/g, " ")
        .trim()
        .replace(/\.$/, ""),
    ]),
  );
}

/**
 * Returns the default of an option, `none`, or `required`.
 * @param key its name in the plan. If it ends in `Ms`, the value is a duration
 */
export function defaultText(key: string, schema: v.GenericSchema): string {
  if (schema.type !== "optional") return "required";
  const value: unknown = v.getDefault(schema);
  if (typeof value === "string") return `\`"${value}"\``;
  if (Array.isArray(value) && value.length > 0) return `\`${JSON.stringify(value)}\``;
  if (typeof value === "boolean") return `${value}`;
  if (typeof value !== "number") return "none";
  if (key.endsWith("Ms")) return formatDuration(value).replaceAll(/(\d)([a-z])/g, "$1 $2");
  return value !== 0 && value < 0.001 ? value.toExponential() : value.toLocaleString("en");
}
