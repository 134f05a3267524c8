import { join } from "node:path";
import type { Cluster, NodeStates, ProcessObservation } from "../../model/backend/cluster.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import { conditionsOf, type LinkCondition, refuseNarrowLinks } from "../../model/conditions.ts";
import type { NodeAccess } from "../../model/node/node-program.ts";
import { createSharedMemo, type SharedMemo } from "../../nodes/embedded/machine/verifier.ts";
import { STORE_FILE } from "../../nodes/embedded/render.ts";
import { BackendCluster, type NodeAct } from "../cluster.ts";
import type { SimulatedConfig } from "./deploy.ts";
import type { NodeLogs } from "./node-logs.ts";
import { SimulatedNode } from "./simulated-node.ts";
import { simulatedPeer } from "./test-peer.ts";
import type { VirtualClock } from "./virtual-clock.ts";
import type { LinkModel } from "./virtual-links.ts";
import { VirtualNetwork } from "./virtual-network.ts";

/** A healthy link, modelled on a local network with some jitter. */
const LINK: LinkModel = { delayMs: 5, jitterMs: 20, loss: 0 };

/** Embedded nodes that run in this process and in virtual time: real code with simulated links and disks. */
export class SimulatedCluster extends BackendCluster<SimulatedNode> {
  readonly network: VirtualNetwork;
  readonly starts = this.startsOf((name) => this.member(name));
  readonly states: NodeStates;
  readonly joinPeer: Cluster["joinPeer"];
  readonly #logs: NodeLogs;

  constructor(
    context: DeployContext & NodeAccess & { readonly clock: VirtualClock },
    deployed: readonly SimulatedConfig[],
    logs: NodeLogs,
    memo: SharedMemo = createSharedMemo(),
  ) {
    const { clock, events, genesis, plan, connect } = context;
    super(events);
    this.#logs = logs;
    const network = new VirtualNetwork({
      clock,
      seed: plan.seed,
      link: LINK,
      memo,
      watch: (name, output) => this.member(name).onOutput(output),
      onCrash: (name, error) => this.member(name).crash(error),
    });
    this.network = network;
    this.joinPeer = (name) => simulatedPeer(network, clock, genesis.id, name);
    this.states = simulatedStates(network, genesis.id, (name) => this.member(name));
    const knownKeys = new Set(genesis.tx.tx.ledger.outputs.map((note) => note.pk));
    for (const one of deployed) {
      const { name } = one.planned;
      const node = new SimulatedNode({
        deployed: one,
        genesis,
        knownKeys,
        network,
        clock,
        events,
        connect: (transport) => connect(one.bound, transport),
        print: (line) => logs.append(name, line),
        onEnd: (end, stop) => this.ended(end, stop),
      });
      this.add(name, node);
    }
  }

  readonly observe = async (name: string): Promise<ProcessObservation> => this.member(name).observe();
  readonly hasState = async (name: string): Promise<boolean> => this.network.hasState(name);
  readonly killAtWrite = (name: string, withinMs: number, signal: AbortSignal): Promise<boolean> =>
    this.member(name).killAtWrite(withinMs, signal);
  readonly impaired = (from: string, to: string) => ({ ...this.network.links.impaired(from, to) });
  readonly log = (name: string): Iterable<string> => {
    this.member(name);
    return this.#logs.lines(name);
  };

  /** Starts every node except those that join late. */
  async startAll(): Promise<void> {
    await Promise.all(this.members().map((node) => node.startWithOthers()));
  }

  /** Terminates a node without going through node control, as a crash would. Does nothing if it isn't running. */
  end(name: string, expected: boolean, why: string): void {
    this.member(name).end(expected, why);
  }

  async act(name: string, act: NodeAct, signal?: AbortSignal): Promise<void> {
    await this.member(name).act(act, signal);
  }

  async setLinks(conditions: readonly LinkCondition[]): Promise<void> {
    for (const { from, to } of conditions) for (const name of [from, to]) this.member(name);
    refuseNarrowLinks(conditions);
    for (const { planned } of this.nodes()) {
      this.network.impose(planned.name, conditionsOf(planned.name, conditions, 0).links);
    }
  }
}

/** Copies simulated disks to and from real files. The caller must stop the virtual time meanwhile. */
function simulatedStates(
  network: VirtualNetwork,
  genesis: HeaderId,
  member: (name: string) => SimulatedNode,
): NodeStates {
  // Imported on demand, because SQLite is slow to load.
  const files = () => import("./disk-file.ts");
  return {
    save: (name, folder) =>
      member(name).whileStopped("save", async () => {
        (await files()).writeDiskFile(network.diskOf(name), join(folder, STORE_FILE), { name, genesis });
      }),
    restore: (name, folder) =>
      member(name).whileStopped("restore", async () => {
        network.wipe(name, (await files()).readDiskFile(join(folder, STORE_FILE), { name, genesis }));
      }),
  };
}
