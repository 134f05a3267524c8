/** Finds the parts that keep ending trials early, so that later trials can omit them and reach other bugs. */
import * as v from "valibot";
import { isWorkloadThat } from "../../model/traits.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenComponent, WrittenDocument } from "../../plan/written.ts";
import { routeName } from "../../workloads/traffic/odd-requests/options.ts";
import { kindsOf, OperationsOptionsSchema } from "../../workloads/traffic/operations/options.ts";
import { actionsOf, type Listed, withActions } from "./actions.ts";
import { faultsOf, isChaos, withFaults, withoutWorkload } from "./document.ts";
import { type Planner, resolvedIfValid } from "./planner.ts";
import { firstValid } from "./variations.ts";

/** A part that a trial can omit: a kind of fault, a kind of operation, a route, or a whole workload. */
export interface Part {
  readonly type: "fault" | "operation" | "route" | "workload";
  readonly name: string;
}

export const partText = ({ type, name }: Part) => `${type} ${name}`;

/** Only this many recent trials count. */
const MAX_TRIALS = 200;
const MAX_TRIGGERS = 4;
/** A part counts as a trigger if at least this many of its trials, and this share of them, ended early. */
const LEAST = { ended: 2, share: 0.5 };

export class Triggers {
  #trials: readonly { readonly parts: ReadonlyMap<string, Part>; readonly isCut: boolean }[] = [];

  /**
   * Records whether a trial ended early.
   * @param document the scenario, with only the faults and actions that began
   */
  add(document: WrittenDocument, isCut: boolean): void {
    const parts = new Map(partsOf(document).map((part) => [partText(part), part]));
    this.#trials = [...this.#trials.slice(1 - MAX_TRIALS), { parts, isCut }];
  }

  /**
   * Returns the few parts that best explain the trials that ended early. A wrong guess corrects itself: trials without
   * that part still end, and another part then explains more of them.
   */
  get suspects(): readonly Part[] {
    const found: Part[] = [];
    let trials = this.#trials;
    while (found.length < MAX_TRIGGERS) {
      const candidates = new Map(trials.toReversed().flatMap(({ parts, isCut }) => (isCut ? [...parts] : [])));
      const [best] = [...candidates]
        .map(([key, part]) => {
          const having = trials.filter(({ parts }) => parts.has(key));
          const ended = having.filter(({ isCut }) => isCut).length;
          return { key, part, ended, share: ended / having.length };
        })
        .filter(({ ended, share }) => ended >= LEAST.ended && share >= LEAST.share)
        .sort((a, b) => b.ended * b.share - a.ended * a.share);
      if (!best) break;
      found.push(best.part);
      trials = trials.filter(({ parts }) => !parts.has(best.key));
    }
    return found;
  }
}

/** Lists a scenario's parts, the likeliest cause of an early end first: faults and then actions, each latest first. */
function partsOf(document: WrittenDocument): readonly Part[] {
  const faults = faultsOf(document).map(({ kind }): Part => ({ type: "fault", name: kind }));
  const workloads = document.workloads.filter((one) => !one.custom && !isChaos(one));
  return [
    ...faults.toReversed(),
    ...actionsOf(document).map(partOf).toReversed(),
    ...workloads.map(({ name }): Part => ({ type: "workload", name })),
  ];
}

function partOf({ action: { kind, route } }: Listed): Part {
  return kind === undefined ? { type: "route", name: String(route) } : { type: "operation", name: String(kind) };
}

/** Removes these parts from a scenario. A part stays if its removal makes the plan invalid or leaves too few faults. */
export function avoiding(
  document: WrittenDocument,
  parts: readonly Part[],
  planner: Planner,
  leastFaults: number,
): WrittenDocument {
  const before = parts.length > 0 && resolvedIfValid(document, planner);
  if (!before) return document;
  return parts.reduce((sofar, part) => {
    const smaller = without(sofar, part, before, planner);
    return (faultsOf(smaller).length >= leastFaults && firstValid([smaller], before, planner)) || sofar;
  }, document);
}

function without(document: WrittenDocument, part: Part, resolved: ResolvedPlan, planner: Planner): WrittenDocument {
  const { type, name } = part;
  if (type === "workload") return withoutWorkload(document, name);
  if (type === "fault") {
    const others = faultsOf(document).filter(({ kind }) => kind !== name);
    return withFaults(document, others);
  }
  const others = actionsOf(document).filter((one) => partText(partOf(one)) !== partText(part));
  const listed = withActions(document, others);
  const { chain } = planner.kindOf(resolved);
  const draws = isWorkloadThat(type === "route" ? "sendsOddRequests" : "sendsOperations");
  const workload = listed.workloads.find((one) => draws(one) && one.options["actions"] === undefined);
  if (!workload) return listed;
  if (type === "route") {
    const routes = (workload.options["routes"] as readonly string[] | null) ?? chain?.routes?.().map(routeName) ?? [];
    return narrowed(listed, workload, "routes", routes, name);
  }
  const features = chain?.operations?.(resolved.plan).features ?? [];
  return narrowed(
    listed,
    workload,
    "kinds",
    kindsOf(v.parse(OperationsOptionsSchema, workload.options), features),
    name,
  );
}

/** Removes a name from the list of choices in a workload's option. */
function narrowed(
  document: WrittenDocument,
  workload: WrittenComponent,
  option: string,
  all: readonly string[],
  name: string,
): WrittenDocument {
  const rest = all.filter((one) => one !== name);
  if (rest.length === 0) return withoutWorkload(document, workload.name);
  const changed = { ...workload, options: { ...workload.options, [option]: rest } };
  return { ...document, workloads: document.workloads.map((one) => (one === workload ? changed : one)) };
}
