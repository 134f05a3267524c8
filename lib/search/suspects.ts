/** Most bugs need one sort of action, and follow soon after it. A long list has only a few sorts. */

import type { WrittenDocument } from "../plan/written.ts";
import { without } from "./action-cuts.ts";
import { actionsOf, type Listed } from "./actions.ts";
import { isEqual } from "./document.ts";
import type { Failure } from "./failure.ts";

/** With one fault, this many actions make five steps. */
const MOST_SUSPECTS = 4;
const APART_MS = 1_000;

/** The texts of an action say what it does, apart from its node. Its numbers are times, sizes and seeds. */
function sortOf({ workload, action }: Listed): string {
  return JSON.stringify([
    workload,
    Object.entries(without(action, "node")).filter(([, one]) => typeof one === "string"),
  ]);
}

const sizeOf = ({ action }: Listed) => Number(action["bytes"] ?? 0) + Number(action["count"] ?? 0);

/** Returns the actions that began before a failure, from the one that was busy last to the oldest. */
export function latestActions(document: WrittenDocument, { actions }: Failure, atMs: number): readonly Listed[] {
  const begun = actionsOf(document).filter(({ action }) => (action.atMs ?? 0) <= atMs);
  const busy = actions?.busy?.flatMap((one) => begun.find((other) => isEqual(one, other)) ?? []) ?? [];
  return [...new Set([...busy, ...begun.toReversed()])];
}

/** Returns the largest action of each of the latest sorts. */
export function suspectsAmong(latest: readonly Listed[]): readonly Listed[] {
  const sorts = [...Map.groupBy(latest, sortOf).values()].slice(0, MOST_SUSPECTS);
  return sorts.map((all) => all.reduce((most, one) => (sizeOf(one) > sizeOf(most) ? one : most))).toReversed();
}

/** Returns the latest sorts of one node's actions in the order in which they first came, each after the one before it. */
export function inTurnAt(node: string | undefined, latest: readonly Listed[]): readonly Listed[] {
  const own = latest.filter(({ action }) => action.node === node);
  const firstMs = (one: Listed) =>
    Math.min(...own.filter((other) => sortOf(other) === sortOf(one)).map(({ action }) => action.atMs ?? 0));
  return suspectsAmong(own)
    .toSorted((a, b) => firstMs(a) - firstMs(b))
    .map(({ workload, action }) => ({ workload, action: without(action, "atMs") }));
}

/** Returns several copies of an action, for a failure that needs luck. Each has its own wallet, if it names one. */
export function copiesOf({ workload, action }: Listed): readonly Listed[] {
  return Array.from({ length: MOST_SUSPECTS }, (_, i) => ({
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
