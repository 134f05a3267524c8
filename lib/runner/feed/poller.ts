import type { Clock } from "../../core/clock.ts";
import { errorText } from "../../core/errors.ts";
import { orAbort, pause } from "../../core/wait.ts";
import type { Cluster, RunningNode } from "../../model/backend/cluster.ts";
import type { EventSink } from "../../model/events/events.ts";
import type { BlockNews } from "./block-news.ts";

export interface PollerOptions {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly events: EventSink;
  /** Pause between two requests to one node, in ms. */
  readonly intervalMs: number;
  /** If set, a node that streams its blocks is polled after each new block, and less often in between. */
  readonly news?: BlockNews | undefined;
  /** Polls a running node. The node counts as unreachable if this rejects. */
  readonly request: (node: RunningNode, signal: AbortSignal) => Promise<void>;
  readonly onStopped?: (name: string) => void;
}

/** Polls the nodes, and records when each one answers, becomes unreachable and recovers. */
export class NodePoller {
  readonly #options: PollerOptions;
  /** For each node, its start count when it last answered. A different count means that it has restarted. */
  readonly #starts = new Map<string, number>();
  /** The error of each node that has stopped answering. */
  readonly #unreachable = new Map<string, string>();

  constructor(options: PollerOptions) {
    this.#options = options;
  }

  /** Polls until the signal aborts. Each node gets a separate loop, so that a hung node can't delay the others. */
  startLoops(signal: AbortSignal): Promise<void>[] {
    const { clock, cluster, intervalMs } = this.#options;
    return cluster.nodes().map(async ({ planned }) => {
      // Adding a listener to a signal gets slower as its listeners grow, so a thousand nodes can't share one signal.
      const own = AbortSignal.any([signal]);
      while (!signal.aborted) {
        await this.poll(planned.name, signal);
        await (this.#changeOf(planned.name, own) ?? pause(clock, intervalMs, signal));
      }
    });
  }

  /** Waits until the backend or a block stream reports a change of a node. Returns null if the node must be polled. */
  #changeOf(name: string, signal: AbortSignal): Promise<void> | null {
    const node = this.#options.cluster.node(name);
    if (node.state === "stopped" || this.#unreachable.has(name)) return null;
    const change = node.client.transport.changed?.();
    if (change) return orAbort(change, signal).catch(() => undefined); // The loop checks the signal.
    return this.#options.news?.next(node, signal) ?? null;
  }

  async poll(name: string, signal: AbortSignal, request = this.#options.request): Promise<void> {
    const { cluster, events, onStopped } = this.#options;
    const node = cluster.node(name);
    if (node.state === "stopped") {
      onStopped?.(name);
      this.#unreachable.delete(name);
      return;
    }
    try {
      await request(node, signal);
      if (this.#unreachable.delete(name))
        events.emit("node.reachable", { node: name, reachable: true, why: "answers" });
    } catch (thrown) {
      if (cluster.node(name).state === "stopped" || signal.aborted || this.#unreachable.has(name)) return;
      this.#unreachable.set(name, errorText(thrown));
      events.emit("node.reachable", { node: name, reachable: false, why: errorText(thrown) });
    }
  }

  /** Records the first answer after each start. */
  answered({ planned: { name }, start }: RunningNode): void {
    if (this.#starts.get(name) === start) return;
    this.#starts.set(name, start);
    this.#options.events.emit("node.answered", { node: name, start });
  }

  /** Returns why a node doesn't answer; undefined if it does. */
  silenceOf(name: string): string | undefined {
    return this.#unreachable.get(name);
  }
}
