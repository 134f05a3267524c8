import type { Readable } from "node:stream";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { CodedError, errorText } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { KubeApi } from "./client/api.ts";
import { type ApiRequest } from "./client/request.ts";
import { podRoute } from "./pods/pod-route.ts";
import {
  type CallBody,
  type CallName,
  type CallResult,
  type MachineReading,
  type OutputPlace,
  PIECE_BYTES,
  type ProgramState,
  SUPERVISOR_PORT,
  TOKEN_HEADER,
  type Update,
  type WatchedAnswer,
} from "./supervisor/protocol.ts";

/** If a request gets no response for this long, the client tests both the API server's proxy and a port-forward. */
const PATIENCE_MS = 2_000;
/** A request body larger than this is uploaded in pieces. */
const MOST_BODY_BYTES = 1.5 * PIECE_BYTES;

/** Talks to the supervisor of one pod, through the API server. */
export class SupervisorClient {
  /** The position up to which the program's output has been read. */
  place: OutputPlace = { id: "", offset: 0 };
  /** Explains why the supervisor's stream is down; null while it is connected. */
  problem: string | null = "its supervisor hasn't responded yet";
  /** The nomos-run build that the supervisor has reported. */
  build: string | undefined;
  machine: MachineReading | undefined;
  /** The number of updates received from the supervisor so far. */
  updates = 0;
  /** Set this before `follow` if the program must keep running when nobody follows its output. */
  isKept = false;
  /** Receives the changed responses to the requests that the supervisor polls. Gets an empty list when updates stop. */
  onAnswers: (answers: readonly WatchedAnswer[]) => void = () => undefined;
  readonly namespace: string;
  readonly pod: string;
  readonly #api: KubeApi;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(api: KubeApi, namespace: string, pod: string, token: string) {
    this.namespace = namespace;
    this.pod = pod;
    this.#api = api;
    this.#headers = { [TOKEN_HEADER]: token };
  }

  /**
   * Calls the supervisor's API. Only one call at a time may have a large body.
   * @throws CodedError NR-K8S-*
   */
  async call<Name extends CallName>(name: Name, body: CallBody<Name>, signal: AbortSignal): Promise<CallResult<Name>> {
    const text = JSON.stringify(body);
    const isLarge = Buffer.byteLength(text) > MOST_BODY_BYTES;
    if (isLarge) await this.#stage(text, signal);
    const content = isLarge ? { path: `/${name}?staged` } : { path: `/${name}`, body: text };
    // Send `watch` calls as duplex requests, which share connections, because all nodes get that call at once.
    const request = { method: "POST", ...content, duplex: name === "watch" };
    const send = (inner: AbortSignal) =>
      this.#api.call<CallResult<Name>>(
        `call ${name} in the pod ${this.pod}`,
        this.#addressed({ ...request, signal: inner }),
      );
    const onRoute = this.#onRoute(signal);
    const answered = new AbortController();
    void this.#findRoute(answered.signal);
    try {
      return await send(onRoute);
    } catch (thrown) {
      if (signal.aborted || !onRoute.aborted) throw thrown;
      return await send(signal);
    } finally {
      answered.abort("the call is over");
    }
  }

  async #stage(text: string, signal: AbortSignal): Promise<void> {
    const packed = await promisify(gzip)(text);
    for (let index = 0; index * PIECE_BYTES < packed.length; index++) {
      const base64 = packed.toString("base64", index * PIECE_BYTES, (index + 1) * PIECE_BYTES);
      await this.call("stage", { index, base64 }, signal);
    }
  }

  /** Streams a file from the supervisor's folder. */
  async file(path: string, signal: AbortSignal): Promise<Readable> {
    const { status, body } = await this.#api.open(
      this.#addressed({ path: `/file?path=${encodeURIComponent(path)}`, signal }),
    );
    if (status === 200) return body;
    body.resume();
    const message = `can't fetch ${path} from the pod ${this.pod}: status ${status}`;
    throw new CodedError("NR-K8S-REFUSED", message);
  }

  /** Streams output and state changes until the signal aborts. After a disconnect, resumes where it left off. */
  async follow(receive: (output: Buffer, state: ProgramState) => Promise<void>, signal: AbortSignal): Promise<void> {
    // Until the program starts, a silent stream is the only sign that a firewall blocks the pod. Afterwards, requests
    // to the program reveal the firewall.
    const started = new AbortController();
    let heard = 0;
    const isSilent = () => {
      const before = heard;
      heard = this.updates;
      return heard === 0 || (heard === before && this.problem === null);
    };
    void this.#findRoute(AbortSignal.any([signal, started.signal]), isSilent);
    for (let failures = 0; !signal.aborted; failures++) {
      const path = `/follow?id=${this.place.id}&offset=${this.place.offset}${this.isKept ? "&keep" : ""}`;
      const request = this.#addressed({ path, signal: this.#onRoute(signal) });
      try {
        for await (const update of this.#api.stream<Update>(`reach ${this.pod}`, request)) {
          failures = 0;
          this.#note(update);
          if (update.state.start > 0) started.abort("the program has started");
          await receive(Buffer.from(update.base64, "base64"), update.state);
        }
        this.lose("its supervisor has closed the connection");
      } catch (thrown) {
        this.lose(errorText(thrown));
      }
      await pause(this.#api.clock, Math.min(1_000, 100 * 2 ** failures), signal);
    }
  }

  /** Marks the stream from the supervisor as disconnected until its next update arrives. */
  lose(problem: string): void {
    this.problem = problem;
    this.onAnswers([]);
  }

  #note({ place, build, machine, answers }: Update): void {
    this.problem = null;
    this.updates++;
    this.place = place;
    this.build = build ?? "unknown";
    this.machine = machine;
    if (build !== undefined && answers.length > 0) this.onAnswers(answers);
  }

  /**
   * While a request gets no response, tests whether the proxy or a port-forward reaches the pod. A firewall may drop a
   * request without any error.
   */
  async #findRoute(signal: AbortSignal, isSilent = () => true): Promise<void> {
    for (;;) {
      await pause(this.#api.clock, PATIENCE_MS, signal);
      if (signal.aborted) return;
      if (isSilent()) await podRoute(this.#api).compare(this);
    }
  }

  /** Returns a signal that also aborts when the client switches from the API server's proxy to port-forwards. */
  #onRoute(signal: AbortSignal): AbortSignal {
    const { forwarded } = podRoute(this.#api);
    return forwarded.aborted ? signal : AbortSignal.any([signal, forwarded]);
  }

  #addressed(request: ApiRequest): ApiRequest {
    return podRoute(this.#api).to(this, SUPERVISOR_PORT, { ...request, headers: this.#headers });
  }
}
