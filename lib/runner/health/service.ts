import type { Clock } from "../../core/clock.ts";
import { errorText } from "../../core/errors.ts";
import { type Look, waitFor } from "../../core/wait.ts";
import type { Cluster, RunningNode } from "../../model/backend/cluster.ts";
import type { EventSink } from "../../model/events/events.ts";
import type { Health, Recovery } from "../../model/node/health.ts";
import type { ServiceCheck } from "../../model/node/node-kind.ts";
import { NodePoller } from "../feed/poller.ts";

/** Interval between health checks of one node, in ms. */
const FOLLOW_MS = 400;
/** Time limit for nodes to recover from a fault, in ms. */
const RECOVERY_MS = 60_000;

/** Health checks for services and for nodes without a blockchain, as their scenario defines them. */
export class ServiceHealth implements Health {
  readonly lookMs = 100;
  readonly #service: ServiceCheck;
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #poller: NodePoller;

  constructor(
    service: ServiceCheck,
    { cluster, clock, events }: { cluster: Cluster; clock: Clock; events: EventSink },
  ) {
    this.#service = service;
    this.#cluster = cluster;
    this.#clock = clock;
    const request = async (node: RunningNode, signal: AbortSignal) => {
      await service.lacks(node, signal);
      this.#poller.answered(node);
    };
    this.#poller = new NodePoller({ cluster, clock, events, intervalMs: FOLLOW_MS, request });
  }

  async follow(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#poller.startLoops(signal));
  }

  /** Does nothing, because nodes without a blockchain have nothing to catch up with. */
  async catchUp(): Promise<void> {}

  async ready({ planned }: RunningNode, signal: AbortSignal): Promise<Look<number>> {
    const look = await this.#check([planned.name], signal);
    return look.done ? { done: true, value: 0 } : look;
  }

  /** Does nothing, because nodes without a blockchain have no first block to agree on. */
  async baseline(): Promise<void> {}

  async healed(dead: ReadonlySet<string>, timeoutMs: number, signal: AbortSignal): Promise<void> {
    const names = this.#cluster.nodes().flatMap(({ planned }) => (dead.has(planned.name) ? [] : [planned.name]));
    await waitFor({
      clock: this.#clock,
      what: `${names.join(", ")} to be healthy`,
      timeoutMs,
      intervalMs: this.lookMs,
      signal,
      look: () => this.#check(names, signal),
    });
  }

  recovery(): Recovery {
    return (nodes, backlogMs, signal) => ({
      what: `${nodes.join(", ")} to be ready again`,
      timeoutMs: RECOVERY_MS + backlogMs,
      intervalMs: this.lookMs,
      look: () => this.#check(nodes, signal),
    });
  }

  async answer(node: RunningNode, signal: AbortSignal): Promise<string> {
    const lacking = await this.#service.lacks(node, signal);
    return lacking === null ? "it answers" : `it answers: ${lacking}`;
  }

  /** Checks whether these nodes are ready. If some aren't, the result says what each of them lacks. */
  async #check(names: readonly string[], signal: AbortSignal): Promise<Look<string>> {
    const looks = await Promise.all(
      names.map(async (name) => {
        const node = this.#cluster.node(name);
        if (node.state === "stopped") return `${name} is stopped`;
        try {
          const lacking = await this.#service.lacks(node, signal);
          return lacking === null ? null : `${name}: ${lacking}`;
        } catch (thrown) {
          signal.throwIfAborted();
          return `${name}: ${errorText(thrown)}`;
        }
      }),
    );
    const lacking = looks.filter((look) => look !== null);
    if (lacking.length > 0) return { done: false, seen: lacking.join("; ") };
    return { done: true, value: `${names.join(" and ")} ${names.length === 1 ? "is" : "are"} ready` };
  }
}
