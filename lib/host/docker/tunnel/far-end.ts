import { once } from "node:events";
import { createServer } from "node:http2";
import { connect } from "node:net";
import { Duplex, type Readable, type Writable } from "node:stream";
import { join, SESSION, WINDOW_BYTES } from "./protocol.ts";

/**
 * Runs `nomos-run tunnel-end` in a container with the network of the engine's machine. It listens on no port: it reads
 * requests from its standard input, and connects each to a loopback port of that machine.
 */
export async function runFarEnd(readable: Readable, writable: Writable, terminate: AbortSignal): Promise<void> {
  const server = createServer(SESSION);
  server.on("session", (session) => session.setLocalWindowSize(WINDOW_BYTES));
  server.on("stream", (stream, { ":authority": port }) => {
    stream.respond();
    join(stream, connect({ host: "127.0.0.1", port: Number(port), allowHalfOpen: true, noDelay: true }));
  });
  server.emit("connection", Duplex.from({ readable, writable }));
  await Promise.race([once(readable, "end"), once(terminate, "abort")]);
}
