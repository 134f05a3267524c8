/** Finds where the answers of two nodes differ, although both have the same tip. */

import { counted } from "../../model/evidence/text.ts";
import type { RouteSample, Value } from "../../model/odd-requests.ts";
import { jsonOf } from "../../workloads/traffic/odd-requests/oddities.ts";
import type { Disagreement } from "../observed.ts";
import type { Answer } from "./answers.ts";
import { bodyOf, FIELD_SEPARATOR, isReadable, isSuccess, itemsOf, requestName, typeOf } from "./answers.ts";

/** One way in which two answers differ. */
export type Mismatch = Pick<Disagreement, "topic" | "subject" | "fails" | "values" | "composite">;

const QUOTED = 160;
/**
 * If two list items differ in more fields than this, they count as different items, not as two versions of one item.
 * That happens when two lists begin at different blocks.
 */
const MAX_FIELDS_OF_ITEM = 3;

/** Returns the block that a stream's line is about. It avoids parsing, because a line can have megabytes. */
export const blockIn = (line: string) => /"(?:header_)?id":\s*"([\da-f]{64})"/.exec(line)?.[1];

/** Compares two answers to one request. For fields that are specific to a node, compares only the shape. */
export function mismatchesOf(route: RouteSample, first: Answer, second: Answer): Mismatch[] {
  if (isSuccess(first) && isSuccess(second) && isSpoilt(first, second))
    return [{ topic: "value", subject: first.route, fails: true, values: [quotedBody(first), quotedBody(second)] }];
  if (first.status !== second.status) {
    if (first.status === null || second.status === null) return silenceMismatch(first, second);
    const isBroken = (answer: Answer) => lacksRoute(answer) || (Number(answer.status) >= 500 && !route.hasOwnErrors);
    if (route.isOwnDecision && !isBroken(first) && !isBroken(second)) return [];
    return statusMismatch(requestName(first), first, second);
  }
  if (!isSuccess(first) || first.text === second.text) return [];
  // The last lines of two streams can be about rival blocks.
  if (route.lines === "endless" && blockIn(first.text) !== blockIn(second.text)) return [];
  const walk = (a: unknown, b: unknown, path: readonly string[], isInOwn: boolean): Mismatch[] => {
    const field = path.join(".");
    const isOwn = isInOwn || (route.ownFields !== "all" && route.ownFields?.includes(field) === true);
    const here = (topic: Mismatch["topic"], values: Mismatch["values"]): Mismatch[] =>
      topic === "value" && isOwn
        ? []
        : [{ topic, subject: `${first.route} ${field}`.trim(), fails: topic === "value", values }];
    if (a === b) return [];
    const otherValue = () => here("value", [quoted(a), quoted(b)]);
    if (a !== null && b !== null && typeOf(a) !== typeOf(b))
      return [...here("type", [typeOf(a), typeOf(b)]), ...(mayMeanTheSame(a, b) ? [] : otherValue())];
    if (!isComposite(a) || !isComposite(b) || isEmptied(a, b)) return otherValue();
    const [left, right] = [new Map(Object.entries(a)), new Map(Object.entries(b))];
    const isCollection = itemsOf(a) !== null && itemsOf(b) !== null;
    const extra = [keysOnlyIn(left, right), keysOnlyIn(right, left)] as const;
    const hasExtra = extra.some(({ length }) => length > 0);
    if (hasExtra && isCollection) {
      const composite = left.size === right.size ? {} : { lengths: [left.size, right.size] as const };
      return here("value", [sized(a), sized(b)]).map((one) => ({ ...one, composite }));
    }
    const inside = [...left].flatMap(([key, member]) =>
      right.has(key) ? walk(member, right.get(key), [...path, isCollection ? "*" : key], isOwn) : [],
    );
    const fields = hasExtra ? here("fields", [extra[0].join(FIELD_SEPARATOR), extra[1].join(FIELD_SEPARATOR)]) : [];
    const found = [...fields, ...distinct(inside)];
    const isOtherItem = path.at(-1) === "*" && found.filter(({ fails }) => fails).length > MAX_FIELDS_OF_ITEM;
    return isOtherItem ? otherValue().map((one) => ({ ...one, composite: {} })) : found;
  };
  return walk(bodyOf(first), bodyOf(second), [], route.ownFields === "all");
}

