/**
 * Two builds that fork under some traffic fail many checks in many trials. This file groups those failures as one
 * change.
 */

import { compatibility } from "../../expectations/compatibility.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { type Failure, mainFailures } from "../triage/failure.ts";
import { roleOf, troubleOf } from "../triage/identity.ts";
import { isAccepted, nameOf, type Observation } from "../triage/observations.ts";
import type { Trial } from "../trial.ts";
import type { Way } from "./entry.ts";
import type { ObservationQuestion } from "./rules/observation.ts";
import { swapOf } from "./scenarios.ts";

/** The name of the entry for a chain split, which is the same whether or not the split needs traffic. */
export const SPLIT: Way = "mixed network";

export function isSplit(failure: Failure): boolean {
  const kind = failure.expectation;
  return (
    kind === compatibility.kind || isExpectationThat("forbidsForks")({ kind }) || troubleOf(failure)?.isAstray === true
  );
}

/** Returns the failure that shows that a run's nodes ended up on different chains, unless a crash explains it. */
export function splitIn({ failures }: Trial): Failure | undefined {
  return mainFailures(failures).find(isSplit);
}

/** Returns true if a split in the same run can explain an observation. No node may crash, whatever its peers send. */
export function followsSplit(trial: Trial, { failure }: Observation): boolean {
  return roleOf(failure) !== "crash" && splitIn(trial) !== undefined;
}

/**
 * Returns the open questions that arose only in mixed networks whose chain split. The first is the split with the best
 * evidence. The list is empty if there is no such split, or if `accept` lists that split's own failure.
 */
export function partsOfSplit(
  questions: readonly ObservationQuestion[],
  accept: readonly string[],
): ObservationQuestion[] {
  const parts = questions.filter(
    ({ side, state, observation, openCases }) =>
      side === "mixed" &&
      (state === "new" || state === "undecided" || state === "open lead") &&
      !isAccepted(nameOf(observation), accept) &&
      openCases.every(({ showings }) => showings.every((trial) => followsSplit(trial, observation))),
  );
  // A failure after an upgrade may come from the node's stored state.
  const splits = parts.filter(
    ({ observation: { failure }, openCases: [best] }) => failure && isSplit(failure) && best && swapOf(best.scenario),
  );
  const main = splits.find(({ state }) => state === "new") ?? splits[0];
  return main ? [main, ...parts.filter((part) => part !== main)] : [];
}
