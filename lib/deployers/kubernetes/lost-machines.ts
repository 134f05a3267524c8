import { pause } from "../../core/wait.ts";
import { RUN_LABEL } from "../../host/docker/runs/labels.ts";
import type { Leftover } from "../../model/backend/deployer.ts";
import type { EventSink } from "../../model/events/events.ts";
import { ONLY_METADATA, objectPath, PART_LABEL } from "./client/resources.ts";
import type { Tenancy } from "./tenancy.ts";

/** A working kubelet usually ends its pods within this time. */
const ENDING_MS = 6_000;

/**
 * Removes the run's objects. A pod stays until its kubelet confirms its end, so the pods of a lost machine are deleted
 * by force. If the machine returns, its kubelet stops their containers.
 * @param silent machines that have stopped answering the runner, although the cluster may still report them as ready
 */
export async function sweepDespiteLostMachines(
  tenancy: Tenancy,
  silent: readonly string[],
  events: EventSink,
): Promise<readonly Leftover[]> {
  const over = new AbortController();
  const force = async () => {
    for (;;) {
      await pause(tenancy.api.clock, ENDING_MS, over.signal);
      if (over.signal.aborted) return;
      for (const machine of new Set([...silent, ...tenancy.pods.lostMachines])) {
        // Ignore errors here, because the clean-up reports any pods that remain.
        const deleted = await deletePodsOn(tenancy, machine, over.signal).catch(() => 0);
        const text = `the cluster's machine ${machine} doesn't answer, so its pods were deleted without waiting for their end`;
        if (deleted > 0) events.emit("warning", { text });
      }
    }
  };
  void force();
  return await tenancy.sweep().finally(() => over.abort("the sweep is over"));
}

async function deletePodsOn({ api, place }: Tenancy, machine: string, signal: AbortSignal): Promise<number> {
  const query = new URLSearchParams({
    gracePeriodSeconds: "0",
    labelSelector: `${RUN_LABEL}=${place.runId},${PART_LABEL}=network`,
    fieldSelector: `spec.nodeName=${machine}`,
  });
  const request = {
    method: "DELETE",
    path: `${objectPath("Pod", place.namespace)}?${query}`,
    headers: ONLY_METADATA,
    signal,
  };
  const { items } = await api.call<{ items: unknown[] | null }>(`delete the pods on ${machine}`, request);
  return items?.length ?? 0;
}
