import { CodedError, crashText, errorText } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { pause } from "../../core/wait.ts";
import { VERSION } from "../../host/runtime/build-stamp.ts";
import type { DiskCondition, NodeEnd, ProcessObservation } from "../../model/backend/cluster.ts";
import type { AppliedBlock, Genesis, NotePublicKey } from "../../model/chain/types.ts";
import type { EventSink } from "../../model/events/events.ts";
import type { NodeClient, NodeRequest, Transport } from "../../model/node/node-client.ts";
import { type NodeStop, USUAL_STOPPING } from "../../model/node/node-stop.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";
import { BlockStream } from "../../nodes/embedded/io/block-stream.ts";
import { genesisOfConfig, machineConfig, type NodeConfig } from "../../nodes/embedded/io/config.ts";
import { DaTraffic } from "../../nodes/embedded/io/da-traffic.ts";
import { Dispatch } from "../../nodes/embedded/io/http/dispatch.ts";
import { createHandlers } from "../../nodes/embedded/io/http/handlers.ts";
import { createLog, type Log } from "../../nodes/embedded/io/log.ts";
import type { Output } from "../../nodes/embedded/machine/types.ts";
import { atStop } from "../../nodes/embedded/misbehaviour/misbehaviour.ts";
import { observationOf } from "../cluster.ts";
import { BackendNode } from "../node.ts";
import { createCallTransport } from "./call-transport.ts";
import type { SimulatedConfig } from "./deploy.ts";
import { SimulatedFinalBlocks } from "./final-blocks.ts";
import type { VirtualClock } from "./virtual-clock.ts";
import type { VirtualDisk } from "./virtual-disk.ts";
import type { VirtualNetwork } from "./virtual-network.ts";

/** How long a node takes to start up, and to exit after SIGTERM, in ms. Embedded nodes take about as long. */
const BOOT_MS = 600;
const STOP_MS = 150;

export interface SimulatedNodeOptions {
  readonly deployed: SimulatedConfig;
  readonly genesis: Genesis;
  readonly knownKeys: ReadonlySet<NotePublicKey>;
  readonly network: VirtualNetwork;
  readonly clock: VirtualClock;
  readonly events: EventSink;
  connect(transport: Transport): NodeClient;
  /** Receives the lines of the node's log. */
  print(line: string): void;
  onEnd(end: NodeEnd, stop?: NodeStop): void;
}

/** The state of a node's simulated process, from its start until it exits. */
interface Life {
  readonly start: number;
  readonly handle: string;
  readonly client: NodeClient;
  readonly died: AbortController;
  readonly dispatches: Map<NodeRequest["server"], Dispatch>;
  readonly answered: Map<number, number>;
  readonly finalBlocks: SimulatedFinalBlocks;
  readonly appliedBlocks: BlockStream<AppliedBlock>;
}

/** One node of a simulated network. */
export class SimulatedNode extends BackendNode<Life> {
  readonly #options: SimulatedNodeOptions;
  readonly #name: string;
  #log: Log;
  #config: NodeConfig;
  /** The start settings from which `#config` was generated. */
  #configured = this.settings;
  #starts = 0;
  #paused: PromiseWithResolvers<void> | null = null;
  #clockOffsetMs: number;
  /** The disk contents that would survive a power cut. Set while the disk is volatile. */
  #durable: VirtualDisk | undefined;

  constructor(options: SimulatedNodeOptions) {
    const { deployed, genesis, network } = options;
    const { config } = deployed;
    super(deployed.planned, deployed.bound);
    this.#options = options;
    this.#name = config.name;
    this.#clockOffsetMs = config.clockOffsetMs;
    this.#config = config;
    this.#log = this.#openLog();
    network.add(machineConfig(config, genesis), config.clockOffsetMs);
    network.impose(config.name, config.peers.links);
  }

