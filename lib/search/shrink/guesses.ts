/** A run on real nodes takes minutes, so shrinking first tries guesses: small scenarios that the evidence suggests. */

import { hasSteps } from "../../model/steps.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { RefusedPlan, type WrittenDocument } from "../../plan/written.ts";
import { actionsOf, type Listed, withActions } from "../generate/actions.ts";
import { afterFinality } from "../generate/after-finality.ts";
import { type FixedFault, faultsOf, withFaults } from "../generate/document.ts";
import { driveFor } from "../generate/episodes.ts";
import { checked, type Planner } from "../generate/planner.ts";
import type { Failure } from "../triage/failure.ts";
import { roleOf } from "../triage/identity.ts";
import { isOfStart } from "../triage/start-failure.ts";
import { drivesFor, FEW_ACTIONS, namedAction, plainest, withoutPeriod } from "./action-cuts.ts";
import type { Candidate, Cut } from "./candidate.ts";
import { fewerExpectations, fewerNodes, lessTraffic, lessWaiting, plainerNetwork } from "./cuts.ts";
import { copiesOf, inQuickSuccession, inTurnAt, latestActions, suspectsAmong } from "./suspects.ts";

/** Returns the plan of a candidate, or null if it can't run or can't show the failure. */
export type Accept = (document: WrittenDocument) => ResolvedPlan | null;

export function accepting(original: ResolvedPlan, failure: Failure, planner: Planner): Accept {
  const fits = ({ plan }: ResolvedPlan) => plan.fitted?.length ?? 0;
  return (document) => {
    const resolved = checked(() => planner.resolve(document), original);
    // Reject a candidate whose plan needs more automatic adjustments, because those would undo the change.
    if (resolved instanceof RefusedPlan || fits(resolved) > fits(original)) return null;
    const { expectations, workloads } = resolved.plan;
    const isChecked = [...expectations, ...workloads].some(({ name }) => name === failure.expectation);
    return isChecked || isOfStart(failure) ? resolved : null;
  };
}

/** Most checks compare a node with others, so a guess keeps this many nodes. */
const MIN_NODES = 3;

const MAX_ALIKE = 2;

const fewNodes: Cut = (document) =>
  [...fewerNodes(document)].filter(([, { topology }]) => topology.validators + topology.executors >= MIN_NODES);

const otherTraffic: Cut = (document) =>
  [...lessTraffic(document)].filter(([name]) => !actionsOf(document).some(({ workload }) => workload === name));

const byTime = (a: Listed, b: Listed) => (a.action.atMs ?? 0) - (b.action.atMs ?? 0);

/**
 * Returns small scenarios that may show the same failure, the smallest first. Returns none if the failure's time is
 * unknown.
 */
export function guesses(document: WrittenDocument, failure: Failure, accept: Accept): Candidate[] {
  const { node, atMs: seenMs, driveAtMs = 0 } = failure.trace ?? {};
  const role = roleOf(failure);
  const original = accept(document);
  if (!original || hasSteps(document)) return [];
  if (isOfStart(failure)) {
    // The drive never began, so only the network can matter.
    const idle = cutAll(withFaults(document, []), [fewerExpectations, lessTraffic], failure, accept);
    return [
      ["plain", cutAll(idle, [plainerNetwork, fewNodes], failure, accept)],
      ["idle", idle],
    ];
  }
  if (seenMs === undefined) return [];
  const atMs = Math.max(0, seenMs - driveAtMs);
  const earlier = faultsOf(document).filter((fault) => fault.atMs <= atMs);
  const own = earlier.filter(({ targets }) => [targets].flat().some((target) => target === node));

  const guess = (base: WrittenDocument, faults: readonly FixedFault[], cuts: readonly Cut[], leastMs = atMs) => {
    const plain = cutAll(withFaults(base, faults), [fewerExpectations], failure, accept);
    const actions = actionsOf(plain);
    const ofFew = actions.length > FEW_ACTIONS ? [] : drivesFor(actions, original);
    // Don't shorten the run for a symptom such as a delay, because its check may need the rest of the run to be sure.
    const endMs = role === "symptom" ? Infinity : Math.max(leastMs, driveFor(faults, original.plan), ...ofFew);
    const durationMs = Math.min(1_000 * Math.ceil(endMs / 1_000), original.plan.durationMs);
    const short = withoutPeriod({ ...plain, durationMs }, durationMs - 1, Infinity);
    return cutAll(accept(short) ? short : plain, cuts, failure, accept);
  };
  const calm = [otherTraffic, plainerNetwork, fewNodes];
  const small = [lessTraffic, plainerNetwork, fewNodes];
  const named = namedAction(document, failure);
  const alike = failure.actions?.alike?.slice(0, MAX_ALIKE) ?? [];
  const latest = latestActions(document, failure, atMs);
  const soon = (actions: readonly Listed[]) => withActions(document, inQuickSuccession(actions));
  const suspected = soon(suspectsAmong(latest));
  const inTurn = inTurnAt(node, latest);
  const ofActions = named
    ? [...[named, ...alike].map((one) => [plainest(one)]), [named], copiesOf(named)].map((some) =>
        guess(soon(some), [], calm, 0),
      )
    : latest.length > 0 && role !== "symptom"
      ? [
          guess(suspected, [], calm, 0),
          ...(inTurn.length > 1 ? [guess(withActions(document, inTurn), [], calm, 0)] : []),
          guess(withActions(document, latest.slice(0, FEW_ACTIONS).toSorted(byTime)), [], [...calm, lessWaiting]),
        ]
      : [];
  const base = named ? withActions(document, [named]) : document;
  const last = own.slice(-1);
  const onTime = guess(base, last, small);
  const whenFinal = [...afterFinality(onTime, original)].map(([, one]) => one);
  const ofFault = [guess(base, last, [...small, lessWaiting]), ...whenFinal, onTime];
  const ofBoth = latest.length > 0 ? [guess(suspected, own.length > 0 ? last : earlier.slice(-1), calm)] : [];
  return [
    ...(named || own.length === 0 ? [...ofActions, ...ofFault] : [...ofFault, ...ofActions]),
    ...ofBoth,
    guess(document, own, [fewNodes]),
    guess(document, earlier, []),
  ].map((one, i) => [`guess ${i}`, one]);
}

/** Applies these shrinking steps for as long as the plan stays valid. It doesn't run the results. */
function cutAll(document: WrittenDocument, cuts: readonly Cut[], failure: Failure, accept: Accept): WrittenDocument {
  const now = accept(document);
  if (!now) return document;
  const changes = ([, candidate]: Candidate) => (accept(candidate) ?? now).digest !== now.digest;
  const smaller = cuts.flatMap((cut) => [...cut(document, now, failure)]).find(changes);
  return smaller ? cutAll(smaller[1], cuts, failure, accept) : document;
}
