/** Tests whether two builds can share a network and a database. Each incompatibility is reported only once. */

import { compatibility } from "../../expectations/compatibility.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { failedToStart } from "../triage/start-failure.ts";
import type { Experiment, Side } from "./hypothesis.ts";
import { hasManyCauses, type Observation, type RunSummary, Shown } from "./observations.ts";
import type { Scenarios } from "./scenarios.ts";

export const WAYS = ["mixed network", "upgrade", "rollback", "mixed network across epochs"] as const;
export type Way = (typeof WAYS)[number];

interface Run {
  readonly experiment: Experiment;
  readonly side: Side;
}

export type Standing =
  | { readonly is: "working" }
  | { readonly is: "broken"; readonly evidence: string; readonly folder: string | null }
  /** Not decided yet. `next` is the run that can decide it; null if there is none. */
  | { readonly is: "open"; readonly why: string; readonly next: Run | null }
  /** Not tested, because the plan or another incompatibility rules it out. */
  | { readonly is: "needless" };

/** An incompatibility must show in this many runs, because a single run can fail for another reason. */
const BREAKING_RUNS = 2;
const MOST_RUNS = 4;
const MOST_CONTROLS = 2;

/** Returns the evidence that a run's builds are incompatible, if any. Each build is known to start on its own. */
export function breakIn({ trial }: RunSummary): string | undefined {
  const { failures, run, why } = trial;
  const failure =
    failures.find(({ expectation }) => expectation === compatibility.kind) ??
    failures.find(({ expectation: kind }) => isExpectationThat("forbidsForks")({ kind }));
  if (failure) return failure.summary;
  return failedToStart(trial) || /^NR-(RUN|NODE|PLAN)-/.test(run?.observed?.error ?? "") ? why : undefined;
}

/** Returns true if the old build alone has failed in a way that can explain the failure of the mixed run. */
function failsAlike(control: RunSummary, broken: RunSummary): boolean {
  const isCause = ({ failure }: Observation) => control.hasEndedEarly || failure?.trace?.role === "crash";
  return !!breakIn(control) || control.observations.some((one) => one.failure && isCause(one) && broken.shown.has(one));
}

/** Judges a repeated failure of a mixed scenario. It is an incompatibility only if the old build alone gets through. */
function afterControls(experiment: Experiment, broken: RunSummary, evidence: string): Standing {
  const controls = experiment.summaries.old;
  if (controls.some((control) => failsAlike(control, broken)))
    return { is: "open", why: "the old build alone fails in this scenario too", next: null };
  if (controls.some((control) => control.wasJudged && !control.hasEndedEarly))
    return { is: "broken", evidence, folder: broken.trial.run?.folder ?? null };
  return { is: "open", why: evidence, next: controls.length < MOST_CONTROLS ? { experiment, side: "old" } : null };
}

export class Together {
  readonly #experiments: Readonly<Record<Way, Experiment | null>>;
  readonly #old: Shown;
  /** Set if the builds' configuration files already show that they can't share a chain. */
  #refusal: string | undefined;

  /** @param old all that the old build has shown; it grows during the comparison */
  constructor(scenarios: Pick<Scenarios, "mixed" | "acrossEpochs" | "upgradeOfAll">, old = new Shown()) {
    this.#old = old;
    this.#experiments = {
      "mixed network": scenarios.mixed(),
      upgrade: scenarios.upgradeOfAll(false),
      rollback: scenarios.upgradeOfAll(true),
      "mixed network across epochs": scenarios.acrossEpochs(),
    };
  }

  wayOf(experiment: Experiment): Way | undefined {
    return WAYS.find((way) => this.#experiments[way] === experiment);
  }

  /**
   * Returns true if this run's failure is already reported as an incompatibility, which takes more than one such run.
   */
  speaksFor(experiment: Experiment, summary: RunSummary): boolean {
    const way = this.wayOf(experiment);
    if (!way || !breakIn(summary)) return false;
    const { is } = this.standingOf(way);
    return is === "needless" || (is !== "working" && this.#breaksOf(experiment).length >= BREAKING_RUNS);
  }

  /** True once the builds are known to stay on one chain, so that trials can mix them. */
  get canMix(): boolean {
    const later = this.standingOf("mixed network across epochs").is;
    return this.standingOf("mixed network").is === "working" && (later === "working" || later === "needless");
  }

  refuse(why: string): void {
    this.#refusal ??= why;
  }

  standingOf(way: Way): Standing {
    if (this.#refusal !== undefined)
      return way === "mixed network" ? { is: "broken", evidence: this.#refusal, folder: null } : { is: "needless" };
    const own = this.#ownStanding(way);
    if (way === "mixed network") return own;
    if (way === "mixed network across epochs")
      return this.#experiments[way] && this.#ownStanding("mixed network").is !== "broken" ? own : { is: "needless" };
    // A rollback includes an upgrade, so the upgrade needs its own run only after a rollback has failed.
    const [upgrade, rollback] = [this.#ownStanding("upgrade"), this.#ownStanding("rollback")];
    const isSuspect = this.#experiments.rollback?.summaries.mixed.some(breakIn) ?? true;
    if (rollback.is === "working") return rollback;
    if (way === "upgrade") return isSuspect ? upgrade : rollback;
    if (upgrade.is === "broken") return { is: "needless" };
    return isSuspect && upgrade.is === "open" ? upgrade : own;
  }

  /** Returns the mixed runs that show an incompatibility. A run with a crash of the old build proves none. */
  #breaksOf({ summaries }: Experiment): RunSummary[] {
    const isOld = (one: Observation) =>
      one.failure?.trace?.role === "crash" && !hasManyCauses(one) && this.#old.has(one);
    return summaries.mixed.filter((summary) => breakIn(summary) && !summary.observations.some(isOld));
  }

  #ownStanding(way: Way): Standing {
    const experiment = this.#experiments[way];
    if (!experiment) return { is: "open", why: "the plan for this test is invalid for these nodes", next: null };
    const summaries = experiment.summaries.mixed;
    const works = (summary: RunSummary) =>
      summary.trial.run?.coverage.sometimes[compatibility.kind] === true && !breakIn(summary);
    if (summaries.some(works)) return { is: "working" };
    const [first, ...more] = this.#breaksOf(experiment);
    const evidence = first && breakIn(first);
    if (evidence && more.length + 1 >= BREAKING_RUNS) return afterControls(experiment, first, evidence);
    const last = summaries.at(-1)?.trial.why ?? "the budget ended before it was tried";
    return {
      is: "open",
      why: evidence ?? last,
      next: summaries.length < MOST_RUNS ? { experiment, side: "mixed" } : null,
    };
  }
}
