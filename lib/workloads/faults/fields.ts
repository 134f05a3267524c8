import * as v from "valibot";
import type { Duration } from "../../core/duration.ts";
import { fraction, type Json } from "../../model/plan.ts";
import { positive } from "../../plan/bounds.ts";
import { isNot, type Read, readDuration, readFlag, refusal } from "../../plan/read.ts";
import type { FaultTimes, Field, Fields } from "./kind.ts";
import { when } from "./moments.ts";
import { type FaultTargets, nodeName, PICKS, type Targets, targetsSchema } from "./targets.ts";

/* Options that several faults have, and their definitions. */

/** Options of a fault that affects nodes. */
export interface NodeFault extends FaultTimes {
  /** The nodes to affect; `one()` by default. */
  readonly targets?: FaultTargets;
}

/** Options of a fault that affects nodes for a given duration. */
export interface LastingFault extends NodeFault {
  /** How long the fault lasts; `"10s"` by default. */
  readonly for?: Duration;
}

/** Options of a fault that affects the links between nodes. */
export interface LinkFault extends FaultTimes {
  /** How long the fault lasts; `"10s"` by default. */
  readonly for?: Duration;
  /** The nodes whose links are affected; `all()` by default. */
  readonly targets?: FaultTargets;
  /** Individual links, each given as two node names. Replaces `targets`. */
  readonly links?: readonly (readonly [string, string])[];
  /** Affects only messages sent by the first node of each pair, or by a target; false by default. */
  readonly oneWay?: boolean;
}

export function duration<Key extends string, Value>(key: Key, schema: v.GenericSchema<unknown, Value>) {
  return { key, schema, read: readDuration } satisfies Field<Key, Value>;
}

/** Defines the option `targets`, with `pick` as its default. */
export function targets(pick: (typeof PICKS)[number]) {
  return {
    key: "targets",
    schema: v.optional(targetsSchema, { pick, role: null }) as v.GenericSchema<unknown, Targets>,
    read: readTargets,
  } as const satisfies Field;
}

const time = v.optional(v.nullable(positive), null);

/** The timing options that all faults share. */
export const TIMES = {
  at: duration("atMs", time),
  every: duration("everyMs", time),
  minDelay: duration("minDelayMs", time),
  maxDelay: duration("maxDelayMs", time),
  when,
} satisfies Record<keyof FaultTimes, Field>;

export const lasting = duration("forMs", v.optional(positive, 10_000));

export const LASTING_FIELDS = { targets: targets("one"), for: lasting } satisfies Fields<LastingFault>;

export const oneWay = {
  key: "oneWay",
  schema: v.optional(v.boolean(), false),
  read: readFlag,
} as const satisfies Field;

const pairs = v.pipe(v.array(v.tuple([nodeName, nodeName])), v.minLength(1));

export const LINK_FIELDS = {
  for: lasting,
  targets: targets("all"),
  links: { key: "links", schema: v.optional(v.nullable(pairs), null), read: readLinks },
  oneWay,
} as const satisfies Fields<LinkFault>;

export function readNames(call: string, value: unknown): Read<string[]> {
  if (typeof value === "string" && value !== "") return { value: [value] };
  if (isNames(value)) return { value: [...value] };
  return isNot(call, value, "a node's name or a list of names", 'Write a name such as "validator-4".');
}

function readTargets(call: string, value: unknown): Read<Json> {
  const names = readNames(call, value);
  if ("value" in names) return names;
  const { pick, role, share } = (typeof value === "object" && value !== null ? value : {}) as Record<string, unknown>;
  const roleKnown = role === undefined || role === null || role === "validator" || role === "executor";
  if (pick === "share" && roleKnown) {
    if (v.is(fraction, share)) return { value: { pick, role: role ?? null, share } };
    return isNot(call, share, "a share above 0 and at most 1", "Write share(1 / 3) for a third.");
  }
  if ((PICKS as readonly unknown[]).includes(pick) && roleKnown) {
    return { value: { pick: pick as string, role: role ?? null } };
  }
  const choices = "one(), minority(), majority(), share(1 / 3), all() or leaders()";
  return isNot(
    call,
    value,
    "a valid set of targets",
    `Write a node's name, a list of names, or ${choices} from "nomos-run".`,
  );
}

function readLinks(call: string, value: unknown): Read<string[][]> {
  const pairs = Array.isArray(value) && value.length > 0 && value.every((pair) => isNames(pair) && pair.length === 2);
  if (pairs) return { value: (value as string[][]).map((pair) => [...pair]) };
  return isNot(call, value, "a list of links", 'Write [["validator-0", "validator-1"]].');
}

export function isNames(value: unknown): value is string[] {
  return (
    Array.isArray(value) && value.length > 0 && [...value].every((name) => typeof name === "string" && name !== "")
  );
}

/** Refuses `targets` beside an option that names the nodes itself, because the fault would ignore them. */
export function readOneChoice<Given extends object>(call: string, given: Given): Read<Given> {
  const [first, second] = ["targets", "groups", "links"].filter((key) => Reflect.get(given, key) !== undefined);
  if (second === undefined) return { value: given };
  return refusal(`${call} has both ${first} and ${second}`, "Keep one of them.", "NR-PLAN-OPTION");
}
