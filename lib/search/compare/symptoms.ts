/**
 * Tells which symptoms belong to one bug, by the runs that showed them:
 *
 * 1. A crash is always a bug of its own.
 * 2. A delay or a logged error belongs to a failure, as long as no run shows it without one. A broken rule that most
 *    scenarios show would hide every other bug that way, so it explains only what comes in half of them.
 * 3. Any other two symptoms belong together as long as no run shows one without the other. That says nothing about
 *    symptoms that most scenarios show, unless both are about one route.
 * 4. A differing answer belongs to a broken rule about the same route, as long as no run shows it without that. A list
 *    with other items always belongs to the same list with another length.
 * 5. Another last final block belongs to a broken rule about that block's depth. The answers that change with that
 *    block belong to it, as long as no run shows them without it.
 * 6. A split of the builds belongs to an invalid transaction in the block at which the chains part. Rule 3 applies too,
 *    but not to a symptom that begins after the split.
 *
 * The most telling symptom names the bug.
 */

import { getOrMake } from "../../core/get-or-make.ts";
import { compatibility } from "../../expectations/compatibility.ts";
import { noContradiction } from "../../expectations/no-contradiction.ts";
import type { Side } from "../runs/entries.ts";
import { roleOf } from "../triage/identity.ts";
import { findingOf, isFault, nameOf, type Observation, observationsOf, wasJudged } from "../triage/observations.ts";
import type { Trial } from "../trial.ts";
import { routeIn } from "./answers.ts";
import { disagreementsOf } from "./rules/disagreement.ts";
import { causesSplit, isLaterThanSplit } from "./split.ts";

/** The kinds of evidence for a bug, from the most informative to the least. */
const ROLES = ["crash", "proof", "answer", "split", "symptom", "lead"] as const;

/** The routes that have rules of their own, by the start of the names of their violations. */
const JUDGED_ROUTES = [
  ["headers-differ", "GET /cryptarchia/headers"],
  ["final-blocks-differ", "GET /cryptarchia/blocks"],
  ["final-stream-", "GET /cryptarchia/lib-stream"],
  ["block-stream-", "GET /cryptarchia/events/blocks/stream"],
] as const;

function routeOf({ failure }: Observation): string | undefined {
  if (failure?.expectation === noContradiction.kind) return "GET /cryptarchia/info";
  return JUDGED_ROUTES.find(([start]) => failure?.finding.startsWith(start))?.[1];
}

/** What a symptom is about: the depth of a node's last final block, that block, or an answer that changes with it. */
type Finality = "depth" | "block" | "effect" | "nothing";

/** The lists that begin or end at the last final block. */
const FINAL_LISTS = ["headers", "blocks", "blocks_range"].map((name) => `GET /cryptarchia/${name}`);

function finalityOfAnswer(subject: string): Finality {
  if (subject === "GET /cryptarchia/info lib") return "block";
  const isList = FINAL_LISTS.some((list) => subject === list || subject === `${list} *`);
  return isList || /[ .]lib(_slot)?$/.test(subject) ? "effect" : "nothing";
}

function finalityOfRule({ failure }: Observation): Finality {
  return failure?.finding === "final-too-early" || failure?.finding === "final-too-late" ? "depth" : "nothing";
}

const isItemOf = (item: Symptom, list: Symptom) => [`${list.name} *`, `${list.name}.*`].includes(item.name);

interface Run {
  readonly scenario: string;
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
  readonly runs: Set<Run>;
}

function roleIn({ failure, lead }: Observation): Symptom["role"] {
  if (failure?.expectation === compatibility.kind) return "split";
  return lead && !failure ? "lead" : roleOf(failure);
}

export class Symptoms {
  /** In the order in which they were first seen. */
  readonly #all = new Map<string, Symptom>();
  readonly #scenarios = { all: new Set<string>(), mixed: new Set<string>() };

