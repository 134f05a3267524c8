import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { getOrMake } from "../../core/get-or-make.ts";
import { randomStream } from "../../core/random.ts";
import type { Address } from "../../model/backend/binding.ts";
import type { FilteredPeer } from "../../model/backend/cluster.ts";
import type { LinkCondition } from "../../model/conditions.ts";
import { systemClock } from "../machine/system-clock.ts";
import { serveTime } from "../machine/time-server.ts";
import { Front } from "./front.ts";
import { Gate } from "./gate.ts";
import { Line } from "./line.ts";
import { type Owner, PortOwners } from "./port-owner.ts";
import { NO_RELAY_FAULTS, type RelayedNode, type RelayFaults, type RelaySpec } from "./protocol.ts";

/** Room for a burst of packets while this process waits for a processor. The system may allow less. */
const BUFFER_BYTES = 2 ** 21;
/** In a tunnel between two relays, each packet starts with the name of its link, terminated by this byte. */
const END_OF_NAME = 0;

/**
 * The name for a caller that closed its socket before it could be identified. Its traffic is blocked whenever any other
 * caller is blocked, so that no packet gets through a partition. Its packets aren't counted, because their real link
 * may be healthy.
 */
const UNKNOWN = "";

/** The relay socket through which one node talks to one of its neighbours. */
interface End {
  readonly node: RelayedNode;
  readonly socket: Socket;
  /** The direction of the link from the node to its neighbour. */
  readonly line: Line;
}

const linkName = (from: string, to: string) => `${from}>${to}`;

/**
 * Forwards UDP packets between nodes, and serves them the time. The relay has one socket for each node and neighbour. A
 * packet that A sends to its socket for B leaves from B's socket for A, so each node sees its peer at one address.
 * Services and custom nodes reach each other through TCP proxies (`Gate`) instead.
 */
export class Relay {
  readonly #sockets: Socket[] = [];
  readonly #ends = new Map<string, End>();
  readonly #fronts: (Front | Gate)[] = [];
  /** The links between nodes that aren't neighbours. Only the proxies for shared UDP and TCP ports use them. */
  readonly #otherLines = new Map<string, Line>();
  /** The links from callers that couldn't be identified, by the name of the receiving node. */
  readonly #unknownLines = new Map<string, Line>();
  #tunnel: Socket | undefined;
  #owners: PortOwners | undefined;
  #faults = NO_RELAY_FAULTS;

