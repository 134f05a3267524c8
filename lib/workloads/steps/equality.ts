import { isDeepStrictEqual } from "node:util";
import { getOrMake } from "../../core/get-or-make.ts";
import { isPlainObject } from "../../plan/read.ts";

/**
 * Compares deeply, as Vitest's `toEqual` does, except that a number equals a bigint of the same value. Returns null if
 * the answer depends on internal state that can't be inspected, as with two promises.
 */
export function equals(value: unknown, expected: unknown): boolean | null {
  if (Object.is(value, expected)) return true;
  const marks = new Map<object, symbol>();
  const compare = (mark: (hiding: object) => unknown) =>
    isDeepStrictEqual(comparable(value, mark, new Map()), comparable(expected, mark, new Map()));
  if (compare((hiding) => getOrMake(marks, hiding, () => Symbol("hidden")))) return true;
  return marks.size > 0 && compare(tagOf) ? null : false;
}

/** Compares only the members that `expected` has, at any depth, as Vitest's `toMatchObject` does. */
export function matches(value: unknown, expected: unknown, outer: readonly object[] = []): boolean | null {
  if (!isObject(value) || !isObject(expected) || outer.includes(expected)) return equals(value, expected);
  const inner = (own: unknown, wanted: unknown) => matches(own, wanted, [...outer, expected]);
  if (Array.isArray(expected)) {
    if (!Array.isArray(value) || value.length !== expected.length) return false;
    return all(Array.from(expected, (item, index) => inner(value[index], item)));
  }
  if ((value instanceof Set && expected instanceof Set) || (value instanceof Map && expected instanceof Map)) {
    const own = [...value];
    return value.size === expected.size && all([...expected].map((item) => some(own.map((one) => inner(one, item)))));
  }
  if (value instanceof Error && expected instanceof Error) {
    const { name, message, cause, errors } = expected as AggregateError;
    const hidden = Object.entries({ name, message, cause, errors }).filter(([, item]) => item !== undefined);
    return inner(value, Object.assign(Object.fromEntries(hidden), expected));
  }
  if (!isRecord(expected)) return equals(value, expected);
  return all(Object.entries(expected).map(([key, item]) => has(value, key) && inner(Reflect.get(value, key), item)));
}

/** A class's getters count as members, but not what all objects inherit. */
function has(value: object, key: string): boolean {
  return Object.hasOwn(value, key) || (key in value && !(key in Object.prototype));
}

function all(answers: readonly (boolean | null)[]): boolean | null {
  return !answers.includes(false) && (answers.includes(null) ? null : true);
}

/** Returns true if any answer is true. Otherwise an unknown answer makes the result unknown. */
export function some(answers: readonly (boolean | null)[]): boolean | null {
  return answers.includes(true) || (answers.includes(null) ? null : false);
}

export function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Returns true for a collection that can be read again. Reading an iterator would use it up. */
export function isCollection(value: unknown): value is Iterable<unknown> {
  return isObject(value) && Symbol.iterator in value && !("next" in value);
}

function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/** The built-in types whose content Node compares without any preparation. */
const BUILT_IN = ["Date", "RegExp", "Number", "String", "Boolean", "BigInt", "ArrayBuffer", "SharedArrayBuffer"];

/** Returns true for an object whose whole content is in its properties. */
function isRecord(value: object): boolean {
  if (value instanceof Error || Symbol.iterator in value) return false;
  // Built-in objects, such as promises, may have symbols as members that say nothing about their content.
  return isPlainObject(value) || Object.keys(value).length > 0;
}

function membersOf(value: object): readonly PropertyKey[] {
  return Reflect.ownKeys(value).filter((key) => Object.prototype.propertyIsEnumerable.call(value, key));
}

/** The key under which a copy stores any content of the original that isn't in properties. */
const CONTENT = Symbol("content");

/**
 * Copies a value, and drops what Node compares but `toEqual` ignores: classes, undefined members and holes.
 * @param mark returns the stand-in for an object that hides its content
 */
function comparable(value: unknown, mark: (hiding: object) => unknown, copies: Map<object, object>): unknown {
  if (Number.isInteger(value) && !Object.is(value, -0)) return BigInt(value as number);
  if (!isObject(value) || ArrayBuffer.isView(value) || BUILT_IN.includes(tagOf(value))) return value;
  const known = copies.get(value);
  if (known) return known;
  const copyOf = (part: unknown) => comparable(part, mark, copies);
  const copy: Record<PropertyKey, unknown> = Object.create(null);
  copies.set(value, copy);
  if (value instanceof URL) return Object.assign(copy, { [CONTENT]: ["URL", value.href] });
  if (value instanceof Error) {
    const { name, message, cause, errors } = value as AggregateError;
    copy[CONTENT] = ["Error", name, message, copyOf(cause), copyOf(errors)];
  } else if (isCollection(value)) {
    const items = Array.from(value, copyOf);
    if (Array.isArray(value)) copy[CONTENT] = items;
    else copy[CONTENT] = [value.constructor, value instanceof Set || value instanceof Map ? new Set(items) : items];
  } else if (!isRecord(value)) return Object.assign(copy, { [CONTENT]: mark(value) });
  for (const key of membersOf(value)) {
    const member: unknown = Reflect.get(value, key);
    if (member !== undefined) copy[key] = copyOf(member);
  }
  return copy;
}
