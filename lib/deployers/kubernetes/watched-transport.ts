import type { Clock } from "../../core/clock.ts";
import { formatDuration } from "../../core/duration.ts";
import { CodedError, must } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import type { NodeRequest, NodeResponse, OpenResponse, Transport } from "../../model/node/node-client.ts";
import type { WatchedAnswer } from "./supervisor/protocol.ts";
import type { SupervisorClient } from "./supervisor-client.ts";

/** Extra time for the round trip to the pod's supervisor, on top of the timeout of the request to the node. */
const DETOUR_MS = 3_000;
/** A gateway or the API server may answer with these statuses in place of the node. */
const DOUBTFUL = [429, 502, 503, 504];

interface Watched {
  readonly node: { readonly name: string; readonly apiPort: number; readonly testingPort: number };
  readonly clock: Clock;
  /** Sends the requests that the supervisor doesn't poll. */
  readonly direct: Transport;
  readonly supervisor: SupervisorClient;
  /** Called after a request has failed. Returns true if the network path to the pod is broken. */
  isCutOff(): Promise<boolean>;
}

/**
 * The transport to one process of a node in a pod. The pod's supervisor polls some routes and pushes the responses, so
 * requests for those routes are answered locally.
 */
export class WatchedTransport implements Transport {
  readonly #options: Watched;
  readonly #answers = new Map<string, WatchedAnswer>();
  /** The id of the answer to each route, as long as that answer is up to date. */
  readonly #current = new Map<string, string>();
  #change = Promise.withResolvers<void>();

  constructor(options: Watched) {
    this.#options = options;
    options.supervisor.onAnswers = (answers) => {
      for (const answer of answers) this.#keep(answer);
      if (answers.length === 0) this.#current.clear();
      this.#change.resolve();
    };
  }

  async request(request: NodeRequest): Promise<NodeResponse> {
    const { server, method, path, watchMs, signal } = request;
    const route = server + path;
    signal?.throwIfAborted();
    if (watchMs !== undefined && method === "GET" && this.#options.supervisor.problem === null) {
      if (!this.#current.has(route)) await this.#watch(route, request, watchMs);
      const answer = this.#answers.get(this.#current.get(route) ?? "");
      if (answer) return this.#responseOf(request, answer);
    }
    // The response that the supervisor pushed may be older than this direct one, so discard it. Otherwise the node's
    // state could seem to go backwards.
    return await this.#askDirectly(request).finally(() => this.#current.delete(route));
  }

  changed(): Promise<void> | null {
    if (this.#current.size === 0) return null;
    return this.#change.promise.then(() => {
      this.#change = Promise.withResolvers();
    });
  }

  open(request: NodeRequest): Promise<OpenResponse> {
    return must(this.#options.direct.open?.(request), "a transport with streams");
  }

  async close(): Promise<void> {
    this.#current.clear();
    this.#change.resolve();
    await this.#options.direct.close();
  }

  async #watch(route: string, { server, path, timeoutMs, signal }: NodeRequest, everyMs: number): Promise<void> {
    const { node, clock, supervisor } = this.#options;
    const watched = { port: node[`${server}Port`], path, everyMs, timeoutMs };
    const limit = { clock, what: "the watch", timeoutMs: timeoutMs + DETOUR_MS, ...(signal && { signal }) };
    // Ignore a failure here, because the node is then asked directly, which also reveals the cause.
    const answer = await withDeadline(limit, (inner) => supervisor.call("watch", watched, inner)).catch(() => null);
    if (!answer || supervisor.problem !== null) return;
    this.#keep(answer);
    this.#current.set(route, answer.id);
  }

  #keep(answer: WatchedAnswer): void {
    if (answer.serial > (this.#answers.get(answer.id)?.serial ?? 0)) this.#answers.set(answer.id, answer);
  }

  #responseOf({ path, timeoutMs }: NodeRequest, { outcome }: WatchedAnswer): NodeResponse {
    if ("status" in outcome) return outcome;
    const { name } = this.#options.node;
    if (outcome.isTimeout)
      throw new CodedError("NR-NODE-TIMEOUT", `GET ${path} to ${name} took longer than ${formatDuration(timeoutMs)}`);
    throw new CodedError("NR-NODE-UNREACHABLE", `can't reach ${name} from inside its pod: ${outcome.error}`, {
      hint: "The node is down or still starting. Check its log in the run folder.",
    });
  }

  async #askDirectly(request: NodeRequest): Promise<NodeResponse> {
    const { node, direct, isCutOff } = this.#options;
    const response = await direct.request(request).catch((thrown: unknown) => {
      if (!request.signal?.aborted) void isCutOff();
      throw thrown;
    });
    if (!DOUBTFUL.includes(response.status) || !(await isCutOff())) return response;
    const message = `can't reach ${node.name}: the cluster answered in its place, with status ${response.status}`;
    throw new CodedError("NR-NODE-UNREACHABLE", message, { hint: "Check the gateway in front of the API server." });
  }
}
