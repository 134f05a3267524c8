import type { Socket } from "node:net";
import type { Clock } from "../../../../core/clock.ts";
import { errorText, must } from "../../../../core/errors.ts";
import type { Random } from "../../../../core/random.ts";
import type { LinkConditions } from "../../../../model/chain/http/link-conditions.ts";
import type { Message } from "../../machine/types.ts";
import { readMessage } from "../message-codec.ts";
import { type Frame, FrameReader, writeFrame } from "./framing.ts";
import {
  FRAME,
  type Greeting,
  readGreeting,
  readProbe,
  readRefusal,
  writeGreeting,
  writeProbe,
  writeRefusal,
} from "./greeting.ts";
import { Outbox } from "./outbox.ts";

/** A connection is closed if more than this many bytes are queued for the peer. */
export const MAX_QUEUED = 32 * 1024 * 1024;

export interface ConnectionOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** True if this node initiated the connection. */
  readonly dialled: boolean;
  readonly greeting: Greeting;
  /** Checks the peer's greeting. Returns the reason for rejecting the peer, or null to accept it. */
  admit(theirs: Greeting): string | null;
  /** Returns the current conditions of the link to a peer. */
  link(peer: string): LinkConditions;
  /** Called once greetings have been exchanged and accepted. */
  onOpen(connection: PeerConnection, theirs: Greeting): void;
  onMessage(peer: string, message: Message): void;
  /** Called once with the reason, even if the connection never opened. */
  onClose(connection: PeerConnection, reason: string): void;
}

/** A TCP connection to a peer. Both sides send a greeting first, and then exchange frames. */
export class PeerConnection {
  readonly dialled: boolean;
  /** The peer's greeting; null until it has been accepted. */
  theirs: Greeting | null = null;
  /** The time at which the connection was made. */
  readonly since: number;
  /** The times of the last frame received and the last message sent. */
  heardAt: number;
  usedAt: number;
  readonly #socket: Socket;
  readonly #options: ConnectionOptions;
  readonly #reader = new FrameReader();
  readonly #outbox: Outbox;
  readonly #probes = new Map<number, () => void>();
  #probed = 0;
  #reason: string | null = null;

  constructor(socket: Socket, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.dialled = options.dialled;
    this.since = options.clock.now();
    this.heardAt = this.since;
    this.usedAt = this.since;
    this.#outbox = new Outbox(options.clock, options.random, (bytes) => this.#write(bytes));
    socket.setNoDelay(true);
    socket.on("data", (chunk) => this.#receive(chunk));
    socket.on("end", () => this.close("the peer closed the connection"));
    socket.on("error", (error) => this.destroy(error.message));
    socket.on("close", () => this.#closed());
    this.#write(writeFrame(writeGreeting(options.greeting)));
  }

  get remoteAddress(): string {
    return `${this.#socket.remoteAddress ?? "?"}:${this.#socket.remotePort ?? "?"}`;
  }

  /** Sends a frame's bytes, subject to the link's conditions. */
  send(bytes: Uint8Array): void {
    if (this.#reason !== null) return;
    this.usedAt = this.#options.clock.now();
    this.#transmit(bytes);
    const queued = this.#outbox.heldBytes + this.#socket.writableLength;
    if (queued > MAX_QUEUED) this.destroy(`the peer isn't reading: ${queued} bytes are queued`);
  }

  /** Sends a heartbeat. The link's delay and loss don't apply to it. */
  ping(): void {
    if (this.#reason === null) this.#write(writeFrame({ type: FRAME.ping, body: new Uint8Array() }));
  }

  /**
   * Sends a probe, which the peer echoes. Link conditions apply to both, as they do to messages.
   * @returns ms until the echo, or null if `signal` aborts first
   */
  probe(signal: AbortSignal): Promise<number | null> {
    const { clock } = this.#options;
    const number = this.#probed++;
    const began = clock.now();
    return new Promise((resolve) => {
      const done = (ms: number | null) => {
        this.#probes.delete(number);
        resolve(ms);
      };
      this.#probes.set(number, () => done(clock.now() - began));
      signal.addEventListener("abort", () => done(null), { once: true });
      if (this.#reason === null) this.#transmit(writeFrame(writeProbe(FRAME.probe, number)));
    });
  }

  /** Flushes the socket's buffer, then closes the connection. */
  close(reason: string): void {
    this.#reason ??= reason;
    this.#outbox.close();
    this.#socket.end();
  }

  /** Closes the connection immediately and drops queued data. */
  destroy(reason: string): void {
    this.#reason ??= reason;
    this.#outbox.close();
    this.#socket.destroy();
  }

  #transmit(bytes: Uint8Array): void {
    this.#outbox.send(bytes, this.#options.link(must(this.theirs, "the peer's greeting").name));
  }

  #write(bytes: Uint8Array): void {
    if (this.#socket.writable) this.#socket.write(bytes);
  }

  #closed(): void {
    this.#outbox.close();
    this.#options.onClose(this, this.#reason ?? "the connection was lost");
  }

  #receive(chunk: Uint8Array): void {
    this.heardAt = this.#options.clock.now();
    for (const frame of this.#guarded(() => this.#reader.push(chunk)) ?? []) {
      const rejected = this.#reason !== null && this.theirs === null;
      if (this.#socket.destroyed || rejected) return;
      this.#guarded(() => this.#read(frame))?.();
    }
  }

  /** Decodes a frame and returns the action to take, so that only decoding errors are blamed on the peer. */
  #read(frame: Frame): () => void {
    if (frame.type === FRAME.ping) return () => undefined;
    if (frame.type === FRAME.refusal) {
      const reason = readRefusal(frame);
      return () => this.close(`the peer refused us: ${reason}`);
    }
    if (this.theirs === null) {
      const greeting = readGreeting(frame);
      return () => this.#greeted(greeting);
    }
    if (frame.type === FRAME.probe) {
      const number = readProbe(frame);
      return () => this.#transmit(writeFrame(writeProbe(FRAME.echo, number)));
    }
    if (frame.type === FRAME.echo) {
      const number = readProbe(frame);
      return () => this.#probes.get(number)?.();
    }
    const message = readMessage(frame);
    const peer = this.theirs.name;
    return () => this.#options.onMessage(peer, message);
  }

  /** Calls `read`, and closes the connection if it throws. */
  #guarded<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      this.destroy(`the peer sent a bad frame: ${errorText(error)}`);
      return undefined;
    }
  }

  #greeted(theirs: Greeting): void {
    const refusal = this.#options.admit(theirs);
    if (refusal !== null) {
      this.#write(writeFrame(writeRefusal(refusal)));
      this.close(`refused: ${refusal}`);
      return;
    }
    this.theirs = theirs;
    this.#options.onOpen(this, theirs);
  }
}
