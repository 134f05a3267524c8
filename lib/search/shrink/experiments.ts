/** Each run that shrinking makes is an experiment. Together they show what a failure needs. */

import { canonicalJson } from "../../core/canonical-json.ts";
import { listedActions } from "../../model/actions.ts";
import { counted } from "../../model/evidence/text.ts";
import type { WrittenDocument, WrittenPiece } from "../../plan/written.ts";
import { kindOf } from "../../workloads/faults/kinds.ts";
import { faultsOf, isChaos } from "../generate/document.ts";
import { searched } from "../generate/workloads.ts";
import { type Failure, isSame } from "../triage/failure.ts";
import type { Trigger } from "../triage/story.ts";
import { hasEndedEarly, isDecided, type Trial } from "../trial.ts";

/** A part of a scenario that an experiment can leave out. */
interface Part {
  readonly type: "fault" | "traffic" | "node";
  readonly name: string;
  /** A readable description. Set only for an action, whose `name` isn't meant for people. */
  readonly words?: string | undefined;
}

/** A part without which the failure didn't show. `text` completes "it fails in 0 of 5 runs ...". */
export interface Need {
  readonly type: Part["type"];
  readonly text: string;
  readonly runs: number;
}

interface Experiment {
  readonly parts: readonly Part[];
  readonly durationMs: number;
  /** The failure as this run showed it. */
  readonly shown: Failure | undefined;
}

/** An event that also happens by chance counts as a trigger only if it preceded this many failures. */
const ENOUGH_RUNS = 4;

export class Experiments {
  readonly #failure: Failure;
  readonly #all: Experiment[] = [];
  readonly #added = new WeakSet<Trial>();

  constructor(failure: Failure) {
    this.#failure = failure;
  }

  add(trial: Trial): void {
    const { run, failures } = trial;
    const shown = failures.find((one) => isSame(one, this.#failure));
    if (!run || !isDecided(trial) || this.#added.has(trial)) return;
    this.#added.add(trial);
    // Another failure may have ended the run before this one could show.
    if (!shown && hasEndedEarly(trial)) return;
    this.#all.push({ parts: partsOf(run.document), durationMs: run.document.durationMs ?? 0, shown });
  }

  /** Returns what came before a failure, and also before that of each other run. */
  triggers(last: Failure): readonly Trigger[] {
    const all = new Set([this.#failure, ...this.#all.flatMap(({ shown }) => shown ?? []), last]);
    const triggersOf = ({ trace }: Failure) => trace?.story?.triggers ?? [];
    const lists = [...all].map(triggersOf);
    const notByChance = triggersOf(last).filter(({ isCommon }) => !isCommon || lists.length >= ENOUGH_RUNS);
    return notByChance.filter(({ name }) => lists.every((list) => list.some((one) => one.name === name)));
  }

  /** Returns the parts of the smallest scenario without which no run has shown the failure. */
  needs(smallest: WrittenDocument): readonly Need[] {
    const parts = partsOf(smallest);
    return [...this.#controls(smallest)].map(([part, { length: runs }]) => {
      const left = parts.filter((one) => isEqual(one, part)).length - 1;
      const without = part.type === "fault" ? `without the ${part.name}` : `without ${part.name}`;
      const fewer = left === 0 ? without : `with only ${counted(left, part.name)}`;
      const step = `without ${left === 0 ? "the step" : "one of the steps like"} "${part.words}"`;
      return { type: part.type, text: part.words === undefined ? fewer : step, runs };
    });
  }

  /**
   * Returns true if every failure followed a restart, and no run failed once the fault that stops a node was removed.
   */
  needsRestart(smallest: WrittenDocument): boolean {
    const all = [this.#failure, ...this.#all.flatMap(({ shown }) => shown ?? [])];
    const stopping: string[] = faultsOf(smallest).flatMap((fault) =>
      kindOf(fault).takesDown === "stopped" ? fault.kind : [],
    );
    const isNeeded = [...this.#controls(smallest).keys()].some(({ name }) => stopping.includes(name));
    return isNeeded && all.every(({ trace }) => trace?.story?.isAfterRestart);
  }

  /** Returns the runs that had all of the smallest scenario except one part, if none of them failed. */
  #controls(smallest: WrittenDocument): Map<Part, readonly Experiment[]> {
    const parts = partsOf(smallest);
    const longEnough = this.#all.filter(({ durationMs }) => durationMs >= (smallest.durationMs ?? 0));
    const kinds = parts.filter((part, i) => parts.findIndex((one) => isEqual(one, part)) === i);
    return new Map(
      kinds.flatMap((part) => {
        const runs = longEnough.filter((run) => {
          const [first, second] = lacking(parts, run.parts);
          return first && !second && isEqual(first, part);
        });
        return runs.length > 0 && !runs.some(({ shown }) => shown) ? [[part, runs] as const] : [];
      }),
    );
  }
}

/** Shrinking moves times and renames nodes, so a part is known only by its kind. */
function partsOf(document: WrittenDocument): Part[] {
  const { workloads, topology } = document;
  return [
    ...faultsOf(document).map(({ kind }): Part => ({ type: "fault", name: kind })),
    ...workloads.filter((one) => !isChaos(one)).flatMap(trafficOf),
    ...Array.from({ length: topology.validators + topology.executors }, (): Part => ({ type: "node", name: "node" })),
  ];
}

function trafficOf(workload: WrittenPiece): Part[] {
  const actions = workload.custom ? undefined : listedActions(workload.options);
  if (!actions) return [{ type: "traffic", name: workload.name }];
  return actions.map(({ node: _node, ...action }) => {
    const kind = Object.entries(action).filter(([, value]) => typeof value === "string");
    return {
      type: "traffic",
      name: canonicalJson(Object.fromEntries(kind)),
      words: searched(workload).list?.inWords(action),
    };
  });
}

function isEqual(a: Part, b: Part): boolean {
  return a.type === b.type && a.name === b.name;
}

/** Returns those of the wanted parts that a run didn't have. */
function lacking(wanted: readonly Part[], had: readonly Part[]): Part[] {
  const left = [...had];
  return wanted.filter((part) => {
    const at = left.findIndex((one) => isEqual(one, part));
    return at < 0 || left.splice(at, 1).length === 0;
  });
}
