/**
 * Decides whether a run shows the same bug as another. The name usually tells. But one name can stand for two bugs, and
 * one bug can have another name in a run of the other build.
 */
import { compatibility } from "../../../expectations/compatibility.ts";
import { isExpectationThat } from "../../../model/traits.ts";
import type { Side } from "../../runs/entries.ts";
import type { Failure } from "../../triage/failure.ts";
import { bugOf, GENERIC_PANIC, roleOf } from "../../triage/identity.ts";
import { exceeds } from "../../triage/losses.ts";
import { findingOf, listFailures, type Observation, shownIn, wasJudged } from "../../triage/observations.ts";
import { isSymptomOf, mainFailures } from "../../triage/symptoms.ts";
import { hasEndedEarly, type Symptom, type Trial } from "../../trial.ts";
import type { Seen } from "../seen.ts";
import { answersAlike, buildLogging, listBuilds, stemIn } from "../wording.ts";

/** Returns a test of whether a run shows an observation. @param first the run that showed the observation first */
export function showing(observation: Observation, first: Trial): Symptom {
  return (trial) => {
    const shown = shownIn(trial);
    if (shown.has(observation))
      return !lacksPlaceOf(observation, trial, first) && !losesLess(observation, trial, first);
    if (observation.value !== "") return shown.of(observation).length > 0 ? false : undefined;
    if (!wasJudged(trial) || trial.run?.coverage.undecided.includes(observation.failure?.expectation ?? ""))
      return undefined;
    // If the same failure ended both runs early, they had the same chance to show the observation.
    const endsAlike = () =>
      hasEndedEarly(first) && mainFailures(trial.failures).every((one) => shownIn(first).has(findingOf(one)));
    return !hasEndedEarly(trial) || endsAlike() ? false : undefined;
  };
}

/** Like `showing`, but for the runs of the other build, in which the bug may have another name. */
export function showingAlike(observation: Observation, first: Trial, otherSide: Side, seen: Seen): Symptom {
  const { failure } = observation;
  return (control) => {
    if (losesLess(observation, control, first)) return false;
    // A panic isn't new if the other build has it on the same line, even if this build has it on a further line too.
    const isOnSameLine = failure && listFailures(control, observation).map(bugOf).includes(bugOf(failure));
    return (
      isOnSameLine ||
      breaksNodeAlike(observation, first, control, seen) ||
      losesWritesAlike(observation, control) ||
      control.failures.some((one) => seen.wording.isAlikeButForWords(one, failure)) ||
      answersAlike(control, otherSide, observation) ||
      showing(observation, first)(control)
    );
  };
}

/**
 * Returns true if `trial` has a panic with a common message only in other places of its file. Edits elsewhere move a
 * panic to another line, but they neither change its column nor merge two panics.
 */
function lacksPlaceOf(observation: Observation, trial: Trial, first: Trial): boolean {
  const { failure, subject } = observation;
  if (!failure || !GENERIC_PANIC.test(subject)) return false;
  const columnOf = (one: Failure) => /:\d+:(\d+)/.exec(bugOf(one))?.[1];
  const listAlike = (run: Trial) => listFailures(run, observation).filter((one) => columnOf(one) === columnOf(failure));
  // Count each build by itself, because a network of both has a moved panic on two lines.
  const countLines = (run: Trial, build: "old" | "new") =>
    new Set(
      listAlike(run)
        .filter((one) => listBuilds(one, run).includes(build))
        .map(bugOf),
    ).size;
  const countMost = (run: Trial) => Math.max(countLines(run, "old"), countLines(run, "new"));
  return countMost(trial) < countMost(first);
}

/** Returns true if `trial` has lost blocks after a full disk, but so few that it lacks the bug which `first` shows. */
function losesLess(observation: Observation, trial: Trial, first: Trial): boolean {
  const others = trial.failures.flatMap(({ trace }) => trace?.loss ?? []);
  return listFailures(first, observation).some(({ trace }) => trace?.loss && exceeds(trace.loss, others));
}

/**
 * Returns true if the same node has lost blocks in both runs of a scenario that fills a disk. Chance decides whether a
 * run sees the loss before or after the node's restart, so one bug fails either of two checks.
 */
function losesWritesAlike({ failure }: Observation, control: Trial): boolean {
  const { node, loss } = failure?.trace ?? {};
  return (
    node !== undefined && loss !== undefined && control.failures.some(({ trace }) => trace?.loss && trace.node === node)
  );
}

/**
 * Returns true if the old build alone shows a bug that explains why a mixed run failed the check `compatibility`. That
 * check can't fail in a network of one build, so this looks for a failure that both runs share: a node that an old bug
 * has broken also misses the other build's blocks. A broken rule explains nothing if the builds have worked together
 * in spite of it, or else a harmless rule that every run breaks would excuse every split.
 */
function breaksNodeAlike({ failure }: Observation, first: Trial, control: Trial, seen: Seen): boolean {
  const mayBreakNode = (one: Failure) =>
    roleOf(one) !== "proof" || one.trace?.endsService || !seen.whileCompatible.has(findingOf(one));
  return (
    failure?.expectation === compatibility.kind &&
    control.failures.some((one) => shownIn(first).has(findingOf(one)) && mayBreakNode(one))
  );
}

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
