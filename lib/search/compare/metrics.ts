/** Compares the metrics that vary from run to run. Each pair of runs has the same scenario and seed. */

import { meanOf, squaresOf, studentTail } from "../../core/statistics/student.ts";
import { NOISE_CHANCE } from "../../report/comparison.ts";
import type { Scenario, Table } from "../runs/table.ts";
import { wasJudged } from "../triage/observations.ts";
import { hasEndedEarly, type Trial } from "../trial.ts";

/**
 * The compared metrics. `least` is added to both values, so that a rise from zero to very little gives a small ratio.
 */
const METRICS = {
  "CPU per block": { unit: " ms", least: 1 },
  memory: { unit: " MiB", least: 1 },
  "disk per block": { unit: " KiB", least: 1 },
  "blocks per 100 slots": { unit: "", least: 1 },
  "inclusion time": { unit: " ms", least: 100 },
  repairs: { unit: "", least: 1 },
} as const;
export type MetricName = keyof typeof METRICS;

/** The metrics of a run on the old build, and of one on the new build. */
export interface Pair {
  readonly old: Readonly<Record<string, number>>;
  readonly new: Readonly<Record<string, number>>;
}

/** Returns the metrics of a run, if it was judged to its end. */
function metricsOf(trial: Trial | undefined): Pair["old"] | undefined {
  return trial && wasJudged(trial) && !hasEndedEarly(trial) ? trial.run?.observed?.figures : undefined;
}

/**
 * Pairs each run of a scenario on the old build with one on the new build.
 * @param first the trial that began the scenario, which the table lists apart from its repeats
 */
export function pairsOf({ scenario, first }: { scenario: Scenario; first?: Trial }, table: Table): Pair[] {
  const runs = [...(first ? [first] : []), ...table.resultsOf(scenario, "new")];
  return table.resultsOf(scenario, "old").flatMap((other, i) => {
    const [old, mine] = [metricsOf(other), metricsOf(runs[i])];
    return old && mine && other.run?.clock === runs[i]?.run?.clock ? { old, new: mine } : [];
  });
}

export const MIN_PAIRS = 4;
/** A few runs can agree closely by luck, so the test assumes at least this deviation between pairs. */
const MIN_NOISE = 0.05;
/** Changes below this factor are ignored, because two builds of the same source can differ that much. */
const MIN_FACTOR = 1.2;
/** A change with a p-value below this is listed as unconfirmed, until more pairs decide it. */
const SUSPECT_CHANCE = 0.05;

export interface MetricChange {
  readonly name: string;
  readonly pairs: number;
  /** The metric's average on the old and on the new build, each with its unit. */
  readonly before: string;
  readonly after: string;
  /** The mean change within a pair, and its standard deviation between pairs. 0.1 is a tenth more. */
  readonly change: number;
  readonly noise: number;
  readonly outcome: "differs" | "unconfirmed" | "within noise" | "too few runs";
}

/** Applies a two-sided t-test to the log ratios. The false-alarm probability is divided among the metrics. */
export function compareMetrics(all: readonly Pair[]): MetricChange[] {
  const metrics = Object.entries(METRICS);
  return metrics.flatMap(([name, { unit, least }]) => {
    const pairs = all.flatMap(({ old: { [name]: a }, new: { [name]: b } }) =>
      a === undefined || b === undefined ? [] : { a, b },
    );
    if (pairs.length === 0) return [];
    const logs = pairs.map(({ a, b }) => Math.log((b + least) / (a + least)));
    const shift = Math.abs(meanOf(logs));
    const deviation = Math.max(MIN_NOISE, Math.sqrt(squaresOf(logs) / (logs.length - 1)));
    const chance = 2 * studentTail((shift * Math.sqrt(logs.length)) / deviation, logs.length - 1);
    const isSuspect = chance < SUSPECT_CHANCE && shift >= Math.log(MIN_FACTOR);
    const isEnough = pairs.length >= MIN_PAIRS;
    const ifSuspect = isEnough && metrics.length * chance < NOISE_CHANCE ? "differs" : "unconfirmed";
    const mean = (side: "a" | "b") => Number(meanOf(pairs.map((pair) => pair[side])).toPrecision(3)) + unit;
    return {
      name,
      pairs: pairs.length,
      before: mean("a"),
      after: mean("b"),
      change: Math.expm1(meanOf(logs)),
      noise: Math.expm1(deviation),
      outcome: isSuspect ? ifSuspect : isEnough ? "within noise" : "too few runs",
    };
  });
}
