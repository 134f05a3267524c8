import { CodedError, errorText } from "../../core/errors.ts";
import { orAbort, withDeadline } from "../../core/wait.ts";
import { wrongState } from "../../deployers/cluster.ts";
import type { Cluster, RunningNode } from "../../model/backend/cluster.ts";
import type { NodeResponse } from "../../model/node/node-client.ts";
import type { PlannedService } from "../../model/plan.ts";
import { type Endpoint, endpointAt, type Service, type ServiceRequest } from "../../model/service.ts";
import { shown } from "../../plan/shown.ts";
import type { Run } from "../run.ts";
import { portField } from "./render.ts";

/** The default time limit of a request. */
const ANSWER_MS = 5_000;

/** Reaches a service on any backend, and records when each of its starts becomes ready. */
export class DeployedService implements Service {
  readonly name: string;
  readonly #run: Run;
  readonly #cluster: Cluster;
  readonly #planned: PlannedService;
  readonly #input: string | null;
  #isToldToEnd = false;
  /** The number of the service's latest start that passed its health check. */
  #readyStart = 0;
  /** The number of lines that earlier starts have logged. */
  #oldLines = 0;

  /** @param cluster the backend's own, which has the service as a node */
  constructor(run: Run, cluster: Cluster, planned: PlannedService, input: string | null) {
    this.name = planned.name;
    this.#run = run;
    this.#cluster = cluster;
    this.#planned = planned;
    this.#input = input;
    if (planned.mayExit) cluster.starts?.allowExit(this.name);
    cluster.onEnd(({ node }) => {
      if (node === this.name) this.#oldLines = this.#lines().length;
    });
  }

  get isRunning(): boolean {
    return this.#cluster.node(this.name).state === "running";
  }

  get wasStopped(): boolean {
    return this.#isToldToEnd && !this.isRunning;
  }

  readonly address = (port?: string): Endpoint => {
    const { bound } = this.#cluster.node(this.name);
    const place = bound.reach ?? bound;
    return endpointAt(place.host, place[this.#reached(port)]);
  };

  readonly request = async (path: string, options: ServiceRequest = {}): Promise<NodeResponse> => {
    const { port, body, timeoutMs = ANSWER_MS, signal } = options;
    const server = this.#reached(port) === "apiPort" ? "api" : "testing";
    const method = body === undefined ? "GET" : "POST";
    const { transport } = this.#running("ask").client;
    return await transport.request({ server, method, path, body: JSON.stringify(body), timeoutMs, signal });
  };

  readonly write = async (text: string): Promise<void> => {
    if (this.#input === null) {
      throw new CodedError("NR-SERVICE-USE", `${this.name} takes no input`, { hint: "Give the service input: true." });
    }
    if (typeof text !== "string") {
      throw new CodedError("NR-SERVICE-USE", `write needs text, not ${shown(text)}`, { hint: "Pass a string." });
    }
    this.#running("write to");
    if (!(await this.#cluster.write?.(this.name, text))) throw wrongState("write to", this.name, "it had just ended");
  };

  /** Passes a control call on, and writes the declared input after a start. */
  async control(call: "start" | "restart" | "stop" | "kill", signal?: AbortSignal): Promise<void> {
    // Mark the exit as expected before the call, because even an aborted call may end the process.
    if (call !== "start" && this.isRunning) this.#isToldToEnd = true;
    await this.#cluster.control[call](this.name, signal);
    if (call === "stop" || call === "kill") return;
    this.#isToldToEnd = false;
    if (this.#input) await this.#cluster.write?.(this.name, this.#input);
  }

  readonly lacks = async (signal = this.#run.signal): Promise<string | null> => {
    const { clock, recorder } = this.#run;
    const node = this.#cluster.node(this.name);
    if (node.state === "stopped") return stoppedText(node.why);
    const limit = { clock, what: "its check for readiness", timeoutMs: 2 * ANSWER_MS, signal };
    const lacking = await withDeadline(limit, (inner) => orAbort(this.#check(node, inner), inner)).catch(errorText);
    signal.throwIfAborted();
    const now = this.#cluster.node(this.name);
    if (now.state === "stopped") return stoppedText(now.why);
    if (now.start !== node.start) return "it has just restarted";
    if (lacking !== null || this.#readyStart === node.start) return lacking;
    this.#readyStart = node.start;
    recorder.emit("service.ready", { service: this.name, start: node.start });
    return null;
  };

  async #check({ bound, start }: RunningNode, signal: AbortSignal): Promise<string | null> {
    const [first] = this.#planned.ports;
    const ready = this.#run.customs.services?.get(this.name)?.ready ?? (first === undefined ? null : { port: first });
    if (ready === null) return null;
    if (typeof ready === "function") {
      const result: unknown = await ready(this);
      return result === true ? null : `its check for readiness returned ${shown(result)}`;
    }
    if ("log" in ready) return this.#readyStart === start ? null : this.#lacksLine(ready.log);
    if ("http" in ready) {
      const { status } = await this.request(ready.http, { port: ready.port, signal });
      return status >= 200 && status <= 299 ? null : `GET ${ready.http} has the status ${status}`;
    }
    const port = bound[this.#reached(ready.port)];
    return (await this.#cluster.listens?.(this.name, port))
      ? null
      : `nothing listens on its port ${ready.port} (${port})`;
  }

  #lacksLine(wanted: string | RegExp): string | null {
    const lines = this.#lines();
    // If the log has become shorter, it was truncated, so search all of it.
    const own = lines.slice(lines.length < this.#oldLines ? 0 : this.#oldLines);
    if (own.some((line) => (typeof wanted === "string" ? line.includes(wanted) : line.search(wanted) !== -1)))
      return null;
    return `it has not logged ${typeof wanted === "string" ? shown(wanted) : wanted} since its start`;
  }

  #lines(): readonly string[] {
    return [...(this.#cluster.log?.(this.name) ?? [])];
  }

  #reached(port: string | undefined): "apiPort" | "testingPort" {
    const field = portField(this.#planned, port);
    if (field !== "peerPort") return field;
    throw new CodedError("NR-SERVICE-USE", `only nodes and services reach ${port}, the third port of ${this.name}`, {
      hint: "Move this port to the first or second place in the service's ports.",
    });
  }

  #running(act: string): RunningNode {
    const node = this.#cluster.node(this.name);
    if (node.state === "running") return node;
    throw wrongState(act, this.name, stoppedText(node.why));
  }
}

function stoppedText(why: string | undefined): string {
  return why === undefined ? "it was never started" : `it has ended: ${why}`;
}
