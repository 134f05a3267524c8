import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { SignedTx } from "../../model/chain/types.ts";
import type { SentUnder } from "../../model/conditions.ts";
import type { Machine } from "../../nodes/embedded/machine/machine.ts";
import type {
  Dispersed,
  DisperseRequest,
  Input,
  Message,
  Output,
  Refusal,
  Step,
} from "../../nodes/embedded/machine/types.ts";
import type { SharedMemo } from "../../nodes/embedded/machine/verifier.ts";
import { createNodeMachine, type NodeMachineConfig } from "../../nodes/embedded/misbehaviour/create.ts";
import type { VirtualClock } from "./virtual-clock.ts";
import { VirtualDisk } from "./virtual-disk.ts";
import { type LinkModel, VirtualLinks } from "./virtual-links.ts";

export interface VirtualNetworkOptions {
  readonly clock: VirtualClock;
  /** Seeds the random delays and losses. */
  readonly seed: string;
  readonly link: LinkModel;
  readonly memo: SharedMemo;
  /** Called with each output of a node's state machine, just before it is applied. */
  readonly watch?: (node: string, output: Output) => void;
  /** Called when a node's state machine throws. If absent, the error propagates to the clock's caller. */
  readonly onCrash?: (node: string, error: unknown) => void;
}

/** A node's persistent state, plus its state machine while it is running. */
interface Node {
  config: NodeMachineConfig;
  /** How far the node's clock is ahead of the virtual clock, in ms. */
  skewMs: number;
  disk: VirtualDisk;
  machine: Machine | null;
  /** How often the node has started. Events scheduled before its last restart are dropped. */
  life: number;
  /** Time of the next tick; Infinity if none is scheduled. */
  tickAt: number;
  /** How many more records the node writes before it crashes. Infinity if no crash is planned. */
  recordsLeft: number;
  /** Set if the node must die in the next step that writes records: after the write, before it sends messages. */
  onLastWrite?: (() => void) | undefined;
  /** Inputs that arrived during a pause; null if it isn't paused. */
  waiting: Input[] | null;
  readonly connected: Set<string>;
  readonly dispersals: Map<number, (result: Dispersed) => void>;
}

/**
 * The state machines of many nodes in one process, with one virtual clock and simulated links. The same seed and calls
 * always produce the same history.
 */
export class VirtualNetwork {
  readonly links: VirtualLinks;
  /**
   * The test peer's connections by name, each with the function that receives its messages, or null once it is closed.
   */
  readonly guests = new Map<string, ((message: Message) => void) | null>();
  readonly #clock: VirtualClock;
  readonly #options: VirtualNetworkOptions;
  readonly #nodes = new Map<string, Node>();
  /** For each node, the nodes that have it as a neighbour. Either end of a link may be the one that dials. */
  readonly #dialledBy = new Map<string, Set<string>>();
  #calls = 0;

  constructor(options: VirtualNetworkOptions) {
    this.links = new VirtualLinks(options.seed, options.link);
    this.#clock = options.clock;
    this.#options = options;
  }

