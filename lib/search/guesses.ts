/** A candidate on real nodes costs minutes. So shrinking begins with whole scenarios that the evidence suggests. */

import { hasSteps } from "../model/steps.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import type { WrittenDocument } from "../plan/written.ts";
import { FEW_ACTIONS, namedAction, plainest, without, withoutPeriod } from "./action-cuts.ts";
import { actionsOf, type Listed, withActions } from "./actions.ts";
import { afterFinality } from "./after-finality.ts";
import type { Candidate, Cut } from "./candidate.ts";
import { fewerExpectations, fewerNodes, lessTraffic, lessWaiting, plainerNetwork } from "./cuts.ts";
import { type FixedFault, faultsOf, withFaults } from "./document.ts";
import { driveFor } from "./episodes.ts";
import type { Failure } from "./failure.ts";
import { isOfStart } from "./start-failure.ts";

/** Returns the plan of a candidate, or null if it can't run or can't show the failure. */
export type Accept = (document: WrittenDocument) => ResolvedPlan | null;

/** Most checks compare a node with others, so a guess keeps this many. */
const LEAST_NODES = 3;

const fewNodes: Cut = (document) =>
  [...fewerNodes(document)].filter(([, { topology }]) => topology.validators + topology.executors >= LEAST_NODES);

const otherTraffic: Cut = (document) =>
  [...lessTraffic(document)].filter(([name]) => !actionsOf(document).some(({ workload }) => workload === name));

const atOnce = ({ workload, action }: Listed): Listed => ({ workload, action: without(action, "atMs") });

/** Returns the guesses, the boldest first. There are none for a failure in the drive that has no time. */
export function guesses(document: WrittenDocument, failure: Failure, accept: Accept): Candidate[] {
  const { node, atMs: seenMs, driveAtMs = 0, role } = failure.trace ?? {};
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

  const guess = (base: WrittenDocument, faults: readonly FixedFault[], cuts: readonly Cut[]) => {
    const plain = cutAll(withFaults(base, faults), [fewerExpectations], failure, accept);
    // A symptom begins at its time, but a check may need the rest of the run to be sure of it.
    const endMs =
      role === "symptom" ? Infinity : Math.max(1_000 * Math.ceil(atMs / 1_000), driveFor(faults, original.plan));
    const durationMs = Math.min(endMs, original.plan.durationMs);
    const short = withoutPeriod({ ...plain, durationMs }, durationMs - 1, Infinity);
    return cutAll(accept(short) ? short : plain, cuts, failure, accept);
  };
  const calm = [otherTraffic, plainerNetwork, fewNodes];
  const small = [lessTraffic, plainerNetwork, fewNodes];
  const named = namedAction(document, failure);
  // A crash names no action, but most follow soon after theirs.
  const latest = actionsOf(document).filter(({ action }) => (action.atMs ?? 0) <= atMs);
  const suspects = Object.values(Object.groupBy(latest, ({ workload }) => workload)).flatMap((all = []) =>
    all.slice(-FEW_ACTIONS),
  );
  const ofActions = named
    ? [
        guess(withActions(document, [atOnce(plainest(named))]), [], [...calm, lessWaiting]),
        guess(withActions(document, [atOnce(named)]), [], calm),
      ]
    : suspects.length > 0 && role !== "symptom"
      ? [guess(withActions(document, suspects), [], [...calm, lessWaiting])]
      : [];
  const base = named ? withActions(document, [named]) : document;
  const onTime = guess(base, own.slice(-1), small);
  const whenFinal = [...afterFinality(onTime, original)].map(([, one]) => one);
  const ofFault = [guess(base, own.slice(-1), [...small, lessWaiting]), ...whenFinal, onTime];
  return [
    ...(named || own.length === 0 ? [...ofActions, ...ofFault] : [...ofFault, ...ofActions]),
    guess(document, own, [fewNodes]),
    guess(document, earlier, []),
  ].map((one, i) => [`guess ${i}`, one]);
}

/** Makes every change of these cuts that the checks accept, without a run. */
function cutAll(document: WrittenDocument, cuts: readonly Cut[], failure: Failure, accept: Accept): WrittenDocument {
  const now = accept(document);
  if (!now) return document;
  const changes = ([, candidate]: Candidate) => (accept(candidate) ?? now).digest !== now.digest;
  const smaller = cuts.flatMap((cut) => [...cut(document, now, failure)]).find(changes);
  return smaller ? cutAll(smaller[1], cuts, failure, accept) : document;
}
