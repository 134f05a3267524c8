import type { Duration } from "../../core/duration.ts";
import { KUBERNETES_DEFAULTS, KubernetesSchema, type KubernetesSettings } from "../../model/backend/kubernetes.ts";
import { optionValidationErrors } from "../../plan/option-errors.ts";
import { isNot, type Read, readDuration, readJson, refusal } from "../../plan/read.ts";
import type { Draft } from "./draft.ts";
import { type Limits, type MemorySize, memoryOf, takeLimits } from "./limits.ts";
import type { Part, Site } from "./part.ts";

/** Settings for the nodes' pods. Only the `k8s` backend uses these settings. */
export interface KubernetesOptions {
  /** The image of nomos-run; by default the one that `nomos-run task load-image` loads. */
  readonly image?: string;
  /** The registry that the run pushes its images to, such as `"registry.example.org/team"`. */
  readonly registry?: string;
  /** Defaults to `"Never"` for images loaded by `load-image`, and to `"IfNotPresent"` for all others. */
  readonly pullPolicy?: "Always" | "IfNotPresent" | "Never";
  /** Names of Secrets for private registries. A run that creates a namespace copies them from your context's namespace. */
  readonly pullSecrets?: readonly string[];
  /** The resources that the scheduler reserves for each node; `"128MiB"` and 0.05 CPUs by default. */
  readonly requests?: Limits;
  /** The topology key that pods are spread across; `"kubernetes.io/hostname"` by default. Null disables spreading. */
  readonly spread?: string | null;
  /** Labels that a machine must have to run the pods. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of machines that the pods tolerate, in the format of Kubernetes. */
  readonly tolerations?: Readonly<KubernetesSettings["tolerations"]>;
  /** Pod Security level: `"restricted"` for embedded nodes, `"baseline"` for others, whose images may run as root. */
  readonly security?: "restricted" | "baseline";
  /** Files and folders of the cluster's machines to mount read-only. Each key is a path in the pod. */
  readonly hostPaths?: Readonly<Record<string, string>>;
  /** Whether stop, kill and restart terminate only the node's `"process"` (the default) or its whole `"pod"`. */
  readonly outages?: "process" | "pod";
  /**
   * Size of each node's persistent volume. The default is `"1GiB"` with `outages: "pod"`, and otherwise no volume.
   */
  readonly storage?: MemorySize;
  /** Storage class of the nodes' volumes. If omitted, the cluster's default class is used. */
  readonly storageClass?: string;
  /** How long a pod may be unschedulable, crash or lack its image before the run gives up; `"10s"` by default. */
  readonly grace?: Duration;
  /** How long a pod may take to start; `"3m"` by default. */
  readonly timeout?: Duration;
  /** Lets pods pull from `registry` with your Docker login; by default only in the run's own namespace. */
  readonly shareLogin?: boolean;
  /** `"cluster"` leaves the pods' user and group ids to the cluster, as OpenShift demands; `"fixed"` by default. */
  readonly userIds?: "fixed" | "cluster";
  /** `"cluster"` leaves out the NetworkPolicy that keeps other pods from calling the nodes; `"run"` by default. */
  readonly openTo?: "run" | "cluster";
  /** A patch for every pod, such as `{ spec: { priorityClassName: "tests" } }`. The main container is named `node`. */
  readonly podTemplate?: NonNullable<KubernetesSettings["podTemplate"]>;
  /** Labels for the run's own namespace. */
  readonly namespaceLabels?: Readonly<Record<string, string>>;
  /** Annotations for the run's own namespace. */
  readonly namespaceAnnotations?: Readonly<Record<string, string>>;
  /** The CPU, memory and time limits of the Job that `--in-cluster` starts. */
  readonly runner?: Limits & {
    /** The Job interrupts the run after this time; by default an hour more than twice the run's duration. */
    readonly deadline?: Duration;
    /** How long the Job keeps a run folder that nobody has fetched; `"24h"` by default. */
    readonly keep?: Duration;
  };
}

const CALL = "withKubernetes";
/** The options that are stored unchanged. The others are converted to MiB or ms. */
const PLAIN = Object.keys(KubernetesSchema.entries).filter((key) => !/^(requests|runner)$|MiB$|Ms$/.test(key));
const OPTIONS = [...PLAIN, "requests", "storage", "grace", "timeout", "runner"];

/** Adds the options of a `withKubernetes` call to the scenario. */
export function takeKubernetes(draft: Draft, at: Site, options: KubernetesOptions): void {
  const part = draft.part("kubernetes", at);
  const given = part.options(CALL, options as Record<string, unknown>, OPTIONS);
  const settings: Record<string, unknown> = { ...draft.document.kubernetes };
  for (const key of PLAIN.filter((each) => given[each] !== undefined)) {
    const [wrong] = optionValidationErrors(KubernetesSchema, { ...KUBERNETES_DEFAULTS, [key]: given[key] }, "");
    const read = wrong ? refusal(`${CALL}: ${wrong.message}`, wrong.hint) : readJson(`${CALL} ${key}`, given[key]);
    part.set(settings, key, read);
  }
  const { requests, storage, grace, timeout, runner } = given as KubernetesOptions;
  if (grace !== undefined) part.set(settings, "graceMs", readDuration(`${CALL} grace`, grace));
  if (timeout !== undefined) part.set(settings, "timeoutMs", readDuration(`${CALL} timeout`, timeout));
  if (storage !== undefined) part.set(settings, "storageMiB", readStorage(storage));
  const amounts = requests !== undefined && takeLimits(part.child("requests"), "requests", requests);
  if (amounts) settings["requests"] = { ...KUBERNETES_DEFAULTS.requests, ...amounts };
  if (runner !== undefined) settings["runner"] = takeRunner(part.child("runner"), runner);
  draft.document.kubernetes = settings;
}

function takeRunner(part: Part, runner: NonNullable<KubernetesOptions["runner"]>): object {
  const { deadline, keep, memory, cpus } = part.options("runner", runner, ["memory", "cpus", "deadline", "keep"]);
  const limits = { ...(memory !== undefined && { memory }), ...(cpus !== undefined && { cpus }) };
  const settings: Record<string, unknown> =
    Object.keys(limits).length > 0 ? { ...takeLimits(part, "runner", limits) } : {};
  if (deadline !== undefined) part.set(settings, "deadlineMs", readDuration("runner deadline", deadline));
  if (keep !== undefined) part.set(settings, "keepMs", readDuration("runner keep", keep));
  return settings;
}

function readStorage(size: unknown): Read<number> {
  const value = memoryOf(size);
  return value === null ? isNot(`${CALL} storage`, size, "a size", 'Write a size such as "2GiB".') : { value };
}
