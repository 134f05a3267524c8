/** Recognises errors that both builds have, even if their messages are worded differently. */

import { getOrMake } from "../../core/get-or-make.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { Moment } from "../../model/events/log-events.ts";
import type { LoggedError, Observed } from "../observed.ts";
import type { Side } from "../runs/entries.ts";
import { answerName, type Failure } from "../triage/failure.ts";
import { GENERIC_PANIC, keyOf, type Panic, panicOf, troubleOf } from "../triage/identity.ts";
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

/** An error counts as much rarer than another if the other was logged in more runs by this factor. */
const RARER = 4;

const KNOWN = " (known)";

/**
 * Marks the stem of a known message, so that it differs from an unknown message with the same stem. A build may reword
 * only the details after the stem.
 */
const known = (stem: string) => stem + KNOWN;

const errorsOf = ({ run }: Trial) =>
  (run?.observed?.errors ?? []).map((error) => (error.isKnown ? { ...error, stem: known(error.stem) } : error));

/** Returns the build that has logged an error in a run; undefined if both builds did, or neither. */
export function buildLogging(trial: Trial, stem: string | undefined): "old" | "new" | undefined {
  const builds = new Set(errorsOf(trial).flatMap((error) => (error.stem === stem ? error.isNew : [])));
  return builds.size === 1 ? (builds.has(true) ? "new" : "old") : undefined;
}

/** Returns the build of each node that has a failure. A node that isn't known to be new may be old. */
export function listBuilds({ trace }: Failure, { run }: Trial): ("old" | "new")[] {
  const nodes = [trace?.node ?? "", ...(trace?.otherNodes ?? [])];
  return nodes.map((node) => (run?.observed?.newNodes.includes(node) ? "new" : "old"));
}

/**
 * Returns the requests that each build answered with an error. Failed checks of a run with both builds are left out,
 * because they don't say which build answered.
 */
function answersIn({ run, failures }: Trial, side: Side): { readonly isNew: boolean; readonly answer: string }[] {
  const failed = side === "mixed" ? [] : failures.flatMap(({ trace }) => trace?.answers ?? []);
  return [...(run?.observed?.serverErrors ?? []), ...failed.map((answer) => ({ isNew: side === "new", answer }))];
}

/**
 * Returns true if this run of one build answered each of a failure's requests with the same status as in that failure.
 */
export function answersAlike(trial: Trial, side: Side, { failure }: Observation): boolean {
  const isGiven = (wanted: string) => answersIn(trial, side).some(({ answer }) => answer === wanted);
  return failure?.trace?.answers?.every(isGiven) === true;
}

const wordsOf = ({ start, rest }: Panic) => (rest ? `${start} ${rest}` : start);

/**
 * Returns a key for a panic's source location. A fatal panic is a different bug from a non-fatal one, so it gets a
 * different key.
 */
const placeOf = (failure: Failure) => `${panicOf(failure)?.location} ${failure.trace?.isFatal === true}`;

/**
 * Returns true if two messages may be one text in two wordings. What follows the colon of `unwrap()` or `expect()` is
 * the cause, so two messages that differ only there are two bugs.
 */
function mayBeReworded(one: Panic, other: Panic): boolean {
  const isGeneric = [one, other].some(({ start }) => GENERIC_PANIC.test(`: ${start}`));
  return !isGeneric && one.start.split(": ")[0] !== other.start.split(": ")[0];
}

/** The errors and warnings of one build in all its runs. */
class Said {
  /** The logged errors by their stems. */
  readonly errors = new Map<string, LoggedError>();
  /** For each of these errors, the moments at which it came in each run that had it. */
  readonly #moments = new Map<string, (readonly Moment[])[]>();
  /** The unusual warnings that failing nodes have logged, in runs of this build alone. */
  readonly warnings = new Set<string>();
  readonly answers = new Set<string>();
  /** The messages of all panics. */
  readonly panics = new Set<string>();
  /** The panics in runs of this build alone, by place, scenario and message. */
  readonly panicsAt = new Map<string, Map<string, Map<string, Panic>>>();

