import { DiagLogLevel, diag, ROOT_CONTEXT, SpanStatusCode, trace } from "@opentelemetry/api";
import { OTLPTraceExporter as GrpcExporter } from "@opentelemetry/exporter-trace-otlp-grpc";
import { OTLPTraceExporter as HttpExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { resourceFromAttributes } from "@opentelemetry/resources";
import { BatchSpanProcessor, type SpanExporter, TracerProvider } from "@opentelemetry/sdk-trace";
import { errorText } from "../core/errors.ts";
import { jsonOrNull } from "../host/files/attempt.ts";
import { wallNow } from "../host/machine/system-clock.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { printable } from "./printable.ts";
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
  onPartialSuccess(({ rejectedSpans = 0, errorMessage = "" }) => {
    const what = Number(rejectedSpans) > 0 ? `rejected ${rejectedSpans} of a trace's spans` : "warns about a trace";
    warn(`${url.href} ${what}${errorMessage === "" ? "" : `: ${printable(errorMessage)}`}`);
  });
  const exporter = exporterFor(url, protocol ? protocol === "grpc" : url.port === GRPC_PORT);
  const processor = new BatchSpanProcessor({ exporter });
  const provider = new TracerProvider({
    resource: resourceFromAttributes({ "service.name": "nomos-run" }),
    spanProcessors: [processor],
  });
  const tracer = provider.getTracer("nomos-run");
  const sending: Promise<void>[] = [];

  const end = ({
    name,
    runId,
    seed,
    deployer,
    nodeKind,
    verdict,
    why,
    stages,
    startedAt,
    endedAt,
    fastClockMs,
  }: RunReport) => {
    const lengthMs = Date.parse(endedAt) - Date.parse(startedAt);
    // Virtual time starts at the Unix epoch, where nobody would search for a trace, so shift it to the present.
    const start = Date.parse(startedAt) || wallNow() - lengthMs;
    const attributes = Object.entries({ id: runId, seed, deployer, node_kind: nodeKind, verdict }).map(
      ([key, value]) => [`nomos_run.${key}`, value],
    );
    const run = tracer.startSpan(name, { startTime: new Date(start), attributes: Object.fromEntries(attributes) });
    // A trace shows real time, so scale the stages of a run on the fast clock to the run's real duration.
    const scale = fastClockMs ? lengthMs / fastClockMs : 1;
    for (const { stage, outcome, startedAt: t, ms } of stages) {
      const span = tracer.startSpan(
        stage,
        { startTime: new Date(start + scale * t) },
        trace.setSpan(ROOT_CONTEXT, run),
      );
      if (outcome !== "done") span.setStatus({ code: SpanStatusCode.ERROR, message: outcome });
      span.end(new Date(start + scale * (t + ms)));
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

/** OTLP's answer to spans that were accepted only in part, or with a warning. */
interface PartialSuccess {
  readonly rejectedSpans?: number | string;
  readonly errorMessage?: string;
}

/** The exporters count a partial success as a success, and pass the collector's answer only to OpenTelemetry's log. */
function onPartialSuccess(take: (answer: PartialSuccess) => void): void {
  const ignore = () => undefined;
  const warn = (_message: string, json: unknown) => {
    const answer = typeof json === "string" ? (jsonOrNull(json) as PartialSuccess | null) : null;
    if (answer && (Number(answer.rejectedSpans) > 0 || answer.errorMessage)) take(answer);
  };
  diag.setLogger(
    { warn, error: ignore, info: ignore, debug: ignore, verbose: ignore },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
}

function exporterFor(url: URL, isGrpc: boolean): SpanExporter {
  const whole = new URL(url);
  if (!isGrpc) whole.pathname = url.pathname.replace(/(\/v1\/traces)?\/*$/, "/v1/traces");
  return new (isGrpc ? GrpcExporter : HttpExporter)({ url: whole.href, timeoutMillis: TIMEOUT_MS });
}
