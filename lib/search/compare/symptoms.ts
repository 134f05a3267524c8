/**
 * Tells which symptoms belong to one bug, by the runs that showed them:
 *
 * 1. A crash is a bug of its own, but one panic is one bug, whether its node runs on, ends or is stopping.
 * 2. A delay or a logged error belongs to a failure, as long as no run shows it without one. A broken rule that most
 *    scenarios show would hide every other bug that way, so it explains only what comes in half of them.
 * 3. Any other two symptoms belong together as long as no run shows one without the other (`triage/sightings.ts`).
 *    That says nothing about symptoms that most scenarios show, unless both are about one route.
 * 4. A differing answer belongs to a broken rule about the same route, as long as no run shows it without that. A list
 *    with other items always belongs to the same list with another length.
 * 5. Another last final block belongs to a broken rule about that block's depth. The answers that change with that
 *    block belong to it, as long as no run shows them without it.
 * 6. A split of the builds belongs to an invalid transaction in the block at which the chains part. Rule 3 applies too,
 *    but not to a symptom that begins after the split.
 *
 * The most telling symptom names the bug.
 */

import { findRule } from "../../expectations/all-rules.ts";
import { compatibility } from "../../expectations/compatibility.ts";
import type { Side } from "../runs/entries.ts";
import { isSamePanic, type Panic, panicOf, roleOf } from "../triage/identity.ts";
import { findingOf, isFault, nameOf, type Observation, observationsOf, wasJudged } from "../triage/observations.ts";
import { type SightedRun, Sightings, scenariosOf } from "../triage/sightings.ts";
import type { Trial } from "../trial.ts";
import { routeIn } from "./answers.ts";
import { disagreementsOf } from "./rules/disagreement.ts";
import { causesSplit, isLaterThanSplit } from "./split.ts";

/** The kinds of evidence for a bug, from the most informative to the least. */
const ROLES = ["crash", "proof", "answer", "split", "symptom", "lead"] as const;

/** What a symptom is about: the depth of a node's last final block, that block, or an answer that changes with it. */
type Finality = "depth" | "block" | "effect" | "nothing";

/** The lists that begin or end at the last final block. */
const FINAL_LISTS = ["headers", "blocks", "blocks_range"].map((name) => `GET /cryptarchia/${name}`);

function finalityOfAnswer(subject: string): Finality {
  if (subject === "GET /cryptarchia/info lib") return "block";
  const isList = FINAL_LISTS.some((list) => subject === list || subject === `${list} *`);
  return isList || /[ .]lib(_slot)?$/.test(subject) ? "effect" : "nothing";
}

const isItemOf = (item: Symptom, list: Symptom) => [`${list.name} *`, `${list.name}.*`].includes(item.name);

interface Run extends SightedRun {
  /** Only a run with both builds can show that their answers differ, or that they split. */
  readonly isMixed: boolean;
  /** The names of the symptoms that have caused the run's split, and of those that began well after it. */
  readonly splitBy: Set<string>;
  readonly afterSplit: Set<string>;
}

interface Symptom {
  readonly name: string;
  readonly role: (typeof ROLES)[number];
  readonly route: string | undefined;
  readonly finality: Finality;
  readonly panic?: Panic | undefined;
  readonly isFatal?: boolean | undefined;
}

function roleIn({ failure, lead }: Observation): Symptom["role"] {
  if (failure?.expectation === compatibility.kind) return "split";
  return lead && !failure ? "lead" : roleOf(failure);
}

function symptomOf(observation: Observation): Symptom {
  const { failure } = observation;
  const { route, movesFinalBlock } = findRule(failure?.trace?.rule) ?? {};
  return {
    name: nameOf(observation),
    role: roleIn(observation),
    route,
    finality: movesFinalBlock ? "depth" : "nothing",
    panic: panicOf(failure),
    isFatal: failure?.trace?.isFatal,
  };
}

export class Symptoms {
  /** In the order in which they were first seen. */
  readonly #all = new Map<string, Symptom>();
  readonly #sightings = new Sightings<Run>();
  readonly #mixedScenarios = new Set<string>();

