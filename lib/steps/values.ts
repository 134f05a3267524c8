import { isPlainObject } from "../plan/read.ts";
import { type Check, type WaitOptions } from "./check.ts";
import { StepFailure, wrongUse } from "./failure.ts";
import type { StepTools } from "./tools.ts";

type Amount = number | bigint;

/** Checks of a value. `Rest` has the options of a wait, if the value is asked for again and again. */
export interface ValueChecks<T, Rest extends readonly unknown[], Result> {
  /** Compares deeply. A number equals a bigint of the same value. */
  toEqual(expected: T extends Amount ? Amount : T, ...rest: Rest): Result;
  /** The same as `toEqual`. */
  toBe(expected: T extends Amount ? Amount : T, ...rest: Rest): Result;
  /** Compares only the members that `expected` has, at any depth. */
  toMatchObject(expected: object, ...rest: Rest): Result;
  toBeTruthy(...rest: Rest): Result;
  toBeGreaterThan(limit: Amount, ...rest: Rest): Result;
  toBeGreaterThanOrEqual(limit: Amount, ...rest: Rest): Result;
  toBeLessThan(limit: Amount, ...rest: Rest): Result;
  toBeLessThanOrEqual(limit: Amount, ...rest: Rest): Result;
  toHaveLength(length: number, ...rest: Rest): Result;
  /** Looks for an item in a list, or for a part of a text. */
  toContain(item: unknown, ...rest: Rest): Result;
  toMatch(pattern: RegExp, ...rest: Rest): Result;
}

/** Checks of a value that is known. They throw at once, so they need no `await`. */
export type ValueAssertions<T> = ValueChecks<T, [], void>;
/** Waits until a function returns a value that passes the check. */
export type ValueWaits<T> = ValueChecks<T, [options?: WaitOptions], Promise<void>>;

type Test = (verb: string, holds: (value: unknown) => boolean, options: WaitOptions | undefined) => unknown;

/** The default deadline of the user's own condition allows for this many blocks. */
const OWN_BLOCKS = 5;
/** Values are cut to this many characters in titles and failures. */
const MOST_CHARACTERS = 300;

export function valueAssertions<T>(tools: StepTools, value: T, label: string, isWanted: boolean): ValueAssertions<T> {
  return checksOf((verb, holds) => {
    const expected = `${label} ${isWanted ? "to" : "not to"} ${verb}`;
    tools.instant({ title: `expect ${expected}`, nodes: [] }, () => {
      if (holds(value) !== isWanted) throw new StepFailure({ nodes: [], expected, seen: valueText(value) });
    });
  }) as ValueAssertions<T>;
}

export function valueWaits<T>(ask: () => T | Promise<T>, subject: string, check: Check): ValueWaits<T> {
  return checksOf((verb, holds, options) => {
    const look = async () => {
      const value = await ask();
      return [{ holds: holds(value), seen: valueText(value) }];
    };
    return check({ subject, verb, nodes: [], blocks: OWN_BLOCKS, options, look });
  }) as ValueWaits<T>;
}

function checksOf(test: Test): ValueChecks<unknown, [options?: WaitOptions], unknown> {
  const equal = (expected: unknown, options?: WaitOptions) =>
    test(`equal ${valueText(expected)}`, (value) => matches(value, expected, true), options);
  const compare =
    (verb: string, holds: (value: Amount, limit: Amount) => boolean) => (limit: Amount, options?: WaitOptions) =>
      test(`be ${verb} ${valueText(limit)}`, (value) => holds(amount(value), amount(limit)), options);
  return {
    toEqual: equal,
    toBe: equal,
    toMatchObject: (expected, options) =>
      test(`match ${valueText(expected)}`, (value) => matches(value, expected, false), options),
    toBeTruthy: (options) => test("be true", Boolean, options),
    toBeGreaterThan: compare("greater than", (value, limit) => value > limit),
    toBeGreaterThanOrEqual: compare("at least", (value, limit) => value >= limit),
    toBeLessThan: compare("less than", (value, limit) => value < limit),
    toBeLessThanOrEqual: compare("at most", (value, limit) => value <= limit),
    toHaveLength: (length, options) => test(`have length ${length}`, (value) => list(value).length === length, options),
    toContain: (item, options) => test(`contain ${valueText(item)}`, (value) => contains(list(value), item), options),
    toMatch: (pattern, options) => test(`match ${pattern}`, (value) => String(value).search(pattern) !== -1, options),
  };
}

function isAmount(value: unknown): value is Amount {
  return typeof value === "number" || typeof value === "bigint";
}

function isSameAmount(a: Amount, b: Amount): boolean {
  const exact = (one: Amount) => (Number.isInteger(one) ? BigInt(one) : one);
  return exact(a) === exact(b);
}

/** Any comparison with another value is false, so its `not` would pass without testing anything. */
function amount(value: unknown): Amount {
  if (isAmount(value) && !Number.isNaN(value)) return value;
  throw wrongUse(`${valueText(value)} is not a number, so it can't be compared`, "Pass a number or a bigint.");
}

function list(value: unknown): string | readonly unknown[] {
  if (typeof value === "string" || Array.isArray(value)) return value;
  throw wrongUse(`${valueText(value)} is neither a list nor a text`, "Pass an array or a string.");
}

function contains(all: string | readonly unknown[], item: unknown): boolean {
  return typeof all === "string" ? all.includes(String(item)) : all.some((one) => matches(one, item, true));
}

/** @param isWhole false if objects may have more members than expected */
function matches(value: unknown, expected: unknown, isWhole: boolean): boolean {
  if (Object.is(value, expected)) return true;
  if (isAmount(value) && isAmount(expected)) return isSameAmount(value, expected);
  const [own, other] = [contentOf(value), contentOf(expected)];
  if (!own || !other || Array.isArray(own) !== Array.isArray(other)) return false;
  if (Array.isArray(own) && own.length !== other["length"]) return false;
  const keys = [...Object.keys(other), ...(isWhole ? Object.keys(own) : [])];
  return keys.every((key) => matches(own[key], other[key], isWhole));
}

/** Returns what an object holds; undefined for other values, and for objects that hide it. */
function contentOf(value: unknown): Readonly<Record<string, unknown>> | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (value instanceof Date) return { time: value.getTime() };
  if (value instanceof RegExp) return { pattern: String(value) };
  const content = Symbol.iterator in value ? [...(value as Iterable<unknown>)] : value;
  const isOpen = Array.isArray(content) || isPlainObject(content) || Object.keys(content).length > 0;
  return isOpen ? (content as Record<string, unknown>) : undefined;
}

export function valueText(value: unknown): string {
  const text = written(value, 0);
  return text.length > MOST_CHARACTERS ? `${text.slice(0, MOST_CHARACTERS)}...` : text;
}

/** The limit on the depth also ends cycles. */
function written(value: unknown, depth: number): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "function") return "a function";
  const content = value instanceof Date || value instanceof RegExp ? undefined : contentOf(value);
  if (!content) return String(value);
  if (depth > 4) return "...";
  if (Array.isArray(content)) return `[${content.map((item) => written(item, depth + 1)).join(", ")}]`;
  const members = Object.entries(content).map(([key, item]) => `${key}: ${written(item, depth + 1)}`);
  return `{ ${members.join(", ")} }`;
}
