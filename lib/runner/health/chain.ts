import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { type Look, waitFor } from "../../core/wait.ts";
import type { Cluster, RunningNode } from "../../model/backend/cluster.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { findDivergence, foldFinality } from "../../model/evidence/folds/finality.ts";
import type { NodeView } from "../../model/feed.ts";
import { bootstrapMs } from "../../model/node/chain-definition.ts";
import type { Health, Recovery } from "../../model/node/health.ts";
import type { Plan } from "../../model/plan.ts";
import { isExpectationThat, isWorkloadThat } from "../../model/traits.ts";
import { pollUnitMs } from "../../plan/clock.ts";
import type { ClusterFeed } from "../feed/block-feed.ts";
import { commonChains } from "./common-chain.ts";

const CALL_TIMEOUT_MS = 2_000;
const FEED_POLL_MS = 25;
/** How often to check whether nodes with different tips can still converge, in ms. */
const DIVERGENCE_MS = 1_000;

export interface ChainHealthOptions {
  readonly plan: Plan;
  readonly cluster: Cluster;
  readonly feed: ClusterFeed;
  readonly clock: Clock;
  /** Events recorded so far. */
  readonly events: readonly RunEvent[];
  /** True if the network was up before the run, in which case peers and data-availability membership aren't checked. */
  readonly isFound: boolean;
  readonly lookMs: number;
}

/** Health checks for blockchain nodes, which are healthy while their common chain grows. */
export class ChainHealth implements Health {
  readonly lookMs: number;
  readonly #options: ChainHealthOptions;
  /** True if the scenario expects nodes to diverge permanently. The shorter chain may then never catch up. */
  readonly #diverges: boolean;
  readonly #feedPollMs: number;

  constructor(options: ChainHealthOptions) {
    this.lookMs = options.lookMs;
    this.#options = options;
    this.#diverges = options.plan.expectations.some(isExpectationThat("expectsForks"));
    this.#feedPollMs = options.plan.clock ? pollUnitMs(options.plan) / 4 : FEED_POLL_MS;
  }

  async follow(signal: AbortSignal): Promise<void> {
    await this.#options.feed.follow(signal);
  }

  async catchUp(signal: AbortSignal): Promise<void> {
    await this.#options.feed.catchUp(signal);
  }

  /** A node is ready once it has all its peers. With blob traffic, it also needs its data-availability membership. */
  async ready({ planned, client }: RunningNode, signal: AbortSignal): Promise<Look<number>> {
    const { plan, isFound } = this.#options;
    const late = new Set(plan.topology.nodes.flatMap(({ name, joinsLate }) => (joinsLate ? [name] : [])));
    const expected = isFound ? 0 : planned.neighbours.filter((peer) => !late.has(peer)).length;
    const call = { signal, timeoutMs: CALL_TIMEOUT_MS };
    try {
      const { peers } = await client.networkInfo(call);
      if (peers < expected) return { done: false, seen: `${peers} of ${expected} peers` };
      if (!isFound && plan.workloads.some(isWorkloadThat("sendsBlobs"))) {
        const { assignations } = await client.daMembership(0, call);
        if (Object.keys(assignations).length === 0) return { done: false, seen: "no data-availability membership" };
      }
      return { done: true, value: expected };
    } catch (thrown) {
      signal.throwIfAborted();
      return { done: false, seen: errorText(thrown) };
    }
  }

  /**
   * Waits until all nodes show the same tip and at least one block was made.
   * @throws CodedError NR-RUN-BASELINE at the deadline, with each node's tip; NR-RUN-DIVERGED when they have finalised
   *   different blocks, because they can never share a tip again; NR-RUN-GENESIS when one has another chain
   */
  async baseline(timeoutMs: number, signal: AbortSignal): Promise<void> {
    const { cluster, feed, clock, events } = this.#options;
    let checkedAt = clock.now();
    await waitFor({
      clock,
      what: "all nodes to share one tip above genesis",
      timeoutMs,
      intervalMs: this.#feedPollMs,
      signal,
      code: "NR-RUN-BASELINE",
      look: () => {
        feed.throwIfForeign();
        const views = feed.views();
        const shown = new Set(views.map(({ node }) => node));
        const tips = new Set(views.map(({ tip }) => tip));
        const complete = cluster.nodes().every((node) => node.planned.joinsLate || shown.has(node.planned.name));
        if (complete && tips.size === 1 && feed.head().height > 0) return { done: true, value: undefined };
        if (tips.size > 1 && clock.now() - checkedAt >= DIVERGENCE_MS) {
          throwIfDiverged(events);
          checkedAt = clock.now();
        }
        const seen = views.map(({ node, height, tip }) => `${node} at height ${height} (${tip.slice(0, 8)})`);
        return { done: false, seen: seen.join(", ") || "no node has answered" };
      },
    });
  }

