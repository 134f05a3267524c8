/** Picks the actions that probably caused a failure. Most bugs need one type of action, and occur soon after it. */

import type { WrittenDocument } from "../../plan/written.ts";
import { actionsOf, type Listed } from "../generate/actions.ts";
import { isEqual } from "../generate/document.ts";
import type { Failure } from "../triage/failure.ts";
import { without } from "./action-cuts.ts";

/** The limit on suspected actions. Together with one fault, they give a scenario of five steps. */
const MAX_SUSPECTS = 4;
const APART_MS = 1_000;

/** Returns an action's type: its string fields except the node. Its numbers are only times, sizes and seeds. */
function sortOf({ workload, action }: Listed): string {
  return JSON.stringify([
    workload,
    Object.entries(without(action, "node")).filter(([, one]) => typeof one === "string"),
  ]);
}

const sizeOf = ({ action }: Listed) => Number(action["bytes"] ?? 0) + Number(action["count"] ?? 0);

/** Returns the actions that began before a failure, the most recently active first. */
export function latestActions(document: WrittenDocument, { actions }: Failure, atMs: number): readonly Listed[] {
  const begun = actionsOf(document).filter(({ action }) => (action.atMs ?? 0) <= atMs);
  const busy = actions?.busy?.flatMap((one) => begun.find((other) => isEqual(one, other)) ?? []) ?? [];
  return [...new Set([...busy, ...begun.toReversed()])];
}

/** Groups the actions by type, and returns the largest action of each type. Only the most recently used types count. */
export function suspectsAmong(latest: readonly Listed[]): readonly Listed[] {
  const sorts = [...Map.groupBy(latest, sortOf).values()].slice(0, MAX_SUSPECTS);
  return sorts.map((all) => all.reduce((most, one) => (sizeOf(one) > sizeOf(most) ? one : most))).toReversed();
}

/** Returns one action of each type that a node got most recently, ordered by when each type first occurred. */
export function inTurnAt(node: string | undefined, latest: readonly Listed[]): readonly Listed[] {
  const own = latest.filter(({ action }) => action.node === node);
  const firstMs = (one: Listed) =>
    Math.min(...own.filter((other) => sortOf(other) === sortOf(one)).map(({ action }) => action.atMs ?? 0));
  return suspectsAmong(own)
    .toSorted((a, b) => firstMs(a) - firstMs(b))
    .map(({ workload, action }) => ({ workload, action: without(action, "atMs") }));
}

/**
 * Returns several copies of an action, for a failure that occurs only sometimes. Each copy gets its own wallet, if any.
 */
export function copiesOf({ workload, action }: Listed): readonly Listed[] {
  return Array.from({ length: MAX_SUSPECTS }, (_, i) => ({
    workload,
    action: { ...action, ...("wallet" in action && { wallet: i }) },
  }));
}

/** Lets actions begin soon, in their order, and without waiting for each other. */
export function inQuickSuccession(all: readonly Listed[]): readonly Listed[] {
  return all.map(({ workload, action }, i) => ({
    workload,
    action: i === 0 ? without(action, "atMs") : { ...action, atMs: i * APART_MS },
  }));
}
