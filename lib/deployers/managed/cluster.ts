import { existsSync, statSync } from "node:fs";
import { CodedError } from "../../core/errors.ts";
import { Turns } from "../../core/turns.ts";
import { attempt } from "../../host/files/attempt.ts";
import { NO_RELAY_FAULTS, type RelayFaults } from "../../host/relay/protocol.ts";
import { logLines } from "../../host/run-folder/log-lines.ts";
import { LogReader } from "../../host/run-folder/node-logs.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { Cluster, NodeStates, ProcessObservation, ProcessUsage } from "../../model/backend/cluster.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { LinkCondition } from "../../model/conditions.ts";
import { refuseNarrowLinks } from "../../model/conditions.ts";
import { plainLines } from "../../model/logs/log-text.ts";
import type { Transport } from "../../model/node/node-client.ts";
import type { BoundNodes, RenderedNode } from "../../model/node/node-program.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { isService } from "../../model/service.ts";
import { BackendCluster, type NodeAct } from "../cluster.ts";
import type { NodeDriver } from "./driver.ts";
import { ManagedNode } from "./managed-node.ts";
import { makeFolder, nodeLog } from "./node-files.ts";
import type { Relays } from "./relays.ts";

export interface DrivenNode {
  readonly planned: PlannedNode;
  readonly bound: BoundNode;
  readonly driver: NodeDriver;
  readonly rendered: Pick<RenderedNode, "later">;
}

export interface ManagedClusterOptions {
  /** Nodes in the plan's order. */
  readonly nodes: readonly DrivenNode[];
  readonly access: Pick<BoundNodes, "connect" | "render" | "revision">;
  openTransport(node: BoundNode): Transport;
  /**
   * Returns the link faults that the nodes must apply themselves. Set only if the backend's packet filter does the
   * rest.
   */
  ownLinks?(links: readonly LinkCondition[]): readonly LinkCondition[];
  /** If set, the relays inject faults instead of the drivers and the nodes. */
  readonly relays?: Relays | undefined;
  readonly joinPeer?: Cluster["joinPeer"];
}

