import type { Cluster } from "../../model/backend/cluster.ts";
import { serviceNames } from "../../model/service.ts";
import { knownExpectations } from "../../plan/components.ts";
import type { Run } from "../run.ts";

/** Nodes that stop at the same time compete for the machine, so a large network stops in batches. */
const BATCH = 32;
/** No batch begins after this time. The teardown removes the nodes that are left. */
const BATCHES_WITHIN_MS = 10_000;
/** The longest wait for nodes and backend. It exceeds the time that any node gets before SIGKILL. */
const STOP_WITHIN_MS = 45_000;
const END_WORK_WITHIN_MS = 30_000;

/** Returns true if the run asks its nodes to stop before it is judged. */
export function stopsNodes({ keep, plan, registry }: Run, cluster: Cluster): boolean {
  // The verdict decides whether nodes are kept, and a pod that is being deleted would get in the teardown's way.
  if (keep !== "never" || !cluster.starts || plan.kubernetes?.outages === "pod") return false;
  return knownExpectations(plan, registry).some(({ kind }) => kind.observing?.judgesStops);
}

/** Stops the running nodes, so that the events say how each of them stopped. */
export async function stopNodes({ clock, plan, teardown }: Run, cluster: Cluster, signal: AbortSignal): Promise<void> {
  // Observers would take the nodes' ends for trouble.
  await teardown.endWork(END_WORK_WITHIN_MS);
  const over = new AbortController();
  const inner = AbortSignal.any([signal, over.signal]);
  // A stop that fails records nothing, and the teardown reports whatever it can't remove either.
  const stop = (names: readonly string[]) => Promise.allSettled(names.map((name) => cluster.control.stop(name, inner)));
  const stopAll = async () => {
    // A service may exit when its node is gone.
    await stop(serviceNames(plan));
    const until = clock.now() + BATCHES_WITHIN_MS;
    const names = cluster.running().map(({ planned }) => planned.name);
    while (names.length > 0 && clock.now() < until && !inner.aborted) await stop(names.splice(0, BATCH));
  };
  await Promise.race([stopAll(), clock.sleep(STOP_WITHIN_MS, inner)]).finally(() => over.abort());
}
