import { CodedError } from "../../core/errors.ts";
import { withoutUrlPasswords } from "../../core/redaction.ts";
import type { MetricsUrlOf } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { type Environment, httpUrl } from "../../plan/environment.ts";

/** Log levels, from least to most verbose. */
const LEVELS = ["ERROR", "WARN", "INFO", "DEBUG", "TRACE"] as const;
type Level = (typeof LEVELS)[number];

/** The fraction of traces that a node exports. The Rust framework uses the same value. */
export const SAMPLE_RATIO = 0.5;

/** The interval between metric pushes. The node's default of one minute is too long for a test. */
const INTERVAL_MS = "5000";

/** The logging, tracing and metrics settings of real nodes. */
export interface Tracing {
  readonly level: Level;
  /** The log level per target. If undefined, the node uses its default filters. */
  readonly filters: Readonly<Record<string, Level>> | undefined;
  /** Receives traces by OTLP. */
  readonly tracesUrl: string | undefined;
  /** The protocol that the user chose for traces. Nodes that know only gRPC ignore it. */
  readonly tracesProtocol: string | undefined;
  /** Receives metrics by OTLP over HTTP. */
  readonly metricsUrl: string | undefined;
  /** True if pushed metrics must not have the run's id. */
  readonly hasPlainNames: boolean;
  /** The service name of one node's metrics; by default the node's name. */
  readonly metricsName?: string;
  /** Variables that the node's libraries for logs and OpenTelemetry read. */
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Reads the logging and OTLP variables. They are validated here because only real nodes use them.
 * @param tracesProtocol the value of OTEL_EXPORTER_OTLP_PROTOCOL
 * @throws CodedError NR-PLAN-ENVIRONMENT
 */
export function tracingOf(
  { values, from }: Environment,
  { observability }: Pick<Plan, "observability">,
  tracesProtocol?: string,
): Tracing {
  const read = <Value>(key: keyof typeof values, parse: (text: string) => Value | undefined, form: string) => {
    if (values[key] === undefined) return undefined;
    const text = String(values[key]);
    const value = parse(text);
    if (value !== undefined) return value;
    throw new CodedError("NR-PLAN-ENVIRONMENT", `${from[key]} is ${JSON.stringify(withoutUrlPasswords(text))}`, {
      hint: `It must be ${form}.`,
    });
  };
  const url = "an http or https URL without a password, because it is saved in the run folder";
  const filters = read("logFilter", filtersOf, "a list such as libp2p=warn,cryptarchia=debug");
  const interval = read("metricsInterval", (text) => /^\d+$/.exec(text)?.[0], "a whole number of milliseconds");
  // Default to the most verbose level of any filter, because a node applies its overall log level before its filters.
  const asked = LEVELS.findLast((level) => Object.values(filters ?? {}).includes(level));
  return {
    level: read("logLevel", levelOf, "error, warn, info, debug or trace") ?? asked ?? "INFO",
    filters,
    tracesUrl: read("tracesUrl", httpUrl, url),
    tracesProtocol,
    hasPlainNames: values.plainMetricNames === true,
    metricsUrl: read("metricsUrl", httpUrl, url) ?? observability?.metricsOtlpIngestUrl,
    // Turn off colour codes, which nodes write even to files and which hinder searching. Turn on backtraces, because a
    // panic's location is often in a library.
    env: { OTEL_METRIC_EXPORT_INTERVAL: interval ?? INTERVAL_MS, NO_COLOR: "1", RUST_BACKTRACE: "1" },
  };
}

/**
 * Returns the settings of one node. Its metrics go to this run's receiver, or else to the user's server. On the user's
 * server, the service name includes the run's id, so that the series of different runs stay apart. Nodes let us set no
 * other label.
 */
export function tracingOfNode(tracing: Tracing, node: string, runId: string, receiver: MetricsUrlOf | null): Tracing {
  if (receiver) return { ...tracing, metricsUrl: receiver(node) };
  return tracing.hasPlainNames ? tracing : { ...tracing, metricsName: `${runId}/${node}` };
}

function levelOf(text: string): Level | undefined {
  return LEVELS.find((level) => level === text.toUpperCase());
}

function filtersOf(text: string): Tracing["filters"] {
  const filters = new Map<string, Level>();
  for (const part of text.split(",").filter((each) => each.trim() !== "")) {
    const [, target, name = ""] = /^\s*([\w:-]+)\s*=\s*(\w+)\s*$/.exec(part) ?? [];
    const level = levelOf(name);
    if (target === undefined || level === undefined) return undefined;
    filters.set(target, level);
  }
  return filters.size > 0 ? Object.fromEntries(filters) : undefined;
}