  /** Opens all sockets, and returns the nodes with the ports that they got. @throws a system error */
  async open(spec: RelaySpec): Promise<readonly RelayedNode[]> {
    if (spec.runId !== undefined) this.#owners = new PortOwners(spec.runId);
    if (spec.tunnel) {
      this.#tunnel = await this.#bind(spec.tunnel.own);
      this.#tunnel.on("message", (packet) => {
        const at = packet.indexOf(END_OF_NAME);
        this.#arrive(packet.toString("utf8", 0, at), packet.subarray(at + 1));
      });
    }
    const opened: RelayedNode[] = [];
    for (const node of spec.nodes) {
      const ends: Record<string, Address> = {};
      for (const [peer, at] of Object.entries(node.ends)) ends[peer] = await this.#openEnd(spec, node, peer, at);
      const front = node.front && { ...node.front, at: await this.#openFront(spec, node.name, node.front) };
      await this.#openGates(spec, node);
      opened.push({
        ...node,
        ends,
        ...(front && { front }),
        ...(node.time && { time: await this.#openTime(node.name, node.time) }),
      });
    }
    return opened;
  }

  set(faults: RelayFaults): void {
    this.#faults = faults;
    const conditions = new Map(faults.links.map((link) => [linkName(link.from, link.to), link]));
    for (const [name, { line }] of this.#ends) line.set(conditions.get(name));
    for (const [name, line] of this.#otherLines) line.set(conditions.get(name));
    for (const [callee, line] of this.#unknownLines) line.set(this.#cutInto(callee));
    for (const front of this.#fronts) if (front instanceof Gate) front.findCallers();
  }

  /** Returns what the faults have done to the packets that a node sent. */
  counts(name: string): readonly FilteredPeer[] {
    const lines = [...[...this.#ends].map(([link, { line }]) => [link, line] as const), ...this.#otherLines];
    return lines.flatMap(([link, line]) => (link.startsWith(linkName(name, "")) ? line.counts() : []));
  }

  close(): void {
    this.#ends.clear();
    for (const front of this.#fronts.splice(0)) front.close();
    this.#tunnel = undefined;
    for (const socket of this.#sockets.splice(0)) socket.close();
  }

  async #openEnd({ seed, tunnel }: RelaySpec, node: RelayedNode, peer: string, at: Address): Promise<Address> {
    const back = linkName(peer, node.name);
    const far = tunnel?.others[peer];
    const head = Buffer.from([...Buffer.from(back), END_OF_NAME]);
    const line = new Line(systemClock, randomStream(seed, "relay", node.name, peer), (packet) =>
      far ? this.#tunnel?.send([head, packet], far.port, far.host) : this.#arrive(back, packet),
    );
    const socket = await this.#bind(at);
    socket.on("message", (packet, { address, port }) => {
      // Nodes share their peers' addresses, so accept packets only from the node that this socket serves.
      if (address === node.source.host && port === node.source.port) line.carry(packet);
    });
    this.#ends.set(linkName(node.name, peer), { node, socket, line });
    return { host: at.host, port: socket.address().port };
  }

  /** @param ifClosed the sender of a packet whose socket can't be found */
  async #openFront(
    spec: RelaySpec,
    name: string,
    { target, at }: NonNullable<RelayedNode["front"]>,
    ifClosed: string | null = null,
  ): Promise<Address> {
    const socket = await this.#bind(at);
    const front = new Front({
      socket,
      target,
      now: () => systemClock.now(),
      open: () => lossySocket().bind(0, at.host),
      senderAt: (address) => {
        const sender = senderAt(spec, address, this.#owners);
        return sender === undefined ? ifClosed : sender;
      },
      carry: (sender, way, packet, deliver) => {
        if (sender === null) deliver(packet);
        else
          this.#lineOf(spec, ...(way === "in" ? ([sender, name] as const) : ([name, sender] as const))).carry(
            packet,
            deliver,
          );
      },
    });
    this.#fronts.push(front);
    return { host: at.host, port: socket.address().port };
  }

  async #openGates(spec: RelaySpec, { name, source, gates }: RelayedNode): Promise<void> {
    if (!gates) return;
    for (const port of gates.ports) {
      const target = { host: source.host, port };
      const at = { host: gates.host, port };
      const gate = new Gate({
        target,
        isFaulty: () => this.#faults.links.some(({ from, to }) => from === name || to === name),
        linesTo: (address) => {
          const found = this.#owners?.ofConnection(address, at);
          const caller = found === undefined ? UNKNOWN : found;
          return caller === null
            ? null
            : { in: this.#lineOf(spec, caller, name), out: this.#lineOf(spec, name, caller) };
        },
      });
      this.#fronts.push(gate);
      await gate.listen(at);
      await this.#openFront(spec, name, { target, at }, UNKNOWN);
    }
  }

  #cutInto(callee: string): LinkCondition | undefined {
    return this.#faults.links.find(({ to, loss }) => to === callee && loss === 1);
  }

  #lineOf({ seed }: RelaySpec, from: string, to: string): Line {
    const name = linkName(from, to);
    const lineWith = (condition: LinkCondition | undefined) => {
      const line = new Line(systemClock, randomStream(seed, "relay", from, to), () => undefined);
      line.set(condition);
      return line;
    };
    if (from === UNKNOWN) return getOrMake(this.#unknownLines, to, () => lineWith(this.#cutInto(to)));
    const make = () => lineWith(this.#faults.links.find((link) => link.from === from && link.to === to));
    return this.#ends.get(name)?.line ?? getOrMake(this.#otherLines, name, make);
  }

  async #openTime(name: string, at: Address): Promise<Address> {
    const socket = await this.#bind(at);
    serveTime(socket, () => this.#faults.clockOffsetsMs[name] ?? 0);
    return { host: at.host, port: socket.address().port };
  }

  /** Delivers a packet to a node, through the relay socket of the link with this name. */
  #arrive(name: string, packet: Uint8Array): void {
    const end = this.#ends.get(name);
    end?.socket.send(packet, end.node.source.port, end.node.source.host);
  }

  async #bind({ host, port }: Address): Promise<Socket> {
    const socket = lossySocket();
    this.#sockets.push(socket);
    await once(socket.bind(port, host), "listening");
    return socket;
  }
}

/** A packet that can't be sent is lost, as on any network. Its node may be down. */
function lossySocket(): Socket {
  return createSocket({ type: "udp4", recvBufferSize: BUFFER_BYTES }).on("error", () => undefined);
}

/**
 * Returns the node that sent a packet. It is identified by its host, else by its port, else by the socket's process.
 */
function senderAt({ nodes }: RelaySpec, { host, port }: Address, owners: PortOwners | undefined): Owner {
  const there = nodes.filter(({ source }) => source.host === host);
  const node = there.length === 1 ? there[0] : there.find(({ front }) => front?.target.port === port);
  return node?.name ?? (owners ? owners.ofUdpPort({ host, port }) : null);
}
