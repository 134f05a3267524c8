/** Finds the arguments and members that JavaScript would ignore, because scenario files also run without a type check. */

import { distance } from "fastest-levenshtein";
import { CodedError } from "../core/errors.ts";
import { callSite } from "./call-site.ts";
import { shown } from "./shown.ts";

/** A mistake in a user's call or object. */
export interface Ignored {
  readonly message: string;
  readonly hint: string;
}

type AnyFunction = (...args: never[]) => unknown;

/** Counts a function's parameters in its source, because its `length` leaves out those with a default value. */
function parameterCount(call: AnyFunction): number {
  const source = String(call);
  if (source.includes("[native code]")) return Number.POSITIVE_INFINITY;
  const [opening] = /^[\w$\s]*\(/.exec(source) ?? [];
  if (opening === undefined) return call.length;
  let [depth, count, isBegun] = [0, 0, false];
  for (const [token] of source.slice(opening.length).matchAll(/\.\.\.|\S/g)) {
    if (depth === 0 && token === ")") break;
    if (depth === 0 && token === "...") return Number.POSITIVE_INFINITY;
    if (!isBegun) count++;
    isBegun = depth > 0 || token !== ",";
    depth += Number("([{".includes(token)) - Number(")]}".includes(token));
  }
  return Math.max(count, call.length);
}

/** Describes the first argument for which a function has no parameter. */
export function extraArgument(name: string, call: AnyFunction, args: ArrayLike<unknown>): Ignored | undefined {
  const given = Array.from(args).findLastIndex((value) => value !== undefined) + 1;
  const most = given > call.length ? parameterCount(call) : given;
  if (given <= most) return undefined;
  const takes = most === 0 ? "no arguments" : most === 1 ? "only one argument" : `only ${most} arguments`;
  const hint = "Remove it, or look up the call in the API reference.";
  return { message: `${name} takes ${takes}, so ${shown(args[given - 1])} would be ignored`, hint };
}

/** @throws CodedError NR-PLAN-VALUE if one of the package's functions got an extra argument */
export function checkArguments(name: string, call: AnyFunction, args: ArrayLike<unknown>): void {
  const extra = extraArgument(name, call, args);
  if (extra) throw new CodedError("NR-PLAN-VALUE", extra.message, { hint: extra.hint, at: callSite(call) });
}

/**
 * Makes the methods of an object or a prototype report extra arguments.
 * @param report gets the method as its caller sees it, to find the line of the call
 */
export function guardArguments<Methods extends object>(
  methods: Methods,
  report: (ignored: Ignored, method: AnyFunction, self: Methods) => void,
): Methods {
  for (const [name, { value: call }] of Object.entries(Object.getOwnPropertyDescriptors(methods))) {
    if (typeof call !== "function" || name === "constructor") continue;
    const guarded = function (this: Methods, ...args: unknown[]): unknown {
      const ignored = extraArgument(name, call as AnyFunction, args);
      if (ignored) report(ignored, guarded, this);
      return Reflect.apply(call, this, args);
    };
    Object.defineProperty(methods, name, { value: Object.defineProperty(guarded, "name", { value: name }) });
  }
  return methods;
}

/** Returns false for a list, a Map, a promise and other objects that don't keep their content under keys. */
export function isOptionsObject(value: unknown): value is object {
  return /^\[object (Object|Module)\]$/.test(Object.prototype.toString.call(value));
}

/** Describes a generator function, because calling it runs none of its code. */
export function idleGenerator(name: string, value: unknown): Ignored | undefined {
  if (!Object.prototype.toString.call(value).endsWith("GeneratorFunction]")) return undefined;
  return { message: `${name} is a generator, so its body would never run`, hint: "Remove the *." };
}

const SHAPES = {
  function: (value: unknown) => typeof value === "function",
  list: Array.isArray,
  object: isOptionsObject,
  flag: (value: unknown) => typeof value === "boolean",
};

/** The members that we read from an object of the user, each with its shape and the names that users give it instead. */
export type Members = Readonly<Record<string, readonly [shape: keyof typeof SHAPES, ...otherNames: string[]]>>;

/**
 * Describes a member of a user's object that would have no effect. The object may keep its own state and helpers, so an
 * unknown member counts only if it has the shape, and nearly the name, of a member that is absent.
 */
export function ignoredMember(object: object, members: Members): Ignored | undefined {
  const keys = keysOf(object).filter((key) => !Object.hasOwn(members, key));
  for (const [name, [shape, ...otherNames]] of Object.entries(members)) {
    const value: unknown = Reflect.get(object, name);
    if (value !== undefined) {
      const generator = idleGenerator(name, value);
      if (generator) return generator;
      continue;
    }
    const isLike = (key: string) => otherNames.includes(key) || isTypo(key.toLowerCase(), name.toLowerCase());
    const typo = keys.find((key) => isLike(key) && SHAPES[shape](Reflect.get(object, key)));
    if (typo === undefined) continue;
    const effect = shape === "function" ? "never run" : "be ignored";
    return { message: `${typo} would ${effect}`, hint: `Rename it to ${name}.` };
  }
  return undefined;
}

/** Names of helper methods that lie close to `collect`. */
const WORDS = ["connect", "correct"];

/** `seeds` is no typo of `needs`, and `collected` returns what a check has collected. */
function isTypo(key: string, name: string): boolean {
  return (
    key[0] === name[0] &&
    key !== `${name.replace(/e$/, "")}ed` &&
    distance(key, name) <= (name.length > 5 && !WORDS.includes(key) ? 2 : 1)
  );
}

/** Includes the methods of the object's classes. */
function keysOf(object: object | null): readonly string[] {
  if (object === null || object === Object.prototype) return [];
  return [...Object.getOwnPropertyNames(object), ...keysOf(Object.getPrototypeOf(object) as object | null)];
}
