import { randomUUID } from "node:crypto";
import { DATA_SOURCE, dashboardFiles } from "./dashboards.ts";

/** An endpoint that Prometheus scrapes. */
export interface Target {
  /** The label that graphs show for this target. */
  readonly node: string;
  /** Host and port, such as `127.0.0.1:18080`. */
  readonly address: string;
}

const PROMETHEUS_FILE = "/etc/prometheus/prometheus.yml";
const PROMETHEUS_DATA = "/prometheus";
const DASHBOARDS = "/etc/nomos-run/dashboards";

/** Returns Prometheus's arguments and files. */
export function prometheus(
  targets: readonly Target[],
  options: { readonly intervalMs: number; readonly listen: string; readonly version: string },
) {
  const interval = `${options.intervalMs}ms`;
  const configuration = {
    global: { scrape_interval: interval, scrape_timeout: interval },
    scrape_configs: [
      {
        job_name: "nodes",
        metrics_path: "/metrics",
        static_configs: targets.map(({ node, address }) => ({ targets: [address], labels: { node } })),
      },
    ],
  };
  return {
    args: [
      `--config.file=${PROMETHEUS_FILE}`,
      `--storage.tsdb.path=${PROMETHEUS_DATA}`,
      `--web.listen-address=${options.listen}`,
      receiverFlag(options.version),
    ],
    // The configuration is written as JSON, which is valid YAML.
    files: [file(PROMETHEUS_FILE, configuration)],
    folders: [PROMETHEUS_DATA],
  };
}

/** Returns the flag that enables OTLP ingestion. Versions before 2.47 ignore it; version 3 renamed it. */
function receiverFlag(version: string): string {
  return Number.parseInt(version, 10) >= 3 ? "--web.enable-otlp-receiver" : "--enable-feature=otlp-write-receiver";
}

/** Returns Grafana's environment and files, with its data source and dashboards. */
export function grafana(options: { readonly prometheusUrl: string; readonly host: string; readonly port: number }) {
  const source = { name: "Prometheus", uid: DATA_SOURCE, type: "prometheus", access: "proxy" };
  const sources = { apiVersion: 1, datasources: [{ ...source, url: options.prometheusUrl, isDefault: true }] };
  const providers = {
    apiVersion: 1,
    providers: [{ name: "nomos-run", folder: "Nomos", type: "file", options: { path: DASHBOARDS } }],
  };
  return {
    env: {
      GF_SERVER_HTTP_ADDR: options.host,
      GF_SERVER_HTTP_PORT: String(options.port),
      // The dashboards need no login, as Prometheus needs none. Only the engine's users can read the password.
      GF_AUTH_ANONYMOUS_ENABLED: "true",
      GF_AUTH_ANONYMOUS_ORG_ROLE: "Viewer",
      GF_SECURITY_ADMIN_PASSWORD: randomUUID(),
    },
    files: [
      file("/etc/grafana/provisioning/datasources/nomos-run.yaml", sources),
      file("/etc/grafana/provisioning/dashboards/nomos-run.yaml", providers),
      ...[...dashboardFiles()].map(([name, content]) => ({ path: `${DASHBOARDS}/${name}`, content })),
    ],
  };
}

function file(path: string, content: unknown) {
  return { path, content: `${JSON.stringify(content, null, 1)}\n` };
}
