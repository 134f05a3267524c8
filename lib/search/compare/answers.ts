/** Reduces a node's answer to facts that can be compared between two builds. */

import type { Fact } from "../../search/observed.ts";

/** Matches object keys that are data rather than field names: ids, addresses and numbers. */
const DATA_KEY = /^\d|^[\da-f]{16}|^.{40}/;
const MOST_DEPTH = 8;
const MOST_ITEMS = 20;
export const FIELD_SEPARATOR = ", ";

/** Returns the fields of each object in an answer, the type of each value, and the values that may be constants. */
export function factsOfAnswer(route: string, answer: unknown): Fact[] {
  const walk = (part: unknown, path: readonly string[]): Fact[] => {
    // Skip null values, because they don't show the type of an optional field.
    if (part === null || path.length > MOST_DEPTH) return [];
    const subject = `${route} ${path.join(".")}`.trim();
    const type: Fact = { topic: "type", subject, value: Array.isArray(part) ? "list" : typeof part };
    if (typeof part !== "object") {
      const isFigure = typeof part !== "string" && !path.includes("*");
      return isFigure ? [type, { topic: "value", subject, value: `${part as number | boolean}` }] : [type];
    }
    const entries = Object.entries(part as object);
    if (Array.isArray(part) || entries.every(([key]) => DATA_KEY.test(key)))
      return [type, ...entries.slice(0, MOST_ITEMS).flatMap(([, item]) => walk(item, [...path, "*"]))];
    const fields = entries.map(([key]) => key).sort();
    return [
      type,
      { topic: "fields", subject, value: fields.join(FIELD_SEPARATOR) },
      ...entries.flatMap(([key, member]) => walk(member, [...path, key])),
    ];
  };
  return walk(answer, []);
}
