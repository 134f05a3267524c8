import { LAYOUTS } from "../../model/plan.ts";
import { MAX_NODES } from "../../plan/bounds.ts";
import { isNot, type Read, readPositive, readWhole, refusal } from "../../plan/read.ts";
import type { Layout } from "../../plan/written.ts";
import { FAULT_KINDS, type FaultMethod, type FaultName, faultMethod } from "../../workloads/faults/kinds.ts";
import { readKnown } from "./custom-components.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

/** One value, or a minimum and a maximum. */
type Range = number | readonly [least: number, most: number];

/** The bounds within which `nomos-run explore` generates random variations of the scenario. */
export interface ExploreOptions {
  /** The number of nodes; by default within two of the scenario's. */
  readonly nodes?: Range;
  /** The network layouts to try; all by default. */
  readonly layouts?: readonly Layout[];
  /** The stake of each node; by default 500 to 2,000, unless the scenario sets stakes. */
  readonly stakes?: Range;
  /** The factor for the rates of the scenario's traffic; 0.25 to 1.5 by default. */
  readonly load?: Range;
  /** The kinds of fault to try; by default all that the backend and the nodes support. */
  readonly faults?: readonly FaultMethod[];
  /** The number of faults in each generated run; by default 1 to 12 in the simulation, and 1 to 4 in real time. */
  readonly faultCount?: Range;
}

const MOST_FAULTS = 100;

const READERS: Readonly<Record<keyof ExploreOptions, (call: string, value: unknown) => Read<unknown>>> = {
  nodes: (call, value) => readRange(call, value, (end) => readWhole(call, end, 1, MAX_NODES)),
  layouts: (call, value) => readSome(call, value, LAYOUTS, "layout"),
  stakes: (call, value) => readRange(call, value, (end) => readWhole(call, end, 1)),
  load: (call, value) => readRange(call, value, (end) => readPositive(call, end)),
  faults: (call, value) => readSome(call, value, (Object.keys(FAULT_KINDS) as FaultName[]).map(faultMethod), "fault"),
  faultCount: (call, value) => readRange(call, value, (end) => readWhole(call, end, 0, MOST_FAULTS)),
};

/** Adds the options of an `exploreWith` call to the scenario. Each option replaces its value from an earlier call. */
export function takeBounds(draft: Draft, options: ExploreOptions, at: Site): void {
  const part = draft.part("explore", at);
  const names = Object.keys(READERS) as (keyof ExploreOptions)[];
  const given = part.options("exploreWith", options, names);
  const bounds: Record<string, unknown> = { ...draft.document.explore };
  for (const name of names) {
    if (given[name] !== undefined) part.set(bounds, name, READERS[name](`exploreWith ${name}`, given[name]));
  }
  draft.document.explore = bounds;
}

function readRange(call: string, value: unknown, readEnd: (end: unknown) => Read<number>): Read<unknown> {
  const ends: readonly unknown[] = Array.isArray(value) ? value : [value, value];
  if (ends.length !== 2) return isNot(call, value, "a range", "Write one number, or the least and the most: [3, 7].");
  const [least, most] = [readEnd(ends[0]), readEnd(ends[1])];
  if ("refusal" in least) return least;
  if ("refusal" in most) return most;
  if (least.value <= most.value) return { value: [least.value, most.value] };
  return refusal(`${call}: ${least.value} is more than ${most.value}`, `Write [${most.value}, ${least.value}].`);
}

function readSome(call: string, value: unknown, known: readonly string[], noun: string): Read<unknown> {
  if (Array.isArray(value) && value.length === 0)
    return refusal(`${call}: the list is empty`, `Name at least one ${noun}.`);
  return readKnown(call, value, known, noun, known[0] ?? "");
}
