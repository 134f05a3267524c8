import { once } from "node:events";
import { type ClientHttp2Session, type ClientHttp2Stream, connect as connectHttp2, constants } from "node:http2";
import type { Agent, RequestOptions } from "node:https";
import { isIP } from "node:net";
import { PassThrough, pipeline, type Readable } from "node:stream";
import type { TLSSocket } from "node:tls";
import type { ApiRequest, ApiResponse } from "./request.ts";

/** RFC 9113 recommends that servers allow at least this many concurrent streams. */
const STREAMS = 100;
const CONNECT_MS = 10_000;
/** After this idle time, TCP keep-alive probes detect a dead connection. */
const KEEP_ALIVE_MS = 10_000;
/** With the default window of 64 kB, a distant server would send only that much in each round trip. */
const WINDOW_BYTES = 4 * 2 ** 20;
/**
 * The memory limit of an HTTP/2 session, in MB. Queued request bodies count towards it, so responses would fail with
 * Node's default of 10.
 */
const SESSION_MEMORY = 4_096;

interface Connection {
  readonly session: Promise<ClientHttp2Session>;
  streams: number;
}

/**
 * Multiplexes requests over HTTP/2 connections to one server. undici's pool can't raise a session's memory limit, so it
 * fails when many large bodies are in flight.
 */
export class Http2Pool {
  /** The connections that take new requests. */
  readonly #connections = new Set<Connection>();
  #isSupported = true;

  /** Returns the response, or null if the server didn't take the request, which is then safe to send over HTTP/1.1. */
  async send(server: string, options: RequestOptions, request: ApiRequest): Promise<ApiResponse | null> {
    if (!this.#isSupported) return null;
    const url = new URL(server + request.path);
    const connection = [...this.#connections].find(({ streams }) => streams < STREAMS) ?? this.#connect(url, options);
    connection.streams++;
    let stream: ClientHttp2Stream;
    try {
      stream = startRequest(await connection.session, url, request);
    } catch {
      this.#release(connection);
      this.#retire(connection);
      return null;
    }
    stream.once("close", () => this.#release(connection));
    try {
      const response = await responseOf(stream);
      // Stop using the connection after a refusal or a 401. It keeps its old client certificate even after a new login.
      if (response === null || response.status === 401) this.#retire(connection);
      return response;
    } catch (thrown) {
      // Stop using the connection, because the request may have timed out on a dead one.
      this.#retire(connection);
      throw thrown;
    }
  }

  #release(connection: Connection): void {
    connection.streams--;
    this.#restIfIdle(connection);
  }

  /** Stops sending new requests over a connection. */
  #retire(connection: Connection): void {
    this.#connections.delete(connection);
    this.#restIfIdle(connection);
  }

  /**
   * Closes an idle connection if it takes no new requests. Otherwise it stays open, but doesn't keep the process alive.
   */
  #restIfIdle(connection: Connection): void {
    const rest = (session: ClientHttp2Session) => {
      if (connection.streams > 0) return;
      if (this.#connections.has(connection)) session.unref();
      else session.destroy();
    };
    connection.session.then(rest, () => undefined); // The connection never opened.
  }

  #connect(url: URL, options: RequestOptions): Connection {
    const retire = () => this.#retire(connection);
    const session = openSocket(url, options).then((socket) => {
      this.#isSupported = socket.alpnProtocol === "h2";
      if (!this.#isSupported) {
        socket.destroy();
        throw new Error("the server doesn't speak HTTP/2");
      }
      const limits = { maxSessionMemory: SESSION_MEMORY, settings: { initialWindowSize: WINDOW_BYTES } };
      const opened = connectHttp2(url.origin, { ...limits, createConnection: () => socket });
      opened.setLocalWindowSize(WINDOW_BYTES);
      return opened.on("error", retire).once("goaway", retire).once("close", retire);
    });
    const connection: Connection = { session, streams: 0 };
    this.#connections.add(connection);
    return connection;
  }
}

/** Opens a TLS connection that offers HTTP/2. The agent makes it, so that it goes through the user's HTTP proxy. */
async function openSocket(url: URL, options: RequestOptions): Promise<TLSSocket> {
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const servername = options.servername ?? (isIP(host) ? undefined : host);
  const target = { host, port: Number(url.port || 443), servername, ALPNProtocols: ["h2", "http/1.1"] };
  const socket = await new Promise<TLSSocket>((resolve, reject) => {
    // An agent either returns the socket or passes it to the callback.
    const made = (options.agent as Agent).createConnection(
      { ...options, ...target, timeout: CONNECT_MS },
      (error, later) => (error ? reject(error) : resolve(later as TLSSocket)),
    );
    if (made) resolve(made as TLSSocket);
  });
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(CONNECT_MS) });
    return socket.setTimeout(0).setKeepAlive(true, KEEP_ALIVE_MS);
  } catch (thrown) {
    socket.destroy();
    throw thrown;
  }
}

function startRequest(session: ClientHttp2Session, url: URL, request: ApiRequest): ClientHttp2Stream {
  const { method = "GET", headers, body, signal } = request;
  signal?.throwIfAborted();
  session.ref();
  const all = { ...headers, ":method": method, ":path": url.pathname + url.search };
  const stream = session.request(all, { endStream: body === undefined, ...(signal && { signal }) });
  return body === undefined ? stream : stream.end(body);
}

/** Waits for the response headers. Returns null if the server refuses the stream, as it does while it shuts down. */
function responseOf(stream: ClientHttp2Stream): Promise<ApiResponse | null> {
  return new Promise((resolve, reject) => {
    const fail = (error = new Error("the server closed the connection")) =>
      stream.rstCode === constants.NGHTTP2_REFUSED_STREAM ? resolve(null) : reject(error);
    stream.on("error", fail).once("close", fail);
    stream.once("response", (headers) => resolve({ status: headers[":status"] ?? 0, headers, body: bodyOf(stream) }));
  });
}

/** Returns a body that fails if it is incomplete. Node ends a stream without an error when its connection breaks. */
function bodyOf(stream: ClientHttp2Stream): Readable {
  const body = new PassThrough({ flush: (done) => done(stream.rstCode ? new Error("the response broke off") : null) });
  return pipeline(stream, body, () => undefined); // Ignore the error here, because whoever reads the body receives it.
}
