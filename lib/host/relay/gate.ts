import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import type { Address } from "../../model/backend/binding.ts";
import { callerOf } from "../machine/callers.ts";
import type { Line } from "./line.ts";
import { Side } from "./side.ts";

/** A sender has to wait once this many bytes are in flight, as with TCP's window. */
const WINDOW_BYTES = 2 ** 22;
/** An empty payload that stands for TCP's SYN and FIN packets, so that link faults affect them too. */
const NO_DATA = new Uint8Array();

export interface GateOptions {
  /** The address at which the program behind the proxy listens. */
  readonly target: Address;
  /** Returns true while a fault affects any link of the program behind the proxy. */
  isFaulty(): boolean;
  /** Returns both directions of the link to the caller at this address; null if the caller isn't part of the run. */
  linesTo(caller: Address): { readonly in: Line; readonly out: Line } | null;
}

/** A proxy for a TCP port of a node or service. It applies the faults of the caller's link to each connection. */
export class Gate {
  readonly #options: GateOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** One function per open connection, which looks up the caller if a fault makes that necessary. */
  readonly #finders = new Set<() => unknown>();

  constructor(options: GateOptions) {
    this.#options = options;
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (caller) => void this.#serve(caller));
  }

  /** @throws a system error */
  async listen({ host, port }: Address): Promise<void> {
    await once(this.#server.listen(port, host), "listening");
    // Ignore accept errors, which affect only the one caller and must not stop the proxy.
    this.#server.on("error", () => undefined);
  }

  /** Looks up the callers when a fault begins, because a caller can't be identified after it has closed its socket. */
  findCallers(): void {
    for (const find of this.#finders) find();
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #serve(caller: Socket): Promise<void> {
    const { target, isFaulty, linesTo } = this.#options;
    const from = { host: caller.remoteAddress ?? "", port: caller.remotePort ?? 0 };
    const near = this.#keep(caller);
    // Identifying the caller takes milliseconds, so do it only for connections that a fault may affect.
    let lines: ReturnType<typeof linesTo> | undefined;
    const line = (way: "in" | "out") => {
      if (lines === undefined && isFaulty()) lines = linesTo(from);
      return lines?.[way];
    };
    const find = () => line("in");
    this.#finders.add(find);
    caller.once("close", () => this.#finders.delete(find));
    // The program behind the proxy would take every caller for this process's user.
    const who = callerOf(caller).catch(() => "stranger");
    await (await line("in")?.send(NO_DATA))?.arrived;
    if ((await who) === "stranger") return void caller.destroy();
    if (!this.#server.listening) return;
    // Connect from the caller's own loopback address. For 127.0.0.1 that is unnecessary, because it is the default.
    const own = /^127\.(?!0\.0\.1$)/.test(from.host) && { localAddress: from.host };
    const far = this.#keep(connect({ ...target, ...own, allowHalfOpen: true, noDelay: true }));
    await Promise.all([pump(near, far, () => line("in")), pump(far, near, () => line("out"))]);
  }

  #keep(socket: Socket): Side {
    this.#sockets.add(socket);
    return new Side(socket.once("close", () => this.#sockets.delete(socket)));
  }
}

/** Forwards one direction of a connection: first the data in order, then the close or reset. */
async function pump(source: Side, sink: Side, lineNow: () => Line | undefined): Promise<void> {
  let delivered: Promise<unknown> = Promise.resolve();
  let underWay = 0;
  const pass = async (piece: Uint8Array, deliver: () => unknown) => {
    const sent = await lineNow()?.send(piece);
    underWay += piece.length;
    delivered = Promise.all([delivered, sent?.arrived]).then(async () => {
      await deliver();
      underWay -= piece.length;
    });
    if (underWay > WINDOW_BYTES) await delivered;
  };
  for await (const chunk of source.received()) {
    if (typeof chunk === "string") {
      await pass(NO_DATA, () => sink.send(chunk));
      continue;
    }
    for (let at = 0; at < chunk.length; ) {
      const piece = chunk.subarray(at, at + (lineNow()?.mostBytes ?? chunk.length));
      at += piece.length;
      await pass(piece, () => sink.send(piece));
    }
  }
}
