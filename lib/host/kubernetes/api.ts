import type { Agent } from "node:http";
import type { RequestOptions } from "node:https";
import type { Readable } from "node:stream";
import { text as readAll } from "node:stream/consumers";
import { createSecureContext } from "node:tls";
import type { Clock } from "../../core/clock.ts";
import { errorText, systemCode } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { wallNow } from "../machine/system-clock.ts";
import { VERSION } from "../runtime/build-stamp.ts";
import { type ApiAnswer, answerError, connectionError, loginError } from "./errors.ts";
import { Http2Pool } from "./http2-pool.ts";
import { type KubeContext, loadContext } from "./kubeconfig.ts";
import type { Variables } from "./kubeconfig-files.ts";
import { type ApiRequest, type ApiResponse, sendHttp1 } from "./request.ts";

/** The first request has a short timeout, so that an unreachable cluster is reported quickly. */
const FIRST_ANSWER_MS = 3_000;
/** Slightly longer than the API server's own request timeout of one minute. */
const ANSWER_MS = 65_000;
/** How long to wait for an API server that is restarting. */
export const API_BACK_MS = 60_000;
/** For this long after a restart, an API server may deny requests because it hasn't loaded its RBAC roles yet. */
const WARM_UP_MS = 10_000;
const RETRY_MS = 250;
/** These failures are reported as internal errors but are rarely transient, so they get only a few retries. */
const PERSISTENT = /failed calling webhook|failed to allocate a serviceIP/;
const FEW_TRIES = 4;
/** Shorter outages are ignored: they are usually idle connections that the server closed. */
const MIN_OUTAGE_MS = 1_000;
/** The API server counts as down if a request for its version takes this long. */
const SILENT_MS = 2_000;
const LOGIN_MS = 30_000;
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
  /** A run streams from every pod, and a connection for each would take 200 kB. */
  readonly #streamPool = new Http2Pool();
  /** These requests stay off the streams' connections: TCP sends no keep-alive probes while data is unacknowledged. */
  readonly #duplexPool = new Http2Pool();
  #login: { readonly options: Promise<RequestOptions>; readonly at: number } | null = null;
  #downSince: number | null = null;
  #checkedAt = Number.NEGATIVE_INFINITY;
  #lastFailure = Number.NEGATIVE_INFINITY;

  private constructor(env: Variables, clock: Clock, listener: ApiListener) {
    this.context = loadContext(env);
    // The user may switch the current context during a run.
    this.#env = { ...env, NOMOS_RUN_CONTEXT: this.context.name };
    this.clock = clock;
    this.#listener = listener;
  }

  /** @throws CodedError NR-K8S-CONFIG, NR-K8S-DENIED, NR-K8S-CREDENTIALS, NR-K8S-UNREACHABLE */
  static async connect(env: Variables, clock: Clock, listener: ApiListener = {}): Promise<KubeApi> {
    const api = new KubeApi(env, clock, listener);
    const answer = await api.#exchange({ path: "/version" }, FIRST_ANSWER_MS);
    const version = /"gitVersion":\s*"([^"]+)"/.exec(answer.text)?.[1];
    if (version === undefined) throw answerError(`find Kubernetes at ${api.context.server}`, api.context, answer);
    api.version = version;
    return api;
  }

  /**
   * Sends an idempotent request and returns its JSON. Retries while the API server is restarting or overloaded.
   * @param what completes "can't ..."
   * @throws CodedError NR-K8S-*
   */
  async call<T>(what: string, request: ApiRequest): Promise<T> {
    return (await this.callUnless<T>([], what, request)) as T;
  }

  /** Like {@link call}, but returns null for these statuses. */
  async callUnless<T>(statuses: readonly number[], what: string, request: ApiRequest): Promise<T | null> {
    const deadline = this.clock.now() + API_BACK_MS;
    for (let tries = 1; ; tries++) {
      const isLast = this.clock.now() >= deadline;
      const answer = await this.#exchange(request, ANSWER_MS).catch((thrown: unknown) => {
        if (isLast || systemCode(thrown) !== "NR-K8S-UNREACHABLE") throw thrown;
        return null;
      });
      if (answer && answer.status < 300) return JSON.parse(answer.text) as T;
      if (answer && (isLast || !this.#isTransient(answer.status, tries >= FEW_TRIES && PERSISTENT.test(answer.text)))) {
        if (statuses.includes(answer.status)) return null;
        throw answerError(what, this.context, answer);
      }
      await this.clock.sleep(RETRY_MS * Math.min(tries, 4), request.signal);
    }
  }

  /** Sends a request and resolves when the response headers arrive. Logs in again if the credentials have expired. */
  async open(request: ApiRequest): Promise<ApiResponse> {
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
    const began = this.clock.now();
    if (began - this.#checkedAt < SILENT_MS / 2) return;
    this.#checkedAt = began;
    this.#exchange({ path: "/version" }, SILENT_MS).catch(() => this.#reportOutage(began));
  }

  #reportOutage(since: number): void {
    const now = this.clock.now();
    this.#downSince ??= since;
    if (now - this.#downSince < MIN_OUTAGE_MS) return;
    this.#listener.outage?.(now - this.#downSince);
    this.#downSince = now;
  }

  async #openStream(what: string, request: ApiRequest): Promise<Readable> {
    if (this.#canUseHttp2) {
      const options = await this.#options();
      this.#listener.request?.(`GET ${request.path}`);
      const sent = this.#streamPool.send(this.context.server, options, withHeaders(request, options));
      // The second attempt below handles every kind of failure.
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
        return { status, text: await readAll(body) };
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
    const at = this.clock.now();
    if (!this.#login || at - this.#login.at > RECHECK_MS)
      this.#login = { at, options: logIn(this.context, this.clock) };
    return this.#login.options;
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

/** Returns request options with credentials. The library runs a login plugin only if its last token has expired. */
async function logIn({ name, config }: KubeContext, clock: Clock): Promise<RequestOptions> {
  const options: RequestOptions = {};
  try {
    await withDeadline({ clock, what: "the login", timeoutMs: LOGIN_MS }, () => config.applyToHTTPSOptions(options));
  } catch (thrown) {
    const plugin = config.getCurrentUser()?.exec?.command as string | undefined;
    if (plugin === undefined) throw loginError(name, errorText(thrown));
    if (systemCode(thrown) === "ENOENT") throw loginError(name, `its plugin ${plugin} is not installed`);
    // The parser's message quotes the output, which may be a token.
    const isMalformed = thrown instanceof SyntaxError || thrown instanceof TypeError;
    const problem = isMalformed ? "printed no credentials" : `failed: ${errorText(thrown).trim()}`;
    throw loginError(name, `its plugin ${plugin} ${problem}`);
  }
  Object.assign(options.agent as Agent, { keepAlive: true });
  try {
    // Share one TLS context, or each connection would parse and hold its own copy of the certificates.
    return Object.assign(options, { secureContext: createSecureContext(options) });
  } catch {
    throw loginError(name, "its client certificate or key is invalid");
  }
}
