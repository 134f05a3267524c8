import { randomUUID } from "node:crypto";
import { parseMultiaddr } from "../chain/multiaddr.ts";
import type { Log } from "../node/log.ts";
import type { Discovery } from "./discovery.ts";
import type { Content, Message, Tip } from "./messages.ts";
import { type Remote, Wire } from "./wire.ts";

export interface Peer extends Remote {
  name: string;
  instance: string;
  lastHeard: number;
  /** Blocks and transactions from a restarted peer are ignored until this time. */
  muteUntil: number;
}

const PING_MS = 1_000;
const LOST_AFTER_MS = 12_000;
const DIAL_MS = 5_000;
const RETRY_AFTER_MS = [5_000, 25_000, 125_000];
const TARGET = "logos_blockchain::network_service::backends::libp2p";

/** Tests use this factor to shorten the real node's long delays. */
const PAUSE_FACTOR = Number(process.env["STAND_IN_PAUSE_FACTOR"] || 1);
/** How long peers ignore a restarted node, after a short and after a long downtime. */
const muteMs = (downMs: number): number => (downMs < 10_000 ? 45_000 : 15_000) * PAUSE_FACTOR;
/** A network takes about this long to reconnect after a partition heals. */
const REVIVE_MS = 15_000 * PAUSE_FACTOR;

/** The connections to other nodes. New ones are opened at startup, on an API request, or to a peer of a new peer. */
export class Peers {
  readonly connected = new Map<string, Peer>();
  /** Peers that stopped responding. The same instance can come back, but a restarted node has to dial again. */
  private readonly lost = new Map<string, Peer & { retryAt: number }>();
  private readonly instance = randomUUID();
  readonly wire = new Wire();
  private readonly answers = new Map<string, (peer: string) => void>();
  private readonly name: string;
  private readonly log: Log;
  private readonly tip: () => Tip;
  private readonly discovery: Discovery;

  constructor(name: string, log: Log, tip: () => Tip, discovery: Discovery) {
    this.discovery = discovery;
    this.name = name;
    this.log = log;
    this.tip = tip;
  }

  async open(host: string, port: number, receive: (content: Content, peer: Peer) => void): Promise<void> {
    await this.wire.open(host, port, (message, from) => this.take(message as Message, from, receive));
    setInterval(() => this.keepAlive(), PING_MS);
  }

  private take(message: Message, from: Remote, receive: (content: Content, peer: Peer) => void): void {
    if (message.to !== null && message.to !== this.instance) return;
    if (message.type === "hello") {
      if (message.peer === this.name) return;
      const peer = this.connect(message.peer, message.from, from);
      if (message.answers) this.answers.get(`${from.address}:${from.port}`)?.(message.peer);
      else this.send(peer, this.hello(true));
      this.discovery.met(peer.name, message.listens, message.answers ? from : null);
      for (const [name, remote] of this.discovery.learn(message.knows)) {
        if (name === this.name || this.connected.has(name)) continue;
        void this.wire.send({ ...this.hello(false), from: this.instance, to: null }, remote);
      }
      return receive({ type: "tip", tip: message.tip }, peer);
    }
    for (const peer of this.connected.values()) {
      if (peer.instance !== message.from) continue;
      peer.lastHeard = Date.now();
      const muted = peer.muteUntil > peer.lastHeard && (message.type === "block" || message.type === "transaction");
      if (!muted) receive(message, peer);
    }
  }

  private hello(answers: boolean): Content {
    const { discovery } = this;
    return {
      type: "hello",
      answers,
      peer: this.name,
      tip: this.tip(),
      listens: discovery.own,
      knows: discovery.shared(),
    };
  }

  private connect(name: string, instance: string, { address, port }: Remote): Peer {
    const before = this.connected.get(name) ?? this.lost.get(name);
    const now = Date.now();
    const restarted = before !== undefined && before.instance !== instance;
    // A node treats the peer as new if it has dropped the old connection and isn't looking for the peer.
    const isForgotten = !this.connected.has(name) && this.discovery.addressesOf(name).length === 0;
    const muteUntil = restarted && !isForgotten ? now + muteMs(now - before.lastHeard) : (before?.muteUntil ?? 0);
    const peer = { name, instance, address, port, lastHeard: now, muteUntil };
    this.connected.set(name, peer);
    this.lost.delete(name);
    return peer;
  }

  private keepAlive(): void {
    for (const peer of this.connected.values()) {
      if (Date.now() - peer.lastHeard > LOST_AFTER_MS) {
        this.connected.delete(peer.name);
        this.lost.set(peer.name, { ...peer, retryAt: Date.now() + REVIVE_MS });
      } else this.send(peer, { type: "ping" });
    }
  }

  send(peer: Peer, content: Content): void {
    void this.wire.send({ ...content, from: this.instance, to: peer.instance }, peer);
  }

  broadcast(content: Content, except?: Peer): void {
    for (const peer of this.connected.values()) if (peer.name !== except?.name) this.send(peer, content);
  }

  /** Retries peers that stopped responding, if their address is known. A peer that has restarted since ignores this. */
  revive(): void {
    for (const peer of this.lost.values()) {
      if (Date.now() < peer.retryAt) continue;
      peer.retryAt = Date.now() + REVIVE_MS;
      for (const remote of this.discovery.addressesOf(peer.name)) this.send({ ...peer, ...remote }, this.hello(false));
    }
  }

  /** Connects to an address. Returns the peer id of the node there, or null on timeout. */
  async dial(address: string, patienceMs = DIAL_MS): Promise<string | null> {
    const remote = await resolve(address);
    if (!remote) return null;
    const { promise, resolve: answer } = Promise.withResolvers<string | null>();
    const hello = { ...this.hello(false), from: this.instance, to: null };
    const key = `${remote.address}:${remote.port}`;
    this.answers.set(key, answer);
    const call = () => void this.wire.send(hello, remote);
    call();
    const calls = setInterval(call, 500);
    const end = setTimeout(() => answer(null), patienceMs);
    const peer = await promise;
    clearInterval(calls);
    clearTimeout(end);
    this.answers.delete(key);
    return peer;
  }

  /** Dials like the real node at startup: one attempt and up to three retries. */
  async dialAtStart(address: string): Promise<void> {
    for (const pause of [...RETRY_AFTER_MS, null]) {
      if (await this.dial(address)) return;
      const reason = `Failed to negotiate transport protocol(s): [(${address}: : Handshake with the remote timed out.)]`;
      this.log.error(TARGET, `Failed to connect to peer: None due to: ${reason}`);
      if (pause) await new Promise((resolve) => setTimeout(resolve, pause));
    }
  }
}

async function resolve(address: string): Promise<Remote | null> {
  const parsed = parseMultiaddr(address);
  if (!parsed) return null;
  const { lookup } = await import("node:dns/promises");
  const found = await lookup(parsed.host, 4).catch(() => null);
  return found && { address: found.address, port: parsed.port };
}
