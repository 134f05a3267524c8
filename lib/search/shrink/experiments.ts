/** Each run that shrinking makes is an experiment. Together they show what a failure needs. */

import { canonicalJson } from "../../core/canonical-json.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { listedActions } from "../../model/actions.ts";
import { counted } from "../../model/evidence/text.ts";
import type { WrittenComponent, WrittenDocument } from "../../plan/written.ts";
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

/** A part of a scenario that the failure seems to need. `text` completes the sentence "it fails in 0 of 5 runs ...". */
export interface Need {
  readonly type: Part["type"];
  readonly text: string;
  readonly runs: number;
}

/** The parts of a scenario by their kind. It may have thousands. */
type Parts = ReadonlyMap<string, readonly Part[]>;

interface Experiment {
  readonly parts: Parts;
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

  /** Returns the events that preceded the failure in every run that showed it. */
  triggers(last: Failure): readonly Trigger[] {
    const all = new Set([this.#failure, ...this.#all.flatMap(({ shown }) => shown ?? []), last]);
    const triggersOf = ({ trace }: Failure) => trace?.story?.triggers ?? [];
    const lists = [...all].map(triggersOf);
    const notByChance = triggersOf(last).filter(({ isCommon }) => !isCommon || lists.length >= ENOUGH_RUNS);
    return notByChance.filter(({ name }) => lists.every((list) => list.some((one) => one.name === name)));
  }

  /** Returns the parts of the smallest scenario without which no run has shown the failure. */
  needs(smallest: WrittenDocument): readonly Need[] {
    return this.#controls(smallest).map(({ part, left, runs }) => {
      const without = part.type === "fault" ? `without the ${part.name}` : `without ${part.name}`;
      const fewer = left === 0 ? without : `with only ${counted(left, part.name)}`;
      const step = `without ${left === 0 ? "the step" : "one of the steps like"} "${part.words}"`;
      return { type: part.type, text: part.words === undefined ? fewer : step, runs };
    });
  }

  /** Returns true if the failure needs every part of the scenario that could have produced this trigger. */
  proves({ of, subject }: Trigger, smallest: WrittenDocument): boolean {
    const type = of === "traffic" || subject !== undefined ? "traffic" : "fault";
    const kinds = [...partsOf(smallest).values()].filter(([part]) => part?.type === type);
    return kinds.length > 0 && this.needs(smallest).filter((need) => need.type === type).length === kinds.length;
  }

  /**
   * For each part of the smallest scenario, counts the runs that lacked only that part, provided that none of them
   * failed.
   */
  #controls(smallest: WrittenDocument): { readonly part: Part; readonly left: number; readonly runs: number }[] {
    const wanted = partsOf(smallest);
    const longEnough = this.#all.filter(({ durationMs }) => durationMs >= (smallest.durationMs ?? 0));
    const byLacked = Map.groupBy(longEnough, ({ parts }) => {
      const lacked = [...wanted].flatMap(([kind, same]) => same.slice(parts.get(kind)?.length).map(() => kind));
      return lacked.length === 1 ? lacked[0] : undefined;
    });
    return [...wanted].flatMap(([kind, [part, ...others]]) => {
      const runs = byLacked.get(kind);
      return part && runs?.every(({ shown }) => !shown) ? { part, left: others.length, runs: runs.length } : [];
    });
  }
}

/** A cache, because the parts of every scenario are needed each time the index of findings is written. */
const partsByDocument = new WeakMap<WrittenDocument, Parts>();

/** Shrinking moves times and renames nodes, so a part is known only by its kind. */
function partsOf(document: WrittenDocument): Parts {
  const { workloads, topology } = document;
  return getOrMake(partsByDocument, document, () => {
    const all = [
      ...faultsOf(document).map(({ kind }): Part => ({ type: "fault", name: kind })),
      ...workloads.filter((one) => !isChaos(one)).flatMap(trafficOf),
      ...Array.from({ length: topology.validators + topology.executors }, (): Part => ({ type: "node", name: "node" })),
    ];
    return Map.groupBy(all, ({ type, name }) => `${type} ${name}`);
  });
}

function trafficOf(workload: WrittenComponent): Part[] {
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
