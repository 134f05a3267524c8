/** An observation is a bug, known bug, lead or fact of a run, under a name that is the same for every build. */

import { wholeWords } from "../../model/evidence/text.ts";
import { BROKEN, type Disagreement, type Fact } from "../observed.ts";
import type { Trial } from "../trial.ts";
import type { Failure } from "./failure.ts";
import { bugOf, crashOf, detailsOf, GENERIC_PANIC, leadingFolders, panicOf, portable, roleOf } from "./identity.ts";
import type { Lead } from "./lead.ts";
import { nameInRuns } from "./stored-names.ts";
import { mainFailures } from "./symptoms.ts";

export interface Observation {
  readonly topic: Fact["topic"] | Disagreement["topic"] | "finding" | "known bug" | "operation" | "lead";
  readonly subject: string;
  /** The words that were cut off the end of `subject`. */
  readonly rest?: string | undefined;
  /** The observed value, such as a status. Empty if the observation is only present or absent. */
  readonly value: string;
  readonly failure?: Failure;
  readonly lead?: Lead;
}

const TAKEN = "taken";
const SUBJECT_CHARACTERS = 120;

/** Returns the name that the table stores for an observation, and that `--accept` takes. */
export function nameOf({ topic, subject, rest, failure }: Omit<Observation, "value">): string {
  const folders = leadingFolders(panicOf(failure)?.location ?? "");
  const details = [detailsOf(failure), folders && `in ${folders}`, failure?.trace?.isFatal && "fatal"];
  const inBrackets = details.flatMap((one) => (one ? `[${one}]` : []));
  return [topic, wholeWords(subject, SUBJECT_CHARACTERS), ...(rest ? [rest] : []), ...inBrackets].join(" ");
}

/** Returns true if an observation fails a comparison when only the new build shows it. */
export function isFault({ topic, value }: Observation): boolean {
  if (topic === "answer") return value === BROKEN;
  return ["finding", "known bug", "lead"].includes(topic) || (topic === "operation" && value !== TAKEN);
}

/** Returns true for a symptom with many possible causes. Seeing it in another scenario doesn't prove the same bug. */
export function hasManyCauses(observation: Observation): boolean {
  const { topic, subject, failure, lead } = observation;
  const isDelay = roleOf(failure) === "symptom" || lead?.kind === "tolerance";
  const crash = crashOf(failure);
  const isSilentCrash = crash?.kind === "exit" && crash.said === "";
  return isFault(observation) && (topic === "operation" || isDelay || isSilentCrash || GENERIC_PANIC.test(subject));
}

export function findingNamed(bug: string, rest?: string): Observation {
  return { topic: "finding", subject: portable(nameInRuns(bug)), rest, value: "" };
}

export function findingOf(failure: Failure): Observation {
  const { identity } = failure;
  return { ...findingNamed(bugOf(failure), identity?.kind === "panic" ? identity.rest : undefined), failure };
}

/** Returns the failures of a run that have an observation's name. */
export function listFailures({ failures }: Trial, observation: Observation): Failure[] {
  const name = nameOf(observation);
  return failures.filter((one) => nameOf(findingOf(one)) === name);
}

export function leadSubject({ id }: Pick<Lead, "id">): Observation {
  return { topic: "lead", subject: portable(id), value: "" };
}

export function leadNamed(lead: Lead): Observation {
  return { ...leadSubject(lead), lead };
}

/** Returns the observations of a run. It leaves out the failures that are only symptoms of another one. */
export function observationsOf({ failures, leads = [], run }: Trial): readonly Observation[] {
  const { known = [], probed = [], untested = {} } = run?.coverage ?? {};
  return [
    ...mainFailures(failures).map(findingOf),
    ...known.map((subject): Observation => ({ topic: "known bug", subject, value: "" })),
    ...probed.map(
      (act): Observation => ({ topic: "operation", subject: act, value: untested[act] ? "not taken" : TAKEN }),
    ),
    ...leads.map(leadNamed),
    ...(run?.observed?.facts ?? []),
  ];
}

/**
 * Returns the bugs and anomalies of a run that later comparisons may reuse. A panic that crashed its node also matches
 * the same panic without a crash.
 */
export function recallable(trial: Trial): readonly Observation[] {
  const crashes = trial.failures.filter((one) => roleOf(one) === "crash" && !one.trace?.known);
  return [...observationsOf(trial).filter(isFault), ...crashes.map(findingOf)];
}

/** The values that runs have shown, by the name of their observation. */
export class Shown {
  readonly #values = new Map<string, Set<string>>();

  add(trial: Trial): this {
    for (const observation of [...observationsOf(trial), ...trial.failures.map(findingOf)]) {
      const name = nameOf(observation);
      this.#values.set(name, (this.#values.get(name) ?? new Set<string>()).add(observation.value));
    }
    return this;
  }

  has(observation: Observation): boolean {
    return this.#values.get(nameOf(observation))?.has(observation.value) === true;
  }

  of(observation: Observation): readonly string[] {
    return [...(this.#values.get(nameOf(observation)) ?? [])].sort();
  }
}

const shownByTrial = new WeakMap<Trial, Shown>();

export function shownIn(trial: Trial): Shown {
  const shown = shownByTrial.get(trial) ?? new Shown().add(trial);
  shownByTrial.set(trial, shown);
  return shown;
}

/** Returns false if the run didn't start, was interrupted or ended with an error. */
export function wasJudged({ run, verdict }: Trial): boolean {
  return run !== undefined && verdict !== "error" && verdict !== "interrupted";
}
