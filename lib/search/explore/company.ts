/**
 * Decides which findings of a search are one bug. A finding joins a more telling one, its *head*, if all of this holds:
 *
 * 1. No run has shown it without the head.
 * 2. No complete run has shown the head without it. A run that ended early may have had no time for it.
 * 3. The head's shrunk scenario shows it. Until the head is shrunk, it is enough that most trials show neither,
 *    because two bugs that every trial has would always come together.
 * 4. It is no crash, or its own shrunk scenario shows the head too.
 * 5. Both are new, or both come from earlier searches.
 * 6. The head hasn't joined another finding. It then isn't shrunk, so nothing would ever test the third rule.
 *
 * A finding that has joined keeps its files, and is evidence on its head's page. It isn't shrunk until a run parts them.
 */

import type { WrittenDocument } from "../../plan/written.ts";
import type { Failure } from "../triage/failure.ts";
import { type Harm, isPrivate, WORST_FIRST } from "../triage/harm.ts";
import { bugOf, keyOf, roleOf } from "../triage/identity.ts";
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

export class Company {
  /**
   * For each bug, the other bugs that occurred in every run that showed it. The second map ignores runs that ended
   * early.
   */
  readonly #inAllRuns = new Map<string, Keys>();
  readonly #inCompleteRuns = new Map<string, Keys>();
  /** The number of judged trials, and the number that have shown each key. */
  #trials = 0;
  readonly #trialsWith = new Map<string, number>();

  /**
   * Records which bugs occurred together in a run that wasn't drawn at random, such as a saved scenario or a shrinking
   * step.
   */
  addRun(run: Trial): void {
    const keys = new Set(run.failures.map(keyOf));
    for (const key of keys) {
      narrow(this.#inAllRuns, key, keys);
      if (!hasEndedEarly(run) && !run.isCutOff) narrow(this.#inCompleteRuns, key, keys);
    }
  }

  addTrial(trial: Trial): void {
    this.addRun(trial);
    if (isDecided(trial)) this.#trials++;
    for (const key of new Set(trial.failures.map(keyOf))) this.#trialsWith.set(key, this.#timesSeen(key) + 1);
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
    if (!this.#inAllRuns.get(key)?.has(headKey)) return false;
    if (this.#inCompleteRuns.get(headKey)?.has(key) === false) return false;
    const isShownByHead = head.companions?.has(key) ?? (head.mayShrink && 2 * this.#timesSeen(headKey) <= this.#trials);
    const showsHead = group.companions?.has(headKey) ?? roleOf(group.file.failure) !== "crash";
    return isShownByHead && showsHead;
  }

  #timesSeen(key: string): number {
    return this.#trialsWith.get(key) ?? 0;
  }
}

function narrow(common: Map<string, Keys>, key: string, seen: Keys): void {
  common.set(key, new Set([...(common.get(key) ?? seen)].filter((other) => seen.has(other))));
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
