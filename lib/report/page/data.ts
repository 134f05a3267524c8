import type { History } from "../../expectations/diagnosis/history.ts";
import type { StepLife } from "../../model/evidence/folds/steps.ts";
import type { Absence } from "../../model/evidence/folds/timeline.ts";
import type { Span } from "../../model/evidence/span.ts";
import type { Standing } from "../../model/standing.ts";
import type { Verdict } from "../../model/verdict.ts";
import type { TxRow } from "./tx-rows.ts";

/** Everything that the HTML report shows. Times are in ms on the run's clock. */
export interface PageData {
  /** One run, or two side by side. */
  readonly runs: readonly RunData[];
  /** The fields in which two plans differ, with both values. */
  readonly differences: readonly (readonly string[])[];
  /** The metrics that both runs have. */
  readonly changes: readonly Change[];
  /** Set while the page should listen to its server for updates. */
  readonly isLive?: boolean;
}

export type Pairs = readonly (readonly [name: string, value: string])[];

export interface RunData {
  readonly name: string;
  readonly verdict: Verdict | "running" | "cut off";
  /** The reason for the verdict, in one sentence. */
  readonly why: string;
  /** The description of the test. */
  readonly description: readonly { readonly name: string; readonly text: string; readonly detail: string }[];
  readonly keyMetrics: readonly ShownMetric[];
  /** Set while a live page follows the run. */
  readonly progress?: Progress;
  readonly failure: ShownFailure | null;
  readonly focus: Focus;
  readonly limits: readonly Limit[];
  readonly facts: Pairs;
  readonly reasons: readonly { readonly title: string; readonly culprits: readonly string[] }[];
  /** The worst outcome comes first. */
  readonly expectations: readonly ShownExpectation[];
  readonly steps: readonly ShownStep[];
  /**
   * A timeline row for each node. Nodes blamed for a failure come first, then those that were down or behind for
   * longest.
   */
  readonly lanes: readonly Lane[];
  readonly stages: readonly { readonly stage: string; readonly outcome: string; readonly ms: number }[];
  readonly plan: string;
  readonly history: Omit<History, "transactions" | "metrics">;
  /** For a very large run, this holds only the slowest transactions. */
  readonly transactions: readonly TxRow[];
  readonly omittedTransactions: number;
  readonly series: Series;
  readonly metrics: readonly MetricChart[];
  readonly logs: readonly (readonly [t: number, node: string, text: string])[];
  /** Nodes whose oldest lines are missing from `logs`. */
  readonly shortenedLogs: readonly string[];
}

/** A metric in words, with its unit. */
export interface ShownMetric {
  readonly name: string;
  readonly text: string;
  /** `used` is the fraction of the allowance that the metric uses up, at most 1. */
  readonly limit?: { readonly text: string; readonly used: number; readonly isBroken: boolean };
}

export interface ShownExpectation {
  readonly name: string;
  readonly outcome: Standing;
  readonly summary: string;
  readonly findings: readonly string[];
  /** Its known bugs and warnings. */
  readonly remarks: readonly string[];
  /** The metrics that have a limit. */
  readonly margins: readonly ShownMetric[];
  readonly figures: Pairs;
  readonly limits: Pairs;
}

/** The details of the failure that decided the verdict. */
export interface ShownFailure {
  readonly title: string;
  /** The harm that each cause did, the worst first. */
  readonly counts: readonly (readonly [cause: string, count: number])[];
  readonly facts: Pairs;
  /** Lines to show as they are: a diff, or the end of a log. */
  readonly quoted: readonly string[];
  readonly source: { readonly file: string; readonly line: number; readonly code: string } | null;
  readonly lines: readonly string[];
}

export interface ShownStep extends StepLife {
  /** The nesting depth of the step: the number of steps that enclose it. */
  readonly depth: number;
  /** The line of the scenario that `source` names; null if the run folder doesn't have it. */
  readonly code: string | null;
}

export interface Progress {
  readonly text: string;
  /** An estimate from the plan. Null while the nodes start, and while steps run. */
  readonly time: { readonly leftMs: number; readonly wholeMs: number } | null;
}

/** A metric of two runs. */
export interface Change {
  readonly name: string;
  readonly before: string;
  readonly after: string;
  /** Null if the first value is 0 and the second is not. */
  readonly percent: number | null;
  /** Null if neither direction is better, or if nothing has changed. */
  readonly isBetter: boolean | null;
  readonly isKey: boolean;
}

export type ChartName =
  | "heights"
  | "lag"
  | "leaders"
  | "gaps"
  | "transactions"
  | "refusals"
  | "latency"
  | "percentiles"
  | "blobs"
  | "memory"
  | "waits"
  | "histogram"
  | `metric ${number}`;

/** The place at which the reader should look first. */
export interface Focus {
  /** The charts that can explain the verdict, the best first. The page shows the first one that has data. */
  readonly charts: readonly ChartName[];
  /** The moment of the failure; null if there is none. */
  readonly t: number | null;
  /** The number of the step that failed first. */
  readonly step: number | null;
  /** The nodes that are blamed for the failure, the worst first. */
  readonly nodes: readonly string[];
}

/** A line across a chart. `value` has the unit of that chart. */
export interface Limit {
  readonly chart: ChartName;
  readonly value: number;
  readonly label: string;
  readonly isBroken: boolean;
}

/** The periods in which a node was not up to date. It was up to date for the rest of the run. */
export interface Lane {
  readonly node: string;
  readonly spans: readonly (Span & { readonly state: Absence["cause"] | "starting" | "behind" })[];
  /** The periods in which the node ran each named program. Absent if the plan names none. */
  readonly programs?: readonly (Span & { readonly label: string; readonly sha256?: string | undefined })[];
}

/** The named lines of a chart. Each has a value, or null, for every entry of `times`. */
export interface Lines {
  readonly times: readonly number[];
  readonly values: Readonly<Record<string, readonly (number | null)[]>>;
}

/** The samples of a metric over time, or their running total. */
export interface MetricChart {
  readonly name: ChartName;
  readonly title: string;
  readonly unit: "" | "ms" | "%" | "MiB";
  readonly isTotal: boolean;
  /** One for each node. Points that would overlap are left out. */
  readonly lines: readonly {
    readonly label: string;
    readonly points: readonly (readonly [t: number, value: number])[];
  }[];
}

export interface Series {
  /** Cumulative counts over time. */
  readonly transactions: Lines;
  readonly refusals: Lines;
  readonly blobs: Lines;
  /** The inclusion latency of each transaction, by the time when it was due. Dots that would overlap are left out. */
  readonly dots: Lines;
  /** Percentiles of inclusion latency, over the transactions that were scheduled in each interval. */
  readonly latency: Lines;
  /** The same percentiles over the entire run. */
  readonly percentiles: Readonly<Record<string, number | null>>;
  /** Duration histograms by title. Their `times` are the midpoints of equally wide bins. */
  readonly histograms: Readonly<Record<string, Lines>>;
  /**
   * How long each node had been behind the network's height, over time. Covers only the nodes in the first timeline
   * rows.
   */
  readonly lag: Lines;
  /** The resident memory of the largest node, in MiB. */
  readonly memory: Lines;
  /** Percentage of time that nodes spent waiting for a processor. */
  readonly waits: Lines;
}

/** Maximum number of nodes that get a line in a chart. */
export const MOST_LINES = 10;
