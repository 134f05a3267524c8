import { isPlainObject } from "../../plan/read.ts";
import type { Check, WaitOptions } from "./check.ts";
import { equals, isCollection, isObject, matches, some } from "./equality.ts";
import { StepFailure, wrongUse } from "./failure.ts";
import type { Sight } from "./sight.ts";
import type { StepTools } from "./tools.ts";

type Amount = number | bigint;

/**
 * Checks of a value, as in Vitest. A value of the wrong type fails them, also after `not`. `Rest` has the options of a
 * wait, if the value is polled.
 */
export interface ValueChecks<T, Rest extends readonly unknown[], Result> {
  /**
   * Compares deeply. A number equals a bigint of the same value.
   * @example expect(await node.channels()).toEqual([]);
   */
  toEqual(expected: T extends Amount ? Amount : T, ...rest: Rest): Result;
  /**
   * The same as `toEqual`.
   * @example await expect(() => node.pendingCount()).toBe(0);
   */
  toBe(expected: T extends Amount ? Amount : T, ...rest: Rest): Result;
  /**
   * Compares only the members that `expected` has, at any depth.
   * @example expect(node.chain()).toMatchObject({ height: 0 });
   */
  toMatchObject(expected: object, ...rest: Rest): Result;
  /**
   * The value counts as true in a condition.
   * @example expect(node.isRunning).toBeTruthy();
   */
  toBeTruthy(...rest: Rest): Result;
  /**
   * The value is above the limit.
   * @example expect(tx.fee).toBeGreaterThan(0);
   */
  toBeGreaterThan(limit: Amount, ...rest: Rest): Result;
  /**
   * The value is at least the limit.
   * @example expect(tx.fee).toBeGreaterThanOrEqual(tx.minFee);
   */
  toBeGreaterThanOrEqual(limit: Amount, ...rest: Rest): Result;
  /**
   * The value is below the limit.
   * @example expect(tx.fee).toBeLessThan(1_000);
   */
  toBeLessThan(limit: Amount, ...rest: Rest): Result;
  /**
   * The value is at most the limit.
   * @example expect(tx.fee).toBeLessThanOrEqual(1_000);
   */
  toBeLessThanOrEqual(limit: Amount, ...rest: Rest): Result;
  /**
   * The text or list has this length.
   * @example expect(await wallet.notes()).toHaveLength(2);
   */
  toHaveLength(length: number, ...rest: Rest): Result;
  /**
   * Looks for an equal item in a list or another collection, or for a part of a text.
   * @example expect(await node.channels()).toContain(tx.channel);
   */
  toContain(item: unknown, ...rest: Rest): Result;
  /**
   * Looks for a regular expression in a text. If you pass a string instead, the text must contain that string.
   * @example expect(node.address).toMatch(/quic/);
   */
  toMatch(pattern: RegExp | string, ...rest: Rest): Result;
}

/** Checks of a value that is known. They throw at once, so they need no `await`. */
export type ValueAssertions<T> = ValueChecks<T, [], void>;
/** Waits until a function returns a value that passes the check. */
export type ValueWaits<T> = ValueChecks<T, [options?: WaitOptions], Promise<void>>;

/** Whether a value passes; null if that depends on hidden content of objects. `needs` names the required type. */
type Answer = boolean | null | { readonly needs: string };
type Test = (verb: string, answer: (value: unknown) => Answer, options: WaitOptions | undefined) => unknown;

/** The default deadline of the user's own condition allows for this many blocks. */
const OWN_BLOCKS = 5;
/** Values are cut to this many characters in titles and failures. */
const MOST_CHARACTERS = 300;

export function valueAssertions<T>(
  tools: Pick<StepTools, "instant">,
  value: T,
  label: string,
  isWanted: boolean,
): ValueAssertions<T> {
  return checksOf((verb, answer, options) => {
    if (options !== undefined) {
      const hint =
        "To wait for a value, give expect a function that returns it. A label goes into expect(value, label).";
      throw wrongUse(`a plain value is checked at once, so ${valueText(options)} would be ignored`, hint);
    }
    const expected = `${label} ${isWanted ? "to" : "not to"} ${verb}`;
    tools.instant({ title: `expect ${expected}`, label, nodes: [] }, () => {
      const { holds, seen } = sightOf(value, answer(value));
      if (holds !== isWanted) throw new StepFailure({ nodes: [], expected, seen });
    });
  }) as ValueAssertions<T>;
}

export function valueWaits<T>(ask: () => T | Promise<T>, subject: string, check: Check): ValueWaits<T> {
  return checksOf((verb, answer, options) => {
    const look = async () => {
      const value = await ask();
      return [sightOf(value, answer(value))];
    };
    return check({ subject, label: subject, verb, nodes: [], blocks: OWN_BLOCKS, options, look });
  }) as ValueWaits<T>;
}

