import { CodedError } from "../../core/errors.ts";
import { RELAY, type RelayBody, type RelayCalls, type RelayResult } from "../../host/relay/calls.ts";
import { type BoundNode, boundNode } from "../../model/backend/binding.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import { isService } from "../../model/service.ts";
import { HelperProcess } from "./helper-process.ts";
import { behindRelay, type Relays, type RelayTasks } from "./relays.ts";

const NAMES = { name: "link relay", subject: "the relay between the nodes", code: "NR-HOST-RELAY" } as const;

/**
 * The process on this machine that runs all relays (fault-injecting proxies) of a run. The run's guardian starts it, so
 * it lives as long as the nodes.
 */
export class RelayProcess implements Relays {
  readonly links: boolean;
  readonly clocks: boolean;
  readonly gateOf: RelayTasks["gateOf"];
  readonly #context: DeployContext;
  readonly #process: HelperProcess;

  /** @param onLost called if the process ends before `remove` */
  constructor(context: DeployContext, { links, clocks, gateOf }: RelayTasks, onLost: (error: CodedError) => void) {
    this.links = links;
    this.clocks = clocks;
    this.gateOf = gateOf;
    this.#context = context;
    this.#process = new HelperProcess(context, { ...RELAY, ...NAMES }, onLost);
  }

  /**
   * Starts the process, and returns the nodes with the addresses of their relays.
   * @param host the address at which the nodes reach this machine
   * @throws CodedError NR-HOST-RELAY
   */
  async open(nodes: readonly BoundNode[], host: string, signal: AbortSignal): Promise<BoundNode[]> {
    const { plan, runId, nodeKind } = this.#context;
    const { seed, topology, chain } = plan;
    await this.#process.start(signal);
    const anyPort = { host, port: 0 };
    const wanted = topology.nodes.map((planned) => {
      const { name, neighbours } = planned;
      const bound = boundNode({ nodes }, name);
      const ends = Object.fromEntries(this.links ? neighbours.map((peer) => [peer, anyPort]) : []);
      const source = { host: bound.host, port: bound.peerPort };
      const front = { target: { host: bound.host, port: bound.testingPort }, at: anyPort };
      // For a blockchain node, proxy only the API port, because services connect to no other port.
      const isOwn = isService(planned) || nodeKind.program.needsGates;
      const ports = isOwn ? [bound.apiPort, bound.testingPort, bound.peerPort] : [bound.apiPort];
      return {
        name,
        source,
        ends,
        ...(this.links && chain?.blend && { front }),
        ...(this.gateOf && { gates: { host: this.gateOf(bound.host), ports } }),
        ...(this.clocks && { time: anyPort }),
      };
    });
    const opened = await this.#call("open", { seed, runId, nodes: wanted }, signal);
    if ("refused" in opened) throw refusal(opened.refused, host);
    return opened.nodes.map((node) => behindRelay(boundNode({ nodes }, node.name), node, this));
  }

  readonly set: Relays["set"] = async (faults, signal) => void (await this.#call("set", faults, signal));
  readonly counts: Relays["counts"] = (node) => this.#call("counts", { node });

  remove(): Promise<void> {
    return this.#process.remove();
  }

  async #call<Name extends keyof RelayCalls>(name: Name, body: RelayBody<Name>, signal?: AbortSignal) {
    return (await this.#process.call(name, body, signal)) as RelayResult<Name>;
  }
}

function refusal(code: string, host: string): CodedError {
  if (code === "EADDRNOTAVAIL") {
    const message = `delays and clock offsets of these nodes need a relay at ${host}, which is no address of this machine`;
    const hint = "Use --backend local, or a Docker Engine that runs as root on this machine.";
    return new CodedError("NR-HOST-RELAY", message, { hint });
  }
  return new CodedError("NR-HOST-RELAY", `the relay between the nodes can't open its sockets: ${code}`, {
    hint: "It needs two for each link. Raise the limit on open files (ulimit -n), or use fewer nodes.",
  });
}
