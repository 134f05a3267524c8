import { type IncomingHttpHeaders, type IncomingMessage, request as plainRequest } from "node:http";
import { type RequestOptions, request as secureRequest } from "node:https";
import type { Readable } from "node:stream";

export interface ApiRequest {
  readonly method?: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | undefined;
  /**
   * True if the API server may start its response before it has read the whole request body, as when it proxies to a
   * pod. On a reusable HTTP/1.1 connection, the server would then close the request body, and the proxy would cut off
   * the response.
   */
  readonly duplex?: boolean;
  /** Called when the server completes the TLS handshake of a new HTTP/1.1 connection. */
  readonly onHandshake?: () => void;
  /** Sends the request by another route than the API server's proxy. */
  readonly via?: ((request: ApiRequest) => Promise<ApiResponse>) | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface ApiResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
}

/** Sends a request over HTTP/1.1, and resolves when the response headers arrive. */
export async function sendHttp1(server: string, options: RequestOptions, request: ApiRequest): Promise<ApiResponse> {
  const { method = "GET", path, headers, body, signal, onHandshake } = request;
  signal?.throwIfAborted();
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const send = server.startsWith("http:") ? plainRequest : secureRequest;
    const sent = send(server + path, { ...options, method, headers }, resolve).on("error", reject);
    if (onHandshake) sent.once("socket", (socket) => sent.reusedSocket || socket.once("secureConnect", onHandshake));
    // Abort by hand, because Node's `signal` option would close the connection even after another request has reused
    // it.
    const abort = () => sent.destroy(new Error("the request was cancelled"));
    signal?.addEventListener("abort", abort);
    sent.once("close", () => signal?.removeEventListener("abort", abort));
    sent.end(body);
  });
  return { status: response.statusCode ?? 0, headers: response.headers, body: response };
}

/** Returns how long a response asks its client to wait. The header has a number of seconds, or a date. */
export function retryAfterMs({ "retry-after": after = "0", date = "" }: IncomingHttpHeaders): number {
  return Math.max(0, /^\d+$/.test(after) ? Number(after) * 1_000 : Date.parse(after) - Date.parse(date)) || 0;
}
