import { text as readAll } from "node:stream/consumers";
import { CodedError, errorText } from "../../../core/errors.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { withDeadline } from "../../../core/wait.ts";
import { SUPERVISOR_PORT } from "../../kubernetes/supervisor/protocol.ts";
import type { KubeApi } from "../client/api.ts";
import { statusMessage } from "../client/errors.ts";
import { type ApiRequest, sendHttp1 } from "../client/request.ts";
import { proxyPath } from "../client/resources.ts";
import { POD_PORTS } from "../objects.ts";
import { PortForwardAgent } from "../port-forward.ts";

const ANSWER_MS = 3_000;

export interface PodAddress {
  readonly namespace: string;
  readonly pod: string;
}

const routes = new WeakMap<KubeApi, PodRoute>();

/** Returns the route to the pods that all callers of this API connection share. */
export function podRoute(api: KubeApi): PodRoute {
  const route = routes.get(api) ?? new PodRoute(api);
  routes.set(api, route);
  return route;
}

/** The route to a cluster's pods: the API server's proxy, or port-forwards, which bypass firewalls and policies. */
class PodRoute {
  readonly #api: KubeApi;
  readonly #forwarded = new AbortController();
  readonly #agents = new Map<string, PortForwardAgent>();
  /** The errors from the last time that both the proxy and a port-forward were tried, if both failed. */
  #errors: { readonly proxy: string; readonly forward: string } | null = null;
  #nextComparison = 0;

  constructor(api: KubeApi) {
    this.#api = api;
  }

  /** Aborts when the route changes to port-forwards. It never changes back. */
  get forwarded(): AbortSignal {
    return this.#forwarded.signal;
  }

  get isForwarded(): boolean {
    return this.forwarded.aborted;
  }

  useForwards(): void {
    this.#forwarded.abort(new Error("the route has changed to port-forwards"));
  }

  /** Addresses a request to a port of a pod. */
  to({ namespace, pod }: PodAddress, port: number, request: ApiRequest, isForwarded = this.isForwarded): ApiRequest {
    if (!isForwarded) return { ...request, path: proxyPath(namespace, pod, port) + request.path };
    const agent = getOrMake(this.#agents, `${namespace}/${pod}`, () => new PortForwardAgent(this.#api, namespace, pod));
    const headers = { "content-type": "application/json", ...request.headers };
    // The agent decides where the connection leads. This name only fills the Host header.
    return { ...request, headers, via: (sent) => sendHttp1(`http://localhost:${port}`, { agent }, sent) };
  }

  /** Returns why a pod's supervisor doesn't answer; null if it does. */
  async probe(address: PodAddress, isForwarded = this.isForwarded): Promise<string | null> {
    const ask = async (signal: AbortSignal) => {
      const { status, body } = await this.#api.open(
        this.to(address, SUPERVISOR_PORT, { path: "/there", signal }, isForwarded),
      );
      const text = await readAll(body);
      return status === 200 ? null : (statusMessage(text) ?? `status ${status}`);
    };
    return await withDeadline({ clock: this.#api.clock, what: "the request", timeoutMs: ANSWER_MS }, ask).catch(
      errorText,
    );
  }

  /** Switches to port-forwards if they reach this pod and the proxy doesn't. Does nothing if that was just tested. */
  async compare(address: PodAddress): Promise<void> {
    const { clock } = this.#api;
    if (this.isForwarded || clock.now() < this.#nextComparison) return;
    this.#nextComparison = Number.POSITIVE_INFINITY;
    // Try the proxy second, so that it isn't blamed for a supervisor that was only slow to start.
    const forward = await this.probe(address, true);
    const proxy = await this.probe(address, false);
    this.#nextComparison = clock.now() + ANSWER_MS;
    const isBlocked = proxy !== null && (await this.#api.answers());
    this.#errors = isBlocked && forward !== null ? { proxy, forward } : null;
    if (isBlocked && forward === null) this.useForwards();
    else this.close();
  }

  /**
   * Returns the error for a pod that neither the proxy nor a port-forward reached when last tried; otherwise null.
   * @param isListening true if the supervisor is known to listen, so that a refused connection counts too
   */
  blockage(name: string, isListening: boolean): CodedError | null {
    if (!this.#errors) return null;
    const { proxy, forward } = this.#errors;
    if (!isListening && proxy.includes("connection refused")) return null;
    const message = `the pod of ${name} runs, but neither the API server's proxy (${proxy}) nor a port-forward (${forward}) reaches it`;
    return new CodedError("NR-K8S-POLICY", message, {
      hint: `Ask for the rights get and create on pods/portforward. Or let the API server reach the pods' TCP ports ${POD_PORTS.apiPort} to ${SUPERVISOR_PORT}; --set kubernetes.openTo=cluster leaves out the run's own NetworkPolicy.`,
    });
  }

  /** Closes the port-forwards, which would keep this process alive. */
  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }
}
