import { posix, resolve } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { CodedError } from "../../core/errors.ts";
import type { Variables } from "../../host/kubernetes/kubeconfig-files.ts";
import { KUBERNETES_DEFAULTS, type KubernetesSettings } from "../../model/kubernetes.ts";
import type { NodeLimits, Plan } from "../../model/plan.ts";
import { IN_IMAGES, KZG_FILE } from "../../nodes/nomos/places.ts";
import { DEFAULT_NODE_KIND } from "../../plan/choose.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { shown } from "../../plan/shown.ts";
import { ownImage, type PodImage } from "./node-images.ts";

/** The plan's settings, with the backend's choices. */
export interface PodSettings extends KubernetesSettings {
  readonly security: "restricted" | "baseline";
  readonly limits: NodeLimits;
  /** The image of this program. */
  readonly ownImage: PodImage;
}

/** @throws CodedError NR-K8S-CONFIG, NR-K8S-IMAGE */
export async function podSettings(plan: Plan, env: Variables, clock: Clock): Promise<PodSettings> {
  const settings = plan.kubernetes ?? KUBERNETES_DEFAULTS;
  return {
    ...settings,
    // Images of other nodes usually run as root, and write outside their folder.
    security: settings.security ?? (plan.nodeKind === DEFAULT_NODE_KIND ? "restricted" : "baseline"),
    // By default, the controllers of a cluster create about four pods a second.
    timeoutMs: settings.timeoutMs + 250 * Math.max(0, plan.topology.nodes.length - 100),
    limits: plan.topology.limits ?? {},
    hostPaths: { ...(plan.nodeKind === "nomos" && kzgPaths(env)), ...settings.hostPaths },
    ownImage: await ownImage(settings, clock),
  };
}

/** Returns the mounts that the Rust framework's NOMOS_KZG_MODE asks for. */
function kzgPaths(env: Variables): Readonly<Record<string, string>> {
  const { kzgMode = "inImage", kzgFolder, kzgName = KZG_FILE } = readEnvironment(env).values;
  if (kzgMode === "inImage") return {};
  if (kzgMode !== "hostPath") {
    throw new CodedError("NR-K8S-CONFIG", `NOMOS_KZG_MODE is ${shown(kzgMode)}`, {
      hint: "It must be inImage or hostPath.",
    });
  }
  if (kzgFolder === undefined) {
    throw new CodedError("NR-K8S-CONFIG", "NOMOS_KZG_MODE is hostPath, but NOMOS_KZG_DIR_REL isn't set", {
      hint: "Set it to the folder that has the KZG file on the cluster's machines.",
    });
  }
  return { [IN_IMAGES.kzgFile]: posix.join(resolve(kzgFolder), kzgName) };
}

/** A StatefulSet's name may have 52 characters, and that of a node has up to 14. */
const RELEASE = /^[a-z]([a-z0-9-]{0,34}[a-z0-9])?$/;
const NAMESPACE = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/** Returns a run's namespace and the name of its release, with which the names of its objects begin. */
export function releaseNames(runId: string, env: Variables) {
  const { namespace, release } = readEnvironment(env).values;
  const check = (variable: string, value: string | undefined, form: RegExp, rule: string) => {
    if (value === undefined || form.test(value)) return;
    throw new CodedError("NR-K8S-CONFIG", `${variable} is ${shown(value)}`, { hint: `It must have ${rule}.` });
  };
  check("K8S_RUNNER_NAMESPACE", namespace, NAMESPACE, "at most 63 lower-case letters, digits and inner dashes");
  check(
    "K8S_RUNNER_RELEASE",
    release,
    RELEASE,
    "at most 36 lower-case letters, digits and inner dashes, and begin with a letter",
  );
  const own = `nomos-run-${runId}`;
  return { namespace: namespace ?? own, ownsNamespace: namespace === undefined, release: release ?? own };
}
