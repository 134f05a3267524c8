import { formatDuration } from "../../core/duration.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { type Interruptible, Interruptions } from "../../core/interruptions.ts";
import { refuse } from "../../model/chain/http/refusal.ts";
import { JSON_TYPE, type Route } from "../../model/chain/http/route.ts";
import type { NodeRequest, NodeResponse, Transport } from "../../model/node/node-client.ts";
import { type ApiAnswer, type Dispatch, encodeAnswer, type Handled } from "../../nodes/embedded/io/http/dispatch.ts";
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
  /** Called if the handler of a request throws. */
  onError(request: string, error: unknown): void;
  /** Aborts when the process exits. */
  readonly died: AbortSignal;
}

/** Creates a transport to a simulated node, with the same routes, codecs and errors as over sockets. */
export function createCallTransport(node: string, servers: SimulatedServers, clock: VirtualClock): Transport {
  const { died } = servers;
  const calls = new Set<Interruptible>();
  died.addEventListener("abort", () => {
    for (const call of calls) call.interrupted();
  });

  /**
   * Sends a request with a timeout. Doesn't use `withDeadline`, because its abort signals would cost more than the
   * request itself.
   */
  async function send<T>(request: NodeRequest, read: (handled: Handled) => T | Promise<T>): Promise<T> {
    const { method, path, timeoutMs, signal } = request;
    signal?.throwIfAborted();
    died.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const fail = (reason: unknown) => {
      clock.wake();
      reject(reason);
    };
    const call = { interrupted: () => fail(signal?.aborted ? signal.reason : died.reason) };
    const arrive = () => {
      if (!calls.has(call)) return;
      clock.wake();
      const paused = servers.paused();
      if (paused) void paused.then(arrive);
      else serve(request).then(read).then(resolve, reject);
    };
    clock.at(clock.now() + timeoutMs, () => {
      if (!calls.has(call)) return;
      fail(
        new CodedError("NR-NODE-TIMEOUT", `${method} to ${node}${path} took longer than ${formatDuration(timeoutMs)}`),
      );
    });
    clock.at(clock.now() + CALL_MS, arrive);
    calls.add(call);
    if (signal) inFlight.begin(signal, call);
    try {
      return await promise;
    } finally {
      calls.delete(call);
      if (signal) inFlight.end(signal, call);
    }
  }

  async function serve({ server, method, path, body }: NodeRequest): Promise<Handled> {
    const dispatch = servers.dispatch(server);
    if (!dispatch) {
      throw new CodedError("NR-NODE-UNREACHABLE", `can't reach ${node}${path}: it isn't listening yet`, {
        hint: "The node is still starting.",
      });
    }
    const contentType = body === undefined ? undefined : JSON_TYPE;
    const text = typeof body === "object" ? decoder.decode(body) : (body ?? "");
    let handled: Handled;
    try {
      handled = await dispatch.handle({ method, target: path, contentType, body: text });
    } catch (thrown) {
      if (died.aborted) throw thrown;
      // Respond to a handler's exception with an error, as the HTTP server of a real process does.
      servers.onError(`${method} ${path}`, thrown);
      handled = refuse("failed", errorText(thrown));
    }
    servers.onAnswered(handled.status);
    return handled;
  }

  async function asText(handled: Handled): Promise<NodeResponse> {
    const { status, body } = encodeAnswer(handled);
    if (typeof body === "string") return { status, text: body };
    const lines: string[] = [];
    await body((line) => lines.push(`${line}\n`), died);
    return { status, text: lines.join("") };
  }

  return {
    request: (request) => send(request, asText),
    requestValue: <Q, A>(request: NodeRequest, route: Route<Q, A>) =>
      send<NodeResponse | { value: A }>(request, (handled) =>
        "route" in handled && handled.route === route ? { value: handled.value as A } : asText(handled),
      ),
    async open(request) {
      const { status, body } = await send(request, encodeAnswer);
      return { status, chunks: chunksOf(body, request.signal ? AbortSignal.any([request.signal, died]) : died, clock) };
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
