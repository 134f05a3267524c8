/** The settings that `withCapabilities` combines. */
export interface Capabilities {
  /** The same as `enableNodeControl()`; false by default. */
  readonly nodeControl?: boolean;
  /** The same as `withMetricsQueryUrl`. */
  readonly metricsQueryUrl?: string;
  /** The same as `withMetricsOtlpIngestUrl`. */
  readonly metricsOtlpIngestUrl?: string;
  /** The same as `withGrafanaUrl`. */
  readonly grafanaUrl?: string;
}

/** The genesis wallets, for `withWalletConfig`. */
export interface WalletConfig {
  /** Total number of tokens, at least one per wallet. */
  readonly totalFunds: number;
  /** Number of wallets, 1 to 1,000,000. */
  readonly users: number;
}
