/** Makes requests with edge-case or invalid values from a valid sample request, by changing one field at a time. */

import type { NodeRequest } from "../../../model/node/node-client.ts";
import type { RequestMaterial, RequestParts, RouteSample, Value } from "../../../model/odd-requests.ts";

import { type RequestAction, routeName, UNCHANGED } from "./options.ts";

/** One variant of a route's sample request, with an edge-case or invalid value. */
export interface OddRequest extends Pick<NodeRequest, "method" | "path"> {
  /** The path of the changed field, such as `deposit.inputs`. Empty if the change concerns the whole request. */
  readonly field: string;
  readonly oddity: string;
  /** True if no node can read the request. */
  readonly isMalformed: boolean;
  readonly isFatal: boolean;
  readonly body: string | undefined;
}

type Change = readonly [oddity: string, value: Value | undefined, isMalformed?: true];

const ID = /^[0-9a-f]{64}$/;
/** The bounds of the usual types of whole numbers, and the first values beyond them. */
const NUMBERS = [0n, 1n, 255n, 256n, 2n ** 32n - 1n, 2n ** 32n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n];
/** The lengths to which a list in a request is extended. Each is just above a usual limit for lists. */
const REPEATS = [2, 33, 256];

const isList = (value: Value): value is readonly Value[] => Array.isArray(value);

/** An address is only ever changed into invalid text, so no request can make a node dial another host. */
function changesOf(value: Value, unknown: string): readonly Change[] {
  if (typeof value === "number") {
    const beyond: Change[] = [-1n, 2n ** 64n].map((number) => [String(number), number, true]);
    return [...NUMBERS.map((number): Change => [String(number), number]), ...beyond];
  }
  if (isList(value)) {
    const [first] = value;
    const repeats =
      first === undefined ? [] : REPEATS.map((count): Change => [`${count} times`, Array(count).fill(first)]);
    return [["empty", []], ...repeats];
  }
  if (typeof value !== "string") return [];
  if (!ID.test(value)) {
    return [
      ["empty", ""],
      ["long", "x".repeat(5_000)],
    ];
  }
  return [
    ["unknown", unknown],
    ["all zeros", "00".repeat(32)],
    ["all ones", "ff".repeat(32)],
    ["empty", ""],
    ["short", value.slice(2)],
    ["long", `${value}ff`],
    ["not hex", "zz".repeat(32), true],
    ["not ASCII", "\u00e9".repeat(32), true],
  ];
}

/** Yields every variant of the value in which one part is changed. In a list, only the first item is changed. */
function* variants(value: Value, unknown: string, path: readonly string[]): Generator<readonly [string, Change]> {
  for (const change of changesOf(value, unknown)) yield [path.join("."), change];
  if (typeof value !== "object" || value === null) return;
  for (const [key, part] of Object.entries(value).slice(0, isList(value) ? 1 : undefined)) {
    const put = (to: Value | undefined): Value =>
      isList(value)
        ? value.with(0, to ?? null)
        : Object.fromEntries(
            Object.entries({ ...value, [key]: to }).filter((entry): entry is [string, Value] => entry[1] !== undefined),
          );
    if (!isList(value)) yield [[...path, key].join("."), ["missing", put(undefined)]];
    for (const [field, [oddity, to, isMalformed]] of variants(part, unknown, [...path, key])) {
      yield [field, isMalformed ? [oddity, put(to), true] : [oddity, put(to)]];
    }
  }
}

export function jsonOf(value: Value): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (isList(value)) return `[${value.map(jsonOf).join(",")}]`;
  return `{${Object.entries(value).map(([key, part]) => `${JSON.stringify(key)}:${jsonOf(part)}`)}}`;
}

function targetOf(path: string, url: Value | undefined): string {
  const text = (part: Value) => encodeURIComponent(typeof part === "string" ? part : jsonOf(part));
  const fields = new Map(Object.entries(url ?? {}).map(([name, part]) => [name, text(part)]));
  const filled = path.replaceAll(/\{(\w+)\}/g, (_, name: string) => {
    const part = fields.get(name) ?? "";
    fields.delete(name);
    return part;
  });
  return fields.size === 0 ? filled : `${filled}?${[...fields].map((field) => field.join("=")).join("&")}`;
}

export function requestOf({ method, path }: RouteSample, { url, body }: RequestParts) {
  return { method, path: targetOf(path, url), body: body === undefined ? undefined : jsonOf(body) };
}

/** A function that builds a request with an edge-case value. Requests are built on demand, because some are large. */
type Unwritten = (() => OddRequest) & Pick<OddRequest, "field" | "oddity">;

/** Returns a route's requests with edge-case values. The ids in `material` don't affect which cases are tried. */
export function oddRequestsTo(route: RouteSample, material: RequestMaterial): Unwritten[] {
  const sample = route.sample?.(material) ?? {};
  const { url, body } = sample;
  const all: Unwritten[] = [];
  const add = (field: string, oddity: string, isMalformed: boolean, parts: RequestParts, more = {}) => {
    if (route.onlyMalformed && !isMalformed) return;
    const isFatal = () => !isMalformed && (route.isFatal?.(parts) ?? false);
    const write = () => ({ ...requestOf(route, parts), ...more, field, oddity, isMalformed, isFatal: isFatal() });
    all.push(Object.assign(write, { field, oddity }));
  };
  add("", UNCHANGED, false, sample);
  add("", "wrong method", true, sample, { method: route.method === "PUT" ? "POST" : "PUT" });
  if (body !== undefined) {
    add("", "cut off", true, sample, { body: jsonOf(body).slice(0, -1) });
    add("", "wrong type", true, { url, body: true });
  }
  for (const [place, part] of Object.entries(sample)) {
    for (const [field, [oddity, to, isMalformed = false]] of variants(part, material.unknown, [])) {
      add(field, oddity, isMalformed, { ...sample, [place]: to });
    }
  }
  return all;
}

export function actionOf(route: RouteSample, { field, oddity }: Pick<OddRequest, "field" | "oddity">): RequestAction {
  return { route: routeName(route), ...(field !== "" && { field }), ...(oddity !== UNCHANGED && { oddity }) };
}

/** Returns the request of an action, or undefined if its route has none with this field and oddity. */
export function findRequest(all: readonly Unwritten[], { field = "", oddity = UNCHANGED }: RequestAction) {
  return all.find((one) => one.field === field && one.oddity === oddity);
}
