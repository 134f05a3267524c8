/** Remembers what each build has shown, and decides which runs of the old build also count for other scenarios. */

import { isLikelyIn } from "../../expectations/judging/known-faults.ts";
import type { EventData } from "../../model/events/events.ts";
import type { KnownFault } from "../../model/node/known-fault.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Side } from "../runs/entries.ts";
import type { Table } from "../runs/table.ts";
import { roleOf } from "../triage/identity.ts";
import {
  currentName,
  hasManyCauses,
  isFault,
  nameOf,
  type Observation,
  recallable,
  Shown,
} from "../triage/observations.ts";
import type { Trial } from "../trial.ts";
import { type Case, isSaved } from "./question.ts";
import { Wording } from "./wording.ts";

export class Seen {
  readonly knownFaults: readonly KnownFault[];
  /**
   * What each build, and the mixed network, has shown in this search. The old build's runs of saved scenarios are left
   * out.
   */
  readonly by: Readonly<Record<Side, Shown>> = { new: new Shown(), old: new Shown(), mixed: new Shown() };
  /** The names of the bugs with a single cause that the old build has shown. Other shards treat them as old too. */
  readonly oldFaults = new Set<string>();
  readonly wording = new Wording();
  /** What the old build has shown in the saved scenarios that have the same environment variables as this search. */
  readonly #inSaved = new Shown();
  readonly #variables: NonNullable<WrittenDocument["nodeEnv"]>;
  readonly #threadsVariable: string | undefined;
  #recalled: ReadonlySet<string> = new Set();
  #oldBuild: EventData<"build.found"> = { version: "" };

  constructor({ nodeEnv = {} }: WrittenDocument, { knownFaults = [], program }: NodeKind) {
    this.knownFaults = knownFaults;
    this.#variables = nodeEnv;
    this.#threadsVariable = program.threadsVariable;
  }

  /** Loads what earlier searches have seen on the same old build, with the same variables, settings and clock. */
  recall({ rows, earlierRows }: Table, oldBuild: EventData<"build.found">): void {
    this.#oldBuild = oldBuild;
    const own = rows.find(({ side }) => side === "old");
    // Skip runs without a trial number: they may come from a saved file, which has its own variables and settings.
    const earlier = earlierRows.filter(
      ({ side, program, clock, trial }) =>
        side === "old" && trial !== undefined && program === own?.program && clock === own.clock,
    );
    this.#recalled = new Set(earlier.flatMap(({ seen }) => seen.map(currentName)));
  }

  add({ scenario, first: trial }: Case, side: Side): void {
    const isGeneral = side !== "old" || !isSaved(scenario);
    this.wording.add(trial, side, isGeneral, scenario.id);
    if (!isGeneral) {
      if (this.#hasOwnVariables(trial)) this.#inSaved.add(trial);
      return;
    }
    this.by[side].add(trial);
    for (const one of side === "old" ? recallable(trial) : []) if (!hasManyCauses(one)) this.oldFaults.add(nameOf(one));
  }

  /** Returns true if a build, or the mixed network, has shown an observation in any scenario. */
  has(side: Side, observation: Observation): boolean {
    const { failure, lead } = observation;
    // Don't rely on delays and undecided checks from an earlier search, because a busy machine may have caused them.
    const lasts = isFault(observation) && roleOf(failure) !== "symptom" && (lead?.kind ?? "error") === "error";
    if (this.wording.hasAnswered(side, observation)) return true;
    if (side !== "mixed" && this.wording.otherWordsOf(observation) !== undefined) return true;
    return this.by[side].has(observation) || (side === "old" && lasts && this.#recalled.has(nameOf(observation)));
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
