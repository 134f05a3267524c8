import type { RequestOptions } from "node:https";
import type { Readable } from "node:stream";
import { text as readAll } from "node:stream/consumers";
import type { Clock } from "../../../core/clock.ts";
import { systemCode } from "../../../core/errors.ts";
import { pause, withDeadline } from "../../../core/wait.ts";
import { wallNow } from "../../../host/machine/system-clock.ts";
import { VERSION } from "../../../host/runtime/build-stamp.ts";
import type { KubeContext } from "./context.ts";
import { type ApiAnswer, answerError, connectionError, loginError, silentPodError } from "./errors.ts";
import { Http2Pool } from "./http2-pool.ts";
import { loadContext } from "./kubeconfig.ts";
import type { Variables } from "./kubeconfig-files.ts";
import { logIn } from "./login.ts";
import { type ApiRequest, type ApiResponse, retryAfterMs, sendHttp1 } from "./request.ts";

/** The first request has a short timeout, so that an unreachable cluster is reported quickly. */
const FIRST_ANSWER_MS = 3_000;
/** The timeout for an API server that has accepted the connection. It is longer, because that server is only slow. */
const SLOW_ANSWER_MS = 20_000;
/** The HTTP statuses that a gateway returns if it can't reach the server behind it. */
const GATEWAY_STATUSES = [502, 503, 504];
/** Slightly longer than the API server's own request timeout of one minute. */
const ANSWER_MS = 65_000;
/** How long to wait for an API server that is restarting. */
export const API_BACK_MS = 60_000;
/** For this long after a restart, an API server may deny requests because it hasn't loaded its RBAC roles yet. */
const WARM_UP_MS = 10_000;
const RETRY_MS = 250;
/** These failures are reported as internal errors but are rarely transient, so they get only a few retries. */
const PERSISTENT = /failed calling webhook|failed to allocate a serviceIP|failed to create typed patch/;
const TO_POD = /\/pods\/[^/]+\//;
const FEW_TRIES = 4;
/** Outages of the API server that are shorter than this are ignored: they are usually just closed idle connections. */
const MIN_OUTAGE_MS = 1_000;
/** The API server counts as down if a request for its version takes this long. */
const SILENT_MS = 2_000;
/** Interval for checking whether the credentials have expired. */
const RECHECK_MS = 10_000;

export interface ApiListener {
  /** Called for each request that is sent. */
  request?(line: string): void;
  /** Called about once a second while the API server doesn't answer, with the time since the last call. */
  outage?(ms: number): void;
}

/**
 * A connection to an API server. The Kubernetes library provides credentials, TLS and proxies, but its clients aren't
 * used because they open a new connection for each request.
 */
export class KubeApi {
  readonly clock: Clock;
  context: KubeContext;
  version = "";
  /** How far the cluster's clock is ahead of this machine's, accurate to a second. */
  aheadMs = 0;
  readonly #env: Variables;
  readonly #listener: ApiListener;
  /**
   * Log streams share HTTP/2 connections. A run streams from every pod, and a connection for each would take 200 kB.
   */
  readonly #streamPool = new Http2Pool();
  /**
   * Duplex requests don't share connections with the log streams. TCP sends no keep-alive probes while data is
   * unacknowledged, so these requests would keep a stream from noticing a dead connection.
   */
  readonly #duplexPool = new Http2Pool();
  #login: { readonly options: Promise<RequestOptions>; expiresAt: number } | null = null;
  #loginFailsSince: number | null = null;
  #downSince: number | null = null;
  #check: { readonly answers: Promise<boolean>; readonly at: number } | null = null;
  #lastFailure = Number.NEGATIVE_INFINITY;

  private constructor(env: Variables, clock: Clock, listener: ApiListener) {
    this.context = loadContext(env);
    // Remember the kubeconfig context, because the user may switch to another one during a run.
    this.#env = { ...env, NOMOS_RUN_CONTEXT: this.context.name };
    this.clock = clock;
    this.#listener = listener;
  }

