/** The answers that a run has sampled, and their shape: the fields of each object and the type of each value. */

import { BROKEN, type Fact } from "../observed.ts";

/** Matches object keys that are data rather than field names: ids, addresses and numbers. */
const DATA_KEY = /^\d|^[\da-f]{16}|^.{40}/;
const MAX_DEPTH = 12;
export const FIELD_SEPARATOR = ", ";

export interface Answer {
  /** Such as `GET /cryptarchia/headers`. */
  readonly route: string;
  /** Names the request's parameters, such as `at an older block`. Empty for the route's plain request. */
  readonly variant: string;
  /** Null if the node didn't answer. */
  readonly status: number | null;
  readonly text: string;
  /** Set if the text has a value on each line. */
  readonly hasLines?: boolean;
}

export function requestName({ route, variant }: Answer): string {
  return variant ? `${route} (${variant})` : route;
}

/**
 * Returns the HTTP route at the start of a fact's `subject`, such as `GET /network/info`; undefined if there is none.
 */
export function routeIn(subject: string): string | undefined {
  return /^[A-Z]+ \/\S*/.exec(subject)?.[0];
}

export function isSuccess({ status }: Pick<Answer, "status">): boolean {
  return status !== null && status < 300;
}

/** Reads JSON, or a list with a value on each line. Any other text stays text. */
export function bodyOf({ text, hasLines }: Answer): unknown {
  const read = (json: string): unknown => {
    try {
      return JSON.parse(json, exactly);
    } catch {
      return json;
    }
  };
  return hasLines ? text.split("\n").filter(Boolean).map(read) : read(text);
}

/** Returns true if an answer is JSON, or has JSON on each line. */
export function isReadable({ text, hasLines }: Answer): boolean {
  try {
    for (const json of hasLines ? text.split("\n").filter(Boolean) : [text]) JSON.parse(json);
    return true;
  } catch {
    return false;
  }
}

/** Returns true if an answer is blank, or begins as JSON but can't be read. A list of lines may be empty. */
function isBroken(answer: Answer): boolean {
  return /^\s*([{[]|$)/.test(answer.text) && !isReadable(answer);
}

/** Keeps all digits of a large whole number, because two amounts can differ in the last one alone. */
function exactly(_key: string, value: unknown, { source = "" }: { source?: string } = {}): unknown {
  return typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value;
}

export function typeOf(value: unknown): string {
  if (typeof value === "bigint") return "number";
  return Array.isArray(value) ? "list" : typeof value;
}

/** Returns the items of a list, or of an object whose keys are data. Returns null for an object with fields. */
export function itemsOf(part: object): readonly unknown[] | null {
  if (Array.isArray(part)) return part;
  return Object.keys(part).every((key) => DATA_KEY.test(key)) ? Object.values(part) : null;
}

/**
 * Returns the shape of a node's HTTP answers: each status, field and type. One field can occur with several types.
 * Lists inside lists, such as the operations of each transaction, are left out, because their content is random.
 */
export function shapeOf(answers: readonly Answer[]): Fact[] {
  const facts: Fact[] = [];
  const walk = (route: string, parts: readonly unknown[], path: readonly string[]): void => {
    if (path.length > MAX_DEPTH || path.filter((key) => key === "*").length > 1) return;
    const subject = `${route} ${path.join(".")}`.trim();
    const types = new Set<string>();
    const members = new Map<string, unknown[]>();
    const add = (key: string, member: unknown) => members.get(key)?.push(member) ?? members.set(key, [member]);
    // Skip null values, because they don't show the type of an optional field.
    for (const part of parts.filter((one) => one !== null)) {
      types.add(typeOf(part));
      if (typeof part !== "object") continue;
      const items = itemsOf(part as object);
      if (items) for (const item of items) add("*", item);
      else for (const [key, member] of Object.entries(part as object)) add(key, member);
    }
    for (const value of types) facts.push({ topic: "type", subject, value });
    for (const [key, values] of members) {
      if (key !== "*") facts.push({ topic: "fields", subject, value: key });
      walk(route, values, [...path, key]);
    }
  };
  for (const answer of answers) {
    facts.push({ topic: "status", subject: requestName(answer), value: String(answer.status ?? "no answer") });
  }
  for (const [route, own] of Map.groupBy(answers.filter(isSuccess), (answer) => answer.route)) {
    facts.push({ topic: "answer", subject: route, value: own.some(isBroken) ? BROKEN : "whole" });
    const bodies = own.map(bodyOf);
    walk(route, bodies, []);
  }
  return facts;
}

/** Joins the values of each subject into one, which doesn't depend on their order. */
export function joinFacts(facts: readonly Fact[]): Fact[] {
  return [...Map.groupBy(facts, ({ topic, subject }) => `${topic} ${subject}`).values()].flatMap((same) => {
    const value = [...new Set(same.map((fact) => fact.value))].sort().join(FIELD_SEPARATOR);
    return same.slice(0, 1).map((fact) => ({ ...fact, value }));
  });
}
