import { Pool } from "undici";
import type { Clock } from "../../core/clock.ts";
import { formatDuration } from "../../core/duration.ts";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { Interruptions } from "../../core/interruptions.ts";
import { withDeadline } from "../../core/wait.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { NodeRequest, NodeResponse, OpenResponse, Transport } from "../../model/node/node-client.ts";
import { OWNER_TOKEN } from "../../model/node/owner-token.ts";
import { Deadlines, Exchange, type ExchangeOwner } from "./exchange.ts";

/** The maximum number of sockets per node port. Further requests are queued. */
const CONNECTIONS = 32;
/** Shorter than the node's idle timeout of 75 s, so that the client closes idle connections first. */
const KEEP_ALIVE_MS = 60_000;

/** Error codes of a stale keep-alive socket. The node may not have received the request. */
const BROKEN = new Set(["UND_ERR_SOCKET", "ECONNRESET", "EPIPE"]);

/** Creates an HTTP transport with keep-alive connections. @param token the {@link OWNER_TOKEN} of an embedded node */
export function createUndiciTransport(node: BoundNode, clock: Clock, token?: string): Transport {
  return new UndiciTransport(node, clock, token);
}

class UndiciTransport implements Transport, ExchangeOwner {
  readonly #node: BoundNode;
  readonly #clock: Clock;
  /** The headers of a request with a body. */
  readonly #headers: Readonly<Record<string, string>>;
  readonly #deadlines: Deadlines;
  readonly #interruptions = new Interruptions();
  readonly #origins: Readonly<Record<NodeRequest["server"], string>>;
  /** The path prefix for each server's requests, if a proxy serves the node under a subpath. */
  readonly #prefixes: Readonly<Record<NodeRequest["server"], string>>;
  readonly #pools: Readonly<Record<NodeRequest["server"], Pool>>;
  readonly #streams: Partial<Record<NodeRequest["server"], Pool>> = {};
  /** The latest response, which error messages mention. */
  #last: { status: number; method: string; path: string; at: number } | null = null;

  constructor(node: BoundNode, clock: Clock, token: string | undefined) {
    this.#headers = { "content-type": "application/json", ...(token && { [OWNER_TOKEN.header]: token }) };
    this.#node = node;
    this.#clock = clock;
    this.#deadlines = new Deadlines(clock);
    const place = node.reach ?? node;
    const host = place.host.includes(":") ? `[${place.host}]` : place.host;
    const url = node.apiUrl === undefined ? undefined : new URL(node.apiUrl);
    const api = url?.origin ?? `http://${host}:${place.apiPort}`;
    this.#origins = { api, testing: `http://${host}:${place.testingPort}` };
    this.#prefixes = { api: url?.pathname.replace(/\/$/, "") ?? "", testing: "" };
    // Each request's own deadline replaces undici's timeouts.
    const options = { connections: CONNECTIONS, keepAliveTimeout: KEEP_ALIVE_MS, headersTimeout: 0, bodyTimeout: 0 };
    this.#pools = { api: new Pool(this.#origins.api, options), testing: new Pool(this.#origins.testing, options) };
  }

  request(request: NodeRequest): Promise<NodeResponse> {
    const { signal } = request;
    const exchange = new Exchange(request, this.#clock.now() + request.timeoutMs, this);
    if (signal?.aborted) {
      exchange.result.reject(signal.reason);
      return exchange.result.promise;
    }
    this.#deadlines.begin(exchange);
    if (signal) this.#interruptions.begin(signal, exchange);
    this.#dispatch(exchange);
    return exchange.result.promise;
  }

  async open(request: NodeRequest): Promise<OpenResponse> {
    const { server, method, body = null, timeoutMs, signal } = request;
    const path = this.#prefixes[server] + request.path;
    const what = `${method} to ${this.#address(request)}`;
    const limit = { clock: this.#clock, what, timeoutMs, code: "NR-NODE-TIMEOUT", ...(signal && { signal }) } as const;
    // Streams use a separate connection pool without a size limit, so that they can't use up the connections of other
    // requests.
    const pool = (this.#streams[server] ??= new Pool(this.#origins[server], { headersTimeout: 0, bodyTimeout: 0 }));
    const headers = body === null ? null : this.#headers;
    try {
      const answer = await withDeadline(limit, (inner) => pool.request({ method, path, body, headers, signal: inner }));
      return { status: answer.statusCode, chunks: textOf(answer.body) };
    } catch (thrown) {
      throw this.#errorFor(request, thrown);
    }
  }

  answered(exchange: Exchange, response: NodeResponse): void {
    const { method, path } = exchange.request;
    this.#last = { status: response.status, method, path, at: this.#clock.now() };
    this.#release(exchange);
    exchange.result.resolve(response);
  }

  /** Retries a GET once on a new socket if the keep-alive socket was stale. */
  failed(exchange: Exchange, reason: unknown): void {
    if (exchange.canRetry && BROKEN.has(systemCode(reason) ?? "")) {
      exchange.resetForRetry();
      this.#dispatch(exchange);
      return;
    }
    this.#release(exchange);
    exchange.result.reject(this.#errorFor(exchange.request, reason));
  }

  timeoutError({ request }: Exchange): CodedError {
    const what = `${request.method} to ${this.#address(request)}`;
    const message = `${what} took longer than ${formatDuration(request.timeoutMs)}; last answer: ${this.#lastAnswer()}`;
    return new CodedError("NR-NODE-TIMEOUT", message);
  }

  async close(): Promise<void> {
    await Promise.all([...Object.values(this.#pools), ...Object.values(this.#streams)].map((pool) => pool.destroy()));
    this.#deadlines.stop();
  }

  #dispatch(exchange: Exchange): void {
    const { server, method, body } = exchange.request;
    const path = this.#prefixes[server] + exchange.request.path;
    const request = body === undefined ? { method, path } : { method, path, body, headers: this.#headers };
    this.#pools[server].dispatch(request, exchange);
  }

  #release(exchange: Exchange): void {
    this.#deadlines.end(exchange);
    const { signal } = exchange.request;
    if (signal) this.#interruptions.end(signal, exchange);
  }

  #errorFor(request: NodeRequest, reason: unknown): unknown {
    if (request.signal?.aborted) return request.signal.reason;
    if (reason instanceof CodedError) return reason;
    const why = systemCode(reason) ?? errorText(reason);
    if (reason instanceof Error && reason.name === "HTTPParserError") {
      return new CodedError("NR-NODE-ANSWER", `${this.#address(request)} doesn't speak HTTP: ${why}`, {
        hint: "Either the server at this address is not a node, or the node expects TLS.",
        cause: reason,
      });
    }
    const message = `can't reach ${this.#address(request)}: ${why}; last answer: ${this.#lastAnswer()}`;
    return new CodedError("NR-NODE-UNREACHABLE", message, {
      hint: "The node is down, still starting, or listening on another address. Check its log in the run folder.",
      cause: reason,
    });
  }

  #address({ server, path }: Pick<NodeRequest, "server" | "path">): string {
    return `${this.#node.name} at ${this.#origins[server]}${this.#prefixes[server]}${path}`;
  }

  #lastAnswer(): string {
    if (this.#last === null) return "none yet";
    const { status, method, path, at } = this.#last;
    return `${status} to ${method} ${path}, ${Math.round(this.#clock.now() - at)} ms earlier`;
  }
}

/** Decodes a body whose chunks may end in the middle of a character. */
async function* textOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  for await (const chunk of body) yield decoder.decode(chunk, { stream: true });
}