/** A cluster whose nodes the run starts and stops itself, through the backend's drivers. */
export class ManagedCluster extends BackendCluster<ManagedNode> {
  readonly filtered?: NonNullable<Cluster["filtered"]>;
  readonly gated?: NonNullable<Cluster["gated"]>;
  readonly isRelayed?: true;
  readonly joinPeer: Cluster["joinPeer"];
  readonly starts = this.startsOf((name) => this.member(name));
  readonly states: NodeStates = {
    save: (name, folder) =>
      this.#onDisk(name, "save", async (driver) => {
        await makeFolder(folder);
        await driver.saveState(folder);
      }),
    restore: (name, folder) => this.#onDisk(name, "restore", (driver) => driver.restoreState(folder)),
  };
  readonly #firstStates: DeployContext["states"];
  readonly #folder: string;
  readonly #relays: Relays | undefined;
  readonly #hasGatedNodes: boolean;
  #relayed = NO_RELAY_FAULTS;
  readonly #relayChanges = new Turns();
  #links: readonly LinkCondition[] = [];

  constructor(
    { plan, folder, events, clock, nodeKind, states }: DeployContext,
    { nodes, access, openTransport, ownLinks, relays, joinPeer }: ManagedClusterOptions,
  ) {
    super(events);
    this.#folder = folder;
    this.#firstStates = states;
    this.#relays = relays;
    this.joinPeer = joinPeer;
    if (relays?.gateOf) this.gated = (name) => relays.counts(name);
    this.#hasGatedNodes = this.gated !== undefined && nodeKind.program.needsGates === true;
    if (relays?.links) {
      this.isRelayed = true;
      this.filtered = async (name) => (this.node(name).state === "running" ? await relays.counts(name) : null);
    } else if (ownLinks) this.filtered = async (name) => (await this.member(name).driver.filtered?.()) ?? null;
    for (const { planned, bound, driver, rendered } of nodes) {
      const log = nodeLog(folder, planned.name);
      let bytesAtRequest = 0;
      const node = new ManagedNode({
        planned,
        bound,
        driver,
        restMs: rendered.later?.restMs ?? 0,
        stopping: isService(planned) ? undefined : nodeKind.program.stopping,
        events,
        clock,
        links: () => ownLinks?.(this.#links) ?? this.#links,
        buildOf: (settings) => plan.programs && access.render(planned, undefined, settings).build,
        revision: () => access.revision?.() ?? 0,
        connect: () => access.connect(bound, openTransport(bound)),
        onStopRequest: () => {
          bytesAtRequest = attempt(() => statSync(log).size) ?? 0;
        },
        onEnd: (end, stop) => this.ended(end, stop, logLines(log, undefined, bytesAtRequest)),
      });
      this.add(planned.name, node);
    }
  }

  readonly observe = async (name: string): Promise<ProcessObservation> => this.member(name).driver.observe();
  readonly hasState = async (name: string): Promise<boolean> => this.member(name).driver.hasState();
  readonly usage = async (name: string): Promise<ProcessUsage | null> => this.member(name).driver.usage();
  readonly write = async (name: string, text: string) => (await this.member(name).started?.write?.(text)) ?? false;
  readonly listens = async (name: string, port: number) => (await this.member(name).started?.listens?.(port)) ?? false;
  readonly links = (): readonly LinkCondition[] =>
    this.isRelayed || this.#hasGatedNodes ? this.#ofNodes(this.#relayed.links) : this.#links;
  readonly log = (name: string): Iterable<string> => {
    this.member(name);
    return plainLines(logLines(nodeLog(this.#folder, name)));
  };
  readonly followLog = (name: string): (() => Iterable<string>) => {
    this.member(name);
    const reader = new LogReader(this.#folder, name);
    return () => (existsSync(nodeLog(this.#folder, name)) ? plainLines(reader.texts()) : []);
  };

  /**
   * Starts all nodes concurrently for the first time.
   * @throws the first failure, but only after all starts have settled: teardown might miss a start that is in flight
   */
  async startAll(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    await allDone([...(this.#firstStates ?? [])].map(([name, folder]) => this.states.restore(name, folder)));
    signal.throwIfAborted();
    await allDone(this.members().map((node) => node.startWithOthers()));
  }

  async #onDisk(name: string, act: string, work: (driver: NodeDriver) => Promise<void>): Promise<void> {
    const node = this.member(name);
    await node.whileStopped(act, () => work(node.driver));
  }

  async act(name: string, act: NodeAct, signal?: AbortSignal): Promise<void> {
    const node = this.member(name);
    if (typeof act !== "object" || !this.#relays?.clocks) return await node.act(act, signal);
    await this.#relay({ clockOffsetsMs: { ...this.#relayed.clockOffsetsMs, [name]: act.clockOffsetMs } }, signal);
  }

  async setLinks(all: readonly LinkCondition[], signal?: AbortSignal): Promise<void> {
    for (const { from, to } of all) for (const name of [from, to]) this.member(name);
    const conditions = this.#ofNodes(all);
    if (conditions.length < all.length && !this.gated) {
      const hint =
        "Use --backend local on Linux, and declare the fault with allowFaults() or in your workload's field `needs`.";
      throw new CodedError("NR-SERVICE-USE", "this network has no relay between its services and nodes", { hint });
    }
    if (this.isRelayed || this.gated) await this.#relay({ links: all }, signal);
    if (this.isRelayed || this.#hasGatedNodes) return;
    if (!this.filtered) refuseNarrowLinks(conditions);
    this.#links = conditions;
    await Promise.all(
      this.members().map(async (node) => {
        await node.filter(conditions, signal);
        await node.impose(signal);
      }),
    );
  }

  #ofNodes(conditions: readonly LinkCondition[]): readonly LinkCondition[] {
    return conditions.filter(({ from, to }) => ![from, to].some((name) => isService(this.node(name).planned)));
  }

  /** Sends changes one at a time, so that an older state never replaces a newer one. */
  #relay(change: Partial<RelayFaults>, signal?: AbortSignal): Promise<void> {
    this.#relayed = { ...this.#relayed, ...change };
    return this.#relayChanges.take(async () => await this.#relays?.set(this.#relayed, signal));
  }
}

async function allDone(work: readonly Promise<void>[]): Promise<void> {
  const failed = (await Promise.allSettled(work)).find((one) => one.status === "rejected");
  if (failed) throw failed.reason;
}
