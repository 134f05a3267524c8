import type { RemoteInfo, Socket } from "node:dgram";
import type { Address } from "../../model/backend/binding.ts";

/**
 * The idle timeout in ms. After this long without traffic, a sender counts as disconnected and its socket is closed.
 */
const IDLE_MS = 120_000;

export interface FrontOptions {
  /** The proxy's listening socket, whose address all nodes know. */
  readonly socket: Socket;
  /** The address at which the node behind the proxy listens. */
  readonly target: Address;
  now(): number;
  /** Opens a socket. The socket queues outgoing packets until it is bound. */
  open(): Socket;
  /** Returns the node that sends from an address; null if it is none of the run's nodes. */
  senderAt(address: Address): string | null;
  /** Passes a packet over the link between the sender and the node behind the proxy, unless a fault drops it. */
  carry(sender: string | null, way: "in" | "out", packet: Uint8Array, deliver: (packet: Uint8Array) => void): void;
}

interface Flow {
  readonly sender: string | null;
  readonly socket: Socket;
  usedAt: number;
}

/**
 * A UDP proxy for a port that every node dials at the same address, such as the Blend address in the ledger. That
 * address doesn't identify the link, so the proxy looks up each sender and gives it a socket of its own.
 */
export class Front {
  readonly #options: FrontOptions;
  readonly #flows = new Map<string, Flow>();

  constructor(options: FrontOptions) {
    this.#options = options;
    const { socket, target, now, carry } = options;
    socket.on("message", (packet, from) => {
      const key = `${from.address}:${from.port}`;
      const flow = this.#flows.get(key) ?? this.#open(key, from);
      flow.usedAt = now();
      carry(flow.sender, "in", packet, (due) => {
        if (this.#flows.get(key) === flow) flow.socket.send(due, target.port, target.host);
      });
    });
  }

  close(): void {
    for (const { socket } of this.#flows.values()) socket.close();
    this.#flows.clear();
  }

  #open(key: string, { address: host, port }: RemoteInfo): Flow {
    const { socket: front, now, open, senderAt, carry } = this.#options;
    for (const [old, { socket, usedAt }] of this.#flows) {
      if (now() - usedAt > IDLE_MS && this.#flows.delete(old)) socket.close();
    }
    const flow = { sender: senderAt({ host, port }), socket: open(), usedAt: now() };
    flow.socket.on("message", (packet) => {
      flow.usedAt = now();
      carry(flow.sender, "out", packet, (due) => {
        if (this.#flows.get(key) === flow) front.send(due, port, host);
      });
    });
    this.#flows.set(key, flow);
    return flow;
  }
}
