/** The answers that a run has sampled, and their shape: the fields of each object and the type of each value. */

import { jsonOrNull } from "../../host/files/attempt.ts";
import type { Fact } from "../observed.ts";

/** Matches object keys that are data rather than field names: ids, addresses and numbers. */
const DATA_KEY = /^\d|^[\da-f]{16}|^.{40}/;
export const MOST_DEPTH = 12;
export const FIELD_SEPARATOR = ", ";

export type Scalar = string | number | boolean | null;

export interface Answer {
  /** Such as `GET /cryptarchia/headers`. */
  readonly route: string;
  /** Names the request's parameters, such as `at an older block`. Empty for the route's plain request. */
  readonly variant: string;
  /** Null if the node didn't answer. */
  readonly status: number | null;
  readonly body: unknown;
}

/** The answers of one node at one moment. */
export interface Snapshot {
  readonly node: string;
  /** What the run knew at that moment, by names such as `the tip's slot`. The earlier name wins if two fit a field. */
  readonly references: Readonly<Record<string, Scalar>>;
  readonly answers: readonly Answer[];
}

export function requestName({ route, variant }: Answer): string {
  return variant ? `${route} (${variant})` : route;
}

export function isSuccess({ status }: Answer): boolean {
  return status !== null && status < 300;
}

/** Reads JSON, or a list with a value on each line. Any other text stays text. */
export function bodyOf(text: string, hasLines = false): unknown {
  const read = (json: string) => jsonOrNull(json) ?? (json.trim() === "null" ? null : json);
  return hasLines ? text.split("\n").filter(Boolean).map(read) : read(text);
}

/** Returns the items of a list, or of an object whose keys are data. Returns null for an object with fields. */
export function itemsOf(part: object): readonly unknown[] | null {
  if (Array.isArray(part)) return part;
  return Object.keys(part).every((key) => DATA_KEY.test(key)) ? Object.values(part) : null;
}

/**
 * Returns each status, field and type that the answers have. A subject can occur with several values.
 * @param mostLists how many lists deep to look
 */
export function shapeOf(answers: readonly Answer[], mostLists = MOST_DEPTH): Fact[] {
  const facts = new Map<string, Fact>();
  const add = (topic: Fact["topic"], subject: string, value: string) =>
    facts.set(`${topic} ${subject} ${value}`, { topic, subject, value });
  const walk = (name: string, part: unknown, path: readonly string[]): void => {
    // Skip null values, because they don't show the type of an optional field.
    if (part === null || path.length > MOST_DEPTH || path.filter((key) => key === "*").length > mostLists) return;
    const subject = `${name} ${path.join(".")}`.trim();
    add("type", subject, Array.isArray(part) ? "list" : typeof part);
    if (typeof part !== "object") return;
    const items = itemsOf(part);
    for (const item of items ?? []) walk(name, item, [...path, "*"]);
    for (const [key, member] of items ? [] : Object.entries(part)) {
      add("fields", subject, key);
      walk(name, member, [...path, key]);
    }
  };
  for (const answer of answers) {
    add("status", requestName(answer), String(answer.status ?? "no answer"));
    if (isSuccess(answer)) walk(answer.route, answer.body, []);
  }
  return [...facts.values()];
}

/** Joins the values of each subject into one, which doesn't depend on their order. */
export function joinFacts(facts: readonly Fact[]): Fact[] {
  return [...Map.groupBy(facts, ({ topic, subject }) => `${topic} ${subject}`).values()].flatMap((same) => {
    const value = [...new Set(same.map((fact) => fact.value))].sort().join(FIELD_SEPARATOR);
    return same.slice(0, 1).map((fact) => ({ ...fact, value }));
  });
}
