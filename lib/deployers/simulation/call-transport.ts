import { formatDuration } from "../../core/duration.ts";
import { CodedError } from "../../core/errors.ts";
import { Interruptions } from "../../core/interruptions.ts";
import type { Dispatch } from "../../devnet/shell/http/dispatch.ts";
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

/** Shared by all nodes, so that the run's signal has one listener instead of one per node. */
const inFlight = new Interruptions();

/**
 * Creates a transport to a simulated node, with the same routes, codecs and errors as over sockets. It creates no abort
 * signals per request, because they would cost more than the request itself.
 */
export function createCallTransport(node: string, servers: SimulatedServers, clock: VirtualClock): Transport {
  async function serve({ server, method, path, body }: NodeRequest): Promise<NodeResponse> {
    const dispatch = servers.dispatch(server);
    if (!dispatch) {
      throw new CodedError("NR-NODE-UNREACHABLE", `can't reach ${node}${path}: it isn't listening yet`, {
        hint: "The node is still starting.",
      });
    }
    const answer = await dispatch.answer({
      method,
      target: path,
      contentType: body === undefined ? undefined : "application/json",
      body: typeof body === "object" ? new TextDecoder().decode(body) : (body ?? ""),
    });
    let text = "";
    if (typeof answer.body === "string") text = answer.body;
    else await answer.body((line) => (text += `${line}\n`), servers.died);
    return { status: answer.status, text };
  }

  async function request(request: NodeRequest): Promise<NodeResponse> {
    const { method, path, timeoutMs, signal } = request;
    const signals = signal ? [signal, servers.died] : [servers.died];
    for (const one of signals) one.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<NodeResponse>();
    let pending = true;
    const fail = (reason: unknown) => {
      pending = false;
      clock.wake();
      reject(reason);
    };
    const arrive = () => {
      if (!pending) return;
      clock.wake();
      const paused = servers.paused();
      if (paused) void paused.then(arrive);
      else serve(request).then(resolve, reject);
    };
    const call = { interrupted: () => fail(signals.find(({ aborted }) => aborted)?.reason) };
    for (const one of signals) inFlight.begin(one, call);
    clock.at(clock.now() + timeoutMs, () => {
      if (!pending) return;
      fail(
        new CodedError("NR-NODE-TIMEOUT", `${method} to ${node}${path} took longer than ${formatDuration(timeoutMs)}`),
      );
    });
    clock.at(clock.now() + CALL_MS, arrive);
    try {
      const response = await promise;
      servers.onAnswered(response.status);
      return response;
    } finally {
      pending = false;
      for (const one of signals) inFlight.end(one, call);
    }
  }

  return { request, close: async () => undefined };
}
