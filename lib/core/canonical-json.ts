import { blake2b } from "@noble/hashes/blake2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import canonicalize from "canonicalize";
import { must } from "./errors.ts";

/** Returns the canonical JSON of a value (RFC 8785), so that equal documents have equal digests. */
export function canonicalJson(value: unknown): string {
  return must(canonicalize(value), "canonical JSON of a document");
}

/** Returns `blake2b-256:<hex>` of the canonical JSON of `value`. */
export function digestOf(value: unknown): string {
  return `blake2b-256:${bytesToHex(blake2b(new TextEncoder().encode(canonicalJson(value)), { dkLen: 32 }))}`;
}

/** Matches any JSON integer except 0. */
const INTEGER = /^-?[1-9]\d*$/;
/** Integers with fewer than 16 digits are always exact as JavaScript numbers. */
const LONG_INTEGER = /\d{16}/;

/** Returns true if the text is an integer that a JavaScript number can't represent exactly. */
export function isRounded(text: string): boolean {
  return INTEGER.test(text) && String(Number(text)) !== text;
}

type Reviver = (key: string, value: unknown, context: { readonly source?: string }) => unknown;

/**
 * Parses JSON as `JSON.parse` does, but passes the digits of integers that a JavaScript number would round to
 * `replaced`, and uses the value that it returns.
 */
export function parseExactly(text: string, replaced: (digits: string) => unknown): unknown {
  if (!LONG_INTEGER.test(text)) return JSON.parse(text);
  const reviver: Reviver = (_key, value, { source }) => {
    return typeof value === "number" && source !== undefined && isRounded(source) ? replaced(source) : value;
  };
  // TypeScript's declarations lack the reviver's third parameter.
  return JSON.parse(text, reviver as (key: string, value: unknown) => unknown);
}

/** Yields every leaf of a JSON document with its dotted path. List elements are named as in `--set` paths. */
export function* leavesOf(value: unknown, path = ""): Generator<readonly [path: string, value: unknown]> {
  if (typeof value !== "object" || value === null) {
    yield [path, value];
    return;
  }
  for (const [key, part] of Object.entries(value)) {
    const step = Array.isArray(value) ? (elementName(part) ?? key) : key;
    yield* leavesOf(part, path === "" ? step : `${path}.${step}`);
  }
}

/** Returns the name of a list element, or undefined if it has none. Paths then use its index. */
export function elementName(element: unknown): string | undefined {
  const { name } = (element ?? {}) as { readonly name?: unknown };
  return typeof name === "string" ? name : undefined;
}
