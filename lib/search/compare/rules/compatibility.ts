/**
 * Rules on whether two builds can share a network and a database. Each way of working together is one question:
 *
 * 1. It works once a run has tested it without a break.
 * 2. It is broken if two runs break, and the old build alone passes the same scenario.
 * 3. Only the simplest broken way is reported. A rollback includes an upgrade, so the upgrade gets runs of its own only
 *    once a rollback has failed. The upgrade with Blend runs only once the plain upgrade works.
 */

import { compatibility } from "../../../expectations/compatibility.ts";
import { faultRecovery } from "../../../expectations/fault-recovery.ts";
import { leadership } from "../../../expectations/leadership.ts";
import { wholeWords } from "../../../model/evidence/text.ts";
import { isExpectationThat } from "../../../model/traits.ts";
import type { Side } from "../../runs/entries.ts";
import type { Scenario, Table } from "../../runs/table.ts";
import { roleOf } from "../../triage/identity.ts";
import { hasManyCauses, type Observation, observationsOf, shownIn, wasJudged } from "../../triage/observations.ts";
import { failedToStart } from "../../triage/start-failure.ts";
import { hasEndedEarly, type Trial } from "../../trial.ts";
import { WAYS, type Way } from "../entry.ts";
import type { Description, Question, Ruling } from "../question.ts";
import type { Scenarios } from "../scenarios.ts";
import { isMixing, MIXING, refusalIn } from "../split.ts";
import { BROKEN_WAYS, REASON_CHARACTERS } from "../titles.ts";

export type WayScenarios = Pick<Scenarios, "mixed" | "acrossEpochs" | "upgradeOfAll" | "upgradeWithBlend"> & {
  readonly hasOneNode?: boolean;
};

type WayResult =
  | { readonly is: "working" }
  | { readonly is: "broken"; readonly evidence: string; readonly first?: Trial }
  /** Not decided. `next` is the side whose run can decide it; null if there is none. */
  | { readonly is: "open"; readonly why: string; readonly next: Side | null }
  /** Not tested, because the plan or another incompatibility rules it out. */
  | { readonly is: "needless" };

/** An incompatibility must show in this many runs, because a single run can fail for another reason. */
const BREAKING_RUNS = 2;
const MAX_RUNS = 4;
const MAX_CONTROLS = 2;
const NEEDLESS = { is: "needless" } as const;

/** An upgraded node may keep its process and its chain, but never make another block. These checks notice that. */
const OF_RECOVERY = [faultRecovery.kind, leadership.kind];

/** Returns the evidence that a run's builds are incompatible, if any. Each build is known to start on its own. */
function breakIn(trial: Trial): string | undefined {
  const { failures, run, why } = trial;
  const failure =
    failures.find(({ expectation }) => expectation === compatibility.kind) ??
    failures.find(({ expectation: kind }) => isExpectationThat("forbidsForks")({ kind })) ??
    failures.find(({ expectation }) => run?.coverage.faults.length !== 0 && OF_RECOVERY.includes(expectation));
  if (failure) return failure.summary;
  return failedToStart(trial) || /^NR-(RUN|NODE|PLAN)-/.test(run?.observed?.error ?? "") ? why : undefined;
}

/** Returns true if the old build alone has failed in a way that can explain the failure of the mixed run. */
function failsAlike(control: Trial, broken: Trial): boolean {
  const isCause = (one: Observation) => one.failure && hasEndedEarly(control) && shownIn(broken).has(one);
  return breakIn(control) !== undefined || observationsOf(control).some(isCause);
}

export class Compatibility {
  readonly questions: readonly Question[];
  readonly #scenarios: Readonly<Record<Way, Scenario | null>>;
  readonly #table: Pick<Table, "resultsOf">;
  readonly #isOld: (observation: Observation) => boolean;
  readonly #isFirstShard: boolean;
  readonly #hasOneNode: boolean;
  /** Set if the builds' configuration files already show that they can't share a chain. */
  #refusal: string | undefined;