/**
 * Returns true if the first answer is complete, but the second is empty, cut off or unreadable. A difference in the
 * nodes' state can't explain that.
 */
function isSpoilt(first: Answer, second: Answer): boolean {
  if (first.text === second.text) return false;
  if (!isReadable(first)) return /^\s*[^\s{[]/.test(first.text) && second.text.trim() === "";
  const whole = bodyOf(first);
  return whole !== null && !isEmpty(whole) && (!isReadable(second) || isEmptied(whole, bodyOf(second)));
}

function isEmpty(value: unknown): boolean {
  return value === "" || (isComposite(value) && Object.keys(value).length === 0);
}

/** Returns true if a value with content has become empty. A collection may lose its items, but not its type. */
function isEmptied(before: unknown, after: unknown): boolean {
  const isCollection = isComposite(before) && itemsOf(before) !== null && typeOf(before) === typeOf(after);
  return !isEmpty(before) && isEmpty(after) && !isCollection;
}

/** Returns true for values of different types that may be two spellings of one, such as 255 and "0xff". */
function mayMeanTheSame(a: unknown, b: unknown): boolean {
  // The encoding of a value as a list or an object is unknown, so it can't be compared.
  if (isComposite(a) || isComposite(b)) return !isEmptied(a, b);
  const spelt = (value: unknown) =>
    /^0x[\da-f]+$/i.test(String(value)) ? String(BigInt(String(value))) : String(value);
  return spelt(a) === spelt(b);
}

function distinct(all: readonly Mismatch[]): Mismatch[] {
  const alike = Map.groupBy(all, ({ topic, subject }) => `${topic} ${subject}`);
  return [...alike.values()].flatMap((same) => same.slice(0, 1));
}

type Reply = Pick<Answer, "status" | "text">;

function lacksRoute({ status, text }: Reply): boolean {
  return status === 404 && text === "";
}

/**
 * The comparison fails if one build accepts a request that the other refuses, or if only the second has a server error.
 * Any other change of the status, or a missing route, is only reported as a difference.
 */
export function statusMismatch(subject: string, first: Reply, second: Reply): Mismatch[] {
  if (first.status === second.status || !isDecision(first) || !isDecision(second)) return [];
  const said = (reply: Reply) => `${reply.status} ${isSuccess(reply) ? "" : reply.text.slice(0, QUOTED)}`.trim();
  const isWorse = Number(first.status) < 500 && Number(second.status) >= 500;
  const fails = (isSuccess(first) !== isSuccess(second) || isWorse) && ![first, second].some(lacksRoute);
  return [{ topic: "status", subject, fails, values: [said(first), said(second)] }];
}

export const NO_ANSWER = "no answer";

/**
 * Returns the mismatch for a request that one of two running nodes didn't answer. It fails the comparison only if the
 * silent node has the new build.
 */
function silenceMismatch(first: Answer, second: Answer): Mismatch[] {
  const values = [String(first.status ?? NO_ANSWER), String(second.status ?? NO_ANSWER)] as const;
  return [{ topic: "status", subject: requestName(first), fails: second.status === null, values }];
}

/** A timeout or a rate limit says nothing about the request. The checks report a node that doesn't answer. */
export function isDecision({ status }: Reply): boolean {
  return status !== null && status !== 408 && status !== 429;
}

function isComposite(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function keysOnlyIn(own: ReadonlyMap<string, unknown>, other: ReadonlyMap<string, unknown>): string[] {
  return [...own.keys()].filter((key) => !other.has(key));
}

function quoted(value: unknown): string {
  const text = jsonOf(value as Value);
  return text.length > QUOTED ? `${text.slice(0, QUOTED)}…` : text;
}

function quotedBody(answer: Answer): string {
  if (answer.text.trim() === "") return "an empty answer";
  return isReadable(answer) ? quoted(bodyOf(answer)) : `the text ${quoted(answer.text)}`;
}

function sized(collection: object): string {
  return `${counted(Object.keys(collection).length, "item")}, ${quoted(collection)}`;
}
