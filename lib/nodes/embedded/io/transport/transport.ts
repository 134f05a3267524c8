import { connect, createServer, type Server, type Socket } from "node:net";
import type { Clock } from "../../../../core/clock.ts";
import { errorText, must } from "../../../../core/errors.ts";
import type { Random } from "../../../../core/random.ts";
import { pause } from "../../../../core/wait.ts";
import type { LinkConditions } from "../../../../model/chain/http/link-conditions.ts";
import { TEST_PEER } from "../../../../model/peer.ts";
import type { Message } from "../../machine/types.ts";
import type { NodeConfig } from "../config.ts";
import { listen } from "../listen.ts";
import { FRAME_HEAD, MAX_FRAME } from "./framing.ts";
import type { Greeting } from "./greeting.ts";
import { PeerConnection } from "./peer-connection.ts";
import { Redial } from "./redial.ts";

export interface TransportOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly greeting: Greeting;
  /** The addresses of all nodes. The node stays connected to its neighbours, and dials other nodes on demand. */
  readonly peers: NodeConfig["peers"];
  readonly links: Readonly<Record<string, LinkConditions>>;
  onConnected(peer: string): void;
  onDisconnected(peer: string): void;
  onMessage(peer: string, message: Message): void;
  onLog(level: "INFO" | "WARN", text: string): void;
}

/** Connection counts for `GET /network/info`. */
export interface ConnectionCounts {
  /** The number of connected neighbours. */
  readonly peers: number;
  /** All connections, including those to nodes that aren't neighbours. */
  readonly connections: number;
  readonly pending: number;
  /** The direction of the open connection to each peer. */
  readonly directions: ReadonlyMap<string, "inbound" | "outbound">;
}

const CLEAR_LINK: LinkConditions = { delayMs: 0, jitterMs: 0, loss: 0, blocked: false };
/** A peer must send its greeting within this time. */
const GREETING_MS = 5_000;
/**
 * The interval between pings. A connection is closed after three silent intervals, so that it is redialled soon after a
 * partition heals. TCP's own backoff could take as long as the partition lasted.
 */
const HEARTBEAT_MS = 1_000;
/** The connect timeout. It is short so that peers reconnect soon after a partition heals. */
const DIAL_MS = 3_000;
/** The idle timeout of on-demand connections. */
const DIRECT_IDLE_MS = 30_000;
/** If a connection lasted this long, a lost neighbour is redialled immediately. Otherwise the backoff applies. */
const STEADY_MS = 10_000;
/** The maximum number of frames queued while an on-demand connection opens. The oldest are dropped first. */
const MAX_WAITING = 256;

/**
 * Connects the node to its peers, with one connection per pair. Both neighbours dial, so they connect as soon as the
 * second one starts. If both succeed, they keep the connection dialled by the node whose name sorts first.
 */
export class PeerTransport {
  readonly #options: TransportOptions;
  readonly #addresses: ReadonlyMap<string, { readonly host: string; readonly port: number }>;
  /** The nodes that this one dials. */
  readonly #neighbours: Set<string>;
  /** The connected nodes that get gossip: this node's neighbours, and nodes that list this node as a neighbour. */
  readonly #gossiping = new Set<string>();
  readonly #server: Server;
  readonly #closed = new AbortController();
  readonly #open = new Map<string, PeerConnection>();
  readonly #all = new Set<PeerConnection>();
  readonly #dialling = new Map<string, Socket>();
  readonly #waiting = new Map<string, Uint8Array[]>();
  readonly #redial: Redial;
  #links: Readonly<Record<string, LinkConditions>>;

  private constructor(options: TransportOptions) {
    this.#options = options;
    this.#links = options.links;
    this.#addresses = new Map(options.peers.nodes.map((peer) => [peer.name, peer]));
    this.#neighbours = new Set(options.peers.neighbours);
    this.#redial = new Redial(options.clock, this.#closed.signal, (peer) => this.#dial(peer));
    this.#server = createServer((socket) => this.#adopt(socket, null));
  }

