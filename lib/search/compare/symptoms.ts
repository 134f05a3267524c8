/** Enters the failures and differing answers of a comparison's runs into the table of bugs (`triage/bugs.ts`). */

import { findRule } from "../../expectations/all-rules.ts";
import { compatibility } from "../../expectations/compatibility.ts";
import type { Disagreement } from "../observed.ts";
import type { Side } from "../runs/entries.ts";
import { BugTable, rankOf, type Symptom } from "../triage/bugs.ts";
import { panicOf, roleOf } from "../triage/identity.ts";
import { findingOf, isFault, nameOf, type Observation, observationsOf, wasJudged } from "../triage/observations.ts";
import { bundlesOf } from "../triage/symptoms.ts";
import type { Trial } from "../trial.ts";
import { routeIn } from "./answers.ts";
import { disagreementsOf } from "./rules/disagreement.ts";
import { causesSplit, isLaterThanSplit } from "./split.ts";

/** `isFirst` is set if it names a bug better than the other symptoms of its role do. */
type Ranked = Symptom & { readonly isFirst: boolean };

/** The lists that begin or end at the last final block. */
const FINAL_LISTS = ["headers", "blocks", "blocks_range"].map((name) => `GET /cryptarchia/${name}`);

function describeAnswer(answer: Disagreement): Ranked {
  const [name, { subject }] = [nameOf(answer), answer];
  const isBlock = subject === "GET /cryptarchia/info lib";
  const isEffect = FINAL_LISTS.includes(subject.replace(/ \*$/, "")) || /[ .]lib(_slot)?$/.test(subject);
  return {
    name,
    role: "answer",
    // A list with other items is the same bug as that list with another length.
    subject: name.replace(/([ .]\*)+$/, ""),
    route: routeIn(subject),
    finality: isBlock ? "block" : isEffect ? "effect" : undefined,
    isFirst: isBlock,
  };
}

function describeFault(observation: Observation): Ranked {
  const { failure, lead } = observation;
  const { route, movesFinalBlock } = findRule(failure?.trace?.rule) ?? {};
  const panic = panicOf(failure);
  return {
    name: nameOf(observation),
    role: failure?.expectation === compatibility.kind ? "split" : lead ? "lead" : roleOf(failure),
    // One panic is one bug, whether its node runs on, ends or is stopping.
    subject: panic && JSON.stringify([panic.location, panic.start, panic.rest]),
    route,
    finality: movesFinalBlock && "depth",
    isFirst: failure?.trace?.isFatal === true,
  };
}

export class Symptoms {
  /** In the order in which they were first seen. */
  readonly #all = new Map<string, Ranked>();
  readonly #table = new BugTable();

  add(scenario: string, side: Side, trial: Trial): void {
    if (side === "old" || !wasJudged(trial)) return;
    const bundles = bundlesOf(trial.failures).map(({ main, symptoms }) => ({
      main: findingOf(main),
      others: symptoms.map(findingOf),
    }));
    const observations = [...observationsOf(trial).filter(isFault), ...trial.failures.map(findingOf)];
    // A cause must come before its effects, because a symptom joins only an earlier one.
    const faults = [...bundles.map(({ main }) => main), ...observations].map(describeFault);
    const answers = disagreementsOf(trial).filter(({ fails, isNoise }) => fails && !isNoise);
    const all = [...faults, ...answers.map(describeAnswer)];
    for (const symptom of all) if (!this.#all.has(symptom.name)) this.#all.set(symptom.name, symptom);

    const names = all.map(({ name }) => name);
    const causes = new Map(bundles.flatMap(({ main, others }) => others.map((one) => [nameOf(one), [nameOf(main)]])));
    const ofSplit = names.filter((name) => causesSplit(trial, name));
    for (const { name, role } of faults) if (role === "split") causes.set(name, ofSplit);
    const afterSplit = names.filter((name) => isLaterThanSplit(trial, name));
    // Runs that ended early count as whole, because no shrinking would undo a wrong merge.
    this.#table.add({ scenario, isMixed: side === "mixed", causes, afterSplit }, names);
  }

  /**
   * Maps each symptom that belongs to a more informative one to the name of that main symptom.
   * @param mayName the symptoms that may be a bug's main symptom
   * @param others further symptoms, which can only belong to a main symptom
   */
  grouped(mayName: readonly string[], others: readonly string[] = []): Map<string, string> {
    const sorted = [...this.#all.values()]
      .filter(({ name }) => mayName.includes(name) || others.includes(name))
      .sort((a, b) => rankOf(a) - rankOf(b) || Number(b.isFirst) - Number(a.isFirst));
    const heads = this.#table.group(sorted, ({ name }) => mayName.includes(name));
    return new Map([...heads].map(([symptom, head]) => [symptom.name, head.name]));
  }

  /** Returns the bug among `bugs` that caused a chain split in every run that had the split. */
  causeOfSplit(split: string, bugs: readonly string[]): string | undefined {
    const effect = this.#all.get(split);
    const heads = bugs.flatMap((name) => this.#all.get(name) ?? []);
    return effect && this.#table.findCause(effect, heads)?.name;
  }
}
