import type { Hide } from "../core/secrets.ts";
import type { Verdict } from "../model/verdict.ts";
import type { Fields, Unfinished } from "../report/command-result.ts";
import { labelled } from "../report/command-result.ts";
import type { Baseline } from "./baseline.ts";
import type { OwedRun } from "./last-call.ts";
import type { PreparedRun } from "./prepared-run.ts";

/** A plan, and those of its rounds that haven't begun. */
interface Waiting {
  readonly run: PreparedRun;
  readonly isRepeated: boolean;
  next: number;
  last: number;
}

/** Hands out the runs of one command round by round, and knows which of them haven't passed yet. */
export class Schedule {
  readonly #hide: Hide;
  /** Infinite for `--until-failure` without `--repeat`. */
  readonly planned: number;
  readonly #waiting: readonly Waiting[];
  /**
   * The runs that have begun and haven't passed, in the order in which they began. The value is null until a run has a
   * verdict.
   */
  readonly #begun = new Map<PreparedRun, Verdict | null>();
  #round = 0;

  /** @param times the number of rounds for plans that don't bring their own */
  constructor(prepared: readonly PreparedRun[], times: number, hide: Hide) {
    this.#hide = hide;
    this.#waiting = prepared.map((run) => {
      const [next, last] = run.rounds ?? [1, times];
      return { run, next, last, isRepeated: run.rounds !== undefined || times > 1 };
    });
    this.planned = this.#waiting.reduce((sum, { next, last }) => sum + last - next + 1, 0);
  }

  /** Begins the next run. Returns undefined if none is left. */
  take(): PreparedRun | undefined {
    const first = this.#first();
    if (!first) return undefined;
    this.#round = first.next++;
    const run = first.isRepeated ? inRound(first.run, this.#round, this.#hide) : first.run;
    this.#begun.set(run, null);
    return run;
  }

  /** Returns the plan whose run begins next. */
  peek(): PreparedRun | undefined {
    return this.#first()?.run;
  }

  #first(): Waiting | undefined {
    let first: Waiting | undefined;
    for (const one of this.#waiting) if (one.next <= one.last && (!first || one.next < first.next)) first = one;
    return first;
  }

  end(run: PreparedRun, verdict: Verdict): void {
    if (verdict === "passed") this.#begun.delete(run);
    else this.#begun.set(run, verdict);
  }

  /** Drops the rounds after the present one, because `--until-failure` has found what it looked for. */
  dropLaterRounds(): void {
    for (const one of this.#waiting) one.last = Math.min(one.last, this.#round);
  }

  /** Returns the runs that have no verdict yet, whether they have begun or not. */
  unfinished(): readonly Unfinished[] {
    const running = [...this.#begun].filter(([, verdict]) => verdict === null);
    return [
      ...running.map(([run]) => ({ title: titleOf(run, this.#hide), runs: 1 })),
      ...this.#notBegun().map(({ run, isRepeated, next, last }) => ({
        title: titleOf(run, this.#hide, isRepeated ? [["repeat", next === last ? `${next}` : `${next}-${last}`]] : []),
        runs: last - next + 1,
      })),
    ];
  }

  /** Returns the runs that `--last-failed` must repeat if the command ends now. */
  owed(baseline?: Pick<Baseline, "flagsFor">): readonly OwedRun[] {
    const owedRun = ({ again, fields = [], title, resolved, origin }: PreparedRun) => {
      const compared = baseline?.flagsFor(resolved.plan.name, origin?.title);
      return { again, fields, title, ...(origin && { origin }), ...(compared && { compared }) };
    };
    return [
      ...[...this.#begun.keys()].map(owedRun),
      ...this.#notBegun().map(({ run, isRepeated, next, last }) => ({
        ...owedRun(run),
        ...(isRepeated && { rounds: [next, last] as const }),
      })),
    ];
  }

  /** Returns the plans with a run that hasn't passed. */
  notPassed(): readonly PreparedRun[] {
    return [...this.#begun.keys(), ...this.#notBegun().map(({ run }) => run)];
  }

  #notBegun(): readonly Waiting[] {
    // Without a limit on rounds, only the rest of the current round counts as pending, or the next round if this one is
    // complete.
    const isComplete = this.#begun.size === 0 && this.#waiting.every(({ next }) => next > this.#round);
    const horizon = this.#round + Number(isComplete);
    return this.#waiting
      .map((one) => (Number.isFinite(one.last) ? one : { ...one, last: horizon }))
      .filter(({ next, last }) => next <= last);
  }
}

/** Returns a name for a run that is the same in every command, so that build servers can keep its history. */
export function titleOf({ resolved, fields = [], title }: PreparedRun, hide: Hide, more: Fields = []): string {
  return hide(title ?? labelled(resolved.marks?.title ?? resolved.plan.name, [...fields, ...more]));
}

/** Returns one repeat of a plan. It has its own seed, which `--seed` accepts. */
function inRound(run: PreparedRun, round: number, hide: Hide): PreparedRun {
  const seed = `${run.resolved.plan.seed}-${round}`;
  const others = (run.fields ?? []).filter(([name]) => name !== "seed");
  const title = titleOf(run, hide, [["repeat", `${round}`]]);
  return { ...run, ...run.withSeed?.(seed), fields: [...others, ["seed", seed]], title, isRound: true };
}
