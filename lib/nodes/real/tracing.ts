import { CodedError } from "../../core/errors.ts";
import { withoutUrlPasswords } from "../../core/redaction.ts";
import type { Plan } from "../../model/plan.ts";
import { type Environment, httpUrl } from "../../plan/environment.ts";

/** From the fewest lines to the most. */
const LEVELS = ["ERROR", "WARN", "INFO", "DEBUG", "TRACE"] as const;
type Level = (typeof LEVELS)[number];

/** Share of traces that a node sends, as in the Rust framework. */
export const SAMPLE_RATIO = 0.5;

/** Time between two pushes of metrics. The nodes' own default, a minute, is too long for a test. */
const INTERVAL_MS = "5000";

/** The logs, traces and metrics of real nodes. */
export interface Tracing {
  readonly level: Level;
  /** The level of each target that logs. By default, the node chooses its targets. */
  readonly filters: Readonly<Record<string, Level>> | undefined;
  /** Receives traces by OTLP over gRPC. */
  readonly tracesUrl: string | undefined;
  /** Receives metrics by OTLP over HTTP. */
  readonly metricsUrl: string | undefined;
  /** Variables that the node's OpenTelemetry library reads. */
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Reads the variables for logs and OTLP. Only runs of real nodes check them, because they don't concern other runs.
 * @throws CodedError NR-PLAN-ENVIRONMENT
 */
export function tracingOf({ values, from }: Environment, { observability }: Pick<Plan, "observability">): Tracing {
  const read = <Value>(key: keyof typeof values, parse: (text: string) => Value | undefined, form: string) => {
    if (values[key] === undefined) return undefined;
    const text = String(values[key]);
    const value = parse(text);
    if (value !== undefined) return value;
    throw new CodedError("NR-PLAN-ENVIRONMENT", `${from[key]} is ${JSON.stringify(withoutUrlPasswords(text))}`, {
      hint: `It must be ${form}.`,
    });
  };
  const url = "an http or https URL without a password, because the run folder keeps it";
  const filters = read("logFilter", filtersOf, "a list such as libp2p=warn,cryptarchia=debug");
  const interval = read("metricsInterval", (text) => /^\d+$/.exec(text)?.[0], "a whole number of milliseconds");
  // A node applies its level before its filters, so the default must let through all that they ask for.
  const asked = LEVELS.findLast((level) => Object.values(filters ?? {}).includes(level));
  return {
    level: read("logLevel", levelOf, "error, warn, info, debug or trace") ?? asked ?? "INFO",
    filters,
    tracesUrl: read("tracesUrl", httpUrl, url),
    metricsUrl: read("metricsUrl", httpUrl, url) ?? observability?.metricsOtlpIngestUrl,
    env: { OTEL_METRIC_EXPORT_INTERVAL: interval ?? INTERVAL_MS },
  };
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
