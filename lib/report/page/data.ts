import type { History } from "../../diagnosis/history.ts";
import type { Judgement, Margin, Verdict } from "../../model/verdict.ts";
import type { TxRow } from "./tx-rows.ts";

/** Everything that the HTML report shows. Times are in ms on the run's clock. */
export interface PageData {
  /** One run, or two side by side. */
  readonly runs: readonly RunData[];
  /** The fields in which two plans differ, with both values. */
  readonly differences: readonly (readonly string[])[];
  /** Set while the page should listen to its server for updates. */
  readonly isLive?: boolean;
}

export interface RunData {
  readonly name: string;
  readonly verdict: Verdict | "running" | "cut off";
  readonly why: string;
  readonly facts: readonly (readonly [name: string, value: string])[];
  readonly reasons: readonly { readonly title: string; readonly culprits: readonly string[] }[];
  readonly expectations: readonly (Judgement & { readonly expectation: string; readonly margins: readonly Margin[] })[];
  readonly stages: readonly { readonly stage: string; readonly outcome: string; readonly ms: number }[];
  readonly plan: string;
  readonly history: Omit<History, "transactions">;
  /** For a very large run, this holds only the slowest transactions. */
  readonly transactions: readonly TxRow[];
  readonly omittedTransactions: number;
  readonly series: Series;
  readonly logs: readonly (readonly [t: number, node: string, text: string])[];
  /** Nodes whose oldest lines are missing from `logs`. */
  readonly shortenedLogs: readonly string[];
}

/** The named lines of a chart. Each has a value, or null, for every entry of `times`. */
export interface Lines {
  readonly times: readonly number[];
  readonly values: Readonly<Record<string, readonly (number | null)[]>>;
}

export interface Series {
  /** Cumulative counts over time. */
  readonly transactions: Lines;
  readonly blobs: Lines;
  /** Percentiles of inclusion latency, over the transactions that were scheduled in each interval. */
  readonly latency: Lines;
  /** The same percentiles over the entire run. */
  readonly percentiles: Readonly<Record<string, number | null>>;
  /** Duration histograms by title. Their `times` are the midpoints of equally wide bins. */
  readonly histograms: Readonly<Record<string, Lines>>;
  /** Percentage of time that nodes spent waiting for a processor. */
  readonly waits: Lines;
}