  /** Waits until every node has a tip above the network's current height, or above its own if chains may differ. */
  async healed(dead: ReadonlySet<string>, timeoutMs: number, signal: AbortSignal): Promise<void> {
    const { cluster, feed, clock } = this.#options;
    const from = feed.head().height;
    const chainOf = commonChains(this.#options);
    const own = this.#heights();
    await waitFor({
      clock,
      what: `every node to move past ${this.#diverges ? "its own height" : `height ${from}`}`,
      timeoutMs,
      intervalMs: this.#feedPollMs,
      signal,
      look: () => {
        const heights = this.#heights();
        const behind = cluster
          .nodes()
          .map(({ planned }) => planned.name)
          .filter((name) => !dead.has(name) && (heights.get(name) ?? -1) <= this.#least(name, chainOf(name).from, own));
        if (behind.length === 0) return { done: true, value: undefined };
        return { done: false, seen: behind.map((name) => `${name} at ${heights.get(name) ?? "no height"}`).join(", ") };
      },
    });
  }

  /** Nodes have recovered once they have passed the current height and are on the same chain as the others. */
  recovery(): Recovery {
    const { feed, plan } = this.#options;
    const { slotMs } = plan.consensus;
    const chainOf = commonChains(this.#options);
    const from = (nodes: readonly string[]) => Math.max(0, ...nodes.map((name) => chainOf(name).from));
    const own = this.#heights();
    return (nodes, backlogMs) => ({
      what: `${nodes.join(", ")} to move past height ${from(nodes)}${this.#diverges ? "" : " on the same chain"}`,
      timeoutMs: 30_000 + 20 * slotMs + backlogMs + bootstrapMs(plan),
      intervalMs: pollUnitMs(plan) / 10,
      look: () => {
        const views = new Map(feed.views().map((view) => [view.node, view]));
        const behind = nodes.flatMap((name) => {
          const view = views.get(name);
          if (!view) return [`${name} hasn't reported its chain`];
          if (view.height <= this.#least(name, chainOf(name).from, own)) return [`${name} is at height ${view.height}`];
          if (bootstrapMs(plan) > 0 && !this.#isOnline(view)) return [`${name} is still bootstrapping`];
          if (this.#diverges || chainOf(name).has(view.tip)) return [];
          return [`${name} is on another branch at height ${view.height}`];
        });
        if (behind.length > 0) return { done: false, seen: behind.join("; ") };
        const height = Math.min(...nodes.map((name) => views.get(name)?.height ?? 0));
        return { done: true, value: `${nodes.length === 1 ? "its chain" : "their chain"} moved to height ${height}` };
      },
    });
  }

  async answer({ client }: RunningNode, signal: AbortSignal): Promise<string> {
    const { height } = await client.info({ timeoutMs: CALL_TIMEOUT_MS, signal });
    return `it answers at height ${height}`;
  }

  #isOnline({ node, start }: NodeView): boolean {
    const last = this.#options.events.findLast((event) => event.type === "node.online" && event.node === node);
    return last?.type === "node.online" && last.start === start;
  }

  #heights(): ReadonlyMap<string, number> {
    return new Map(this.#options.feed.views().map(({ node, height }) => [node, height]));
  }

  /** Returns the height that a node must pass: the network's, or its own if chains may differ. */
  #least(name: string, from: number, own: ReadonlyMap<string, number>): number {
    return this.#diverges ? (own.get(name) ?? -1) : from;
  }
}

function throwIfDiverged(events: readonly RunEvent[]): void {
  const divergence = findDivergence(foldFinality(events, Number.POSITIVE_INFINITY).chains);
  if (!divergence) return;
  const blocks = divergence.blocks.map(({ id, nodes }) => `${id.slice(0, 8)} on ${[...new Set(nodes)].join(", ")}`);
  throw new CodedError(
    "NR-RUN-DIVERGED",
    `nodes finalised different blocks while the network started, first at height ${divergence.height}: ${blocks.join("; ")}`,
    { hint: "This happens when nodes stall or are cut off for more than k blocks. Check their logs." },
  );
}
