import { BUILT_IN_EXPECTATIONS, type ExpectationName, hasTrait } from "../../expectations/built-in.ts";
import type { FieldCondition } from "../../model/node/known-fault.ts";
import { available } from "../../plan/nearest.ts";
import { isNot, isPlainObject, type Read, readName, refusal } from "../../plan/read.ts";
import { asText, shown } from "../../plan/shown.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

/** A bug of your nodes that you already know. Copy `kind` and `where` from the violation in `run.json`. */
export interface KnownBugOptions {
  /** A one-line description of what the node does wrong. */
  readonly title: string;
  /** The name of the check that detects the bug. */
  readonly expectation: ExpectationName;
  /** The kind of violation that the bug causes, such as `log-error`. */
  readonly kind: string;
  /**
   * Conditions on the violation's fields or its `node`, each a value, a pattern or a range. You must give at least one
   * condition, and a violation must meet all conditions to count as this bug.
   */
  readonly where: Readonly<
    Record<string, string | number | boolean | null | RegExp | { readonly atLeast?: number; readonly atMost?: number }>
  >;
  /** The issue in which the bug is tracked. */
  readonly upstream?: string;
}

/** A former name of `KnownBugOptions`. */
export type KnownFaultOptions = KnownBugOptions;

const NARROW = "A known bug must not cover new ones. Copy a field from the violation in run.json.";

/** Adds a known bug to the scenario. */
export function addKnownBug(draft: Draft, id: string, options: KnownBugOptions, at: Site): void {
  const { knownFaults = [] } = draft.document;
  const part = draft.part(`knownFaults.${knownFaults.length}`, at);
  const call = `knownBug(${shown(id)})`;
  const given = part.options(call, options, ["title", "expectation", "kind", "where", "upstream"]);
  if (given !== options || part.take(readName(call, id)) === undefined) return;
  if (knownFaults.some((other) => other.id === id)) {
    return part.refuse(`${call}: another known bug has the same name`, "Give it another name.", "NR-PLAN-DUPLICATE");
  }
  const title = part.take(readLine(`${call} title`, given.title));
  const expectation = part.take(readExpectation(`${call} expectation`, given.expectation));
  const kind = part.take(readName(`${call} kind`, given.kind));
  const where = part.take(readConditions(`${call} where`, given.where));
  const upstream = given.upstream === undefined ? undefined : part.take(readLine(`${call} upstream`, given.upstream));
  if (title === undefined || expectation === undefined || kind === undefined || where === undefined) return;
  draft.document.knownFaults = [...knownFaults, { id, title, expectation, kind, where, ...(upstream && { upstream }) }];
}

function readLine(call: string, value: unknown): Read<string> {
  if (typeof value === "string" && value.trim() !== "" && !/[\r\n]/.test(value)) return { value };
  return isNot(call, value, "one line of text", "Write a short text without line breaks.");
}

function readExpectation(call: string, value: unknown): Read<string> {
  const stops = (kind: string) => hasTrait("stopsAtViolation")({ kind });
  if (typeof value === "string" && stops(value)) {
    const why = `${call}: a failed step ends the steps, so a known bug would hide those that didn't run`;
    return refusal(why, "Mark the test with .fail() instead.", "NR-PLAN-EXPECTATION");
  }
  const names = [...BUILT_IN_EXPECTATIONS.values()].flatMap(({ kind, rules }) => (rules && !stops(kind) ? kind : []));
  if (typeof value === "string" && names.includes(value)) return { value };
  return isNot(call, value, "an expectation with known bugs", available(asText(value), names), "NR-PLAN-EXPECTATION");
}

function readConditions(call: string, where: unknown): Read<Record<string, FieldCondition>> {
  if (!isPlainObject(where)) return isNot(call, where, "an object with conditions", NARROW);
  const conditions: [string, FieldCondition][] = [];
  for (const [field, written] of Object.entries(where as object)) {
    const read = readCondition(`${call}.${field}`, written);
    if ("refusal" in read) return read;
    conditions.push([field, read.value]);
  }
  return conditions.length > 0
    ? { value: Object.fromEntries(conditions) }
    : refusal(`${call} has no condition`, NARROW);
}

function readCondition(call: string, value: unknown): Read<FieldCondition> {
  if (value === null || typeof value === "string" || typeof value === "boolean") return { value };
  if (typeof value === "number" && Number.isFinite(value)) return { value };
  if (value instanceof RegExp) {
    // Drop the regex flags g and y, with which a search would continue at its last position.
    const pattern = new RegExp(value.source, value.flags.replace(/[gy]/g, ""));
    if (["q", "7"].every((text) => pattern.test(text)))
      return refusal(`${call}: ${value} matches nearly any text`, NARROW);
    return { value: { pattern: pattern.source, ...(pattern.flags && { flags: pattern.flags }) } };
  }
  const bounds = isPlainObject(value) ? Object.entries(value as object) : [];
  const isBound = ([key, bound]: [string, unknown]) => ["atLeast", "atMost"].includes(key) && Number.isFinite(bound);
  if (bounds.length === 0 || !bounds.every(isBound)) {
    return isNot(call, value, "a condition", "Write a value, a regular expression, or a range such as { atMost: 3 }.");
  }
  const range: { atLeast?: number; atMost?: number } = Object.fromEntries(bounds);
  if ((range.atLeast ?? -Infinity) <= (range.atMost ?? Infinity)) return { value: range };
  return refusal(`${call}: no number is at least ${range.atLeast} and at most ${range.atMost}`, "Swap the two bounds.");
}
