/** Reads and replaces the lists of actions of a document. */

import { type Action, listedActions } from "../model/actions.ts";
import type { RunEvent } from "../model/events.ts";
import type { Plan } from "../model/plan.ts";
import type { Finding } from "../model/verdict.ts";
import type { JsonObject, WrittenDocument } from "../plan/written.ts";
import { withoutWorkload } from "./document.ts";

/** An action, and the workload whose list has it. */
export interface Listed {
  readonly workload: string;
  readonly action: Action;
}

/** The options that keep their meaning beside a list. The others only serve to draw actions. */
const BESIDE_LISTS = ["maxBytes"];

/** Returns the actions of all lists, one list after the other. */
export function actionsOf({ workloads }: WrittenDocument): readonly Listed[] {
  return workloads.flatMap(({ name, options, custom }) =>
    custom ? [] : (listedActions(options) ?? []).map((action) => ({ workload: name, action })),
  );
}

/** Replaces the lists of a document. A workload whose list becomes empty is removed. */
export function withActions(document: WrittenDocument, all: readonly Listed[]): WrittenDocument {
  const names = new Set([...actionsOf(document), ...all].map(({ workload }) => workload));
  return [...names].reduce((sofar, name) => {
    const actions = all.filter(({ workload }) => workload === name).map(({ action }) => action as JsonObject);
    if (actions.length === 0) return withoutWorkload(sofar, name);
    const workloads = sofar.workloads.map((one) => {
      const kept = Object.entries(one.options).filter(([key]) => BESIDE_LISTS.includes(key));
      return one.name === name ? { ...one, options: { ...Object.fromEntries(kept), actions } } : one;
    });
    return { ...sofar, workloads };
  }, document);
}

/**
 * Turns each rate into the actions that a run began, each with its time, wallet and node. Removing one then leaves the
 * others as they are. A list stays as it was written.
 */
export function withRecordedActions(document: WrittenDocument, events: readonly RunEvent[]): WrittenDocument {
  const written = actionsOf(document);
  const listing = new Set(written.map(({ workload }) => workload));
  const recorded = events
    .filter((event) => event.type === "action.ended")
    .filter(({ workload, outcome }) => outcome !== "not-started" && !listing.has(workload))
    .toSorted((a, b) => a.n - b.n)
    .map(({ workload, action }) => ({ workload, action }));
  return withActions(document, [...written, ...recorded]);
}

/** What a failed run says about its actions. */
export interface ActionClues {
  /** The action that the violation names, and the operation in it that has the flaw. */
  readonly named?: (Listed & { readonly in?: string }) | undefined;
  /** The actions that other violations of the same bug name. */
  readonly alike?: readonly Listed[] | undefined;
  /** The actions that made a transaction shortly before the trouble, the latest first. */
  readonly busy?: readonly Listed[] | undefined;
  /** The actions of a list that never started. */
  readonly unstarted?: readonly Listed[] | undefined;
}

const MOST_BUSY = 12;

/** An operation can prepare for many blocks, so its start says little about when it did harm. */
export function busyBefore(atMs: number, events: readonly RunEvent[]): Listed[] {
  const ended = events.filter((event) => event.type === "action.ended").filter(({ action }) => "kind" in action);
  const operations = new Map(ended.map(({ n, workload, action }) => [n, { workload, action }]));
  const busy = events
    .filter((event) => event.type === "operation.made")
    .filter(({ t }) => t <= atMs)
    .flatMap(({ n, role }) => {
      const one = operations.get(n);
      // The valid transactions of a flaw only prepare it.
      return one && (role === "wrong" || !("flaw" in one.action)) ? one : [];
    });
  return [...new Set(busy.toReversed())].slice(0, MOST_BUSY);
}

/** Returns undefined if there are none. @param workload an expectation of actions has the name of their workload */
export function cluesOf(
  workload: string,
  violation: Finding | undefined,
  { plan, events }: { readonly plan: Plan; readonly events: readonly RunEvent[] },
): ActionClues | undefined {
  const ended = events.filter((event) => event.type === "action.ended");
  const { action: n, in: type } = violation?.fields ?? {};
  const action = ended.find((one) => one.workload === workload && one.n === n)?.action;
  const lists = plan.workloads.filter(({ options }) => listedActions(options)).map(({ name }) => name);
  const unstarted = ended
    .filter((one) => one.outcome === "not-started" && lists.includes(one.workload))
    .map((one) => ({ workload: one.workload, action: one.action }));
  if (!action && unstarted.length === 0) return undefined;
  return {
    ...(action && { named: { workload, action, ...(typeof type === "string" && { in: type }) } }),
    ...(unstarted.length > 0 && { unstarted }),
  };
}
