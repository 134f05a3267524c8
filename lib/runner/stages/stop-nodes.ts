import type { Cluster } from "../../model/backend/cluster.ts";
import { serviceNames } from "../../model/service.ts";
import { knownExpectations } from "../../plan/components.ts";
import type { Run } from "../run.ts";

/** Nodes that stop at the same time compete for the machine, so a large network stops in batches. */
const BATCH = 32;
/** No new batch of nodes is stopped after this time. The teardown removes the nodes that are left. */
const BATCHES_WITHIN_MS = 10_000;
/** The timeout for stopping the nodes. It is longer than the grace period that any node gets before SIGKILL. */
const STOP_WITHIN_MS = 45_000;
const END_WORK_WITHIN_MS = 30_000;

/**
 * Returns true if the run asks its nodes to stop before it is judged.
 * @param passesSoFar says whether the run passes without its last stops
 */
export function stopsNodes({ keep, plan, registry }: Run, cluster: Cluster, passesSoFar: () => boolean): boolean {
  // A stop that deletes pods would hinder the teardown.
  if (!cluster.starts || plan.kubernetes?.outages === "pod") return false;
  if (!knownExpectations(plan, registry).some(({ kind }) => kind.observing?.judgesStops)) return false;
  return keep === "never" || (keep === "on-failure" && passesSoFar());
}

/** Stops the running nodes, so that the events say how each of them stopped. */
export async function stopNodes({ clock, plan, teardown }: Run, cluster: Cluster, signal: AbortSignal): Promise<void> {
  // End the observers first, or they would report the nodes' shutdown as a failure.
  await teardown.endWork(END_WORK_WITHIN_MS);
  const over = new AbortController();
  const inner = AbortSignal.any([signal, over.signal]);
  // Ignore a stop that fails. The teardown reports any node that it can't remove either.
  const stop = (names: readonly string[]) => Promise.allSettled(names.map((name) => cluster.control.stop(name, inner)));
  const stopAll = async () => {
    // Stop the services first, because a service may exit by itself when its node is gone.
    await stop(serviceNames(plan));
    const until = clock.now() + BATCHES_WITHIN_MS;
    const names = cluster.running().map(({ planned }) => planned.name);
    while (names.length > 0 && clock.now() < until && !inner.aborted) await stop(names.splice(0, BATCH));
  };
  await Promise.race([stopAll(), clock.sleep(STOP_WITHIN_MS, inner)]).finally(() => over.abort());
}
