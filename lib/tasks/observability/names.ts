/** Fixed container names, so that a Docker Engine runs at most one Prometheus and one Grafana. */
export const PROMETHEUS = "nomos-run-prometheus";
export const GRAFANA = "nomos-run-grafana";

/** Options of the task `setup-observability`. */
export type ObservabilityOption =
  | "action"
  | "prometheus"
  | "grafana"
  | "run"
  | "targets"
  | "listen"
  | "prometheus-port"
  | "grafana-port"
  | "interval-ms";
