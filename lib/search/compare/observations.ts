/** An observation is a bug, known fault, lead or fact that one build shows and another may lack. */

import { wholeWords } from "../../model/evidence/text.ts";
import type { Fact } from "../../search/observed.ts";
import { hasEndedEarly, type Trial } from "../../search/trial.ts";
import { APART } from "../explore/findings.ts";
import { bugOf, type Failure, GENERIC_PANIC, mainFailures, portable } from "../triage/failure.ts";
import type { Lead } from "../triage/lead.ts";

export interface Observation {
  readonly topic: Fact["topic"] | "finding" | "known fault" | "operation" | "lead";
  readonly subject: string;
  /** The words that follow a subject which is cut short. */
  readonly rest?: string | undefined;
  /** The observed value, such as a status. Empty if the observation is only present or absent. */
  readonly value: string;
  readonly failure?: Failure;
  readonly lead?: Lead;
}

export const TAKEN = "taken";
const SUBJECT_CHARACTERS = 120;

/** Returns the name that `--accept` takes for an observation. */
export function nameOf({ topic, subject, rest }: Pick<Observation, "topic" | "subject" | "rest">): string {
  return `${topic} ${wholeWords(subject, SUBJECT_CHARACTERS)}${rest ? ` ${rest}` : ""}`;
}

/** Returns true if an observation fails the comparison when only the new build shows it. */
export function isFault({ topic, value }: Observation): boolean {
  return ["finding", "known fault", "lead"].includes(topic) || (topic === "operation" && value !== TAKEN);
}

/** Returns true for a fault with many possible causes. Seeing it in another scenario doesn't prove the same bug. */
export function hasManyCauses(observation: Observation): boolean {
  const { topic, subject, failure, lead } = observation;
  const isDelay = failure?.trace?.role === "symptom" || lead?.kind === "tolerance";
  return isFault(observation) && (topic === "operation" || isDelay || GENERIC_PANIC.test(subject));
}

export function isAccepted(name: string, accept: readonly string[]): boolean {
  return accept.some((one) => (/[*…]$/.test(one) ? name.startsWith(one.replace(/\*$/, "")) : name === one));
}

export function findingNamed(bug: string, rest?: string): Observation {
  return { topic: "finding", subject: portable(bug.replace(APART, "")), rest, value: "" };
}

export function findingOf(failure: Failure): Observation {
  return { ...findingNamed(bugOf(failure), failure.trace?.rest), failure };
}

/** The values that runs have shown, by the name of their observation. */
export class Shown {
  readonly values = new Map<string, Set<string>>();

  add(name: string, value: string): void {
    this.values.set(name, (this.values.get(name) ?? new Set<string>()).add(value));
  }

  has(observation: Observation): boolean {
    return this.values.get(nameOf(observation))?.has(observation.value) === true;
  }

  of(observation: Observation): readonly string[] {
    return [...(this.values.get(nameOf(observation)) ?? [])].sort();
  }
}

/** The observations from one run that a comparison uses. */
export class RunSummary {
  readonly trial: Trial;
  /** The observations to check on the other build. Symptoms of another failure are left out. */
  readonly observations: readonly Observation[];
  readonly shown = new Shown();

  /**
   * Collects the observations of a run.
   * @param isCalm true for the scenario without traffic and faults, whose values can be constants
   */
  constructor(trial: Trial, isCalm: boolean) {
    const { failures, leads = [], run } = trial;
    const { known = [], probed = [], untested = {} } = run?.coverage ?? {};
    this.trial = trial;
    this.observations = [
      ...mainFailures(failures).map(findingOf),
      ...known.map((subject): Observation => ({ topic: "known fault", subject, value: "" })),
      ...probed.map(
        (act): Observation => ({ topic: "operation", subject: act, value: untested[act] ? "not taken" : TAKEN }),
      ),
      ...leads.map((lead): Observation => ({ topic: "lead", subject: portable(lead.id), value: "", lead })),
      ...(run?.observed?.facts.filter(({ topic }) => isCalm || topic !== "value") ?? []),
    ];
    for (const observation of [...this.observations, ...failures.map(findingOf)])
      this.shown.add(nameOf(observation), observation.value);
  }

  get hasEndedEarly(): boolean {
    return hasEndedEarly(this.trial);
  }

  /** False if the run didn't start, was interrupted or ended with an error. */
  get wasJudged(): boolean {
    return this.trial.run !== undefined && this.trial.verdict !== "error" && this.trial.verdict !== "interrupted";
  }

  /**
   * Returns whether the run shows an observation; undefined if it had no chance to.
   * @param first the run that showed the observation first
   */
  shows(observation: Observation, first: RunSummary): boolean | undefined {
    if (this.shown.has(observation)) return true;
    if (observation.value !== "") return this.shown.of(observation).length > 0 ? false : undefined;
    if (!this.wasJudged || this.trial.run?.coverage.undecided.includes(observation.failure?.expectation ?? ""))
      return undefined;
    // If the same failure ended both runs early, they had the same chance to show the observation.
    const endsAlike = first.hasEndedEarly && this.observations.every((one) => !one.failure || first.shown.has(one));
    return !this.hasEndedEarly || endsAlike ? false : undefined;
  }
}
