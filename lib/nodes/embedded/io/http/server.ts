import type { IncomingMessage, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import type { Clock } from "../../../../core/clock.ts";
import { errorText, systemCode } from "../../../../core/errors.ts";
import { callerOf } from "../../../../host/machine/callers.ts";
import { HttpRefusal, REFUSALS, refuse } from "../../../../model/chain/http/refusal.ts";
import { type Lines, TEXT_TYPE } from "../../../../model/chain/http/route.ts";
import { OWNER_TOKEN } from "../../../../model/node/owner-token.ts";
import type { NodeConfig } from "../config.ts";
import { listen } from "../listen.ts";
import { type ApiAnswer, type Dispatch, encodeAnswer } from "./dispatch.ts";

interface HttpServerOptions {
  /** The server's name, for error messages. */
  readonly name: string;
  readonly http: NodeConfig["http"];
  /** One of the two ports in `http`. */
  readonly port: number;
  /** The token that identifies the node's runner, if the node has one. */
  readonly token: string | undefined;
  readonly dispatch: Dispatch;
  readonly clock: Clock;
  /** Called for each response, to update the node's metrics. */
  onAnswered(status: number): void;
  /** Called when a request fails with an internal error. */
  onError(request: string, error: unknown): void;
}

/**
 * An `import` would evaluate all of the module's exports, including WebSocket, which costs 60 ms and 6 MiB per node.
 */
const { createServer, STATUS_CODES } = process.getBuiltinModule("node:http");

/** The idle timeout of connections. It is longer than any client's polling interval. */
const KEEP_ALIVE_MS = 75_000;

/**
 * Serves one of the node's two HTTP ports.
 * @returns a function that closes the server and all its connections immediately
 * @throws CodedError NR-NODE-PORT if the address isn't available
 */
export async function serveHttp(options: HttpServerOptions): Promise<() => Promise<void>> {
  const { http, token, dispatch, onAnswered, onError } = options;
  // In a container or pod, the callers are on other networks, so their users are unknown.
  const knowsCallers = http.host.startsWith("127.");
  const rateLimit = http.rateLimit && createRateLimit(http.rateLimit, options.clock);

  /** Returns null if the client disconnected before its request was complete. */
  async function answerTo(request: IncomingMessage): Promise<ApiAnswer | null> {
    const { method = "", url: target = "", headers, socket } = request;
    try {
      // Anybody may read, because a Prometheus runs as a user of its own.
      const isOpen = !knowsCallers || method === "GET" || (token && headers[OWNER_TOKEN.header] === token);
      const wait = rateLimit?.(socket.remoteAddress ?? "") ?? 0;
      const body = await readBody(request, http.maxBodyBytes);
      if (body === "disconnected") return null;
      if (!isOpen && (await callerOf(socket)) !== "owner") throw refuse("stranger");
      if (wait > 0) throw refuse("tooMany", String(wait));
      if (body === "too-large") throw refuse("tooLarge");
      const handled = await dispatch.handle({
        method,
        target,
        contentType: headers["content-type"],
        body: body.toString("utf8"),
      });
      return encodeAnswer(handled);
    } catch (error) {
      if (!(error instanceof HttpRefusal)) onError(`${method} ${target}`, error);
      return encodeAnswer(error instanceof HttpRefusal ? error : refuse("failed", errorText(error)));
    }
  }

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const answer = await answerTo(request);
      if (answer === null || response.destroyed) return;
      onAnswered(answer.status);
      response.writeHead(answer.status, { "content-type": answer.mediaType });
      if (typeof answer.body === "string") response.end(answer.body);
      else await stream(answer.body, response);
    } catch (error) {
      onError(`${request.method} ${request.url}`, error);
      response.destroy();
    }
  }

  const server = createServer({
    keepAliveTimeout: KEEP_ALIVE_MS,
    requestTimeout: http.timeoutMs,
    headersTimeout: http.timeoutMs,
    connectionsCheckingInterval: Math.min(http.timeoutMs, 5_000),
  });
  server.on("clientError", answerBrokenRequest);
  server.on("request", (request, response) => void serve(request, response));
  await listen(server, http.host, options.port, options.name);
  return () =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
}

/** Responds to a request that isn't valid HTTP, or is still incomplete when it times out. */
function answerBrokenRequest(error: Error, socket: Duplex): void {
  if (!socket.writable) return;
  const { status, text } = systemCode(error) === "ERR_HTTP_REQUEST_TIMEOUT" ? REFUSALS.timeout : REFUSALS.badRequest;
  const body = text();
  const head = [`HTTP/1.1 ${status} ${STATUS_CODES[status]}`, `content-type: ${TEXT_TYPE}`, "connection: close"];
  socket.end([...head, `content-length: ${Buffer.byteLength(body)}`, "", body].join("\r\n"));
}

/**
 * Reads a request's body. An oversized body is still read to the end and discarded, or the client would see a broken
 * connection instead of the error response.
 */
function readBody(request: IncomingMessage, limit: number): Promise<Buffer | "too-large" | "disconnected"> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let length = 0;
    request.on("data", (chunk: Buffer) => {
      length += chunk.length;
      if (length > limit) chunks.length = 0;
      else chunks.push(chunk);
    });
    request.on("end", () => resolve(length > limit ? "too-large" : Buffer.concat(chunks)));
    request.on("close", () => resolve("disconnected"));
  });
}

/** Sends lines as they arrive, until they end or the client disconnects. */
async function stream(lines: Lines<string>, response: ServerResponse): Promise<void> {
  response.flushHeaders();
  const closed = new AbortController();
  response.once("close", () => closed.abort());
  await lines((line) => response.write(`${line}\n`), closed.signal);
  response.end();
}

/**
 * Creates a rate limiter with one token bucket per client address. A call takes a token and returns 0. If the bucket is
 * empty, it returns the number of seconds until the next token, rounded up.
 */
function createRateLimit({ burst, perSecond }: NonNullable<NodeConfig["http"]["rateLimit"]>, clock: Clock) {
  const buckets = new Map<string, { tokens: number; at: number }>();
  return (address: string): number => {
    const now = clock.now();
    const bucket = buckets.get(address) ?? { tokens: burst, at: now };
    const tokens = Math.min(burst, bucket.tokens + ((now - bucket.at) / 1000) * perSecond);
    const allowed = tokens >= 1;
    buckets.set(address, { tokens: allowed ? tokens - 1 : tokens, at: now });
    return allowed ? 0 : Math.ceil((1 - tokens) / perSecond);
  };
}
