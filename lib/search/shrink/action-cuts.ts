/** The ways to make the lists of actions smaller. */

import type { Action } from "../../model/actions.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { roster } from "../../plan/topology/topology.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { actionsOf, type Listed, withActions } from "../generate/actions.ts";
import { isEqual } from "../generate/document.ts";
import { searched } from "../generate/workloads.ts";
import type { Failure } from "../triage/failure.ts";
import { type Candidate, partsOf, unitOf } from "./candidate.ts";

/** Only a list of at most this many actions is worth the runs that change one action at a time. */
export const FEW_ACTIONS = 12;

export function without(action: Action, ...fields: readonly string[]): Action {
  return Object.fromEntries(Object.entries(action).filter(([field]) => !fields.includes(field)));
}

/** Returns an action in its plainest form. It keeps its time. */
export function plainest(one: Listed): Listed {
  return { ...one, action: without(one.action, "node", ...detailsOf(one)) };
}

const detailsOf = ({ workload }: Listed) => searched({ kind: workload }).list?.details ?? [];

/**
 * Returns the action that the violation names, if the document still has it. If the violation also names the operation
 * with the flaw, the action is narrowed to that operation.
 */
export function namedAction(document: WrittenDocument, { actions }: Failure): Listed | undefined {
  const { in: type, ...named } = actions?.named ?? {};
  const found = actionsOf(document).find((one) => isEqual(one, named));
  return found && { ...found, action: { ...found.action, ...(type && { in: type }) } };
}

/** Yields a scenario with only the action that the violation names, and then one with only the actions that started. */
export function* tellingActions(document: WrittenDocument, _: ResolvedPlan, failure: Failure): Generator<Candidate> {
  const named = namedAction(document, failure);
  if (named) yield ["named action", withActions(document, [named])];
  const unstarted = failure.actions?.unstarted ?? [];
  const all = actionsOf(document);
  const started = all.filter((one) => !unstarted.some((other) => isEqual(one, other)));
  if (started.length < all.length) yield ["started actions", withActions(document, started)];
}

export function* fewerActions(document: WrittenDocument): Generator<Candidate> {
  const all = actionsOf(document);
  const seen = new Map<string, number>();
  // A list may have equal actions, so their names are numbered.
  const names = all.map((one) => {
    const text = JSON.stringify(one);
    seen.set(text, (seen.get(text) ?? 0) + 1);
    return `${text} ${seen.get(text)}`;
  });
  for (const part of partsOf([...all.keys()])) {
    const [first = 0] = part;
    yield [`${part.length} from ${names[first]}`, withActions(document, all.toSpliced(first, part.length))];
  }
}

/** Simplifies actions: runs them in sequence instead of at fixed times, and tries default options and smaller sizes. */
export function* simplerActions(document: WrittenDocument, { plan }: ResolvedPlan): Generator<Candidate> {
  const all = actionsOf(document);
  if (all.length === 0 || all.length > FEW_ACTIONS) return;
  const each = (change: (one: Listed) => Action) =>
    withActions(
      document,
      all.map((one) => ({ ...one, action: change(one) })),
    );
  // Removing a workload's last action also removes the workload's checks. So replace the action with a harmless one to
  // learn whether it is necessary.
  if (all.length === 1)
    yield ["ordinary", each((one) => searched({ kind: one.workload }).list?.ordinary ?? one.action)];
  yield ["plainest, in turn", each((one) => without(plainest(one).action, "atMs"))];
  yield ["plainest", each((one) => plainest(one).action)];
  yield ["plainest, on its node", each((one) => without(one.action, ...detailsOf(one)))];
  yield ["in turn", each(({ action }) => without(action, "atMs"))];
  // Omit the first node and wallet 0, because they are the defaults.
  const first = roster(document.topology)[0]?.name;
  yield [
    "no defaults",
    each(({ action }) => without(action, action.node === first ? "node" : "", action["wallet"] === 0 ? "wallet" : "")),
  ];
  for (const [i, one] of all.entries()) {
    const { action, workload } = one;
    const { details = [], simpler } = searched({ kind: workload }).list ?? {};
    const { atMs } = action;
    const rounded = [5 * unitOf(plan), unitOf(plan)].flatMap((step) =>
      atMs === undefined || atMs % step === 0 ? [] : { atMs: step * Math.max(1, Math.round(atMs / step)) },
    );
    const changes = [
      ["details", without(action, ...details)] as const,
      ...["atMs", "node", ...details]
        .filter((field) => field in action)
        .map((field) => [field, without(action, field)] as const),
      ...[...(simpler?.(action) ?? []), ...rounded].map((to) => [JSON.stringify(to), { ...action, ...to }] as const),
    ];
    for (const [change, to] of changes)
      yield [`${i} ${change}`, withActions(document, all.with(i, { workload, action: to }))];
  }
}

/** Returns for each action the shortest drive that lets it finish, in ms. */
export function drivesFor(all: readonly Listed[], { forecast }: ResolvedPlan): number[] {
  const over = new Map<string, number>();
  return all.map(({ workload, action }) => {
    const { usualMs = 0, spareMs = 0 } = searched({ kind: workload }).list?.lasts(forecast.blockIntervalMs) ?? {};
    const earlierMs = over.get(workload) ?? 0;
    const endMs = (action.atMs ?? earlierMs) + usualMs;
    over.set(workload, Math.max(earlierMs, endMs));
    return endMs + spareMs;
  });
}

/** Cuts the period from `fromMs` to `untilMs` out of the action lists: drops its actions, and moves later ones up. */
export function withoutPeriod(document: WrittenDocument, fromMs: number, untilMs: number): WrittenDocument {
  const moved = actionsOf(document).flatMap((one): Listed | [] => {
    const { atMs } = one.action;
    if (atMs === undefined || atMs <= fromMs) return one;
    return atMs < untilMs ? [] : { ...one, action: { ...one.action, atMs: atMs - (untilMs - fromMs) } };
  });
  return withActions(document, moved);
}
