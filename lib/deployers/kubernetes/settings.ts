import { isIPv6 } from "node:net";
import { posix, resolve } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { KUBERNETES_DEFAULTS } from "../../model/backend/kubernetes.ts";
import type { Plan } from "../../model/plan.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { IN_IMAGES, KZG_FILE } from "../../nodes/nomos/places.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { shown } from "../../plan/shown.ts";
import { configError } from "./client/errors.ts";
import type { Variables } from "./client/kubeconfig-files.ts";
import { ownImage } from "./node-images.ts";
import type { PodSettings } from "./pods/pod-settings.ts";

/** The parts of a plan that its pods depend on. */
export type PodPlan = Pick<Plan, "kubernetes" | "nodeKind"> & {
  readonly topology: Pick<Plan["topology"], "nodes" | "limits">;
};

/** This variable passes the settings that the client has determined to the runner in the Job. */
const JOB_SETTINGS = "NOMOS_RUN_JOB_SETTINGS";

export function jobSettings({ ownImage: image, pullSecrets }: PodSettings): Record<string, string> {
  return {
    NOMOS_RUN_IMAGE: image.name,
    [JOB_SETTINGS]: JSON.stringify({ ownImage: { ...image, local: undefined }, pullSecrets }),
  };
}

/** @throws CodedError NR-K8S-CONFIG, NR-K8S-IMAGE */
export async function podSettings(plan: PodPlan, env: Variables, clock: Clock): Promise<PodSettings> {
  const settings = plan.kubernetes ?? KUBERNETES_DEFAULTS;
  return {
    ...settings,
    // Third-party node images usually run as root, and write outside their folder.
    security: settings.security ?? (nodeKindHas(plan.nodeKind, "isEmbedded") ? "restricted" : "baseline"),
    // Large networks get more time, because a cluster creates only about four pods a second by default.
    timeoutMs: settings.timeoutMs + 250 * Math.max(0, plan.topology.nodes.length - 100),
    limits: plan.topology.limits ?? {},
    hostPaths: { ...(nodeKindHas(plan.nodeKind, "needsProver") && kzgPaths(env)), ...settings.hostPaths },
    ownImage: await ownImage(settings, clock),
    ...(JSON.parse(env[JOB_SETTINGS] ?? "{}") as object),
  };
}

/** Returns the mounts that the Rust framework's NOMOS_KZG_MODE asks for. */
function kzgPaths(env: Variables): Readonly<Record<string, string>> {
  const { kzgMode = "inImage", kzgFolder, kzgName = KZG_FILE } = readEnvironment(env).values;
  if (kzgMode === "inImage") return {};
  if (kzgMode !== "hostPath")
    throw configError(`NOMOS_KZG_MODE is ${shown(kzgMode)}`, "Set NOMOS_KZG_MODE to inImage or hostPath.");
  if (kzgFolder === undefined) {
    const hint = "Set NOMOS_KZG_DIR_REL to the folder that contains the KZG file on the cluster's machines.";
    throw configError("NOMOS_KZG_MODE is hostPath, but NOMOS_KZG_DIR_REL isn't set", hint);
  }
  return { [IN_IMAGES.kzgFile]: posix.join(resolve(kzgFolder), kzgName) };
}

/** @throws CodedError NR-K8S-CONFIG if the plan's nodes can't use the address of their Service */
export function checkAddress({ nodeKind }: Pick<Plan, "nodeKind">, address: string): void {
  if (!isIPv6(address) || !nodeKindHas(nodeKind, "lacksIPv6")) return;
  throw configError(
    `${nodeKind} nodes can't listen on IPv6, but the cluster gave a Service the address ${address}`,
    "Use a cluster whose Services get IPv4 addresses, or embedded nodes.",
  );
}

/** A StatefulSet's name is limited to 52 characters, of which the node's name takes up to 14. */
const RELEASE = /^[a-z]([a-z0-9-]{0,34}[a-z0-9])?$/;
const NAMESPACE = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/** Returns a run's namespace and release name. The release name is the prefix of all its objects. */
export function releaseNames(runId: string, env: Variables) {
  const { namespace, release } = readEnvironment(env).values;
  const check = (variable: string, value: string | undefined, form: RegExp, rule: string) => {
    if (value === undefined || form.test(value)) return;
    throw configError(`${variable} is ${shown(value)}`, `The name must have at most ${rule}.`);
  };
  const characters = "lower-case letters, digits and dashes (not at either end)";
  check("K8S_RUNNER_NAMESPACE", namespace, NAMESPACE, `63 ${characters}`);
  check("K8S_RUNNER_RELEASE", release, RELEASE, `36 ${characters}, and begin with a letter`);
  const own = `nomos-run-${runId}`;
  return { namespace: namespace ?? own, ownsNamespace: namespace === undefined, release: release ?? own };
}
