/**
 * Recognises a run whose failure points to a bug of the old build. Real nodes have bugs that are too rare for a rerun of
 * the old build to show. Without these signs, each of them would leave a comparison inconclusive for any budget.
 */
import { chainRules } from "../../../expectations/chain-rules.ts";
import { noContradiction } from "../../../expectations/no-contradiction.ts";
import { faultHas } from "../../../workloads/faults/kinds.ts";
import type { Failure } from "../../triage/failure.ts";
import { roleOf } from "../../triage/identity.ts";
import { findingOf, type Observation, shownIn } from "../../triage/observations.ts";
import type { Trial } from "../../trial.ts";
import { buildLogging, stemIn } from "../wording.ts";

/**
 * Returns true if a failure in a network with both builds is an old node's own error, or belongs to an old node that
 * has crashed or lost a service. Any other failure can name a node that has only shown another node's bad block.
 */
export function isOfOldNode(observation: Observation, trial: Trial): boolean {
  const node = observation.failure?.trace?.node;
  if (node === undefined || trial.run?.observed?.newNodes.includes(node) !== false) return false;
  const stem = stemIn(observation);
  if (stem !== undefined) return buildLogging(trial, stem) === "old";
  return trial.failures.some((one) => one.trace?.node === node && (roleOf(one) === "crash" || one.trace.endsService));
}

/**
 * Returns true if a scenario fills a disk, and each build has then damaged the same node's chain in its own way. The
 * damage depends on which write fails, so one bug has another name in each run.
 */
export function isOldDiskDamage(failure: Failure, trial: Trial, control: Trial): boolean {
  const node = failure.trace?.node;
  if (node === undefined || !trial.run?.coverage.faults.some((kind) => faultHas(kind, "fillsDisk"))) return false;
  const isDamage = (one: Failure) =>
    one.trace?.node === node && [chainRules.kind, noContradiction.kind].includes(one.expectation);
  // If the run has shown the old build's damage too, its further failure is something else.
  return isDamage(failure) && control.failures.some((one) => isDamage(one) && !shownIn(trial).has(findingOf(one)));
}
