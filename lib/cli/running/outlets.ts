import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { systemClock } from "../../host/machine/system-clock.ts";
import type { Binding } from "../../model/backend/binding.ts";
import { httpUrl, readEnvironment } from "../../plan/environment.ts";
import { type Outlet, type RunHeader, SILENT } from "../../report/reporter.ts";
import type { CliContext } from "../context.ts";
import { notes, notesTo } from "../notes.ts";
import type { Output } from "../output.ts";
import type { RunSettings } from "./run-flags.ts";

const TRACES_PROTOCOL = "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL";

/**
 * Opens the optional outputs that flags and variables ask for, and loads their libraries on demand.
 * @param output receives the lines that scripts parse
 * @throws CodedError NR-CLI-VALUE
 */
export async function openOutlets(
  { metrics }: RunSettings,
  { env, errors }: CliContext,
  output: Output,
): Promise<readonly Outlet[]> {
  const { tracesUrl, printEndpoints } = readEnvironment(env).values;
  const outlets = printEndpoints ? [endpointPrinter(output)] : [];
  if (tracesUrl !== undefined) outlets.push(...(await openTraces(tracesUrl, env)));
  if (metrics) {
    const { serveMetrics } = await import("../../report/metrics-server.ts");
    const server = await serveMetrics(metrics.host, metrics.port, systemClock, (text) => notesTo(errors).info(text));
    notesTo(errors).info(`metrics are at ${server.url}`);
    outlets.push(server);
  }
  return outlets;
}

/** Opens the outlet for traces, unless OpenTelemetry's variables turn them off or a setting is wrong. */
async function openTraces(url: string, env: CliContext["env"]): Promise<Outlet[]> {
  const read = (name: string) => env[name]?.trim().toLowerCase() ?? "";
  if (read("OTEL_SDK_DISABLED") === "true" || read("OTEL_TRACES_EXPORTER") === "none") return [];
  if (httpUrl(url) === undefined) {
    notes.warn("tracing is disabled: NOMOS_OTLP_ENDPOINT must be an http or https URL without a password");
    return [];
  }
  const name = read(TRACES_PROTOCOL) === "" ? "OTEL_EXPORTER_OTLP_PROTOCOL" : TRACES_PROTOCOL;
  const protocol = read(name);
  if (protocol !== "" && protocol !== "grpc" && protocol !== "http/protobuf") {
    notes.warn(`tracing is disabled: ${name} must be grpc or http/protobuf, not ${JSON.stringify(protocol)}`);
    return [];
  }
  const { sendTraces } = await import("../../report/traces.ts");
  return [sendTraces(new URL(url), protocol || undefined, (text) => notes.warn(text))];
}

/** Prints the lines that scripts of the Rust framework look for, once the nodes have their addresses. */
function endpointPrinter(output: Output): Outlet {
  const print = ({ folder, plan }: RunHeader) => {
    const { metricsQueryUrl = "<disabled>", grafanaUrl = "<disabled>" } = plan.observability ?? {};
    output.write(`TESTNET_ENDPOINTS prometheus=${metricsQueryUrl} grafana=${grafanaUrl}\n`);
    // With --in-cluster, the addresses are unreachable from this machine, and this file only arrives after the run.
    if (!existsSync(join(folder, "binding.json"))) return;
    for (const node of (JSON.parse(readFileSync(join(folder, "binding.json"), "utf8")) as Binding).nodes) {
      const { host, apiPort } = node.reach ?? node;
      output.write(
        `TESTNET_PPROF ${node.name.replace("-", "_")}=http://${host}:${apiPort}/debug/pprof/profile?seconds=15&format=proto\n`,
      );
    }
  };
  return {
    open: (header) => ({
      ...SILENT,
      event({ type }) {
        if (type === "chain.scheduled") print(header);
      },
    }),
    close: () => undefined,
  };
}
