import { once } from "node:events";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import type { RequestOptions } from "node:https";
import { isIP } from "node:net";
import type { Readable } from "node:stream";
import { type ConnectionOptions, connect } from "node:tls";
import type { ApiRequest } from "./api.ts";

/** RFC 9113 recommends that servers allow at least this many concurrent streams. */
const STREAMS = 100;
const CONNECT_MS = 10_000;
/** After this idle time, TCP keep-alive probes detect a dead connection. */
const KEEP_ALIVE_MS = 10_000;

interface Connection {
  readonly session: Promise<ClientHttp2Session>;
  streams: number;
}

/** Multiplexes long-lived requests over HTTP/2. A run streams from every pod, and each connection would take 200 kB. */
export class SharedStreams {
  readonly #connections = new Set<Connection>();
  #isSupported = true;

  /** Returns the body of a successful GET, or null on any failure so that the caller can fall back to HTTP/1.1. */
  async open(url: URL, options: RequestOptions, { headers, signal }: ApiRequest): Promise<Readable | null> {
    if (!this.#isSupported) return null;
    const connection = [...this.#connections].find(({ streams }) => streams < STREAMS) ?? this.#connect(url, options);
    connection.streams++;
    const release = () => {
      if (--connection.streams > 0) return;
      this.#connections.delete(connection);
      connection.session.then((session) => session.destroy()).catch(() => undefined); // It never opened.
    };
    try {
      const all = { ":path": url.pathname + url.search, ...headers, ...(options.headers as object) };
      const stream = (await connection.session).request(all, signal && { signal });
      return await new Promise((resolve) => {
        stream
          .on("error", () => resolve(null))
          .once("close", () => resolve(null))
          .once("close", release);
        stream.once("response", (head) => (head[":status"] === 200 ? resolve(stream) : stream.destroy()));
      });
    } catch {
      this.#connections.delete(connection);
      release();
      return null;
    }
  }

  #connect(url: URL, options: RequestOptions): Connection {
    const host = url.hostname.replace(/^\[|\]$/g, "");
    const servername = options.servername ?? (isIP(host) ? undefined : host);
    const socket = connect({
      ...(options as ConnectionOptions),
      host,
      port: Number(url.port || 443),
      servername,
      ALPNProtocols: ["h2", "http/1.1"],
    });
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    const forget = () => this.#connections.delete(connection);
    const session = once(socket, "secureConnect", { signal: AbortSignal.timeout(CONNECT_MS) }).then(() => {
      this.#isSupported = socket.alpnProtocol === "h2";
      if (!this.#isSupported) throw new Error("the server doesn't speak HTTP/2");
      return connectHttp2(url.origin, { createConnection: () => socket })
        .on("error", forget)
        .once("goaway", forget)
        .once("close", forget);
    });
    session.catch(() => socket.destroy());
    const connection: Connection = { session, streams: 0 };
    this.#connections.add(connection);
    return connection;
  }
}