  /**
   * @param isOld returns true if the old build has shown the observation in any scenario
   * @param isFirstShard if false, this shard tests only whether the builds can share a chain, and reports only a
   *   failure
   */
  constructor(
    scenarios: WayScenarios,
    table: Pick<Table, "resultsOf">,
    isOld: (observation: Observation) => boolean,
    isFirstShard: boolean,
  ) {
    this.#isFirstShard = isFirstShard;
    this.#hasOneNode = scenarios.hasOneNode ?? false;
    this.questions = WAYS.map((way) => ({
      name: way,
      mayFail: true,
      rule: () => this.#rule(way),
      describe: () => this.#describe(way),
    }));
    this.#table = table;
    this.#isOld = isOld;
    this.#scenarios = {
      "mixed network": scenarios.mixed(),
      upgrade: scenarios.upgradeOfAll(false),
      rollback: scenarios.upgradeOfAll(true),
      "mixed network across epochs": scenarios.acrossEpochs(),
      "upgrade with Blend": scenarios.upgradeWithBlend(),
    };
  }

  /** The tests of whether both builds stay on one chain in a mixed network. */
  get mixing(): Question[] {
    return this.questions.filter(({ name }) => isMixing(name));
  }

  /** The compatibility tests that have passed. Only the first shard reports them. */
  get working(): Way[] {
    return WAYS.filter((way) => this.#isFirstShard && this.resultOf(way).is === "working");
  }

  #rule(way: Way): Ruling {
    const { is } = this.resultOf(way);
    if (is === "broken") return { state: "new" };
    const state = is === "open" && (this.#isFirstShard || this.#hasSplit(way)) ? "undecided" : null;
    const [scenario, own] = [this.#scenarios[way], this.#own(way)];
    if (!scenario || own.is !== "open" || !own.next || !this.#needsRuns(way)) return { state };
    const runs = this.#table.resultsOf(scenario, own.next).length + 1;
    const wanted = [{ scenario, side: own.next, runs }];
    return { state, next: { purpose: "confirm", wanted, seconds: 0, proofRuns: BREAKING_RUNS + 1 } };
  }

  #needsRuns(way: Way): boolean {
    if (this.#refusal !== undefined) return false;
    if (MIXING.includes(way)) return this.#own("mixed network").is !== "broken";
    if (!this.#isFirstShard) return false;
    if (way === "upgrade with Blend") return this.resultOf("upgrade").is === "working";
    if (way === "upgrade") return this.#suspectsUpgrade;
    return !this.#suspectsUpgrade || this.#own("upgrade").is === "working";
  }

  #describe(way: Way): Description {
    const result = this.resultOf(way);
    if (result.is === "open") return { what: wholeWords(result.why, REASON_CHARACTERS) };
    if (result.is !== "broken") return {};
    const [scenario, { first, evidence }] = [this.#scenarios[way], result];
    const best = scenario && first ? ({ scenario, first, seconds: 0, side: "mixed" } as const) : undefined;
    // Take the longest logged reason, because a node that fails before its logging is set up prints only a short
    // message.
    const reasons = scenario ? this.#breaksOf(scenario).flatMap(({ run }) => run?.observed?.said ?? []) : [];
    const [said] = reasons.sort((a, b) => b.length - a.length);
    const quote = said ? { said } : best && refusalIn(best.first, this.#table.resultsOf(best.scenario, "old"));
    return { title: BROKEN_WAYS[way], what: "it doesn't work", evidence, ...quote, best };
  }

  wayOf({ id }: Pick<Scenario, "id">): Way | undefined {
    return WAYS.find((way) => this.#scenarios[way]?.id === id);
  }

  /** Returns true if this run's failure is already reported as an incompatibility, which takes several such runs. */
  speaksFor(scenario: Scenario, trial: Trial): boolean {
    const way = this.wayOf(scenario);
    if (!way || !breakIn(trial)) return false;
    const { is } = this.resultOf(way);
    return is === "needless" || (is !== "working" && this.#breaksOf(scenario).length >= BREAKING_RUNS);
  }

  /** False if the builds are known to fork into separate chains, or if no valid plan can include both builds. */
  get canMix(): boolean {
    return this.#scenarios["mixed network"] !== null && MIXING.every((way) => this.resultOf(way).is !== "broken");
  }

  #hasSplit(way: Way): boolean {
    const scenario = MIXING.includes(way) ? this.#scenarios[way] : null;
    return !!scenario && this.#table.resultsOf(scenario, "mixed").some((trial) => this.speaksFor(scenario, trial));
  }

  refuse(why: string): void {
    this.#refusal ??= why;
  }

  resultOf(way: Way): WayResult {
    if (this.#refusal !== undefined)
      return way === "mixed network" ? { is: "broken", evidence: this.#refusal } : NEEDLESS;
    const own = this.#own(way);
    if (way === "mixed network") return own;
    if (way === "mixed network across epochs") {
      const plain = this.#own("mixed network");
      if (!this.#scenarios[way] || plain.is === "broken") return NEEDLESS;
      // The tests with and without epoch changes run in parallel. Wait for the one without, so that a fork that needs
      // no epoch change is reported under that test's name.
      return own.is === "broken" && plain.is === "open" && plain.next ? plain : own;
    }
    if (way === "upgrade with Blend") return this.#scenarios[way] && this.#needsRuns(way) ? own : NEEDLESS;
    const [upgrade, rollback] = [this.#own("upgrade"), this.#own("rollback")];
    if (rollback.is === "working") return rollback;
    if (way === "upgrade") return this.#suspectsUpgrade ? upgrade : rollback;
    if (upgrade.is === "broken") return NEEDLESS;
    return this.#suspectsUpgrade && upgrade.is === "open" ? upgrade : own;
  }

  get #suspectsUpgrade(): boolean {
    const { rollback } = this.#scenarios;
    return !rollback || this.#table.resultsOf(rollback, "mixed").some(breakIn);
  }

  /** Returns the mixed runs that show an incompatibility. A run with a crash of the old build proves none. */
  #breaksOf(scenario: Scenario): Trial[] {
    const isOld = (one: Observation) => roleOf(one.failure) === "crash" && !hasManyCauses(one) && this.#isOld(one);
    return this.#table.resultsOf(scenario, "mixed").filter((one) => breakIn(one) && !observationsOf(one).some(isOld));
  }

  /** Judges one way of mixing builds. A repeated failure is an incompatibility only if the old build alone works. */
  #own(way: Way): WayResult {
    const scenario = this.#scenarios[way];
    if (this.#hasOneNode && MIXING.includes(way))
      return { is: "open", why: "it needs two validators, one for each build; add one to the scenario", next: null };
    if (!scenario) return { is: "open", why: "the plan for this test is invalid for these nodes", next: null };
    const [runs, controls] = [this.#table.resultsOf(scenario, "mixed"), this.#table.resultsOf(scenario, "old")];
    if (runs.some((one) => one.run?.coverage.sometimes[compatibility.kind] && !breakIn(one))) return { is: "working" };
    const breaks = this.#breaksOf(scenario);
    const [first] = breaks;
    const evidence = first && breakIn(first);
    if (!evidence || breaks.length < BREAKING_RUNS) {
      const why = evidence ?? runs.at(-1)?.why ?? "the search ended before it was tried; try a larger --budget";
      return { is: "open", why, next: runs.length < MAX_RUNS ? "mixed" : null };
    }
    if (controls.some((control) => failsAlike(control, first)))
      return { is: "open", why: "the old build alone fails in this scenario too", next: null };
    if (controls.some((control) => wasJudged(control) && !hasEndedEarly(control)))
      return { is: "broken", evidence, first };
    return { is: "open", why: evidence, next: controls.length < MAX_CONTROLS ? "old" : null };
  }
}
