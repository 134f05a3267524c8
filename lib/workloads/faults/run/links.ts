import { getOrMake } from "../../../core/get-or-make.ts";
import { sum, sumBy } from "../../../core/statistics/sum.ts";
import { Turns } from "../../../core/turns.ts";
import type { Look } from "../../../core/wait.ts";
import { type Cluster, isLinked, type NodeControl } from "../../../model/backend/cluster.ts";
import type { LinkCondition } from "../../../model/conditions.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Act, LinkEffect } from "../act.ts";
import { combined, linkConditions } from "../links.ts";
import { hitsServices, withServices } from "../members.ts";
import { doneIf, TIMER_MS } from "./processes.ts";

/** Verifies that link conditions have taken effect. */
export interface LinkObserver {
  /** Called before the conditions are imposed. */
  before?(ctx: RunContext, conditions: readonly LinkCondition[]): Promise<void>;
  look(ctx: RunContext, conditions: readonly LinkCondition[]): Promise<Look<string>>;
}

/** Imposes a fault's conditions on links while it lasts. */
export function linksAct<Options>(
  links: LinkEffect<Options>,
  options: Options,
  targets: readonly string[],
  linkFaults: LinkFaults,
  observer: LinkObserver,
): Act {
  const key = {};
  const isOfServices = ({ plan }: RunContext) => hitsServices({ targets }, plan.topology.nodes);
  const isGated = (ctx: RunContext) => !!ctx.cluster.gated && (isOfServices(ctx) || !!ctx.nodeKind.program.needsGates);
  const conditions = (ctx: RunContext) => {
    const { topology, services } = ctx.plan;
    return linkConditions(links, options, targets, withServices(topology.nodes, isOfServices(ctx) ? services : []));
  };
  const impaired = (ctx: RunContext) =>
    sumBy(
      conditions(ctx),
      ({ from, to, loss }) => ctx.cluster.impaired?.(from, to)[loss > 0 ? "dropped" : "delayed"] ?? 0,
    );
  let impairedBefore: number | undefined;
  return {
    lookBack(ctx) {
      // A count of dropped messages can't prove that a link was cut completely, so it is no evidence for a partition.
      if (conditions(ctx).some(({ loss }) => loss === 1)) return null;
      const messages = impaired(ctx) - (impairedBefore ?? 0);
      const how = conditions(ctx).some(({ loss }) => loss > 0) ? "dropped" : "delayed";
      return messages > 0 ? `the simulation ${how} ${counted(messages, "message")}` : null;
    },
    async begin(ctx) {
      const imposed = conditions(ctx);
      if (!isGated(ctx)) await observer.before?.(ctx, imposed);
      impairedBefore ??= impaired(ctx);
      await linkFaults.impose(ctx, key, imposed);
    },
    end: (ctx) => linkFaults.lift(ctx, key),
    look: (ctx) => (isGated(ctx) ? lookAtGates : observer.look)(ctx, conditions(ctx)),
    needsTraffic: isGated,
    affected: (ctx) =>
      isOfServices(ctx) ? targets : [...new Set(conditions(ctx).flatMap(({ from, to }) => [from, to]))],
  };
}

/** Keeps only the links that exist and have both ends running. */
export function linksInUse(cluster: Cluster, conditions: readonly LinkCondition[]): readonly LinkCondition[] {
  const running = new Map(cluster.running().map(({ planned }) => [planned.name, planned.neighbours]));
  return conditions.filter(
    ({ from, to }) => running.has(to) && running.get(from)?.includes(to) && isLinked(cluster, from, to),
  );
}

/**
 * The link faults of each network. The key is the network's `setLinks` function, because a network has many cluster
 * objects, and all that inject faults share that function.
 */
const byNetwork = new WeakMap<NodeControl["setLinks"], LinkFaults>();

/** Returns the state of the links that all faults of a network share, whether chaos or a step injects them. */
export function linkFaultsOf(cluster: Cluster): LinkFaults {
  return getOrMake(byNetwork, cluster.control.setLinks, () => new LinkFaults());
}

/** Combines the link conditions of all current faults and applies them to the network, one change at a time. */
export class LinkFaults {
  readonly #faults = new Map<object, readonly LinkCondition[]>();
  #inForce: readonly LinkCondition[] = [];
  readonly #changes = new Turns();

  impose(ctx: RunContext, fault: object, conditions: readonly LinkCondition[]): Promise<void> {
    this.#faults.set(fault, conditions);
    return this.#apply(ctx.cluster.control, ctx.signal);
  }

  lift(ctx: Pick<RunContext, "cluster" | "signal">, fault: object): Promise<void> {
    this.#faults.delete(fault);
    return this.#apply(ctx.cluster.control, ctx.signal);
  }

  /** Replaces the conditions that earlier control calls have set. Those of planned faults stay in force. */
  async setByCall(control: NodeControl, conditions: readonly LinkCondition[], signal?: AbortSignal): Promise<void> {
    const before = this.#faults.get(this) ?? [];
    this.#faults.set(this, conditions);
    try {
      await this.#apply(control, signal);
    } catch (thrown) {
      // Restore the previous conditions. If the refused ones stayed, they would make every later change fail too.
      if (this.#faults.get(this) === conditions) this.#faults.set(this, before);
      throw thrown;
    }
  }

  /**
   * Forgets all link faults when the links are being cleared, so that the next change doesn't apply their conditions
   * again.
   */
  forget(): void {
    this.#faults.clear();
  }

  /** Returns the combined conditions that were last applied. The array's identity changes only when they do. */
  inForce(): readonly LinkCondition[] {
    return this.#inForce;
  }

  #apply(control: NodeControl, signal: AbortSignal | undefined): Promise<void> {
    return this.#changes.take(() => {
      this.#inForce = combined(this.#faults.values());
      return control.setLinks(this.#inForce, signal);
    });
  }
}

/**
 * Uses the relay's packet counts to verify a fault on the links of services or custom nodes. We don't know which of
 * these links are in use, so one link with traffic is enough.
 */
async function lookAtGates({ cluster }: RunContext, conditions: readonly LinkCondition[]): Promise<Look<string>> {
  const senders = [...new Set(conditions.map(({ from }) => from))];
  const counts = new Map(await Promise.all(senders.map(async (one) => [one, await cluster.gated?.(one)] as const)));
  const hit = conditions.flatMap(({ from, to, loss, delayMs, bandwidthKbit }) => {
    const own = (counts.get(from) ?? []).filter(({ peer }) => peer === to);
    const packets = own.reduce((sum, { dropped, held, line }) => {
      if (loss > 0) return sum + (line ? 0 : dropped);
      if (bandwidthKbit !== undefined) return sum + (line ? line.waited + dropped : 0);
      return sum + (held && held.shortestMs >= delayMs - TIMER_MS ? held.packets : 0);
    }, 0);
    return packets > 0 ? [packets] : [];
  });
  if (hit.length === 0) return doneIf(false, "the relay has held up no packet, so the affected links were idle");
  const packets = sum(hit);
  return doneIf(true, `the relay held up ${counted(packets, "packet")} on ${counted(hit.length, "link")}`);
}