  observe(): ProcessObservation {
    const seen = observationOf(this.life && { paused: this.#paused !== null, identity: this.life.handle });
    if (this.#durable) return { ...seen, disk: "volatile" };
    return this.#options.network.diskOf(this.#name).isFull ? { ...seen, disk: "full" } : seen;
  }

  /** Kills the node between its next write and the messages that follow. Returns false if it wrote nothing in time. */
  async killAtWrite(withinMs: number, signal: AbortSignal): Promise<boolean> {
    const { clock, network } = this.#options;
    const { life } = this;
    if (!life) return false;
    network.killAtWrite(this.#name, () => this.end(true, "SIGKILL, as asked"));
    await pause(clock, withinMs, AbortSignal.any([signal, life.died.signal]));
    network.killAtWrite(this.#name);
    signal.throwIfAborted();
    return this.life !== life;
  }

  /** Passes the outputs of the node's state machine to its log and its streams. */
  onOutput(output: Output): void {
    if (output.type === "log") this.#log(output.level, output.target, output.text);
    if (output.type === "applied") this.life?.appliedBlocks.publish([output.applied]);
    if (output.type === "persist" && output.record.type === "tip") this.life?.finalBlocks.advance(output.record.lib);
  }

  /** Ends the node, for whatever reason; does nothing if it isn't running. */
  end(expected: boolean, why: string): void {
    if (this.life) this.#end(this.life, expected, why);
  }

  /** Terminates the node after its state machine has thrown an exception. */
  crash(error: unknown): void {
    this.#log("ERROR", "nomos_node", crashText(error));
    this.end(false, `exit code 1, not by us: ${errorText(error)}`);
  }

  protected async stop(life: Life, signal?: AbortSignal): Promise<void> {
    this.#thaw();
    const does = atStop(this.#config.misbehave);
    const seen = { asked: USUAL_STOPPING.signal, ms: does === "hangs" ? USUAL_STOPPING.graceMs : STOP_MS };
    await this.#options.clock.sleep(seen.ms, signal);
    if (this.life !== life) return;
    if (does === "hangs") {
      return this.#end(life, true, "SIGKILL, as asked", { ...seen, outcome: "killed", code: null, signal: "SIGKILL" });
    }
    this.#log("INFO", "nomos_node", "stopping");
    if (does === "crashes") {
      return this.#end(life, true, "exit code 70, as asked", { ...seen, outcome: "crashed", code: 70, signal: null });
    }
    this.#end(life, true, "SIGTERM, as asked", { ...seen, outcome: "clean", code: 0, signal: null });
  }

  protected async kill(life: Life): Promise<void> {
    this.#end(life, true, "SIGKILL, as asked");
  }

  protected async pause(): Promise<void> {
    this.#paused ??= Promise.withResolvers<void>();
    this.#options.network.pause(this.#name);
  }

  protected async resume(): Promise<void> {
    this.#thaw();
  }

  protected async wipe(): Promise<void> {
    this.#options.network.wipe(this.#name);
  }

  protected async setDisk(condition: DiskCondition): Promise<void> {
    const { network } = this.#options;
    if (this.#durable && !this.life) network.wipe(this.#name, this.#durable);
    const disk = network.diskOf(this.#name);
    disk.isFull = condition === "full";
    this.#durable = condition === "volatile" ? disk.copy() : undefined;
  }

  protected async shiftClock(offsetMs: number): Promise<void> {
    this.#setClockOffset(this.#config.clockOffsetMs + offsetMs);
  }

  /** Sets how far the node's clock is ahead of the virtual clock. */
  #setClockOffset(offsetMs: number): void {
    this.#clockOffsetMs = offsetMs;
    this.#options.network.setSkew(this.#name, offsetMs);
  }

  protected async begin(by: "run" | "fault"): Promise<void> {
    const { clock, network, events } = this.#options;
    const start = ++this.#starts;
    const handle = `start ${start}`;
    const died = new AbortController();
    const answered = new Map<number, number>();
    const transport = createCallTransport(
      this.#name,
      {
        dispatch: (server) => (network.isUp(this.#name) ? this.#dispatch(server) : null),
        paused: () => this.#paused?.promise,
        onAnswered: (status) => answered.set(status, (answered.get(status) ?? 0) + 1),
        onError: (request, error) => this.#log("ERROR", "nomos_node::http", `${request} failed: ${errorText(error)}`),
        died: died.signal,
      },
      clock,
    );
    const client = this.#options.connect(transport);
    const finalBlocks = new SimulatedFinalBlocks(() => network.machine(this.#name));
    const streams = { finalBlocks, appliedBlocks: new BlockStream<AppliedBlock>() };
    const life: Life = { start, handle, client, died, dispatches: new Map(), answered, ...streams };
    this.life = life;
    this.why = undefined;
    const { settings } = this;
    const name = settings.program ?? this.planned.program;
    const named = name !== undefined && { program: { name, version: VERSION } };
    events.emit("node.started", { node: this.#name, start, handle, ...named, by });
    clock.at(clock.now() + BOOT_MS, () => {
      if (this.life === life && this.#configure(life, settings)) network.start(this.#name);
    });
  }

  /**
   * Validates the configuration as a real process does at startup. Returns false if the node rejected it and exited.
   */
  #configure(life: Life, settings: StartSettings): boolean {
    if (settings === this.#configured) return true;
    const { deployed, genesis, network, print } = this.#options;
    try {
      const config = deployed.configWith(settings);
      network.reconfigure(machineConfig(config, settings.patch === undefined ? genesis : genesisOfConfig(config)));
      this.#setClockOffset(this.#clockOffsetMs - this.#config.clockOffsetMs + config.clockOffsetMs);
      this.#config = config;
    } catch (thrown) {
      if (!(thrown instanceof CodedError)) throw thrown;
      print(`${thrown.code} ${thrown.message}\n`);
      this.#end(life, false, "exit code 64, not by us");
      return false;
    }
    this.#configured = settings;
    this.#log = this.#openLog();
    return true;
  }

  #openLog(): Log {
    const { clock, print } = this.#options;
    return createLog(this.#config.logLevel, () => clock.now() + this.#clockOffsetMs, print);
  }

  #end(life: Life, expected: boolean, why: string, stop?: NodeStop): void {
    this.#thaw();
    this.#options.network.kill(this.#name);
    this.life = null;
    this.why = why;
    this.#options.clock.wake();
    life.died.abort(new CodedError("NR-NODE-UNREACHABLE", `${this.#name} closed the connection: it ended`));
    this.#options.onEnd({ node: this.#name, start: life.start, expected, why }, stop);
  }

  #thaw(): void {
    const paused = this.#paused;
    this.#paused = null;
    if (!paused) return;
    this.#options.network.resume(this.#name);
    this.#options.clock.wake();
    paused.resolve();
  }

  #dispatch(server: NodeRequest["server"]): Dispatch | null {
    const life = this.life;
    if (!life) return null;
    return getOrMake(life.dispatches, server, () => this.#serve(server, life));
  }

  #serve(port: NodeRequest["server"], life: Life): Dispatch {
    const { clock, network, knownKeys } = this.#options;
    const config = this.#config;
    const name = this.#name;
    const machine = network.machine(name);
    const handlers = createHandlers({
      config,
      knownKeys,
      machine,
      loop: {
        handle: (input) => network.deliver(name, input),
        submit: async (tx) => network.submit(name, tx),
        disperse: (request) => network.disperse(name, request),
      },
      finalBlocks: life.finalBlocks,
      appliedBlocks: life.appliedBlocks,
      da: new DaTraffic(),
      connections: () => {
        const peers = machine.peers().length;
        const pending = Math.max(0, config.peers.neighbours.length - peers);
        return { peers, connections: peers, pending, directions: new Map() };
      },
      dial: (peer) => network.dial(name, peer),
      roundTrips: (timeoutMs) => measureRoundTrips(network, clock, name, timeoutMs),
      links: () => network.links.imposedOn(name),
      setLinks: (links) => network.impose(name, links),
      clockOffset: () => this.#clockOffsetMs,
      setClockOffset: (ms) => this.#setClockOffset(ms),
      answered: life.answered,
    });
    return new Dispatch({ role: config.role, port, handlers, clock, timeoutMs: config.http.timeoutMs });
  }
}

/** Measures the round-trip time from a node to each connected peer, in ms. It is null for a peer that times out. */
async function measureRoundTrips(
  network: VirtualNetwork,
  clock: VirtualClock,
  node: string,
  timeoutMs: number,
): Promise<Readonly<Record<string, number | null>>> {
  const began = clock.now();
  const peers = network.machine(node).peers();
  const trips = new Map<string, number | null>(peers.map((peer) => [peer, null]));
  const all = Promise.withResolvers<void>();
  let missing = peers.length;
  if (missing === 0) all.resolve();
  const answered = (peer: string) => {
    trips.set(peer, clock.now() - began);
    if (--missing > 0) return;
    clock.wake();
    all.resolve();
  };
  for (const peer of peers) {
    const there = network.links.arrival(node, peer, began);
    if (there === undefined) continue;
    clock.at(there, () => {
      if (!network.isUp(peer) || network.isPaused(peer)) return;
      const back = network.links.arrival(peer, node, there);
      if (back !== undefined) clock.at(back, () => answered(peer));
    });
  }
  await Promise.race([all.promise, clock.sleep(timeoutMs)]);
  return Object.fromEntries(trips);
}