  add(scenario: string, side: Side, trial: Trial): void {
    if (side === "old" || !wasJudged(trial)) return;
    const faults = [...observationsOf(trial).filter(isFault), ...trial.failures.map(findingOf)].map(symptomOf);
    const answers = disagreementsOf(trial)
      .filter(({ fails, isNoise }) => fails && !isNoise)
      .map(
        (one): Symptom => ({
          name: nameOf(one),
          role: "answer",
          route: routeIn(one.subject),
          finality: finalityOfAnswer(one.subject),
        }),
      );
    const names = faults.map(({ name }) => name);
    const run = {
      scenario,
      isMixed: side === "mixed",
      splitBy: new Set(names.filter((name) => causesSplit(trial, name))),
      afterSplit: new Set(names.filter((name) => isLaterThanSplit(trial, name))),
    };
    if (run.isMixed) this.#mixedScenarios.add(scenario);
    for (const symptom of [...faults, ...answers])
      if (!this.#all.has(symptom.name)) this.#all.set(symptom.name, symptom);
    this.#sightings.add(run, [...names, ...answers.map(({ name }) => name)]);
  }

  /**
   * Maps each symptom that belongs to a more informative one to the name of that main symptom.
   * @param mayName the symptoms that may be a bug's main symptom
   * @param others further symptoms, which can only belong to a main symptom
   */
  grouped(mayName: readonly string[], others: readonly string[] = []): Map<string, string> {
    const isWanted = ({ name }: Symptom) => mayName.includes(name) || others.includes(name);
    const sorted = [...this.#all.values()].filter(isWanted).sort(byWorth);
    const bugs: Symptom[] = [];
    const bugNames = new Map<string, string>();
    for (const symptom of sorted) {
      const joined = sorted.filter(({ name }) => bugNames.has(name));
      const ofRoute = joined.filter(({ route }) => route && route === symptom.route);
      const samePanic = bugs.find(({ panic }) => isSamePanic(panic, symptom.panic));
      const bug =
        samePanic ??
        this.#causeOf(symptom, bugs) ??
        [...bugs, ...joined].find((other) => this.#followsFinality(symptom, other)) ??
        [...bugs, ...ofRoute].find((other) => this.#comeTogether(symptom, other));
      if (bug && (samePanic || symptom.role !== "crash"))
        bugNames.set(symptom.name, bugNames.get(bug.name) ?? bug.name);
      else if (mayName.includes(symptom.name)) bugs.push(symptom);
    }
    return bugNames;
  }

  /** Returns the bug among `bugs` that caused a chain split in every run that had the split. */
  causeOfSplit(split: string, bugs: readonly string[]): string | undefined {
    const effect = this.#all.get(split);
    const causes = bugs.flatMap((name) => this.#all.get(name) ?? []);
    return effect && this.#causeOf(effect, causes)?.name;
  }

  /**
   * Returns the failure that occurred most often together with `effect`. Returns undefined unless every run with the
   * effect had a failure that explains it.
   */
  #causeOf(effect: Symptom, bugs: readonly Symptom[]): Symptom | undefined {
    if (rankOf(effect) < ROLES.indexOf("split")) return undefined;
    const runsOf = ({ name }: Symptom) => this.#sightings.runsWith(name);
    const isCoincidence = (cause: Symptom) =>
      cause.role !== "crash" &&
      this.#sightings.isCommon(runsOf(cause)) &&
      2 * scenariosOf(runsOf(effect)) < scenariosOf(runsOf(cause));
    const explains = (cause: Symptom, run: Run) =>
      effect.role === "split" ? run.splitBy.has(cause.name) : runsOf(cause).has(run);
    const causes = bugs
      .filter((bug) => bug.role !== "answer" && rankOf(bug) < rankOf(effect))
      .filter((bug) => effect.role === "split" || !isCoincidence(bug));
    const runs = [...runsOf(effect)];
    if (!runs.every((run) => causes.some((cause) => explains(cause, run)))) return undefined;
    const shared = (cause: Symptom) => runs.filter((run) => explains(cause, run)).length;
    return causes.toSorted((a, b) => shared(b) - shared(a))[0];
  }

  #comeTogether(first: Symptom, second: Symptom): boolean {
    if (isItemOf(first, second) || isItemOf(second, first)) return true;
    const needsBoth = [first, second].some(({ role }) => role === "answer" || role === "split");
    const hadChance = ({ isMixed }: Run) => isMixed || !needsBoth;
    const sightings = this.#sightings;
    const isOfOneRoute = first.route !== undefined && first.route === second.route;
    if (isOfOneRoute && first.role === "answer" && second.role !== "answer")
      return sightings.implies(first.name, second.name, hadChance);
    if (!sightings.comeTogether(first.name, second.name, hadChance)) return false;
    const runs = [...sightings.runsWith(first.name)].filter(hadChance);
    if (first.role === "split" && runs.some(({ afterSplit }) => afterSplit.has(second.name))) return false;
    return isOfOneRoute || !sightings.isCommon(runs, needsBoth ? this.#mixedScenarios.size : undefined);
  }

  #followsFinality(effect: Symptom, cause: Symptom): boolean {
    if (effect.finality === "block") return cause.finality === "depth";
    return (
      effect.finality === "effect" && cause.finality === "block" && this.#sightings.implies(effect.name, cause.name)
    );
  }
}

const rankOf = ({ role }: Symptom) => ROLES.indexOf(role);

/**
 * Sorts the most informative symptom first. A panic that ended its node comes before those that didn't. A difference in
 * the last final block comes before the answers that depend on that block.
 */
function byWorth(a: Symptom, b: Symptom): number {
  const leads = ({ finality, isFatal }: Symptom) => Number(finality === "block" || isFatal === true);
  return rankOf(a) - rankOf(b) || leads(b) - leads(a);
}
