import { task } from "../../plan/task.ts";
import { engineFor } from "../engine.ts";
import { checkImageName, isArchive, matching } from "../option-checks.ts";
import { GRAFANA, type ObservabilityOption, PROMETHEUS } from "./names.ts";

/** The versions of Prometheus and Grafana that the original Rust test framework uses. */
const PROMETHEUS_IMAGE = "prom/prometheus:v2.53.0";
const GRAFANA_IMAGE = "grafana/grafana:11.4.0";

const ADDRESS = /^[\w.-]+:\d{1,5}$/;

/** Starts or stops Prometheus and Grafana, which keep running between runs. */
export const setupObservability = task<ObservabilityOption>("setup-observability", {
  description: "Start Prometheus and Grafana with dashboards of the nodes' metrics, or stop them",
  options: {
    action: {
      summary: "up to start the servers, or down to remove them",
      default: "up",
      check: matching(/^(up|down)$/, "must be up or down"),
    },
    prometheus: {
      summary: "image of Prometheus, as a name in the engine or the path of an archive",
      default: PROMETHEUS_IMAGE,
      check: checkImage,
    },
    grafana: {
      summary: "image of Grafana, as a name in the engine or the path of an archive; none leaves Grafana out",
      default: GRAFANA_IMAGE,
      check: checkImage,
    },
    run: { summary: "folder of a run whose embedded nodes to scrape, such as .nomos-run/latest" },
    targets: {
      summary: "addresses to scrape at /metrics, such as 127.0.0.1:18080, separated by commas",
      check: (value) => {
        const wrong = value.split(",").find((each) => !ADDRESS.test(each));
        return wrong === undefined ? undefined : `contains ${JSON.stringify(wrong)}, which is not HOST:PORT`;
      },
    },
    listen: {
      summary: "127.0.0.1, or 0.0.0.0 to open both servers to everyone who can reach the engine's machine",
      default: "127.0.0.1",
      check: matching(/^(127\.0\.0\.1|0\.0\.0\.0)$/, "must be 127.0.0.1 or 0.0.0.0"),
    },
    "prometheus-port": { summary: "port of Prometheus", default: "9090", check: checkPort },
    "grafana-port": { summary: "port of Grafana", default: "3000", check: checkPort },
    "interval-ms": {
      summary: "time between two scrapes, in milliseconds",
      default: "5000",
      check: matching(/^[1-9]\d{1,6}$/, "must be a number of milliseconds from 10 to 9999999"),
    },
  },
  steps: ({ options }) => {
    if (options.action === "down") return [`remove ${PROMETHEUS} and ${GRAFANA} with their data`];
    const prometheus = `start ${PROMETHEUS} from ${options.prometheus} on port ${options["prometheus-port"]}`;
    const grafana = `start ${GRAFANA} from ${options.grafana} on port ${options["grafana-port"]}, with dashboards`;
    return options.grafana === "none" ? [prometheus] : [prometheus, grafana];
  },
  timeout: "10m",
  recipe: "1",
  async run(context) {
    // Imported lazily: every plan loads this task, but few run it.
    const { beginObservability, endObservability } = await import("./services.ts");
    const engine = await engineFor(context);
    await (context.options.action === "down" ? endObservability : beginObservability)(engine, context);
  },
});

function checkImage(value: string): string | undefined {
  return isArchive(value) ? undefined : checkImageName(value);
}

function checkPort(value: string): string | undefined {
  const isPort = /^\d{1,5}$/.test(value) && Number(value) >= 1 && Number(value) <= 65_535;
  return isPort ? undefined : "must be a port from 1 to 65535";
}