function sightOf(value: unknown, answer: Answer): Sight {
  const seen = valueText(value);
  if (typeof answer === "boolean") return { holds: answer, seen };
  if (answer) return { holds: null, seen: `${seen}, which is not ${answer.needs}` };
  throw wrongUse(`${seen} can't be compared, because an object hides its content`, "Compare what its methods return.");
}

function checksOf(test: Test): ValueChecks<unknown, [options?: WaitOptions], unknown> {
  const equal = (expected: unknown, options?: WaitOptions) =>
    test(`equal ${valueText(expected)}`, (value) => equals(value, expected), options);
  const compare =
    (verb: string, holds: (value: Amount, limit: Amount) => boolean) => (limit: Amount, options?: WaitOptions) => {
      checkArgument(isAmount(limit), limit, "a number or a bigint");
      const answer = (value: unknown) => (isAmount(value) ? holds(value, limit) : { needs: "a number" });
      return test(`be ${verb} ${valueText(limit)}`, answer, options);
    };
  return {
    toEqual: equal,
    toBe: equal,
    toMatchObject(expected, options) {
      checkArgument(isObject(expected), expected, "an object");
      const answer = (value: unknown) => (isObject(value) ? matches(value, expected) : { needs: "an object" });
      return test(`match ${valueText(expected)}`, answer, options);
    },
    toBeTruthy: (options) => test("be true", Boolean, options),
    toBeGreaterThan: compare("greater than", (value, limit) => value > limit),
    toBeGreaterThanOrEqual: compare("at least", (value, limit) => value >= limit),
    toBeLessThan: compare("less than", (value, limit) => value < limit),
    toBeLessThanOrEqual: compare("at most", (value, limit) => value <= limit),
    toHaveLength(length, options) {
      checkArgument(Number.isInteger(length) && length >= 0, length, "a length");
      return test(`have length ${length}`, (value) => hasLength(value, length), options);
    },
    toContain: (item, options) => test(`contain ${valueText(item)}`, (value) => contains(value, item), options),
    toMatch(pattern, options) {
      checkArgument(typeof pattern === "string" || pattern instanceof RegExp, pattern, "a pattern or a text");
      return test(`match ${valueText(pattern)}`, (value) => hasPattern(value, pattern), options);
    },
  };
}

/**
 * Throws if a matcher's argument has the wrong type. Scenario files also run without a type check, and a negated
 * matcher would pass with most wrong arguments.
 */
function checkArgument(isRight: boolean, given: unknown, what: string): void {
  if (!isRight)
    throw wrongUse(`${valueText(given)} is not ${what}, so nothing can be checked with it`, `Pass ${what}.`);
}

/**
 * Rejects NaN as an amount. Any comparison with NaN is false, so a negated matcher would pass without testing anything.
 */
function isAmount(value: unknown): value is Amount {
  return typeof value === "bigint" || (typeof value === "number" && !Number.isNaN(value));
}

function hasLength(value: unknown, length: number): Answer {
  const own = value instanceof Set || value instanceof Map ? value.size : (value as { length?: unknown })?.length;
  return typeof own === "number" ? own === length : { needs: "a list or a text" };
}

function contains(value: unknown, item: unknown): Answer {
  if (isCollection(value)) return some(Array.from(value, (one) => one === item || equals(one, item)));
  if (typeof value !== "string") return { needs: "a list or a text" };
  return typeof item === "string" || isAmount(item) ? value.includes(String(item)) : { needs: "a list" };
}

function hasPattern(value: unknown, pattern: string | RegExp): Answer {
  if (typeof value !== "string") return { needs: "a text" };
  // Use `search` instead of `test`, because it ignores the `lastIndex` that a regular expression with the flag `g`
  // keeps between calls.
  return typeof pattern === "string" ? value.includes(pattern) : value.search(pattern) !== -1;
}

export function valueText(value: unknown): string {
  const text = written(value, 0);
  return text.length > MOST_CHARACTERS ? `${text.slice(0, MOST_CHARACTERS)}...` : text;
}

/**
 * Formats a value for a message, down to a limited depth. That limit also keeps circular references from causing
 * endless recursion.
 */
function written(value: unknown, depth: number): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "function") return "a function";
  if (!isObject(value)) return Object.is(value, -0) ? "-0" : String(value);
  if (depth > 4) return "...";
  if (isCollection(value)) return `[${Array.from(value, (item) => written(item, depth + 1)).join(", ")}]`;
  const members = Object.entries(value).map(([key, item]) => `${key}: ${written(item, depth + 1)}`);
  const listed = `{ ${members.join(", ")} }`;
  if (value instanceof Error) return `${value.name}: ${value.message}${members.length > 0 ? ` ${listed}` : ""}`;
  if (value instanceof Date && !Number.isNaN(value.getTime())) return value.toISOString();
  // Dates, regular expressions and URLs have no enumerable properties, so print their string form instead.
  return members.length > 0 || isPlainObject(value) ? listed : (value as { toString(): string }).toString();
}