  addPanic(failure: Failure, scenarioAlone: string | undefined): void {
    const panic = panicOf(failure);
    if (!panic) return;
    this.panics.add(wordsOf(panic));
    if (scenarioAlone === undefined || panic.location === undefined) return;
    const scenarios = getOrMake(this.panicsAt, placeOf(failure), () => new Map<string, Map<string, Panic>>());
    getOrMake(scenarios, scenarioAlone, () => new Map<string, Panic>()).set(wordsOf(panic), panic);
  }

  addError(error: LoggedError): void {
    this.errors.set(error.stem, error);
    getOrMake(this.#moments, error.stem, () => []).push(error.moments ?? []);
  }

  runsWith(stem: string): number {
    return this.#moments.get(stem)?.length ?? 0;
  }

  /** Returns the moments at which an error came in more than this share of its runs. */
  momentsOf(stem: string, share: number): Moment[] {
    const all = Map.groupBy(this.#moments.get(stem)?.flat() ?? [], (moment) => moment);
    return [...all].flatMap(([moment, { length }]) => (length > share * this.runsWith(stem) ? moment : []));
  }
}

export class Wording {
  readonly #old = new Said();
  readonly #new = new Said();
  /** The scenarios whose runs say nothing about other scenarios. */
  readonly #special = new Set<string>();

  /**
   * Records the errors and warnings of a run.
   * @param isGeneral false if the run's HTTP answers and panics say nothing about other scenarios
   * @param scenario the id of the run's scenario
   */
  add(trial: Trial, side: Side, isGeneral = true, scenario = ""): void {
    const of = (isNew: boolean) => (isNew ? this.#new : this.#old);
    for (const error of errorsOf(trial)) of(error.isNew).addError(error);
    const signs = side === "mixed" ? [] : trial.failures.flatMap(({ trace }) => trace?.signs ?? []);
    for (const sign of signs) of(side === "new").warnings.add(sign);
    if (isGeneral) for (const { isNew, answer } of answersIn(trial, side)) of(isNew).answers.add(answer);
    if (!isGeneral) this.#special.add(scenario);
    for (const failure of trial.failures) {
      if (side !== "mixed") of(side === "new").addPanic(failure, scenario);
      // Any other node of a mixed network may have run either build.
      else if (listBuilds(failure, trial).includes("new")) this.#new.addPanic(failure, undefined);
    }
  }

  /**
   * Returns the message that a panic has in the other build, if the builds only word it differently: in one scenario,
   * each build alone panics at the same place with a message that the other never gives.
   * @param scenario the id of a scenario that counts even if it says nothing about others
   */
  otherWordsOf({ failure }: Observation, scenario?: string): string | undefined {
    const panic = panicOf(failure);
    if (!failure || !panic) return undefined;
    const [own, other] = this.#new.panics.has(wordsOf(panic)) ? [this.#new, this.#old] : [this.#old, this.#new];
    for (const id of own.panicsAt.get(placeOf(failure))?.keys() ?? []) {
      if (id !== scenario && this.#special.has(id)) continue;
      const onlyOf = ({ panicsAt }: Said, { panics }: Said) =>
        [...(panicsAt.get(placeOf(failure))?.get(id)?.values() ?? [])].filter((one) => !panics.has(wordsOf(one)));
      const [mine, theirs] = [onlyOf(own, other), onlyOf(other, own).filter((one) => mayBeReworded(panic, one))];
      // Require at least as many messages from the other build, because one message can't have been reworded into two.
      if (theirs.length >= mine.length && mine.some((one) => wordsOf(one) === wordsOf(panic))) return theirs[0]?.start;
    }
    return undefined;
  }

  /** Returns true if an observation is a logged error that the old build has logged, and the new one hasn't. */
  isOnlyOld(observation: Observation): boolean {
    const stem = stemIn(observation);
    const hasIt = ({ errors }: Said) => stem !== undefined && (errors.has(stem) || errors.has(known(stem)));
    return hasIt(this.#old) && !hasIt(this.#new);
  }

  /**
   * Returns true if two failures have the same symptom, and differ only in the logged warning that each is named after.
   * If no build has logged both warnings, they may be one log line in two wordings, so the failures count as one bug.
   */
  isAlikeButForWords(one: Failure, other?: Failure): boolean {
    const [own, its] = [troubleOf(one)?.warning, troubleOf(other)?.warning];
    if (own === undefined || its === undefined || !other || keyOf(one) !== keyOf(other)) return false;
    if (one.trace?.signs?.includes(its) || other.trace?.signs?.includes(own)) return false;
    return ![this.#old, this.#new].some(({ warnings }) => warnings.has(own) && warnings.has(its));
  }

  /** Returns true if a build has answered each of a failure's requests with the same status as in that failure. */
  hasAnswered(side: Side, { failure }: Observation): boolean {
    const { answers } = side === "old" ? this.#old : this.#new;
    return failure?.trace?.answers?.every((answer) => answers.has(answer)) === true;
  }

  /**
   * Returns the texts of each build, if an error that only one logs is probably a reworded error of the other. That is
   * assumed if, in the same scenarios and at the same events, the same module of the other build logs an error that the
   * first never logs. Errors that always occur together each need such a counterpart. A much rarer error of the old
   * build doesn't count, unless most of the old build's runs of those scenarios log it.
   * @param side the side that has shown the observation
   * @param runsOf returns all runs of those scenarios, and those of the old build alone
   */
  rewordingOf(
    observation: Observation,
    side: Side,
    runsOf: () => Record<"runs" | "controls", readonly Trial[]>,
  ): Record<"old" | "new", readonly string[]> | undefined {
    const start = stemIn(observation) ?? "";
    const stem = [this.#old, this.#new].some(({ errors }) => errors.has(start)) ? start : known(start);
    const [own, other] = this.#new.errors.has(stem) ? [this.#new, this.#old] : [this.#old, this.#new];
    const error = own.errors.get(stem);
    // A serious error counts as reworded only in runs of the old build alone, because a new node may cause it in an old
    // node.
    if (start === "" || !error || other.errors.has(stem) || (error.isGrave && side !== "old")) return undefined;
    const { runs, controls } = runsOf();
    const unknownTo = ({ errors }: Said, trial: Trial) =>
      new Set(errorsOf(trial).flatMap((one) => (one.module === error.module && !errors.has(one.stem) ? one.stem : [])));
    const isFrequent = (counterpart: string) =>
      own === this.#old ||
      RARER * other.runsWith(counterpart) >= own.runsWith(stem) ||
      2 * controls.filter((trial) => unknownTo(own, trial).has(counterpart)).length > controls.length;
    const comesAlike = (counterpart: string) =>
      own === this.#new ? this.#comesAlike(stem, counterpart) : this.#comesAlike(counterpart, stem);
    const unknown = new Set(runs.flatMap((trial) => [...unknownTo(own, trial)]));
    const counterparts = new Set([...unknown].filter(comesAlike).filter(isFrequent));
    const hits = runs.map((trial) => unknownTo(other, trial)).filter((stems) => stems.has(stem));
    const together = [...(hits[0] ?? [stem])].filter((one) => hits.every((stems) => stems.has(one)));
    if (counterparts.size < together.length) return undefined;
    const theirs = [...counterparts].map((one) => (one.endsWith(KNOWN) ? one.slice(0, -KNOWN.length) : one));
    return own === this.#new ? { new: [start], old: theirs } : { old: [start], new: theirs };
  }

  /** Returns true if the old build has logged its error at each moment at which the new build's error usually comes. */
  #comesAlike(newStem: string, oldStem: string): boolean {
    const ofOld = this.#old.momentsOf(oldStem, 0);
    const usual = this.#new.momentsOf(newStem, 1 / 2);
    const all = this.#new.momentsOf(newStem, 0);
    const isOld = (moment: Moment) => ofOld.includes(moment);
    return usual.every(isOld) && (all.length === 0 || all.some(isOld));
  }
}
