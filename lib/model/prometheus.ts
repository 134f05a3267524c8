/** One sample of a Prometheus time series. */
export interface PrometheusSample {
  /** The labels of its time series. */
  readonly labels: Readonly<Record<string, string>>;
  /** The sample's Unix timestamp, in ms. */
  readonly time: number;
  /** The measured value. */
  readonly value: number;
}

/** The result of a query, with any signs that it may be incomplete. */
export interface PrometheusAnswer {
  readonly samples: readonly PrometheusSample[];
  /** The server's reasons why data may be missing; empty if the answer is complete. */
  readonly warnings: readonly string[];
  /** The number of series that were left out, because their values come from samples from before the run. */
  readonly stale: number;
}

/** A server with the query API of Prometheus. In a query, `$RUN_ID` stands for the id of the run. */
export interface Prometheus {
  /** The server's URL. */
  readonly baseUrl: string;
  /**
   * Evaluates a PromQL expression for the present moment.
   * @throws CodedError NR-RUN-PROMETHEUS if the server refuses it, or doesn't answer within five seconds
   */
  query(promql: string): Promise<readonly PrometheusSample[]>;
  /**
   * Like `query`, but says whether the answer is complete, and leaves out series that have no sample from this run.
   * @param options `olderSamples`: true to keep those series
   * @throws CodedError NR-RUN-PROMETHEUS, also for a result that isn't made of numbers
   */
  answer(promql: string, options?: { readonly olderSamples?: boolean | undefined }): Promise<PrometheusAnswer>;
}