  /** @throws CodedError NR-K8S-CONFIG, NR-K8S-DENIED, NR-K8S-CREDENTIALS, NR-K8S-UNREACHABLE */
  static async connect(env: Variables, clock: Clock, listener: ApiListener = {}): Promise<KubeApi> {
    const api = new KubeApi(env, clock, listener);
    const answer = await api.#firstAnswer();
    const version = /"gitVersion":\s*"([^"]+)"/.exec(answer.text)?.[1];
    if (version === undefined) throw answerError(`find Kubernetes at ${api.context.server}`, api.context, answer);
    api.version = version;
    return api;
  }

  /**
   * Sends an idempotent request and returns its JSON. Retries while the API server is restarting or overloaded.
   * @param what the action, for an error message that begins with "can't"
   * @throws CodedError NR-K8S-*
   */
  async call<T>(what: string, request: ApiRequest): Promise<T> {
    return (await this.callUnless<T>([], what, request)) as T;
  }

  /** Like {@link call}, but returns null instead of throwing if the response has one of the given statuses. */
  async callUnless<T>(statuses: readonly number[], what: string, request: ApiRequest): Promise<T | null> {
    const deadline = this.clock.now() + API_BACK_MS;
    for (let tries = 1; ; tries++) {
      const isLast = this.clock.now() >= deadline;
      const answer = await this.#exchange(request, ANSWER_MS).catch(async (thrown: unknown) => {
        if (systemCode(thrown) !== "NR-K8S-UNREACHABLE") throw thrown;
        if (!isLast) return null;
        const isToPod = request.via !== undefined || TO_POD.test(request.path);
        throw isToPod && (await this.answers()) ? silentPodError(what, thrown) : thrown;
      });
      if (answer && answer.status < 300) return JSON.parse(answer.text) as T;
      if (answer && (isLast || !this.#isTransient(answer.status, tries >= FEW_TRIES && PERSISTENT.test(answer.text)))) {
        if (statuses.includes(answer.status)) return null;
        throw answerError(what, this.context, answer);
      }
      const askedMs = Math.min(answer?.retryAfterMs ?? 0, deadline - this.clock.now());
      await this.clock.sleep(Math.max(askedMs, RETRY_MS * Math.min(tries, 4)), request.signal);
    }
  }

  /** Sends a request and resolves when the response headers arrive. Logs in again if the credentials have expired. */
  async open(request: ApiRequest): Promise<ApiResponse> {
    if (request.via) return await request.via(request);
    const used = this.context;
    const response = await this.#send(request);
    if (response.status !== 401) return response;
    response.body.resume();
    if (this.context === used) {
      const now = loadContext(this.#env);
      if (now.server !== used.server) throw loginError(used.name, `it now points to another cluster, ${now.server}`);
      this.context = now;
      this.#login = null;
    }
    return await this.#send(request);
  }

  /** Yields the documents of a newline-delimited JSON stream. @throws CodedError NR-K8S-* */
  async *stream<T>(what: string, request: ApiRequest): AsyncGenerator<T> {
    const response = await this.#openStream(what, request);
    let rest = "";
    for await (const chunk of response.setEncoding("utf8") as AsyncIterable<string>) {
      const lines = chunk.split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? "";
      for (const line of lines) yield JSON.parse(line) as T;
    }
  }

  /** True if the API server has been unreachable at some time. */
  get wasDown(): boolean {
    return Number.isFinite(this.#lastFailure);
  }

  /** Called when a proxied request is slow, to find out whether the API server itself has stopped responding. */
  checkSilence(): void {
    void this.answers();
  }

  /** Checks that the API server itself answers, and reports an outage otherwise. Calls within a second share a check. */
  answers(): Promise<boolean> {
    const at = this.clock.now();
    const ask = async () => {
      const answer = await this.#exchange({ path: "/version" }, SILENT_MS).catch(() => null);
      if (answer?.status !== 200) this.#reportOutage(at);
      return answer?.status === 200;
    };
    if (!this.#check || at - this.#check.at >= SILENT_MS / 2) this.#check = { at, answers: ask() };
    return this.#check.answers;
  }

  /** Asks for the version. Gives up soon on a server that can't be reached, but waits for one that is slow or busy. */
  async #firstAnswer(): Promise<ApiAnswer> {
    await this.#options();
    const deadline = this.clock.now() + SLOW_ANSWER_MS;
    let isThere = false;
    const request = { path: "/version", onHandshake: () => (isThere = true) };
    const again = () => this.#exchange(request, SLOW_ANSWER_MS);
    let answer = await this.#exchange(request, FIRST_ANSWER_MS).catch((thrown: unknown) => {
      if (isThere && systemCode(thrown) === "NR-K8S-UNREACHABLE") return again();
      throw thrown;
    });
    while (answer.status === 429 || GATEWAY_STATUSES.includes(answer.status)) {
      const waitMs = answer.retryAfterMs || 4 * RETRY_MS;
      if (this.clock.now() + waitMs > deadline)
        throw connectionError(this.context, new Error(`it keeps answering with status ${answer.status}`));
      await this.clock.sleep(waitMs);
      answer = await again();
    }
    return answer;
  }

  #reportOutage(since: number): void {
    if (this.version === "") return;
    const now = this.clock.now();
    this.#downSince ??= since;
    if (now - this.#downSince < MIN_OUTAGE_MS) return;
    this.#listener.outage?.(now - this.#downSince);
    this.#downSince = now;
  }

  async #openStream(what: string, request: ApiRequest): Promise<Readable> {
    if (this.#canUseHttp2 && !request.via) {
      const options = await this.#options();
      this.#listener.request?.(`GET ${request.path}`);
      const sent = this.#streamPool.send(this.context.server, options, withHeaders(request, options));
      // Ignore errors of the HTTP/2 attempt, because the fallback below handles every kind of failure.
      const response = await sent.catch(() => null);
      if (response?.status === 200) return response.body;
      response?.body.destroy();
    }
    const { status, body } = await this.open(request);
    if (status === 200) return body;
    throw answerError(what, this.context, { status, text: await readAll(body) });
  }

  #isTransient(status: number, isPersistent = false): boolean {
    const isWarmingUp = this.clock.now() - this.#lastFailure < WARM_UP_MS;
    if (isPersistent) return isWarmingUp;
    return status === 429 || status >= 500 || (isWarmingUp && (status === 401 || status === 403));
  }

  async #exchange(request: ApiRequest, timeoutMs: number): Promise<ApiAnswer> {
    await this.#options();
    const { signal: outer } = request;
    const limit = { clock: this.clock, what: "the request", timeoutMs, ...(outer && { signal: outer }) };
    try {
      return await withDeadline(limit, async (signal) => {
        const { status, headers, body } = await this.open({ ...request, signal });
        // The Date header is truncated to seconds, so add half a second.
        if (this.version === "") this.aheadMs = Date.parse(headers.date ?? "") + 500 - wallNow() || 0;
        return { status, text: await readAll(body), retryAfterMs: retryAfterMs(headers) };
      });
    } catch (thrown) {
      outer?.throwIfAborted();
      throw systemCode(thrown)?.startsWith("NR-K8S") ? thrown : connectionError(this.context, thrown);
    }
  }

  async #send(request: ApiRequest): Promise<ApiResponse> {
    const { method = "GET", path, signal } = request;
    const options = await this.#options();
    signal?.throwIfAborted();
    this.#listener.request?.(`${method} ${path}`);
    try {
      const full = withHeaders(request, options);
      const response = await (request.duplex
        ? this.#sendDuplex(options, full)
        : sendHttp1(this.context.server, options, full));
      // These statuses don't prove that the API server is down: its proxy also returns them for an unreachable pod.
      if (GATEWAY_STATUSES.includes(response.status) && !TO_POD.test(path)) this.#downSince ??= this.clock.now();
      if (this.#downSince !== null) this.#reportOutage(this.#downSince);
      if (!this.#isTransient(response.status)) this.#downSince = null;
      return response;
    } catch (thrown) {
      signal?.throwIfAborted();
      this.#lastFailure = this.clock.now();
      this.#reportOutage(this.#lastFailure);
      throw connectionError(this.context, thrown);
    }
  }

  /** Go's server leaves the request's body open only over HTTP/2, or on a connection that won't be reused. */
  async #sendDuplex(options: RequestOptions, request: ApiRequest): Promise<ApiResponse> {
    const { server } = this.context;
    const response = this.#canUseHttp2 ? await this.#duplexPool.send(server, options, request) : null;
    if (response) return response;
    return await sendHttp1(server, options, { ...request, headers: { ...request.headers, connection: "close" } });
  }

  get #canUseHttp2(): boolean {
    const { server, config } = this.context;
    // The agent for SOCKS proxies opens connections only for HTTP/1.1 requests.
    const isBehindSocks = config.getCurrentCluster()?.proxyUrl?.startsWith("socks");
    return server.startsWith("https:") && !isBehindSocks && process.versions["deno"] === undefined;
  }

  #options(): Promise<RequestOptions> {
    if (this.#login && this.clock.now() <= this.#login.expiresAt) return this.#login.options;
    const pending = this.version === "" ? logIn(this.context, this.clock) : this.#renewLogin();
    const options = pending.finally(() => {
      login.expiresAt = this.clock.now() + RECHECK_MS;
    });
    const login = { options, expiresAt: Number.POSITIVE_INFINITY };
    this.#login = login;
    return options;
  }

  /** Retries a login that has worked before. All requests wait for the login, so a long wait counts as an outage. */
  async #renewLogin(): Promise<RequestOptions> {
    const { clock } = this;
    const began = clock.now();
    const over = new AbortController();
    const report = async () => {
      await pause(clock, MIN_OUTAGE_MS, over.signal);
      for (; !over.signal.aborted; await pause(clock, MIN_OUTAGE_MS, over.signal)) this.#reportOutage(began);
    };
    const attempt = async (tries: number): Promise<RequestOptions> => {
      try {
        const options = await logIn(this.context, clock);
        this.#loginFailsSince = null;
        return options;
      } catch (thrown) {
        this.#loginFailsSince ??= began;
        if (clock.now() - this.#loginFailsSince >= API_BACK_MS) throw thrown;
        await clock.sleep(RETRY_MS * Math.min(tries, 8));
        return await attempt(tries + 1);
      }
    };
    void report();
    return await attempt(1).finally(() => over.abort("the login is over"));
  }
}

function withHeaders(request: ApiRequest, { auth, headers: login }: RequestOptions): ApiRequest {
  const headers = {
    "user-agent": `nomos-run/${VERSION}`,
    "content-type": "application/json",
    ...request.headers,
    ...(auth && { Authorization: `Basic ${Buffer.from(auth).toString("base64")}` }),
    ...(login as object),
  };
  return { ...request, headers };
}
