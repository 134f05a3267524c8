/** Recognises what both builds do, although they say it in different words. */

import type { RunEvent } from "../../model/events/events.ts";
import type { LoggedError, Observed } from "../observed.ts";
import type { Side } from "../runs/entries.ts";
import { answerName, type Failure } from "../triage/failure.ts";
import type { Observation } from "../triage/observations.ts";
import type { Trial } from "../trial.ts";
import { OLD_NAME } from "./old-build.ts";
import { buildsIn } from "./pairing.ts";

/** Returns the logged errors and the server errors of a run, each with its build. */
export function wordsIn(events: readonly RunEvent[]): Pick<Observed, "errors" | "serverErrors"> {
  const buildOf = buildsIn(events);
  const made = new Map(events.filter((event) => event.type === "operation.made").map((event) => [event.tx, event]));
  const serverErrors = events.flatMap((event) => {
    if (event.type !== "request.answered" && event.type !== "operation.offered") return [];
    const status = event.status ?? 0;
    const { flaw, in: operation = null } = (event.type === "operation.offered" && made.get(event.tx)) || {};
    const request =
      event.type === "request.answered"
        ? { route: event.route, field: event.field, oddity: event.oddity }
        : flaw && { flaw, in: operation };
    if (status < 500 || !request) return [];
    const answer = answerName({ kind: "status-5xx", fields: { ...request, status } });
    return { isNew: buildOf(event.node, event.t).isNew, answer };
  });
  const { wordings = [] } = events.find((event) => event.type === "log.read") ?? {};
  return {
    errors: wordings.map(({ program, ...error }) => ({ ...error, isNew: program !== OLD_NAME })),
    serverErrors: [...new Map(serverErrors.map((one) => [`${one.isNew} ${one.answer}`, one])).values()],
  };
}

/** Returns the start of the logged error that an observation is about, if any. */
export const stemIn = ({ lead, failure }: Observation) => lead?.stem ?? failure?.trace?.stem;

/**
 * Returns true if two runs of a scenario have the same symptom, and each is named after a warning that the other node
 * never logged. Such warnings may be one line in two wordings, so they don't tell the bugs apart.
 */
export function isAlikeButForWords({ trace: one }: Failure, { trace: other }: Partial<Failure> = {}): boolean {
  if (one?.warning === undefined || other?.warning === undefined || one.key !== other.key) return false;
  return !one.signs?.includes(other.warning) && !other.signs?.includes(one.warning);
}

const errorsOf = ({ run }: Trial) => run?.observed?.errors ?? [];

/** What one build has said in all its runs. */
class Said {
  /** The logged errors by their stems. */
  readonly errors = new Map<string, LoggedError>();
  readonly answers = new Set<string>();
}

export class Wording {
  readonly #old = new Said();
  readonly #new = new Said();

  add(trial: Trial, side: Side): void {
    const of = (isNew: boolean) => (isNew ? this.#new : this.#old);
    for (const error of errorsOf(trial)) of(error.isNew).errors.set(error.stem, error);
    for (const { isNew, answer } of trial.run?.observed?.serverErrors ?? []) of(isNew).answers.add(answer);
    if (side === "mixed") return;
    for (const answer of trial.failures.flatMap(({ trace }) => trace?.answers ?? []))
      of(side === "new").answers.add(answer);
  }

  /** Returns true if a build has given the same status to every request behind a failure. */
  hasAnswered(side: Side, { failure }: Observation): boolean {
    const { answers } = side === "old" ? this.#old : this.#new;
    return failure?.trace?.answers?.every((answer) => answers.has(answer)) === true;
  }

  /**
   * Returns true if only one build logs an error, and the other build has a counterpart: in the same scenarios, the
   * same module logs an error that the first build never does. An error without a counterpart is really new.
   * @param runs returns the runs of those scenarios
   */
  isReworded(observation: Observation, runs: () => readonly Trial[]): boolean {
    const stem = stemIn(observation);
    const [own, alsoOther] = [this.#new, this.#old].filter(({ errors }) => stem !== undefined && errors.has(stem));
    const error = own?.errors.get(stem ?? "");
    if (!own || !error || alsoOther || (error.isGrave && error.isNew)) return false;
    const isCounterpart = (other: LoggedError) => other.module === error.module && !own.errors.has(other.stem);
    return runs().flatMap(errorsOf).some(isCounterpart);
  }
}
