import { getOrMake } from "../../../core/get-or-make.ts";
import type { Look } from "../../../core/wait.ts";
import { type Cluster, isLinked } from "../../../model/backend/cluster.ts";
import type { LinkCondition } from "../../../model/conditions.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Act, LinkEffect } from "../act.ts";
import { combined, linkConditions } from "../links.ts";
import { hitsServices, withServices } from "../members.ts";
import { lookAtGates } from "./gates.ts";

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
    conditions(ctx).reduce(
      (sum, { from, to, loss }) => sum + (ctx.cluster.impaired?.(from, to)[loss > 0 ? "dropped" : "delayed"] ?? 0),
      0,
    );
  let impairedBefore: number | undefined;
  return {
    lookBack(ctx) {
      // A dropped message doesn't show that a cut was complete.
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

const byCluster = new WeakMap<Cluster, LinkFaults>();

/** Returns the state of the links that all faults of a network share, whether chaos or a step injects them. */
export function linkFaultsOf(cluster: Cluster): LinkFaults {
  return getOrMake(byCluster, cluster, () => new LinkFaults());
}

/** Combines the link conditions of all current faults and applies them to the network, one change at a time. */
export class LinkFaults {
  readonly #faults = new Map<object, readonly LinkCondition[]>();
  #inForce: readonly LinkCondition[] = [];
  #last: Promise<unknown> = Promise.resolve();

  impose(ctx: RunContext, fault: object, conditions: readonly LinkCondition[]): Promise<void> {
    this.#faults.set(fault, conditions);
    return this.#apply(ctx);
  }

  lift(ctx: Pick<RunContext, "cluster" | "signal">, fault: object): Promise<void> {
    this.#faults.delete(fault);
    return this.#apply(ctx);
  }

  /** Returns the combined conditions that were last applied. The array's identity changes only when they do. */
  inForce(): readonly LinkCondition[] {
    return this.#inForce;
  }

  #apply({ cluster: { control }, signal }: Pick<RunContext, "cluster" | "signal">): Promise<void> {
    const applied = this.#last.then(() => {
      this.#inForce = combined(this.#faults.values());
      return control.setLinks(this.#inForce, signal);
    });
    this.#last = applied.catch(() => undefined); // The caller gets the error. The next change is still applied.
    return applied;
  }
}
