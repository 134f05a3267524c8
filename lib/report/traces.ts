import { ROOT_CONTEXT, SpanStatusCode, trace } from "@opentelemetry/api";
import { OTLPTraceExporter as GrpcExporter } from "@opentelemetry/exporter-trace-otlp-grpc";
import { OTLPTraceExporter as HttpExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { resourceFromAttributes } from "@opentelemetry/resources";
import { BatchSpanProcessor, type SpanExporter, TracerProvider } from "@opentelemetry/sdk-trace";
import { errorText } from "../core/errors.ts";
import { wallNow } from "../host/machine/system-clock.ts";
import type { RunReport } from "../run/run-report.ts";
import { type Outlet, SILENT } from "./reporter.ts";

/** An unreachable collector delays the end of the command by at most this long. */
const TIMEOUT_MS = 10_000;
/** The port that OTLP reserves for gRPC. */
const GRPC_PORT = "4317";

/**
 * Sends a trace for each run, with a span for each stage.
 * @param protocol `grpc` or `http/protobuf`; by default the port decides
 * @param warn gets the reason why a trace didn't arrive
 */
export function sendTraces(url: URL, protocol: string | undefined, warn: (text: string) => void): Outlet {
  const exporter = exporterFor(url, protocol ? protocol === "grpc" : url.port === GRPC_PORT);
  const processor = new BatchSpanProcessor({ exporter });
  const provider = new TracerProvider({
    resource: resourceFromAttributes({ "service.name": "nomos-run" }),
    spanProcessors: [processor],
  });
  const tracer = provider.getTracer("nomos-run");
  const sending: Promise<void>[] = [];

  const end = ({ name, runId, seed, deployer, nodeKind, verdict, why, stages, startedAt, endedAt }: RunReport) => {
    const lengthMs = Date.parse(endedAt) - Date.parse(startedAt);
    // Virtual time starts at the Unix epoch, where nobody would search for a trace, so shift it to the present.
    const start = Date.parse(startedAt) || wallNow() - lengthMs;
    const attributes = Object.entries({ id: runId, seed, deployer, node_kind: nodeKind, verdict }).map(
      ([key, value]) => [`nomos_run.${key}`, value],
    );
    const run = tracer.startSpan(name, { startTime: new Date(start), attributes: Object.fromEntries(attributes) });
    for (const { stage, outcome, startedAt: t, ms } of stages) {
      const span = tracer.startSpan(stage, { startTime: new Date(start + t) }, trace.setSpan(ROOT_CONTEXT, run));
      if (outcome !== "done") span.setStatus({ code: SpanStatusCode.ERROR, message: outcome });
      span.end(new Date(start + t + ms));
    }
    if (verdict !== "passed") run.setStatus({ code: SpanStatusCode.ERROR, message: why });
    run.end(new Date(start + lengthMs));
    sending.push(
      processor
        .forceFlush()
        .catch((thrown: unknown) => warn(`the trace of ${runId} didn't reach ${url.href}: ${errorText(thrown)}`)),
    );
  };

  return { open: () => ({ ...SILENT, end }), close: async () => void (await Promise.all(sending)) };
}

function exporterFor(url: URL, isGrpc: boolean): SpanExporter {
  const whole = new URL(url);
  if (!isGrpc) whole.pathname = url.pathname.replace(/(\/v1\/traces)?\/*$/, "/v1/traces");
  return new (isGrpc ? GrpcExporter : HttpExporter)({ url: whole.href, timeoutMillis: TIMEOUT_MS });
}
