/**
 * Two builds that fork under some traffic fail many checks, and their nodes log many errors. This file tells what
 * caused the split of a run, and what only followed it.
 */

import { getOrMake } from "../../core/get-or-make.ts";
import { compatibility } from "../../expectations/compatibility.ts";
import { isExpectationThat } from "../../model/traits.ts";
import type { Failure } from "../triage/failure.ts";
import { isInvalidInclusion } from "../triage/harm.ts";
import { roleOf, troubleOf } from "../triage/identity.ts";
import { nameOf, type Observation, observationsOf, shownIn } from "../triage/observations.ts";
import { mainFailures } from "../triage/symptoms.ts";
import type { Trial } from "../trial.ts";
import type { Entry, Way } from "./entry.ts";
import { buildLogging, stemIn } from "./wording.ts";

/** The name of the entry for a chain split, which is the same whether or not the split needs traffic. */
export const SPLIT: Way = "mixed network";

/** The tests of whether old and new nodes can share a chain. */
export const MIXING: readonly Way[] = [SPLIT, "mixed network across epochs"];
export const isMixing = (name: string) => MIXING.some((way) => way === name);

/** Events that are this close to the start of a split count as simultaneous with it. */
const SAME_MOMENT_MS = 5_000;
/** A node can log its refusal of a block this long before the run sees that block. */
const SEEN_WITHIN_MS = 1_000;

export function isSplit(failure: Failure | undefined): boolean {
  if (!failure) return false;
  const kind = failure.expectation;
  return (
    kind === compatibility.kind || isExpectationThat("forbidsForks")({ kind }) || troubleOf(failure)?.isAstray === true
  );
}

/** Returns the failure that shows that a run's nodes ended up on different chains, unless a crash explains it. */
export function splitIn({ failures }: Trial): Failure | undefined {
  return mainFailures(failures).find(isSplit);
}

/** An observation, and how long after the start of its run's split it began. The delay is absent if it is unknown. */
interface Timed {
  readonly observation: Observation;
  readonly afterMs: number | undefined;
}

const timedByTrial = new WeakMap<Trial, ReadonlyMap<string, Timed>>();

/** Returns the observations of a run with a split by their names, and none for any other run. */
function timedIn(trial: Trial): ReadonlyMap<string, Timed> {
  return getOrMake(timedByTrial, trial, () => {
    if (!splitIn(trial)) return new Map<string, Timed>();
    const traces = trial.failures.filter(isSplit).flatMap(({ trace }) => trace ?? []);
    // Prefer the time at which final blocks first differed, because the recorded time of a node's failure can be far
    // off.
    const begunAt = trial.run?.observed?.forkedAtMs ?? Math.min(...traces.flatMap(({ atMs }) => atMs ?? []));
    const timed = observationsOf(trial).map((observation) => {
      const { failure, lead } = observation;
      // A lead's time is relative to the start of the drive.
      const atMs = failure?.trace?.atMs ?? (lead?.atMs ?? NaN) + (traces[0]?.driveAtMs ?? 0);
      const afterMs = Number.isFinite(atMs - begunAt) ? atMs - begunAt : undefined;
      return [nameOf(observation), { observation, afterMs }] as const;
    });
    return new Map(timed);
  });
}

/** Returns true if the failure with this name is an invalid transaction in the block at which a run's chain forked. */
export function causesSplit(trial: Trial, name: string): boolean {
  const { observation, afterMs = Infinity } = timedIn(trial).get(name) ?? {};
  return isInvalidInclusion(observation?.failure) && Math.abs(afterMs) <= SAME_MOMENT_MS;
}

/** Returns true if the observation with this name began too late to have caused a run's split. */
export function isLaterThanSplit(trial: Trial, name: string): boolean {
  return (timedIn(trial).get(name)?.afterMs ?? 0) > SAME_MOMENT_MS;
}

/**
 * Returns true if a chain split in the same run can explain an observation. A split never explains a crash, because a
 * node must survive whatever its peers send.
 */
export function followsSplit(trial: Trial, observation: Observation): boolean {
  const [timed, name] = [timedIn(trial), nameOf(observation)];
  if (timed.size === 0 || roleOf(observation.failure) === "crash" || causesSplit(trial, name)) return false;
  return isSplit(observation.failure) || (timed.get(name)?.afterMs ?? 0) >= -SAME_MOMENT_MS;
}

/**
 * Returns the first error that only one build has logged since the chains parted. It usually says why a node refused
 * the other build's block.
 * @param controls the runs of the same scenario on the old build alone. Their errors have other causes.
 */
export function refusalIn(trial: Trial, controls: readonly Trial[]): Pick<Entry, "said" | "saidBy"> {
  const errors = [...timedIn(trial).values()].flatMap(({ observation, afterMs = -Infinity }) => {
    const said = stemIn(observation);
    const saidBy = buildLogging(trial, said);
    const isOwn = afterMs >= -SEEN_WITHIN_MS && !controls.some((control) => shownIn(control).has(observation));
    return said && saidBy && isOwn ? { said, saidBy, second: Math.floor(afterMs / 1_000) } : [];
  });
  // A node passes one error up through several modules, and each adds its own words.
  const [first] = errors.sort((a, b) => a.second - b.second || a.said.length - b.said.length);
  return first ? { said: first.said, saidBy: first.saidBy } : {};
}
