import type { Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { systemCode } from "../../core/errors.ts";

/**
 * One of the two sockets of a connection through a TCP proxy. Like the kernel, this class lets the reader get the data
 * that arrived before a reset. Node's socket stream drops that data at the first error.
 */
export class Side {
  readonly #socket: Socket;
  #failure: Error | undefined;
  #wakeReader: (() => void) | undefined;

  constructor(socket: Socket) {
    this.#socket = socket;
    const fail = (error: Error) => {
      this.#failure ??= error;
      this.#wakeReader?.();
    };
    socket.on("error", fail);
    for (const event of ["readable", "end", "close"]) socket.on(event, () => this.#wakeReader?.());
    // Hide write errors from the stream, or it would close the socket before all data is read.
    const write = socket._write.bind(socket);
    socket._write = (chunk, encoding, done) =>
      write(chunk, encoding, (error) => {
        if (error) fail(error);
        done();
      });
  }

  /** Yields the peer's data. Then yields "end" if the peer closed its side cleanly, and "reset" if the peer is gone. */
  async *received(): AsyncGenerator<Buffer | "end" | "reset"> {
    const socket = this.#socket;
    for (;;) {
      const chunk = socket.read() as Buffer | null;
      if (chunk) yield chunk;
      else if (socket.readableEnded || socket.destroyed) break;
      else await this.#nextEvent();
    }
    // If a write has already received the reset error, reading ends without an error. The write's error is EPIPE only
    // if the peer closed cleanly before the reset.
    await nextTurn();
    if (socket.readableEnded && (!this.#failure || systemCode(this.#failure) === "EPIPE")) yield "end";
    while (!this.#failure && !socket.destroyed) await this.#nextEvent();
    socket.destroy();
    if (this.#failure) yield "reset";
  }

  /** Sends data, a close or a reset; does nothing if the peer is gone. Each call must wait for the previous one. */
  send(what: Uint8Array | "end" | "reset"): Promise<unknown> {
    const socket = this.#socket;
    return new Promise((done) => {
      if (this.#failure || socket.destroyed) done(null);
      else if (what === "reset") done(socket.resetAndDestroy());
      else if (what === "end") socket.end(() => done(null));
      else socket.write(what, done);
    });
  }

  #nextEvent(): Promise<void> {
    return new Promise((wake) => (this.#wakeReader = wake));
  }
}
