import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { patientClock, pause, withDeadline } from "../../core/wait.ts";
import type { NodeRequest, NodeResponse, OpenResponse, Transport } from "../../model/node/node-client.ts";
import { refusesHost } from "../../model/node/status-error.ts";
import { API_BACK_MS, type KubeApi } from "./client/api.ts";
import { statusMessage } from "./client/errors.ts";
import type { ApiRequest, ApiResponse } from "./client/request.ts";
import { POD_PORTS } from "./objects.ts";
import { podRoute } from "./pods/pod-route.ts";

/** Limits concurrent requests: each GET needs its own TLS connection, and a run may poll a thousand nodes. */
const CONCURRENCY = 64;
/** After this time a request no longer counts towards the limit, so that a paused node can't block the others. */
const TURN_MS = 250;
const RETRY_MS = 250;
/** Maximum size of a response, as on other backends. */
const MAX_BYTES = 64 * 2 ** 20;

interface ProxiedResponse {
  readonly status: number;
  readonly type: string | undefined;
  readonly body: Readable;
}

/** Sends requests to nodes through the API server. */
export class NodeProxy {
  readonly #api: KubeApi;
  readonly #namespace: string;
  readonly #waiting: (() => void)[] = [];
  #freeTurns = CONCURRENCY;

  constructor(api: KubeApi, namespace: string) {
    this.#api = api;
    this.#namespace = namespace;
  }

  /** Returns the node's response. Rejects if the API server responds with an error of its own instead. */
  send(pod: string, port: number, request: ApiRequest): Promise<ProxiedResponse> {
    return this.#inTurn(() => this.#send(pod, port, request));
  }

  async #send(pod: string, port: number, request: ApiRequest): Promise<ProxiedResponse> {
    const { body } = request;
    const length = Buffer.byteLength(body ?? "");
    const headers = { ...request.headers, ...(body !== undefined && { "content-length": String(length) }) };
    const address = { namespace: this.#namespace, pod };
    const route = podRoute(this.#api);
    const wasForwarded = route.isForwarded;
    const answer = await this.#sendWithRetries(route.to(address, port, { ...request, headers, duplex: length > 0 }));
    const head = { status: answer.status, type: answer.headers["content-type"] };
    if (head.status < 400) return { ...head, body: answer.body };
    const bytes = await buffer(answer.body);
    // Through the API server's proxy, the node sees that server's host name. Through a port-forward, it sees localhost.
    if (!wasForwarded && refusesHost({ status: head.status, text: bytes.toString() })) {
      route.useForwards();
      return await this.#send(pod, port, request);
    }
    const isShed = head.status === 429 && bytes.includes("Too many requests, please try again later");
    const refusal = isShed ? "the API server is overloaded" : statusMessage(bytes.toString());
    if (refusal !== null) throw new Error(refusal);
    return { ...head, body: Readable.from([bytes], { objectMode: false }) };
  }

  transport(node: string, pod: string): Transport {
    const begin = async (asked: NodeRequest, signal: AbortSignal): Promise<OpenResponse> => {
      const { server, method, path, body } = asked;
      const answer = await this.#send(pod, POD_PORTS[`${server}Port`], { method, path, body, signal });
      return { status: answer.status, chunks: answer.body.setEncoding("utf8") };
    };
    const exchange = async (asked: NodeRequest, signal: AbortSignal): Promise<NodeResponse> => {
      const { path } = asked;
      const answer = await begin(asked, signal);
      let text = "";
      for await (const chunk of answer.chunks) {
        text += chunk;
        if (text.length > MAX_BYTES)
          throw new CodedError("NR-NODE-ANSWER", `the response from ${node} to ${path} exceeds 64 MiB`);
      }
      return { status: answer.status, text };
    };
    const inTime = async <T>(asked: NodeRequest, work: (signal: AbortSignal) => Promise<T>) => {
      const { method, path, timeoutMs, signal } = asked;
      const what = `${method} ${path} to ${node}`;
      const limit = { clock: patientClock(this.#api.clock), what, timeoutMs, ...(signal && { signal }) };
      try {
        // The time that a request waits in this process's own queue doesn't count towards the node's timeout.
        return await this.#inTurn(() => withDeadline({ ...limit, code: "NR-NODE-TIMEOUT" }, work));
      } catch (cause) {
        signal?.throwIfAborted();
        if (systemCode(cause)?.startsWith("NR-NODE")) throw cause;
        const message = `can't reach ${node} through the API server: ${errorText(cause)}`;
        const hint = "The node is down or still starting. Check its log in the run folder.";
        throw new CodedError("NR-NODE-UNREACHABLE", message, { hint, cause });
      }
    };
    const open = (asked: NodeRequest) => inTime(asked, (signal) => begin(asked, signal));
    return {
      request: (asked) => inTime(asked, (signal) => exchange(asked, signal)),
      open,
      close: async () => undefined,
    };
  }

  async #inTurn<T>(send: () => Promise<T>): Promise<T> {
    if (this.#freeTurns > 0) this.#freeTurns--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const answered = new AbortController();
    void pause(this.#api.clock, TURN_MS, answered.signal).then(() => {
      if (!answered.signal.aborted) this.#api.checkSilence();
      const next = this.#waiting.shift();
      if (next) next();
      else this.#freeTurns++;
    });
    return await send().finally(() => answered.abort("the response has arrived"));
  }

  /** Retries a request while the API server restarts, provided that it is safe to resend. */
  async #sendWithRetries(request: ApiRequest): Promise<ApiResponse> {
    const { clock } = this.#api;
    for (const deadline = clock.now() + API_BACK_MS; ; await clock.sleep(RETRY_MS, request.signal)) {
      try {
        return await this.#api.open(request);
      } catch (thrown) {
        const isDown = thrown instanceof CodedError && thrown.code === "NR-K8S-UNREACHABLE";
        const isSafe = isDown && (request.method === "GET" || systemCode(thrown.cause) === "ECONNREFUSED");
        if (!isSafe || clock.now() >= deadline) throw thrown;
      }
    }
  }
}