  add(scenario: string, side: Side, trial: Trial): void {
    if (side === "old" || !wasJudged(trial)) return;
    const run = { scenario, isMixed: side === "mixed", splitBy: new Set<string>(), afterSplit: new Set<string>() };
    this.#scenarios.all.add(scenario);
    if (run.isMixed) this.#scenarios.mixed.add(scenario);
    const note = (name: string, role: Symptom["role"], route: string | undefined, finality: Finality) =>
      getOrMake(this.#all, name, () => ({ name, role, route, finality, runs: new Set<Run>() })).runs.add(run);
    for (const one of [...observationsOf(trial).filter(isFault), ...trial.failures.map(findingOf)]) {
      const name = nameOf(one);
      note(name, roleIn(one), routeOf(one), finalityOfRule(one));
      if (causesSplit(trial, name)) run.splitBy.add(name);
      if (isLaterThanSplit(trial, name)) run.afterSplit.add(name);
    }
    for (const one of disagreementsOf(trial).filter(({ fails, isNoise }) => fails && !isNoise))
      note(nameOf(one), "answer", routeIn(one.subject), finalityOfAnswer(one.subject));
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
      const bug =
        this.#causeOf(symptom, bugs) ??
        [...bugs, ...joined].find((other) => followsFinality(symptom, other)) ??
        [...bugs, ...ofRoute].find((other) => this.#comeTogether(symptom, other));
      if (bug && symptom.role !== "crash") bugNames.set(symptom.name, bugNames.get(bug.name) ?? bug.name);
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
    const isCoincidence = (cause: Symptom) =>
      cause.role !== "crash" &&
      this.#isCommon([...cause.runs]) &&
      2 * scenariosOf(effect.runs) < scenariosOf(cause.runs);
    const explains = (cause: Symptom, run: Run) =>
      effect.role === "split" ? run.splitBy.has(cause.name) : cause.runs.has(run);
    const causes = bugs
      .filter((bug) => bug.role !== "answer" && rankOf(bug) < rankOf(effect))
      .filter((bug) => effect.role === "split" || !isCoincidence(bug));
    const runs = [...effect.runs];
    if (!runs.every((run) => causes.some((cause) => explains(cause, run)))) return undefined;
    const shared = (cause: Symptom) => runs.filter((run) => explains(cause, run)).length;
    return causes.toSorted((a, b) => shared(b) - shared(a))[0];
  }

  #comeTogether(first: Symptom, second: Symptom): boolean {
    if (isItemOf(first, second) || isItemOf(second, first)) return true;
    const needsBoth = [first, second].some(({ role }) => role === "answer" || role === "split");
    const runsOf = ({ runs }: Symptom) => [...runs].filter(({ isMixed }) => isMixed || !needsBoth);
    const runs = runsOf(first);
    const isOfOneRoute = first.route !== undefined && first.route === second.route;
    if (isOfOneRoute && first.role === "answer" && second.role !== "answer")
      return runs.every((run) => second.runs.has(run));
    if (runs.length === 0 || runs.length !== runsOf(second).length) return false;
    if (!runs.every((run) => second.runs.has(run))) return false;
    if (first.role === "split" && runs.some(({ afterSplit }) => afterSplit.has(second.name))) return false;
    return isOfOneRoute || !this.#isCommon(runs, needsBoth ? "mixed" : "all");
  }

  /** Returns true if these runs cover most scenarios. */
  #isCommon(runs: readonly Run[], among: "all" | "mixed" = "all"): boolean {
    return 2 * scenariosOf(runs) > this.#scenarios[among].size;
  }
}

const rankOf = ({ role }: Symptom) => ROLES.indexOf(role);

/**
 * Sorts the most informative symptom first. A difference in the last final block comes before the answers that depend
 * on that block.
 */
function byWorth(a: Symptom, b: Symptom): number {
  const isBlock = ({ finality }: Symptom) => Number(finality === "block");
  return rankOf(a) - rankOf(b) || isBlock(b) - isBlock(a);
}

function followsFinality(effect: Symptom, cause: Symptom): boolean {
  if (effect.finality === "block") return cause.finality === "depth";
  if (effect.finality !== "effect" || cause.finality !== "block") return false;
  return [...effect.runs].every((run) => cause.runs.has(run));
}

const scenariosOf = (runs: Iterable<Run>) => new Set(Array.from(runs, ({ scenario }) => scenario)).size;
