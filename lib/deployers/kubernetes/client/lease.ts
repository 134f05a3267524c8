import { createHash } from "node:crypto";
import { existsSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";
import { pause } from "../../../core/wait.ts";
import { wallNow } from "../../../host/machine/system-clock.ts";
import { readSystemFile } from "../../../host/machine/system-file.ts";
import type { KubeApi } from "./api.ts";
import { patchRequest } from "./resources.ts";

/** A run counts as abandoned if its Lease isn't renewed for this long. This is longer than an API server restart. */
export const LEASE_SECONDS = 120;
const RENEW_MS = 15_000;

/** Identifies this machine. Host names aren't unique, so a hash of the boot id, PID namespace and user is appended. */
export function leaseHolder(): string {
  const processes = existsSync("/proc/self/ns/pid") ? readlinkSync("/proc/self/ns/pid") : "";
  const view = [readSystemFile("/proc/sys/kernel/random/boot_id"), processes, process.getuid?.()].join();
  return `${hostname()}/${createHash("sha256").update(view).digest("hex").slice(0, 12)}`;
}

/** Returns the spec of a freshly renewed Lease. It uses the cluster's time, which all machines agree on. */
export function leaseSpec(api: KubeApi) {
  const renewTime = new Date(wallNow() + api.aheadMs).toISOString().replace("Z", "000Z");
  return { holderIdentity: leaseHolder(), leaseDurationSeconds: LEASE_SECONDS, renewTime };
}

/** Renews a Lease until the signal aborts or the Lease is gone. */
export async function renewLease(api: KubeApi, namespace: string, name: string, signal: AbortSignal): Promise<void> {
  for (;;) {
    await pause(api.clock, RENEW_MS, signal);
    if (signal.aborted) return;
    const request = { ...patchRequest("Lease", namespace, name, { spec: leaseSpec(api) }), signal };
    // Errors are ignored until the next renewal. The pod watch reports a cluster that stays unreachable.
    if ((await api.callUnless([404], "renew the run's Lease", request).catch(() => undefined)) === null) return;
  }
}