  /**
   * Starts listening and dialling the neighbours.
   * @throws CodedError NR-NODE-PORT when the address isn't available
   */
  static async start(options: TransportOptions): Promise<PeerTransport> {
    const transport = new PeerTransport(options);
    await listen(transport.#server, options.peers.host, options.peers.port, "peers");
    for (const peer of transport.#neighbours) transport.#dial(peer);
    void transport.#heartbeat();
    return transport;
  }

  /** Sends a frame over an open connection. A node that isn't a neighbour is dialled first if necessary. */
  send(to: string, bytes: Uint8Array): void {
    if (bytes.length > FRAME_HEAD - 1 + MAX_FRAME) {
      this.#options.onLog(
        "WARN",
        `dropped a frame for ${to}: its ${bytes.length} bytes exceed the limit of ${MAX_FRAME}`,
      );
      return;
    }
    const connection = this.#open.get(to);
    if (connection) return connection.send(bytes);
    if (this.#neighbours.has(to) || !this.#addresses.has(to) || this.#link(to).blocked) return;
    const waiting = this.#waiting.get(to) ?? [];
    this.#waiting.set(to, [...waiting, bytes].slice(-MAX_WAITING));
    this.#dial(to);
  }

  /** Adds a neighbour, to which this node stays connected. Returns true if that peer is already connected. */
  addNeighbour(peer: string): boolean {
    this.#neighbours.add(peer);
    if (this.#open.has(peer)) this.#gossipWith(peer);
    else this.#dial(peer);
    return this.#gossiping.has(peer);
  }

  #gossipWith(peer: string): void {
    if (this.#gossiping.has(peer)) return;
    this.#gossiping.add(peer);
    this.#options.onConnected(peer);
  }

  counts(): ConnectionCounts {
    const directions = new Map(
      [...this.#open].map(([peer, { dialled }]) => [peer, dialled ? "outbound" : "inbound"] as const),
    );
    return { peers: this.#gossiping.size, connections: this.#open.size, pending: this.#dialling.size, directions };
  }

  links(): Readonly<Record<string, LinkConditions>> {
    return this.#links;
  }

  /**
   * Replaces the conditions of all links. Closes connections on blocked links, and redials neighbours on restored ones.
   */
  setLinks(links: Readonly<Record<string, LinkConditions>>): void {
    this.#links = links;
    for (const [peer, connection] of this.#open) {
      if (this.#link(peer).blocked) connection.destroy("the link is blocked");
    }
    for (const peer of this.#neighbours) this.#redial.now(peer);
  }

  /**
   * Measures the round trip to each connected peer in ms, subject to the links' conditions. Null for peers that don't
   * answer in time.
   */
  async roundTrips(timeoutMs: number): Promise<Readonly<Record<string, number | null>>> {
    const over = new AbortController();
    const probes = [...this.#open].map(async ([peer, open]) => [peer, await open.probe(over.signal)] as const);
    const all = Promise.all(probes);
    const late = this.#options.clock.sleep(timeoutMs, AbortSignal.any([over.signal, this.#closed.signal]));
    await Promise.race([all, late.catch(() => undefined)]);
    over.abort();
    return Object.fromEntries(await all);
  }

  async close(): Promise<void> {
    this.#closed.abort();
    for (const socket of this.#dialling.values()) socket.destroy();
    for (const connection of this.#all) connection.destroy("this node is stopping");
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }

  #link(peer: string): LinkConditions {
    return this.#links[peer] ?? CLEAR_LINK;
  }

  #dial(peer: string): void {
    if (this.#closed.signal.aborted || this.#open.has(peer) || this.#dialling.has(peer)) return;
    if (this.#link(peer).blocked) return;
    const { host, port } = must(this.#addresses.get(peer), `the address of ${peer}`);
    const socket = connect({ host, port });
    this.#dialling.set(peer, socket);
    const failed = (error: Error) => {
      late.abort();
      socket.destroy();
      this.#dialFailed(peer, errorText(error));
    };
    const late = new AbortController();
    void this.#options.clock.sleep(DIAL_MS, AbortSignal.any([late.signal, this.#closed.signal])).then(
      () => failed(new Error(`timed out after ${DIAL_MS} ms`)),
      () => undefined, // The sleep is cancelled if the dial ends before its timeout.
    );
    socket.once("error", failed);
    socket.once("connect", () => {
      late.abort();
      socket.off("error", failed);
      this.#adopt(socket, peer);
    });
  }

  #dialFailed(peer: string, reason: string): void {
    this.#dialling.delete(peer);
    if (this.#open.has(peer)) return;
    this.#waiting.delete(peer);
    if (this.#redial.failed(peer, this.#neighbours.has(peer))) {
      this.#options.onLog("WARN", `could not connect to ${peer}: ${reason}`);
    }
  }

  #adopt(socket: Socket, dialled: string | null): void {
    const connection = new PeerConnection(socket, {
      clock: this.#options.clock,
      random: this.#options.random,
      dialled: dialled !== null,
      greeting: this.#options.greeting,
      admit: (theirs) => this.#admit(theirs, dialled),
      link: (peer) => this.#link(peer),
      onOpen: (opened, theirs) => this.#opened(opened, theirs),
      onMessage: (peer, message) => {
        // A peer sends a hello only if it wants gossip. A peer that connects only for a share sends none.
        if (message.type === "hello" && this.#open.get(peer) === connection) this.#gossipWith(peer);
        this.#options.onMessage(peer, message);
      },
      onClose: (closed, reason) => this.#connectionClosed(closed, dialled, reason),
    });
    this.#all.add(connection);
  }

  #admit(theirs: Greeting, dialled: string | null): string | null {
    const { name, genesis } = this.#options.greeting;
    if (theirs.genesis !== genesis) return `${theirs.name} has genesis ${theirs.genesis}, but ${name} has ${genesis}`;
    if (dialled !== null && theirs.name !== dialled) return `${name} dialled ${dialled}, but ${theirs.name} answered`;
    const isKnown = this.#addresses.has(theirs.name) || theirs.name.startsWith(`${TEST_PEER}-`);
    if (!isKnown) return `${theirs.name} is not a peer of ${name}`;
    if (this.#link(theirs.name).blocked) return "the link is blocked";
    return null;
  }

  #opened(connection: PeerConnection, theirs: Greeting): void {
    const peer = theirs.name;
    const old = this.#open.get(peer);
    this.#dialling.delete(peer);
    if (old && !this.#replaces(connection, theirs, old)) {
      connection.close("this peer already has another connection");
      return;
    }
    this.#open.set(peer, connection);
    this.#redial.succeeded(peer);
    if (old) {
      old.close("another connection to this peer replaced it");
      if (this.#gossiping.delete(peer)) this.#options.onDisconnected(peer);
    }
    this.#options.onLog("INFO", `connected to ${peer} at ${connection.remoteAddress}`);
    if (this.#neighbours.has(peer)) this.#gossipWith(peer);
    for (const bytes of this.#waiting.get(peer) ?? []) connection.send(bytes);
    this.#waiting.delete(peer);
  }

  /**
   * Returns true if a new connection replaces the old one. Both ends must reach the same decision. The new one wins if
   * the peer has restarted, or if the same end dialled both, since it must have lost the old one. Otherwise the winner
   * is the one dialled by the node whose name sorts first.
   */
  #replaces(connection: PeerConnection, theirs: Greeting, old: PeerConnection): boolean {
    if (theirs.instance !== old.theirs?.instance || connection.dialled === old.dialled) return true;
    const smallerDials = this.#options.greeting.name < theirs.name;
    return connection.dialled === smallerDials;
  }

  #connectionClosed(connection: PeerConnection, dialled: string | null, reason: string): void {
    this.#all.delete(connection);
    const peer = connection.theirs?.name;
    if (peer === undefined) {
      if (dialled !== null) return this.#dialFailed(dialled, reason);
      return this.#options.onLog("WARN", `closed a connection from ${connection.remoteAddress}: ${reason}`);
    }
    if (this.#open.get(peer) !== connection) return;
    this.#open.delete(peer);
    this.#options.onLog("INFO", `disconnected from ${peer}: ${reason}`);
    if (this.#gossiping.delete(peer)) this.#options.onDisconnected(peer);
    if (!this.#neighbours.has(peer)) return;
    if (this.#options.clock.now() - connection.since >= STEADY_MS) this.#redial.now(peer);
    else this.#redial.failed(peer, true);
  }

  /** Pings the peers, and closes dead connections and idle on-demand ones. */
  async #heartbeat(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#closed;
    for (await pause(clock, HEARTBEAT_MS, signal); !signal.aborted; await pause(clock, HEARTBEAT_MS, signal)) {
      const now = clock.now();
      for (const connection of this.#all) {
        const silent = now - connection.heardAt;
        const unused = now - connection.usedAt;
        if (connection.theirs === null) {
          if (silent >= GREETING_MS) connection.destroy("the peer sent no greeting");
        } else if (silent > 3 * HEARTBEAT_MS) {
          connection.destroy(`received nothing from the peer for ${Math.round(silent / 1000)} s`);
        } else if (!this.#gossiping.has(connection.theirs.name) && unused > DIRECT_IDLE_MS) {
          connection.close("the connection was idle");
        } else {
          connection.ping();
        }
      }
    }
  }
}
