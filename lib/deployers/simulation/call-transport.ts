import { formatDuration } from "../../core/duration.ts";
import { CodedError } from "../../core/errors.ts";
import { type Interruptible, Interruptions } from "../../core/interruptions.ts";
import type { ApiAnswer, Dispatch } from "../../devnet/io/http/dispatch.ts";
import type { NodeRequest, NodeResponse, Transport } from "../../model/node-client.ts";
import type { VirtualClock } from "./virtual-clock.ts";

/** How long a request takes, in ms: about one round trip over a loopback interface. */
const CALL_MS = 2;

/** The HTTP servers of a simulated process. */
export interface SimulatedServers {
  /** Returns the server on a port, or null if it isn't listening yet. */
  dispatch(server: NodeRequest["server"]): Dispatch | null;
  /** If the process is paused, returns a promise that resolves when it resumes. */
  paused(): Promise<void> | undefined;
  onAnswered(status: number): void;
  /** Aborts when the process exits. */
  readonly died: AbortSignal;
}

/** Creates a transport to a simulated node, with the same routes, codecs and errors as over sockets. */
export function createCallTransport(node: string, servers: SimulatedServers, clock: VirtualClock): Transport {
  async function awake(call: Call): Promise<void> {
    for (let paused = servers.paused(); paused; paused = servers.paused()) await call.wait(paused);
  }

  async function begin({ server, method, path, body }: NodeRequest, call: Call): Promise<ApiAnswer> {
    await call.travel();
    await awake(call);
    const dispatch = servers.dispatch(server);
    if (!dispatch) {
      throw new CodedError("NR-NODE-UNREACHABLE", `can't reach ${node}${path}: it isn't listening yet`, {
        hint: "The node is still starting.",
      });
    }
    const contentType = body === undefined ? undefined : "application/json";
    const text = typeof body === "object" ? decoder.decode(body) : (body ?? "");
    const answer = await call.wait(dispatch.answer({ method, target: path, contentType, body: text }));
    servers.onAnswered(answer.status);
    return answer;
  }

  async function serve(request: NodeRequest, call: Call): Promise<NodeResponse> {
    const answer = await begin(request, call);
    if (typeof answer.body === "string") return { status: answer.status, text: answer.body };
    const lines: string[] = [];
    await call.wait(answer.body((line) => lines.push(`${line}\n`), servers.died));
    return { status: answer.status, text: lines.join("") };
  }

  return {
    async request(request) {
      const { method, path, timeoutMs, signal } = request;
      const call = new Call(clock, signal ? [signal, servers.died] : [servers.died]);
      return call.run(`${method} to ${node}${path}`, timeoutMs, () => serve(request, call));
    },
    async open(request) {
      const { method, path, timeoutMs, signal } = request;
      const signals = signal ? [signal, servers.died] : [servers.died];
      const call = new Call(clock, signals);
      const { status, body } = await call.run(`${method} to ${node}${path}`, timeoutMs, () => begin(request, call));
      return { status, chunks: chunksOf(body, AbortSignal.any(signals), clock) };
    },
    close: async () => undefined,
  };
}

/** Yields the lines of a response as the node sends them. Like a socket, it breaks when the signal aborts. */
async function* chunksOf(body: ApiAnswer["body"], signal: AbortSignal, clock: VirtualClock): AsyncGenerator<string> {
  if (typeof body === "string") return yield body;
  const lines: string[] = [];
  let changed = Promise.withResolvers<void>();
  let isOver = false;
  const send = (line: string) => {
    lines.push(`${line}\n`);
    clock.wake();
    changed.resolve();
  };
  const sending = body(send, signal).finally(() => {
    isOver = true;
    changed.resolve();
  });
  while (!isOver || lines.length > 0) {
    if (lines.length > 0) yield lines.splice(0).join("");
    else await Promise.race([(changed = Promise.withResolvers<void>()).promise, sending]);
  }
  signal.throwIfAborted();
}

const decoder = new TextDecoder();
/** Shared by all nodes, so that the run's signal has one listener instead of one per node. */
const inFlight = new Interruptions();

/** A request in flight. It works like `withDeadline`, whose abort signals would cost more than the request itself. */
class Call implements Interruptible {
  readonly #clock: VirtualClock;
  readonly #signals: readonly AbortSignal[];
  /** Rejects the promise that the request is currently waiting for. */
  #cancel: ((reason: unknown) => void) | undefined;

  constructor(clock: VirtualClock, signals: readonly AbortSignal[]) {
    this.#clock = clock;
    this.#signals = signals;
  }

  /** Runs `work` until it ends or times out. */
  async run<T>(what: string, timeoutMs: number, work: () => Promise<T>): Promise<T> {
    const timeout = Promise.withResolvers<never>();
    this.#clock.at(this.#clock.now() + timeoutMs, () => {
      if (!this.#cancel) return;
      const error = new CodedError("NR-NODE-TIMEOUT", `${what} took longer than ${formatDuration(timeoutMs)}`);
      this.#fail(error);
      timeout.reject(error);
    });
    for (const signal of this.#signals) inFlight.begin(signal, this);
    try {
      return await Promise.race([work(), timeout.promise]);
    } finally {
      this.#cancel = undefined;
      for (const signal of this.#signals) inFlight.end(signal, this);
    }
  }

  /** Waits until the request has reached the node. */
  travel(): Promise<void> {
    const { promise, resolve } = this.#cancellable<void>();
    this.#clock.at(this.#clock.now() + CALL_MS, () => {
      this.#clock.wake();
      resolve();
    });
    return promise;
  }

  /** Waits for `work`, unless the request fails first. */
  async wait<T>(work: Promise<T>): Promise<T> {
    return await Promise.race([this.#cancellable<never>().promise, work]);
  }

  interrupted(): void {
    const aborted = this.#signals.find((signal) => signal.aborted);
    if (aborted) this.#fail(aborted.reason);
  }

  #cancellable<T>(): PromiseWithResolvers<T> {
    const resolvers = Promise.withResolvers<T>();
    this.#cancel = resolvers.reject;
    // A signal may have aborted while the request wasn't waiting.
    this.interrupted();
    return resolvers;
  }

  #fail(reason: unknown): void {
    this.#clock.wake();
    this.#cancel?.(reason);
  }
}
