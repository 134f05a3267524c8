/** Reads YAML files whose layout changes between builds. Their keys move more often than they are renamed. */

import { readFile } from "node:fs/promises";
import { isAlias, isMap, isNode, isScalar, isSeq, parseDocument } from "yaml";
import { CodedError, errorText, systemCode } from "../../../core/errors.ts";
import type { Json } from "../../../model/plan.ts";
import { isObject, merge } from "../../merge.ts";
import { tagged, toYaml } from "../../real/yaml.ts";

/** YAML takes a key or hash for a number if it has only digits, or a single `e`. */
const HEX = /^[\da-f]{32,}$/;
/** Marks an integer that a JavaScript number can't hold, such as the highest fee. */
const LARGE = "!large-integer";

/** @throws CodedError NR-NODE-MISSING */
export async function readText(path: string, hint: string): Promise<string> {
  return await readFile(path, "utf8").catch((thrown: unknown) => {
    const reason = systemCode(thrown) === "ENOENT" ? "doesn't exist" : `can't be read: ${errorText(thrown)}`;
    throw new CodedError("NR-NODE-MISSING", `${path} ${reason}`, { hint });
  });
}

/**
 * Parses YAML into the notation of patches, in which a tag is a key.
 * @throws CodedError NR-NODE-CONFIG
 */
export function parseYaml(text: string, name: string): Json {
  const document = parseDocument(text, { intAsBigInt: true });
  const invalid = (what: string) => new CodedError("NR-NODE-CONFIG", `${name} ${what}`, { hint: "Correct the file." });
  const [error] = document.errors;
  // The parser's own message quotes the line, which may hold a secret key.
  if (error) throw invalid(`is not valid YAML at line ${error.linePos?.[0].line ?? 1}`);
  const read = (node: unknown, above: readonly unknown[]): Json => {
    if (above.includes(node)) throw invalid("has an alias that contains itself");
    if (isAlias(node)) return read(node.resolve(document), above);
    const value = contentOf(node, (inner) => read(inner, [...above, node]));
    return isNode(node) && node.tag?.startsWith("!") ? tagged(node.tag.slice(1), value) : value;
  };
  return read(document.contents, []);
}

function contentOf(node: unknown, read: (inner: unknown) => Json): Json {
  if (isMap(node)) return Object.fromEntries(node.items.map(({ key, value }) => [read(key), read(value)]));
  if (isSeq(node)) return node.items.map(read);
  if (!isScalar(node)) return null;
  const { source = "", value } = node;
  if (HEX.test(source)) return source;
  if (typeof value !== "bigint") return value as Json;
  return Number.isSafeInteger(Number(value)) ? Number(value) : { [LARGE]: String(value) };
}

/** Writes what {@link parseYaml} has read. Keys that are small numbers, such as those of eras, become numbers again. */
export function writeYaml(value: Json): string {
  const restore = (part: Json): unknown => {
    if (Array.isArray(part)) return part.map(restore);
    if (!isObject(part)) return part;
    if (typeof part[LARGE] === "string") return BigInt(part[LARGE]);
    const entries = Object.entries(part).map(([key, inner]) => [key, restore(inner)] as const);
    if (!entries.every(([key]) => /^\d{1,9}$/.test(key))) return Object.fromEntries(entries);
    return new Map(entries.map(([key, inner]) => [Number(key), inner]));
  };
  return toYaml(restore(value) as object);
}

/** Returns the text of a deployment file with a patch merged in. */
export function patched(deployment: string, patch: Json | undefined): string {
  return patch === undefined ? deployment : writeYaml(merge(parseYaml(deployment, "the deployment file"), patch));
}

/** Returns all keys and their values, at any depth. */
export function entriesOf(value: Json): (readonly [string, Json])[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries<Json>(value).flatMap((entry) => [entry, ...entriesOf(entry[1])]);
}

/** Returns the first value of a key, at any depth. */
export function valueAt(value: Json, key: string): Json | undefined {
  return entriesOf(value).find(([name]) => name === key)?.[1];
}

/** Merges each value into its key, wherever that key is. Adds no key. */
export function withValues(value: Json, values: Readonly<Record<string, Json>>): Json {
  if (Array.isArray(value)) return value.map((item) => withValues(item, values));
  if (!isObject(value)) return value;
  const change = (key: string, old: Json) =>
    Object.hasOwn(values, key) ? merge(old, values[key]) : withValues(old, values);
  return Object.fromEntries(Object.entries(value).map(([key, old]) => [key, change(key, old)]));
}
