/** Reads and replaces the action lists of a scenario's workloads. */

import { type Action, listedActions } from "../../model/actions.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { Plan } from "../../model/plan.ts";
import type { Violation } from "../../model/verdict.ts";
import type { JsonObject, WrittenDocument } from "../../plan/written.ts";
import { withoutWorkload } from "./document.ts";

/** An action, and the workload whose list has it. */
export interface Listed {
  readonly workload: string;
  readonly action: Action;
}

/** The options that still apply to a workload with a list of actions. The others only control random generation. */
const BESIDE_LISTS = ["maxBytes"];

/** Returns the actions of all lists, one list after the other. */
export function actionsOf({ workloads }: WrittenDocument): readonly Listed[] {
  return workloads.flatMap(({ name, options, custom }) =>
    custom ? [] : (listedActions(options) ?? []).map((action) => ({ workload: name, action })),
  );
}

/** Replaces the action lists of a scenario. A workload whose list becomes empty is removed. */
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
 * Replaces each workload's rate with the list of actions that a run began, each with its time, wallet and node.
 * Shrinking can then remove one without changing the others. Existing lists are unchanged.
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

/** Hints from a failed run about which actions caused the failure. */
export interface ActionClues {
  /** The action that the violation names, and the operation in it that has the flaw. */
  readonly named?: (Listed & { readonly in?: string }) | undefined;
  /** The actions that other violations of the same bug name. */
  readonly alike?: readonly Listed[] | undefined;
  /** The actions that made a transaction shortly before the failure, latest first. */
  readonly busy?: readonly Listed[] | undefined;
  /** The listed actions that never started. */
  readonly unstarted?: readonly Listed[] | undefined;
}

const MAX_BUSY = 12;

/**
 * Returns the operations that most recently made a transaction before `atMs`. They may have started many blocks
 * earlier.
 */
export function busyBefore(atMs: number, events: readonly RunEvent[]): Listed[] {
  const ended = events.filter((event) => event.type === "action.ended").filter(({ action }) => "kind" in action);
  const operations = new Map(ended.map(({ n, workload, action }) => [n, { workload, action }]));
  const busy = events
    .filter((event) => event.type === "operation.made")
    .filter(({ t }) => t <= atMs)
    .flatMap(({ n, role }) => {
      const one = operations.get(n);
      // If an operation sends a deliberately invalid transaction, count only that one. Its valid ones are just
      // preparation.
      return one && (role === "wrong" || !("flaw" in one.action)) ? one : [];
    });
  return [...new Set(busy.toReversed())].slice(0, MAX_BUSY);
}

/**
 * Returns hints about which actions caused a failure, if there are any.
 * @param workload the name of the workload, which is also the name of its check
 */
export function cluesOf(
  workload: string,
  violation: Violation | undefined,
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
