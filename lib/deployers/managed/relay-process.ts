import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { CodedError, errorText } from "../../core/errors.ts";
import { waitFor } from "../../core/wait.ts";
import { attempt } from "../../host/files/attempt.ts";
import { lookAt, signalProcess } from "../../host/processes/processes.ts";
import { PORT_FILE, RELAY_TOKEN, type RelayBody, type RelayCalls, type RelayResult } from "../../host/relay/calls.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import { type BoundNode, boundNode } from "../../model/backend/binding.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { SpawnedProcess } from "../../model/backend/spawner.ts";
import { isService } from "../../model/service.ts";
import { behindRelay, type Relays, type RelayTasks } from "./relays.ts";

const NAME = "link relay";
const TIMEOUT_MS = 30_000;

/** The relays of a run, in one process of this machine. The guardian owns it, so it lives as long as the nodes. */
export class RelayProcess implements Relays {
  readonly links: boolean;
  readonly clocks: boolean;
  readonly gateOf: RelayTasks["gateOf"];
  readonly #context: DeployContext;
  readonly #token = randomUUID();
  readonly #logFile: string;
  readonly #onLost: (error: CodedError) => void;
  #process: SpawnedProcess | undefined;
  #port = 0;
  #isWanted = true;

  /** @param onLost called if the process ends before `remove` */
  constructor(context: DeployContext, { links, clocks, gateOf }: RelayTasks, onLost: (error: CodedError) => void) {
    this.links = links;
    this.clocks = clocks;
    this.gateOf = gateOf;
    this.#context = context;
    this.#logFile = join(context.folder, "guardian.log");
    this.#onLost = onLost;
  }

  /**
   * Starts the process, and returns the nodes with the addresses of their relays.
   * @param host the address at which the nodes reach this machine
   * @throws CodedError NR-HOST-RELAY
   */
  async open(nodes: readonly BoundNode[], host: string, signal: AbortSignal): Promise<BoundNode[]> {
    const { plan, runId, nodeKind } = this.#context;
    const { seed, topology, chain } = plan;
    await this.#start(signal);
    const anyPort = { host, port: 0 };
    const wanted = topology.nodes.map((planned) => {
      const { name, neighbours } = planned;
      const bound = boundNode({ nodes }, name);
      const ends = Object.fromEntries(this.links ? neighbours.map((peer) => [peer, anyPort]) : []);
      const source = { host: bound.host, port: bound.peerPort };
      const front = { target: { host: bound.host, port: bound.testingPort }, at: anyPort };
      // Services know only the API of a chain's node.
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

  /** Ends the process. It has no state to save. */
  async remove(): Promise<void> {
    this.#isWanted = false;
    const process = this.#process;
    if (!process || !signalProcess(process, "SIGKILL")) return;
    await waitFor({
      clock: this.#context.clock,
      what: "the relay between the nodes to end",
      timeoutMs: 5_000,
      intervalMs: 10,
      look: () => (lookAt(process) ? { done: false, seen: "it is running" } : { done: true, value: null }),
    });
  }

  async #start(signal: AbortSignal): Promise<void> {
    const { spawner, inventory, folder, clock } = this.#context;
    const env = { [RELAY_TOKEN]: this.#token };
    const spec = { name: NAME, ...selfCommand(["relay-links"]), cwd: folder, env, logFile: this.#logFile };
    const process = await spawner.spawn(
      { ...spec, role: "runner" },
      {
        started(identity) {
          const id = `pid ${identity.pid} @ ${identity.startTicks}`;
          inventory.add({ kind: "process", id, name: NAME, by: "run" }, async () => lookAt(identity) === null);
        },
      },
    );
    this.#process = process;
    void process.exited.then(({ code, signal }) => {
      if (this.#isWanted) this.#onLost(this.#failure(`ended with ${signal ?? `exit code ${code}`}`));
    });
    const file = join(folder, PORT_FILE);
    this.#port = await waitFor({
      clock,
      what: "the relay between the nodes to start",
      timeoutMs: TIMEOUT_MS,
      intervalMs: 20,
      signal,
      code: "NR-HOST-RELAY",
      facets: { hint: `See ${this.#logFile}.` },
      look() {
        const port = attempt(() => readFileSync(file, "utf8"), ["ENOENT"]);
        return port ? { done: true, value: Number(port) } : { done: false, seen: "it has no port yet" };
      },
    });
    rmSync(file);
  }

  async #call<Name extends keyof RelayCalls>(
    name: Name,
    body: RelayBody<Name>,
    signal?: AbortSignal,
  ): Promise<RelayResult<Name>> {
    const sent = request({
      host: "127.0.0.1",
      port: this.#port,
      method: "POST",
      path: `/${name}`,
      headers: { authorization: this.#token },
      agent: false,
      signal: AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(signal ? [signal] : [])]),
    });
    try {
      const [response] = (await once(sent.end(JSON.stringify(body)), "response")) as [IncomingMessage];
      const answer = await text(response);
      if (response.statusCode !== 200) throw new Error(answer);
      return JSON.parse(answer) as RelayResult<Name>;
    } catch (thrown) {
      signal?.throwIfAborted();
      throw this.#failure(`didn't answer: ${errorText(thrown)}`);
    }
  }

  #failure(what: string): CodedError {
    return new CodedError("NR-HOST-RELAY", `the relay between the nodes ${what}`, { hint: `See ${this.#logFile}.` });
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
