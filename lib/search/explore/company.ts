/**
 * Decides which findings of a search are one bug. A finding joins a more telling one, its *head*, if all of this holds:
 *
 * 1. Both come together (`triage/sightings.ts`). A run that ended early may show only the head, for lack of time.
 * 2. The head's shrunk scenario shows it. Until the head is shrunk, it is enough that most trials show neither,
 *    because two bugs that every trial has would always come together.
 * 3. It is no crash, or its own shrunk scenario shows the head too.
 * 4. Both are new, or both come from earlier searches.
 * 5. The head hasn't joined another finding. It then isn't shrunk, so nothing would ever test the second rule.
 *
 * A finding that has joined keeps its files, and is evidence on its head's page. It isn't shrunk until a run parts them.
 */

import type { WrittenDocument } from "../../plan/written.ts";
import type { Failure } from "../triage/failure.ts";
import { type Harm, isPrivate, WORST_FIRST } from "../triage/harm.ts";
import { bugOf, keyOf, roleOf } from "../triage/identity.ts";
import { type SightedRun, Sightings } from "../triage/sightings.ts";
import { distanceOf } from "../triage/symptoms.ts";
import { hasEndedEarly, isDecided, type Trial } from "../trial.ts";
import type { Group } from "./group.ts";

type Keys = ReadonlySet<string>;

/**
 * Returns the keys of the bugs that occurred in a run of a shrunk scenario. Returns none if the scenario has neither
 * traffic nor faults: its bug then occurs in every run, so occurring together with other bugs proves nothing.
 */
export function companionsIn(small: WrittenDocument, failures: readonly Failure[]): Keys {
  return new Set(small.workloads.length > 0 ? failures.map(keyOf) : []);
}

interface Run extends SightedRun {
  readonly isComplete: boolean;
}

export class Company {
  readonly #sightings = new Sightings<Run>();
  #trials = 0;

  /**
   * Records which bugs occurred together in a run that wasn't drawn at random, such as a saved scenario or a shrinking
   * step.
   */
  addRun(run: Trial, scenario?: string): void {
    this.#sightings.add({ scenario, isComplete: !hasEndedEarly(run) && !run.isCutOff }, run.failures.map(keyOf));
  }

  addTrial(trial: Trial): void {
    this.addRun(trial, isDecided(trial) ? `trial ${++this.#trials}` : undefined);
  }

  /** Returns the finding that a group was merged into, or the group itself if it wasn't merged. */
  headOf(group: Group, all: readonly Group[], harmOf: (group: Group) => Harm): Group {
    const order = (a: Group, b: Group) => tellingOrder(a, b, harmOf);
    const candidates = all.filter((other) => this.#mayJoin(group, other) && order(other, group) < 0);
    return candidates.sort(order).find((other) => this.headOf(other, all, harmOf) === other) ?? group;
  }

  #mayJoin(group: Group, head: Group): boolean {
    const [key, headKey] = [keyOf(group.file.failure), keyOf(head.file.failure)];
    if (key === headKey || group.isNew !== head.isNew) return false;
    const sightings = this.#sightings;
    if (!sightings.comeTogether(key, headKey, ({ isComplete }, other) => isComplete || other === headKey)) return false;
    const isShownByHead =
      head.companions?.has(key) ?? (head.mayShrink && !sightings.isCommon(sightings.runsWith(headKey)));
    const showsHead = group.companions?.has(headKey) ?? roleOf(group.file.failure) !== "crash";
    return isShownByHead && showsHead;
  }
}

/**
 * Orders findings by which should represent a merged group. A security finding comes first, so that no public page
 * reveals it. Otherwise the finding that is closest to the root cause comes first.
 */
function tellingOrder(first: Group, second: Group, harmOf: (group: Group) => Harm): number {
  const [a, b] = [harmOf(first), harmOf(second)];
  const byHarm = WORST_FIRST.indexOf(a) - WORST_FIRST.indexOf(b);
  if ((isPrivate(a) || isPrivate(b)) && byHarm !== 0) return byHarm;
  const byDistance = distanceOf(first.file.failure) - distanceOf(second.file.failure);
  return byDistance || byHarm || (bugOf(first.file.failure) < bugOf(second.file.failure) ? -1 : 1);
}
