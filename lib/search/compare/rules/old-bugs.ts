/**
 * Recognises bugs of the old build that appear under a different name when the old build reruns the scenario. Otherwise
 * each such bug of a real node would leave a comparison inconclusive.
 */
import { isExpectationThat } from "../../../model/traits.ts";
import type { Failure } from "../../triage/failure.ts";
import { roleOf } from "../../triage/identity.ts";
import type { Observation } from "../../triage/observations.ts";
import { isSymptomOf } from "../../triage/symptoms.ts";
import type { Trial } from "../../trial.ts";
import { buildLogging, stemIn } from "../wording.ts";

/**
 * Returns true if a failure in a network with both builds is an old node's logged error, crash or ended service, or a
 * symptom of those. Other failures don't count, because the node that they name may only have reported another node's
 * bad block.
 */
export function isOfOldNode(observation: Observation, trial: Trial): boolean {
  const { failure } = observation;
  const node = failure?.trace?.node;
  if (!failure || node === undefined || trial.run?.observed?.newNodes.includes(node) !== false) return false;
  const stem = stemIn(observation);
  if (stem !== undefined) return buildLogging(trial, stem) === "old";
  // No crash explains a disagreement about a final block.
  if (isExpectationThat("forbidsForks")({ kind: failure.expectation })) return false;
  const isEnd = (one: Failure) =>
    one.trace?.node === node && (roleOf(one) === "crash" || one.trace.endsService === true);
  return isEnd(failure) || trial.failures.some((one) => isEnd(one) && isSymptomOf(failure, one));
}

/**
 * Returns true if the same node has lost blocks in both runs of a scenario that fills a disk. Chance decides whether a
 * run sees the loss before or after the node's restart, so one bug fails either of two checks.
 */
export function losesWritesAlike({ failure }: Observation, control: Trial): boolean {
  const { node, loss } = failure?.trace ?? {};
  return (
    node !== undefined && loss !== undefined && control.failures.some(({ trace }) => trace?.loss && trace.node === node)
  );
}
