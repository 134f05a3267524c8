/** One sample of a Prometheus time series. */
export interface PrometheusSample {
  readonly labels: Readonly<Record<string, string>>;
  /** The sample's Unix timestamp, in ms. */
  readonly time: number;
  readonly value: number;
}

/** A server with the query API of Prometheus. */
export interface Prometheus {
  readonly baseUrl: string;
  /**
   * Evaluates a PromQL expression for the present moment.
   * @throws CodedError NR-RUN-PROMETHEUS if the server refuses it, or doesn't answer within five seconds
   */
  query(promql: string): Promise<readonly PrometheusSample[]>;
}
