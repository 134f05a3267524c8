/** A sign is anything that a run shows and another build may lack: a bug, a known fault, a lead, or a fact. */

import { wholeWords } from "../../evidence/text.ts";
import { bugOf, type Failure, mainFailures } from "../../search/failure.ts";
import type { Lead } from "../../search/lead.ts";
import type { Fact } from "../../search/observed.ts";
import { hasEndedEarly, type Trial } from "../../search/trial.ts";
import { APART } from "../findings.ts";

export interface Sign {
  readonly topic: Fact["topic"] | "finding" | "known fault" | "operation" | "lead";
  readonly subject: string;
  /** The outcome of what was asked. Empty if the sign only occurs or doesn't. */
  readonly value: string;
  readonly failure?: Failure;
  readonly lead?: Lead;
}

export const TAKEN = "taken";
const SUBJECT_CHARACTERS = 120;

/** Returns the name by which a project accepts a sign. */
export function nameOf({ topic, subject }: Pick<Sign, "topic" | "subject">): string {
  return `${topic} ${wholeWords(subject, SUBJECT_CHARACTERS)}`;
}

/** Returns true if a sign fails a build that is alone in showing it. */
export function isFault({ topic, value }: Sign): boolean {
  return ["finding", "known fault", "lead"].includes(topic) || (topic === "operation" && value !== TAKEN);
}

/** Returns true for a fault that has many causes, so that a sighting in another scenario says little. */
export function hasManyCauses(sign: Sign): boolean {
  return isFault(sign) && (sign.topic === "operation" || sign.failure?.trace?.role === "symptom");
}

export function isAccepted(name: string, accept: readonly string[]): boolean {
  return accept.some((one) => (one.endsWith("*") ? name.startsWith(one.slice(0, -1)) : name === one));
}

/** Lines move with each change of a file, and folders differ with the machine and the versions of libraries. */
function portable(bug: string): string {
  return bug.replace(/[\w./@+-]+\.\w+(?::\d+){1,2}/g, (place) =>
    place
      .replace(/(:\d+)+$/, "")
      .replace(/-\d[^/]*/g, "")
      .split("/")
      .slice(-3)
      .join("/"),
  );
}

export function findingNamed(bug: string): Sign {
  return { topic: "finding", subject: portable(bug.replace(APART, "")), value: "" };
}

function findingOf(failure: Failure): Sign {
  return { ...findingNamed(bugOf(failure)), failure };
}

/** The values that runs have shown, by the name of their sign. */
export class Shown {
  readonly values = new Map<string, Set<string>>();

  add(name: string, value: string): void {
    this.values.set(name, (this.values.get(name) ?? new Set<string>()).add(value));
  }

  has(sign: Sign): boolean {
    return this.values.get(nameOf(sign))?.has(sign.value) === true;
  }

  of(sign: Sign): readonly string[] {
    return [...(this.values.get(nameOf(sign)) ?? [])].sort();
  }
}

/** One run, as a comparison sees it. */
export class Look {
  readonly trial: Trial;
  /** The signs that are worth a question. A symptom of another failure isn't. */
  readonly signs: readonly Sign[];
  readonly shown = new Shown();

  /** @param isCalm true for the one scenario whose values can be constants */
  constructor(trial: Trial, isCalm: boolean) {
    const { failures, leads = [], run } = trial;
    const { known = [], probed = [], untested = {} } = run?.coverage ?? {};
    this.trial = trial;
    this.signs = [
      ...mainFailures(failures).map(findingOf),
      ...known.map((subject): Sign => ({ topic: "known fault", subject, value: "" })),
      ...probed.map((act): Sign => ({ topic: "operation", subject: act, value: untested[act] ? "not taken" : TAKEN })),
      ...leads.map((lead): Sign => ({ topic: "lead", subject: portable(lead.id), value: "", lead })),
      ...(run?.observed?.facts.filter(({ topic }) => isCalm || topic !== "value") ?? []),
    ];
    for (const sign of [...this.signs, ...failures.map(findingOf)]) this.shown.add(nameOf(sign), sign.value);
  }

  get hasEndedEarly(): boolean {
    return hasEndedEarly(this.trial);
  }

  /** False if the run says nothing about the nodes. */
  get wasJudged(): boolean {
    return this.trial.run !== undefined && this.trial.verdict !== "error" && this.trial.verdict !== "interrupted";
  }

  /**
   * Returns whether the run shows a sign; undefined if it had no chance to.
   * @param first the run that showed the sign first
   */
  shows(sign: Sign, first: Look): boolean | undefined {
    if (this.shown.has(sign)) return true;
    if (sign.value !== "") return this.shown.of(sign).length > 0 ? false : undefined;
    if (!this.wasJudged || this.trial.run?.coverage.undecided.includes(sign.failure?.expectation ?? ""))
      return undefined;
    // A failure that ends both runs early left them the same chance.
    const endsAlike = first.hasEndedEarly && this.signs.every((one) => !one.failure || first.shown.has(one));
    return !this.hasEndedEarly || endsAlike ? false : undefined;
  }
}
