/** The port that OTLP reserves for gRPC. */
const GRPC_PORT = "4317";

/**
 * Returns how to reach a collector of traces, and the whole URL for that protocol.
 * @param protocol the value of OTEL_EXPORTER_OTLP_PROTOCOL; without it, the port decides
 */
export function traceTarget(endpoint: string, protocol?: string): { readonly isGrpc: boolean; readonly url: string } {
  const url = new URL(endpoint);
  if (protocol ? protocol === "grpc" : url.port === GRPC_PORT) return { isGrpc: true, url: endpoint };
  url.pathname = url.pathname.replace(/(\/v1\/traces)?\/*$/, "/v1/traces");
  return { isGrpc: false, url: url.href };
}