  /** Adds a node without starting it. */
  add(config: NodeMachineConfig, skewMs = 0): void {
    this.#nodes.set(config.identity.name, {
      config,
      skewMs,
      disk: new VirtualDisk(),
      machine: null,
      life: 0,
      tickAt: Number.POSITIVE_INFINITY,
      recordsLeft: Number.POSITIVE_INFINITY,
      waiting: null,
      connected: new Set(),
      dispersals: new Map(),
    });
    this.reconfigure(config);
  }

  /** Replaces a node's configuration. The change takes effect at the node's next start. */
  reconfigure(config: NodeMachineConfig): void {
    const { name } = config.identity;
    const node = this.#node(name);
    for (const peer of node.config.neighbours) this.#diallersOf(peer).delete(name);
    for (const peer of config.neighbours) this.#diallersOf(peer).add(name);
    node.config = config;
  }

  /** Makes `peer` a neighbour of a running node. Returns true once the two are connected. */
  dial(name: string, peer: string): boolean {
    const { config } = this.#node(name);
    this.reconfigure({ ...config, neighbours: [...new Set([...config.neighbours, peer])] });
    this.#connect(name, peer);
    return this.#isConnected(name, peer);
  }

  /** Returns the nodes that a node dials, and then those that dial it. */
  #peersOf(name: string): ReadonlySet<string> {
    return new Set([...this.#node(name).config.neighbours, ...this.#diallersOf(name)]);
  }

  #diallersOf(name: string): Set<string> {
    return getOrMake(this.#dialledBy, name, () => new Set());
  }

  names(): readonly string[] {
    return [...this.#nodes.keys()];
  }

  isUp(name: string): boolean {
    return this.#node(name).machine !== null;
  }

  /** Returns the names and state machines of running nodes. */
  running(): readonly (readonly [string, Machine])[] {
    return [...this.#nodes].flatMap(([name, { machine }]) => (machine ? [[name, machine] as const] : []));
  }

  /** Returns a running node's state machine. */
  machine(name: string): Machine {
    const { machine } = this.#node(name);
    if (machine) return machine;
    throw new CodedError("NR-NODE-STATE", `${name} is not running`, { hint: "Start it first." });
  }

  #node(name: string): Node {
    const node = this.#nodes.get(name);
    if (node) return node;
    throw new CodedError("NR-NODE-UNKNOWN", `there is no node "${name}"`, {
      hint: `The nodes are ${this.names().join(", ")}.`,
    });
  }

  /** Starts a node from its disk and connects it to running neighbours. Does nothing if it is already running. */
  start(name: string): void {
    const node = this.#node(name);
    if (node.machine) return;
    const now = this.#timeOf(node);
    node.life++;
    node.tickAt = Number.POSITIVE_INFINITY;
    node.recordsLeft = Number.POSITIVE_INFINITY;
    const snapshot = node.disk.isEmpty ? null : node.disk.read();
    try {
      node.machine = createNodeMachine(node.config, snapshot, now, this.#options.memo);
      this.#apply(name, node, node.machine.start(now));
    } catch (error) {
      return this.#crash(name, error);
    }
    for (const neighbour of this.#peersOf(name)) this.#connect(name, neighbour);
  }

  /** Stops a node between two steps, whether by SIGTERM or SIGKILL. Does nothing if it isn't running. */
  kill(name: string): void {
    const node = this.#node(name);
    if (!node.machine) return;
    node.machine = null;
    node.waiting = null;
    node.dispersals.clear();
    for (const neighbour of new Set([...node.config.neighbours, ...node.connected])) this.#disconnect(name, neighbour);
  }

  /** Crashes a node in the middle of a step: it writes `records` more records and dies before the next one. */
  killAfter(name: string, records: number): void {
    this.#node(name).recordsLeft = records;
  }

  /**
   * Kills a node between its next write and the messages that follow, and then calls `onKilled`. A call without a
   * callback cancels the kill.
   */
  killAtWrite(name: string, onKilled?: () => void): void {
    this.#node(name).onLastWrite = onKilled;
  }

  /** Pauses a node. Its inputs queue up, as they would in the socket buffers of a stopped process. */
  pause(name: string): void {
    this.#node(name).waiting ??= [];
  }

  /** Resumes a node, which then handles the waiting inputs. */
  resume(name: string): void {
    const node = this.#node(name);
    const waiting = node.waiting ?? [];
    node.waiting = null;
    for (const input of waiting) this.deliver(name, input);
  }

  isPaused(name: string): boolean {
    return this.#node(name).waiting !== null;
  }

  /** Sets how far a node's clock is ahead of the virtual clock, in ms. */
  setSkew(name: string, skewMs: number): void {
    const node = this.#node(name);
    node.skewMs = skewMs;
    if (node.machine) this.#schedule(name, node, this.#clock.now());
  }

  /** Replaces the disk of a stopped node, by default with an empty one. */
  wipe(name: string, disk = new VirtualDisk()): void {
    this.#node(name).disk = disk;
  }

  diskOf(name: string): VirtualDisk {
    return this.#node(name).disk;
  }

  /** Returns true if a node has written anything to its current disk. */
  hasState(name: string): boolean {
    return !this.#node(name).disk.isEmpty;
  }

  /** Replaces the conditions on a node's outgoing links, by peer. Neighbours reconnect if they can. */
  impose(name: string, conditions: Readonly<Record<string, SentUnder>>): void {
    this.links.impose(name, conditions);
    for (const peer of Object.keys(conditions)) if (!this.links.isOpen(name, peer)) this.#disconnect(name, peer);
    for (const neighbour of this.#peersOf(name)) {
      if (!this.#isConnected(name, neighbour)) this.#connect(name, neighbour);
    }
  }

  /** Submits a transaction to a node, as a client does. */
  submit(name: string, tx: SignedTx): Refusal | null {
    const call = this.#calls++;
    const outputs = this.deliver(name, { type: "submit", call, tx });
    const answer = outputs.find((output) => output.type === "submitted" && output.call === call);
    return answer?.type === "submitted" ? answer.refusal : { status: 503, reason: `${name} is not running` };
  }

  /** Submits a blob to an executor, as a client does. Never settles if the node dies. */
  disperse(name: string, request: DisperseRequest): Promise<Dispersed> {
    const { promise, resolve } = Promise.withResolvers<Dispersed>();
    const call = this.#calls++;
    this.#node(name).dispersals.set(call, (result) => {
      this.#clock.wake();
      resolve(result);
    });
    this.deliver(name, { type: "disperse", call, request });
    return promise;
  }

  /** Returns the time on the node's own clock. */
  #timeOf(node: Node): number {
    return this.#clock.now() + node.skewMs;
  }

  #isConnected(a: string, b: string): boolean {
    return this.#node(a).connected.has(b);
  }

  /** Connects two neighbours after one link delay, provided that they can still reach each other. */
  #connect(a: string, b: string): void {
    if (a === b) return;
    const now = this.#clock.now();
    this.#clock.at(this.links.arrival(a, b, now) ?? now, () => {
      const able = this.#node(a).machine && this.#node(b).machine && this.links.isOpen(a, b);
      const isWanted = this.#diallersOf(a).has(b) || this.#diallersOf(b).has(a);
      if (!able || this.#isConnected(a, b) || !isWanted) return;
      this.#node(a).connected.add(b);
      this.#node(b).connected.add(a);
      this.deliver(a, { type: "connected", peer: b });
      this.deliver(b, { type: "connected", peer: a });
    });
  }

  #disconnect(a: string, b: string): void {
    if (!this.#isConnected(a, b)) return;
    this.#node(a).connected.delete(b);
    this.#node(b).connected.delete(a);
    this.#clock.at(this.#clock.now(), () => {
      this.deliver(a, { type: "disconnected", peer: b });
      this.deliver(b, { type: "disconnected", peer: a });
    });
  }

  /** Passes an input to a node and returns its outputs. A stopped node ignores it, and a paused one queues it. */
  deliver(name: string, input: Input): readonly Output[] {
    const node = this.#node(name);
    if (!node.machine) return [];
    if (node.waiting) {
      node.waiting.push(input);
      return [];
    }
    try {
      const step = node.machine.handle(input, this.#timeOf(node));
      this.#apply(name, node, step);
      // If the node died in this step, it has sent no answer.
      return node.machine ? step.outputs : [];
    } catch (error) {
      this.#crash(name, error);
      return [];
    }
  }

  #crash(name: string, error: unknown): void {
    if (!this.#options.onCrash) throw error;
    this.kill(name);
    this.#options.onCrash(name, error);
  }

  /** Applies a step's outputs in order, stopping early if a planned crash is due. */
  #apply(name: string, node: Node, step: Step): void {
    // A node commits its records to disk before it sends anything, so send no messages if the write fails.
    const isLast = (node.onLastWrite || node.disk.isFull) && step.outputs.some(({ type }) => type === "persist");
    for (const output of isLast ? step.outputs.filter(({ type }) => type === "persist") : step.outputs) {
      if (output.type === "persist" && node.recordsLeft-- <= 0) return this.kill(name);
      if (output.type === "persist" && isLast) {
        node.disk.write(output.record);
        continue;
      }
      this.#options.watch?.(name, output);
      if (output.type === "persist") node.disk.write(output.record);
      else if (output.type === "send") this.#send(name, output.to, output.message);
      else if (output.type === "dispersed") {
        node.dispersals.get(output.call)?.(output.result);
        node.dispersals.delete(output.call);
      }
    }
    if (isLast) {
      this.kill(name);
      return node.onLastWrite?.();
    }
    const wake = step.wake - node.skewMs;
    // Wake 1 ms later if rounding would leave the node's clock just short of its deadline. Otherwise the node would ask
    // for the same tick forever.
    this.#schedule(name, node, wake + node.skewMs < step.wake ? wake + 1 : wake);
  }

  #schedule(name: string, node: Node, time: number): void {
    if (time >= node.tickAt) return;
    node.tickAt = time;
    const { life } = node;
    this.#clock.at(time, () => {
      if (node.life !== life || node.tickAt !== time) return;
      node.tickAt = Number.POSITIVE_INFINITY;
      this.deliver(name, { type: "tick" });
    });
  }

  #send(from: string, to: string, message: Message): void {
    const target = this.#nodes.get(to);
    if (!target) return this.guests.get(to)?.(message);
    if (!target.machine || !this.links.isOpen(from, to)) return;
    const arrival = this.links.arrival(from, to, this.#clock.now());
    if (arrival === undefined) return;
    const { life } = target;
    this.#clock.at(arrival, () => {
      if (target.life === life && this.links.isOpen(from, to)) this.deliver(to, { type: "message", from, message });
    });
  }
}
