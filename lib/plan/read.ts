import * as v from "valibot";
import { DURATION_HINT, parseDuration } from "../core/duration.ts";
import type { ErrorCode } from "../core/error-codes.ts";
import type { Json } from "../model/plan.ts";
import type { ValidationError } from "../model/validation-error.ts";
import { notNegative, positive } from "./bounds.ts";
import { shown } from "./shown.ts";
import type { JsonObject } from "./written.ts";

/** An argument of a builder call: its value, perhaps with a warning, or the reason why it was refused. */
export type Read<T> = { readonly value: T; readonly warning?: Remark } | { readonly refusal: Remark };
type Remark = Omit<ValidationError, "path">;

/** Names that are safe in file names, labels and `--set` paths. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/;
const NAME_HINT = "A name has 1 to 63 letters, digits, dashes and underscores, and starts with a letter or digit.";

/** Reads a whole number. @param call the call as its author wrote it, such as `validators(-1)` */
export function readWhole(call: string, value: unknown, min: number, max = Number.MAX_SAFE_INTEGER): Read<number> {
  if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return { value };
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  return isNot(call, value, `a whole number ${range}`, `Write a whole number ${range}.`, "NR-PLAN-COUNT");
}

export function readPositive(call: string, value: unknown): Read<number> {
  if (v.is(positive, value)) return { value };
  return isNot(call, value, "a number above 0", "Write a number above 0, such as 5 or 0.5.");
}

export function readNotNegative(call: string, value: unknown): Read<number> {
  if (v.is(notNegative, value)) return { value };
  return isNot(call, value, "a number of at least 0", "Write 0 or a number above 0.");
}

/** Reads a duration above 0 and converts it to milliseconds. */
export function readDuration(call: string, value: unknown): Read<number> {
  const ms = parseDuration(value);
  if (ms === undefined) return isNot(call, value, "a duration", DURATION_HINT, "NR-CORE-DURATION");
  if (ms > 0) return typeof value === "number" ? readMilliseconds(call, ms) : { value: ms };
  const message = `${call}: the duration must be greater than 0, not ${shown(value)}`;
  return refusal(message, 'Write a duration such as "10s".', "NR-CORE-DURATION");
}

/**
 * Reads a duration that has no unit as milliseconds. Warns if the author may have meant seconds, which is unlikely for
 * values such as 2000 or 90000.
 */
export function readMilliseconds(call: string, value: number): Read<number> {
  if (Math.abs(value) >= 10_000 || value % 1_000 === 0) return { value };
  const message = `${call}: ${value} has no unit, so it means ${value} milliseconds`;
  return { value, warning: { code: "NR-CORE-DURATION", message, hint: `Write "${value}s" or "${value}ms".` } };
}

export function readFlag(call: string, value: unknown): Read<boolean> {
  if (typeof value === "boolean") return { value };
  return refusal(`${call}: ${shown(value)} is neither true nor false`, "Write true or false.");
}

export function readName(call: string, value: unknown): Read<string> {
  if (typeof value === "string" && NAME.test(value)) return { value };
  return isNot(call, value, "a name", NAME_HINT, "NR-PLAN-NAME");
}

export function readSeed(text: unknown): Read<string> {
  if (typeof text === "string" && text !== "" && text.isWellFormed()) return { value: text };
  return refusal(`seed(${shown(text)}): the seed must be text and not empty`, 'Write a seed such as "42".');
}

/** Reads an http or https URL without credentials, because it is printed and recorded. */
export function readUrl(call: string, value: unknown): Read<string> {
  const url = typeof value === "string" ? URL.parse(value) : null;
  if (!url || !["http:", "https:"].includes(url.protocol)) {
    return isNot(call, value, "an http or https URL", "Write a URL such as http://127.0.0.1:9090.", "NR-PLAN-URL");
  }
  if (!url.username && !url.password) return { value: value as string };
  const message = `${call}: the URL of ${url.host} contains credentials, but plans are printed and recorded`;
  return refusal(message, "Remove the user and password from the URL.", "NR-PLAN-URL");
}

/** Reads a value that survives a JSON round trip unchanged. */
export function readJson(call: string, value: unknown): Read<Json> {
  const problem = nonJsonPart(value, "", new Set());
  if (problem === undefined) return { value: structuredClone(value) as Json };
  if (problem === TOO_DEEP) return refusal(`${call}: ${problem}`, "Nest fewer objects and lists.", "NR-PLAN-JSON");
  const hint = "Use strings, finite numbers, true, false, null, arrays and plain objects.";
  return refusal(`${call}: ${problem}, which JSON can't hold`, hint, "NR-PLAN-JSON");
}

/** Reads a plain JSON object. */
export function readJsonObject(call: string, value: unknown): Read<JsonObject> {
  const read = readJson(call, value);
  if ("refusal" in read) return read;
  if (isPlainObject(read.value)) return { value: read.value as JsonObject };
  return isNot(call, value, "an object", "Write an object, such as { key: 1 }.", "NR-PLAN-JSON");
}

/** The maximum nesting depth that all parts of the program can process. */
const MOST_LEVELS = 500;
const TOO_DEEP = `it is more than ${MOST_LEVELS} levels deep`;

/** Describes the first part that JSON can't store, as in `limit is NaN`; undefined if there is none. */
function nonJsonPart(value: unknown, path: string, above: ReadonlySet<unknown>): string | undefined {
  if (value === null || typeof value === "string" || typeof value === "boolean" || Number.isFinite(value))
    return undefined;
  const place = path === "" ? "it" : path;
  if (!Array.isArray(value) && !isPlainObject(value)) return `${place} is ${shown(value)}`;
  if (above.has(value)) return `${place} contains itself`;
  if (above.size === MOST_LEVELS) return TOO_DEEP;
  const inside = new Set(above).add(value);
  for (const [key, part] of Object.entries(value as object)) {
    if (!key.isWellFormed()) return `${place} has the malformed key ${shown(key)}`;
    const problem = nonJsonPart(part, path === "" ? key : `${path}.${key}`, inside);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Returns true if a value is a plain object, not an array or an instance of a class. */
export function isPlainObject(value: unknown): boolean {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function refusal(message: string, hint: string, code: ErrorCode = "NR-PLAN-VALUE"): Read<never> {
  return { refusal: { code, message, hint } };
}

/** Refuses an argument because it isn't `wanted`, such as "a duration". */
export function isNot(call: string, value: unknown, wanted: string, hint: string, code?: ErrorCode): Read<never> {
  return refusal(`${call}: ${shown(value)} is not ${wanted}`, hint, code);
}
