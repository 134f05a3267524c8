/**
 * Decides whether what a comparison has seen is new. One procedure serves for everything:
 *
 * 1. Every run opens a question about each thing that it shows, or adds its scenario to that question as a case
 *    (`questions.ts`). No question is ever dropped.
 * 2. After each run, every question rules on the table of all runs. Its ruling has the state to report now, and the
 *    runs that it wants next, if any. There are three rules, because their statistics differ:
 *    - `rules/observation.ts`: a failure, logged error or answer of one build is new if it repeats there, and never
 *      shows on the other build, more often than chance allows.
 *    - `rules/disagreement.ts`: a disagreement of two builds on one chain is new if it follows the builds when they swap
 *      places, or repeats, and old nodes agree among themselves.
 *    - `rules/compatibility.ts`: a mixed network, an upgrade or a rollback is broken if it fails twice, and the old
 *      build alone works.
 * 3. A question gets no runs while it has only come with a more telling one that is new, or is being confirmed
 *    (`triage/bugs.ts`). It gets them as soon as a run parts the two, or the other turns out to be old or accepted.
 * 4. All other wanted runs are made, the cheapest proof first. Questions about one scenario share its runs.
 * 5. Whenever the search ends, each ruling with a state becomes an entry (`entries.ts`). A new entry fails the
 *    comparison, and an undecided one keeps it from passing (`outcome.ts`).
 *
 * So whatever only the new build has shown ends as an entry, unless a run explains it.
 */

import { Changes } from "../../core/changes.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { type Measurement, timesWhile } from "../runs/measure.ts";
import type { Queue } from "../runs/queue.ts";
import { wasJudged } from "../triage/observations.ts";
import { isAccepted } from "../triage/stored-names.ts";
import type { Question, Round, Ruling, Wanted } from "./question.ts";
import { USUAL_PROOF_RUNS } from "./rules/chance.ts";
import type { Symptoms } from "./symptoms.ts";

export interface DeciderOptions {
  readonly queue: Queue;
  /** The names of intended changes. */
  readonly accept: readonly string[];
  /** Makes the runs that the table lacks. */
  measure(measurement: Measurement): Promise<unknown>;
  log(text: string): void;
}

/**
 * Returns the priority of the reruns for one suspected difference, so that the time budget decides as many as possible.
 * A difference that needs unusually many runs gets a much lower priority, because further runs seldom decide it.
 */
export function rankOf({ seconds, proofRuns }: Pick<Round, "seconds" | "proofRuns">): number {
  return seconds * proofRuns * Math.max(1, proofRuns / USUAL_PROOF_RUNS);
}

export class Decider {
  readonly questions: Question[] = [];
  readonly #options: DeciderOptions;
  readonly #symptoms: Symptoms;
  /**
   * Caches the ruling on each suspected difference. The queue asks for thousands again and again, but only a run
   * changes them.
   */
  readonly #rulings = new Map<Question, Ruling>();
  #symptomNames: ReadonlyMap<string, string> | undefined;
  #hasFailed: boolean | undefined;
  /** The suspected differences for which runs are currently being scheduled. */
  readonly #active = new Set<Question>();
  readonly #changes = new Changes();
  #isStarted = false;

  constructor(symptoms: Symptoms, options: DeciderOptions) {
    this.#symptoms = symptoms;
    this.#options = options;
  }

  /** Starts scheduling the runs that are needed to decide the suspected differences between the builds. */
  start(): void {
    this.#isStarted = true;
    this.review();
  }

  /** Re-evaluates every suspected difference between the builds, because any run can be evidence for any of them. */
  review(): void {
    this.#rulings.clear();
    this.#symptomNames = undefined;
    this.#hasFailed = undefined;
    if (!this.#isStarted) return;
    for (const question of this.questions) {
      if (!this.#active.has(question) && this.#roundOf(question)) this.#options.queue.spawn(this.#decide(question));
    }
  }

  rulingOf(question: Question): Ruling {
    return getOrMake(this.#rulings, question, () => question.rule());
  }

  /** True if the runs so far prove a new bug that isn't accepted, and that needs no further run. */
  get hasFailed(): boolean {
    const isProved = ({ state, next }: Ruling) => state === "new" && !next;
    this.#hasFailed ??= this.questions.some((one) => isProved(this.rulingOf(one)) && !this.#isAccepted(one));
    return this.#hasFailed;
  }

  /**
   * Returns true if the failure under investigation has only ever occurred together with a more informative failure
   * that is new or is being confirmed. It then counts as a symptom of that failure.
   */
  isSymptom(question: Question): boolean {
    if (!question.mayFail) return false;
    if (!this.#symptomNames) {
      const namesOf = (some: readonly Question[]) => some.map(({ name }) => name);
      const pursued = this.questions.filter((one) => this.#isPursued(one));
      const all = this.questions.filter(({ mayFail }) => mayFail);
      this.#symptomNames = this.#symptoms.grouped(namesOf(pursued), namesOf(all));
    }
    return this.#symptomNames.has(question.name);
  }

  /** Waits until no more runs can be scheduled for any of these suspected differences. */
  async settled(questions: readonly Question[]): Promise<void> {
    await this.#changes.until(() => !questions.some((one) => this.#active.has(one)));
  }

  #isAccepted({ name }: Question): boolean {
    return isAccepted(name, this.#options.accept);
  }

  #isPursued(question: Question): boolean {
    if (!question.mayFail || this.#isAccepted(question)) return false;
    const { state, next } = this.rulingOf(question);
    return state === "new" || (state === "undecided" && next?.purpose === "confirm");
  }

  /** Returns the runs to make now for one suspected difference between the builds. */
  #roundOf(question: Question): Round | undefined {
    const { queue } = this.#options;
    const { next } = this.rulingOf(question);
    if (!next || queue.signalOf(next.purpose).aborted || this.isSymptom(question)) return undefined;
    const wanted = next.wanted.filter(
      ({ scenario, side, runs }) => queue.table.resultsOf(scenario, side).length < runs,
    );
    return wanted.length > 0 ? { ...next, wanted } : undefined;
  }

  async #decide(question: Question): Promise<void> {
    this.#active.add(question);
    try {
      let round = this.#roundOf(question);
      while (round) {
        await this.#make(round, question);
        round = this.#roundOf(question);
      }
    } finally {
      this.#active.delete(question);
      this.#changes.notify();
    }
    const { state } = this.rulingOf(question);
    if (state === "new" || state === "differs") this.#options.log(`${state}: ${question.name}`);
  }

  /**
   * Makes the runs that a question has asked for. Skips a run if the question no longer needs it when its turn comes.
   */
  async #make(round: Round, question: Question): Promise<void> {
    const { purpose, mayWait } = round;
    const isStillWanted = ({ scenario, side }: Wanted) => {
      const now = this.#roundOf(question);
      return now?.purpose === purpose && now.wanted.some((one) => one.scenario.id === scenario.id && one.side === side);
    };
    const measurements = round.wanted.map((wanted) => {
      const { scenario, side, runs } = wanted;
      const until = timesWhile(runs, () => isStillWanted(wanted));
      const priority = { rank: rankOf(round), mayWait };
      return this.#options.measure({ purpose, scenario, side, symptom: wasJudged, until, ...priority });
    });
    await Promise.all(measurements);
  }
}
