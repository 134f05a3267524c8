/**
 * Tells which symptoms belong to one bug, by the runs that showed them:
 *
 * 1. A crash is always a bug of its own.
 * 2. A delay or a logged error belongs to a failure, as long as no run shows it without one.
 * 3. Any other two symptoms belong together as long as no run shows one without the other. That says nothing about
 *    symptoms that most scenarios show, unless both are answers of one route.
 * 4. A differing answer belongs to a broken rule about the same route, as long as no run shows it without that.
 *
 * The most telling symptom names the bug.
 */

import { getOrMake } from "../../core/get-or-make.ts";
import type { Side } from "../runs/entries.ts";
import { roleOf } from "../triage/identity.ts";
import { findingOf, isFault, nameOf, type Observation, observationsOf, wasJudged } from "../triage/observations.ts";
import type { Trial } from "../trial.ts";
import { routeIn } from "./answers.ts";
import { disagreementsOf } from "./rules/disagreement.ts";

/** The kinds of evidence for a bug, from the most informative to the least. */
const ROLES = ["crash", "proof", "answer", "symptom", "lead"] as const;

/** The violations that say that a route's answer is wrong, with that route. */
const JUDGED_ROUTES = new Map([
  ["final-stream-wrong", "GET /cryptarchia/lib-stream"],
  ["block-stream-wrong", "GET /cryptarchia/events/blocks/stream"],
]);

interface Run {
  readonly scenario: string;
  /** Only a run with both builds can show that their answers differ. */
  readonly isMixed: boolean;
}

interface Symptom {
  readonly name: string;
  readonly role: (typeof ROLES)[number];
  readonly route: string | undefined;
  readonly runs: Set<Run>;
}

const roleIn = ({ failure, lead }: Observation): Symptom["role"] => (lead && !failure ? "lead" : roleOf(failure));

export class Symptoms {
  /** In the order in which they were first seen. */
  readonly #all = new Map<string, Symptom>();
  readonly #scenarios = { all: new Set<string>(), mixed: new Set<string>() };

  add(scenario: string, side: Side, trial: Trial): void {
    if (side === "old" || !wasJudged(trial)) return;
    const run = { scenario, isMixed: side === "mixed" };
    this.#scenarios.all.add(scenario);
    if (run.isMixed) this.#scenarios.mixed.add(scenario);
    const note = (name: string, role: Symptom["role"], route?: string) =>
      getOrMake(this.#all, name, () => ({ name, role, route, runs: new Set<Run>() })).runs.add(run);
    for (const one of [...observationsOf(trial).filter(isFault), ...trial.failures.map(findingOf)])
      note(nameOf(one), roleIn(one), JUDGED_ROUTES.get(one.failure?.finding ?? ""));
    for (const one of disagreementsOf(trial).filter(({ fails, isNoise }) => fails && !isNoise))
      note(nameOf(one), "answer", routeIn(one.subject));
  }

  /**
   * Maps each symptom that belongs to a more informative one to the name of that main symptom.
   * @param mayName the symptoms that may be a bug's main symptom
   * @param others further symptoms, which can only belong to a main symptom
   */
  grouped(mayName: readonly string[], others: readonly string[] = []): Map<string, string> {
    const isWanted = ({ name }: Symptom) => mayName.includes(name) || others.includes(name);
    const sorted = [...this.#all.values()].filter(isWanted).sort((a, b) => rankOf(a) - rankOf(b));
    const bugs: Symptom[] = [];
    const bugNames = new Map<string, string>();
    for (const symptom of sorted) {
      const bug = causeOf(symptom, bugs) ?? bugs.find((other) => this.#comeTogether(symptom, other));
      if (bug && symptom.role !== "crash") bugNames.set(symptom.name, bug.name);
      else if (mayName.includes(symptom.name)) bugs.push(symptom);
    }
    return bugNames;
  }

  #comeTogether(first: Symptom, second: Symptom): boolean {
    const needsBoth = first.role === "answer" || second.role === "answer";
    const runsOf = ({ runs }: Symptom) => [...runs].filter(({ isMixed }) => isMixed || !needsBoth);
    const runs = runsOf(first);
    const isOfOneRoute = first.route !== undefined && first.route === second.route;
    if (isOfOneRoute && first.role === "answer" && second.role !== "answer")
      return runs.every((run) => second.runs.has(run));
    if (runs.length === 0 || runs.length !== runsOf(second).length) return false;
    if (!runs.every((run) => second.runs.has(run))) return false;
    if (isOfOneRoute) return true;
    const scenarios = new Set(runs.map(({ scenario }) => scenario));
    return 2 * scenarios.size <= this.#scenarios[needsBoth ? "mixed" : "all"].size;
  }
}

const rankOf = ({ role }: Symptom) => ROLES.indexOf(role);

/** Returns the failure that has come most often with a delay or a logged error, if each of its runs had a failure. */
function causeOf(effect: Symptom, bugs: readonly Symptom[]): Symptom | undefined {
  if (effect.role !== "symptom" && effect.role !== "lead") return undefined;
  const causes = bugs.filter((bug) => bug.role !== "answer" && rankOf(bug) < rankOf(effect));
  const runs = [...effect.runs];
  if (!runs.every((run) => causes.some((cause) => cause.runs.has(run)))) return undefined;
  const shared = (cause: Symptom) => runs.filter((run) => cause.runs.has(run)).length;
  return causes.toSorted((a, b) => shared(b) - shared(a))[0];
}
