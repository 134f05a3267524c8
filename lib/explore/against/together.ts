/** Finds out whether two builds can share a network and a database. A break needs to be found only once. */

import { compatibility } from "../../expectations/compatibility.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { failedToStart } from "../../search/start-failure.ts";
import type { Experiment } from "./question.ts";
import type { Scenarios } from "./scenarios.ts";
import type { Look } from "./signs.ts";

export const WAYS = ["mixed network", "upgrade", "rollback"] as const;
export type Way = (typeof WAYS)[number];

export type Standing =
  | { readonly is: "working" }
  | { readonly is: "broken"; readonly evidence: string; readonly folder: string | null }
  /** `next` is the scenario that can tell; null if none can. */
  | { readonly is: "open"; readonly why: string; readonly next: Experiment | null }
  /** Another break, or the plan, rules it out. */
  | { readonly is: "needless" };

/** One run can fail for another reason. */
const BREAKING_RUNS = 2;
const MOST_RUNS = 4;

/** Returns the evidence that a run's builds don't work together. Each is known to start alone. */
export function breakIn({ trial }: Look): string | undefined {
  const { failures, run, why } = trial;
  const failure =
    failures.find(({ expectation }) => expectation === compatibility.kind) ??
    failures.find(({ expectation: kind }) => isExpectationThat("forbidsForks")({ kind }));
  if (failure) return failure.summary;
  return failedToStart(trial) || /^NR-(RUN|NODE|PLAN)-/.test(run?.observed?.error ?? "") ? why : undefined;
}

export class Together {
  readonly #experiments: Readonly<Record<Way, Experiment | null>>;
  /** Set if the files of the builds already show that they can't share a chain. */
  #refusal: string | undefined;

  constructor(scenarios: Pick<Scenarios, "mixed" | "upgradeOfAll">) {
    this.#experiments = {
      "mixed network": scenarios.mixed(),
      upgrade: scenarios.upgradeOfAll(false),
      rollback: scenarios.upgradeOfAll(true),
    };
  }

  has(experiment: Experiment): boolean {
    return Object.values(this.#experiments).includes(experiment);
  }

  refuse(why: string): void {
    this.#refusal ??= why;
  }

  standingOf(way: Way): Standing {
    if (this.#refusal !== undefined)
      return way === "mixed network" ? { is: "broken", evidence: this.#refusal, folder: null } : { is: "needless" };
    const own = this.#ownStanding(way);
    if (way === "mixed network") return own;
    // A rollback begins with an upgrade, so that needs a run of its own only after a rollback has broken.
    const [upgrade, rollback] = [this.#ownStanding("upgrade"), this.#ownStanding("rollback")];
    const isSuspect = this.#experiments.rollback?.looks.mixed.some(breakIn) ?? true;
    if (rollback.is === "working") return rollback;
    if (way === "upgrade") return isSuspect ? upgrade : rollback;
    if (upgrade.is === "broken") return { is: "needless" };
    return isSuspect && upgrade.is === "open" ? upgrade : own;
  }

  #ownStanding(way: Way): Standing {
    const experiment = this.#experiments[way];
    if (!experiment) return { is: "open", why: "the checks refuse such a plan for these nodes", next: null };
    const looks = experiment.looks.mixed;
    const works = (look: Look) => look.trial.run?.coverage.sometimes[compatibility.kind] === true && !breakIn(look);
    if (looks.some(works)) return { is: "working" };
    const [first, ...more] = looks.filter(breakIn);
    const evidence = first && breakIn(first);
    if (evidence && more.length + 1 >= BREAKING_RUNS)
      return { is: "broken", evidence, folder: first.trial.run?.folder ?? null };
    const last = looks.at(-1)?.trial.why ?? "the budget ended before it was tried";
    return { is: "open", why: evidence ?? last, next: looks.length < MOST_RUNS ? experiment : null };
  }
}
