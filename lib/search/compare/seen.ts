/** Remembers what each build has shown, and decides which runs of the old build also count for other scenarios. */

import { getOrMake } from "../../core/get-or-make.ts";
import { compatibility } from "../../expectations/compatibility.ts";
import { isLikelyIn } from "../../expectations/judging/known-faults.ts";
import type { EventData } from "../../model/events/events.ts";
import type { KnownFault } from "../../model/node/known-fault.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Observed } from "../observed.ts";
import type { Side } from "../runs/entries.ts";
import type { Table } from "../runs/table.ts";
import { roleOf } from "../triage/identity.ts";
import {
  hasManyCauses,
  isFault,
  nameOf,
  type Observation,
  recallable,
  Shown,
  wasJudged,
} from "../triage/observations.ts";
import { currentName } from "../triage/stored-names.ts";
import type { Rate, Trial } from "../trial.ts";
import { type Case, isSaved } from "./question.ts";
import { isAsFrequent } from "./rules/chance.ts";
import { Wording } from "./wording.ts";

/** A bug counts as old in every scenario once the old build has shown it in this many. */
export const ENOUGH_SHARED = 3;

/** Counts the runs of one side, and those that showed each bug. */
class Frequencies {
  #runs = 0;
  /** For each bug's name, the scenario of each run that showed it. */
  readonly #showings = new Map<string, string[]>();

  add(scenario: string, names: readonly string[]): void {
    this.#runs++;
    for (const name of new Set(names)) getOrMake(this.#showings, name, (): string[] => []).push(scenario);
  }

  rateOf(name: string): Rate {
    return { failed: this.#showings.get(name)?.length ?? 0, runs: this.#runs };
  }

  /** Returns true if at least half of the runs showed a bug, in several scenarios. */
  isCommon(name: string): boolean {
    const showings = this.#showings.get(name) ?? [];
    return 2 * showings.length >= this.#runs && new Set(showings).size >= ENOUGH_SHARED;
  }
}

export class Seen {
  readonly knownFaults: readonly KnownFault[];
  /**
   * What each build, and the mixed network, has shown in this search. The old build's runs of saved scenarios are left
   * out.
   */
  readonly by: Readonly<Record<Side, Shown>> = { new: new Shown(), old: new Shown(), mixed: new Shown() };
  /** The names of the bugs with a single cause that the old build has shown, for the results of other shards. */
  readonly oldFaults = new Set<string>();
  /** The failures of mixed networks that passed the check `compatibility`. */
  readonly whileCompatible = new Shown();
  readonly wording = new Wording();
  /** What the old build has shown in the saved scenarios that have the same environment variables as this search. */
  readonly #inSaved = new Shown();
  readonly #often = { new: new Frequencies(), old: new Frequencies(), mixed: new Frequencies() };
  /** The old build's runs in earlier searches. */
  readonly #recalled = new Frequencies();
  readonly #variables: NonNullable<WrittenDocument["nodeEnv"]>;
  readonly #threadsVariable: string | undefined;
  #oldBuild: EventData<"build.found"> = { version: "" };

  constructor({ nodeEnv = {} }: WrittenDocument, { knownFaults = [], program }: NodeKind) {
    this.knownFaults = knownFaults;
    this.#variables = nodeEnv;
    this.#threadsVariable = program.threadsVariable;
  }

  /** Loads what earlier searches have seen on the same old build, with the same variables, settings and clock. */
  recall({ rows, earlierRows }: Table, oldBuild: NonNullable<Observed["build"]> & EventData<"build.found">): void {
    this.#oldBuild = oldBuild;
    // A script's checksum doesn't cover the program that it starts.
    if (oldBuild.scriptPath !== undefined) return;
    const own = rows.find(({ side }) => side === "old");
    // Skip runs without a trial number: they may come from a saved file, which has its own variables and settings.
    const earlier = earlierRows.filter(
      ({ side, program, clock, trial }) =>
        side === "old" && trial !== undefined && program === own?.program && clock === own.clock,
    );
    for (const { scenario, seen } of earlier) this.#recalled.add(scenario, seen.map(currentName));
  }

  add({ scenario, first: trial }: Case, side: Side): void {
    const isGeneral = side !== "old" || !isSaved(scenario);
    this.wording.add(trial, side, isGeneral, scenario.id);
    if (!isGeneral) {
      if (this.#hasOwnVariables(trial)) this.#inSaved.add(trial);
      return;
    }
    this.by[side].add(trial);
    if (side === "mixed" && trial.run?.coverage.sometimes[compatibility.kind]) this.whileCompatible.add(trial);
    if (wasJudged(trial)) this.#often[side].add(scenario.id, recallable(trial).map(nameOf));
    for (const one of side === "old" ? recallable(trial) : []) if (!hasManyCauses(one)) this.oldFaults.add(nameOf(one));
  }

  /** Returns true if a build, or the mixed network, has shown an observation in any scenario. */
  has(side: Side, observation: Observation): boolean {
    if (this.wording.hasAnswered(side, observation)) return true;
    if (side !== "mixed" && this.wording.otherWordsOf(observation) !== undefined) return true;
    if (this.by[side].has(observation)) return true;
    return side === "old" && mayBeRecalled(observation) && this.#recalled.rateOf(nameOf(observation)).failed > 0;
  }

  /** Returns true if the old build has a bug so often that another scenario of it needs no run of the old build. */
  isCommonOnOld(observation: Observation): boolean {
    if (hasManyCauses(observation)) return false;
    const name = nameOf(observation);
    return this.#often.old.isCommon(name) || (mayBeRecalled(observation) && this.#recalled.isCommon(name));
  }

  /** Returns true if most runs of a side show a bug that the old build has shown too, but perhaps much less often. */
  mayHaveGrown(side: Side, observation: Observation): boolean {
    const name = nameOf(observation);
    const own = this.#often[side].rateOf(name);
    if (own.failed < 2 || 2 * own.failed < own.runs || !this.has("old", observation)) return false;
    return !isAsFrequent(this.#often.old.rateOf(name), own) && !this.isCommonOnOld(observation);
  }

  /** Returns true if the table of known bugs, or a saved file, suggests that the old build has a bug. */
  isPresumedOld(observation: Observation): boolean {
    const { topic, subject } = observation;
    if (!hasManyCauses(observation) && this.#inSaved.has(observation)) return true;
    const known = topic === "known bug" && this.knownFaults.find(({ id }) => id === subject);
    return !!known && isLikelyIn(known, this.#oldBuild);
  }

  /**
   * Returns true if a run had this search's environment variables, apart from the thread count, which each trial draws.
   */
  #hasOwnVariables({ run }: Trial): boolean {
    const had = run?.document.nodeEnv ?? {};
    const names = Object.keys({ ...this.#variables, ...had }).filter((name) => name !== this.#threadsVariable);
    return names.every((name) => this.#variables[name] === had[name]);
  }
}

/** Returns false for delays and undecided checks, because a busy machine may have caused them in an earlier search. */
function mayBeRecalled(observation: Observation): boolean {
  const { failure, lead } = observation;
  return isFault(observation) && roleOf(failure) !== "symptom" && (lead?.kind ?? "error") === "error";
}
