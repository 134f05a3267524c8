import { pause } from "../../core/wait.ts";
import type { Cluster } from "../../model/backend/cluster.ts";
import type { Health } from "../../model/node/health.ts";
import { isService, serviceNames } from "../../model/service.ts";
import type { Run } from "../run.ts";
import { ServiceHealth } from "./service.ts";

/** Interval between two checks of a service that is starting, in ms. */
const FOLLOW_MS = 250;

/** Extends the health checks of the nodes to the plan's services. */
export function withServices(nodes: Health, { clock, plan, recorder }: Run, cluster: Cluster): Health {
  if (!plan.services) return nodes;
  const names = serviceNames(plan);
  const running = () => names.map((name) => cluster.node(name)).filter(({ state }) => state === "running");
  const services = new ServiceHealth(
    { lacks: ({ planned }, signal) => cluster.service(planned.name).lacks(signal) },
    { cluster: { ...cluster, nodes: running }, clock, events: recorder },
  );
  const readyWithin = new Map(plan.services.map(({ name, readyWithinMs }) => [name, readyWithinMs]));

  /**
   * Runs a service's health check after each of its starts. Only that check records the service as ready, and custom
   * code may start a service without calling the check.
   */
  const follow = async (name: string, signal: AbortSignal) => {
    for (let readyStart = 0; !signal.aborted; await pause(clock, FOLLOW_MS, signal)) {
      const node = cluster.node(name);
      if (node.state === "stopped" || node.start === readyStart) continue;
      const lacking = await cluster
        .service(name)
        .lacks(signal)
        .catch(() => "the run is over");
      if (lacking === null) readyStart = node.start;
    }
  };

  return {
    lookMs: nodes.lookMs,
    catchUp: nodes.catchUp.bind(nodes),
    ready: nodes.ready.bind(nodes),
    baseline: nodes.baseline.bind(nodes),
    async follow(signal) {
      await Promise.all([nodes.follow(signal), ...names.map((name) => follow(name, signal))]);
    },
    async healed(dead, timeoutMs, signal) {
      await Promise.all([nodes, services].map((health) => health.healed(dead, timeoutMs, signal)));
    },
    recovery(...args) {
      const [ofNodes, ofServices] = [nodes.recovery(...args), services.recovery()];
      // The targets of one fault are either all nodes or all services, so one of the two recovery checks is enough.
      return (targets, backlogMs, signal) => {
        const limits = targets.flatMap((name) => readyWithin.get(name) ?? []);
        if (limits.length === 0) return ofNodes(targets, backlogMs, signal);
        return { ...ofServices(targets, backlogMs, signal), timeoutMs: Math.max(...limits) };
      };
    },
    async answer(node, signal) {
      if (!isService(node.planned)) return await nodes.answer(node, signal);
      return (await cluster.service(node.planned.name).lacks(signal)) ?? "it is ready";
    },
  };
}
