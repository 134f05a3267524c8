import type { Duration } from "../core/duration.ts";
import { KUBERNETES_DEFAULTS, KubernetesSchema, type KubernetesSettings } from "../model/kubernetes.ts";
import { optionFindings } from "../plan/option-findings.ts";
import { type Read, readDuration, readJson, refusal } from "../plan/read.ts";
import { shown } from "../plan/shown.ts";
import type { Site } from "./draft.ts";
import { type Draft, readOptions } from "./draft.ts";
import { type Limits, type MemorySize, memoryOf, readLimits } from "./topology.ts";
/** Settings of the nodes' pods. Other backends than `k8s` ignore them. */
export interface KubernetesOptions {
  /** The image of nomos-run; by default the one that `nomos-run task load-image` loads. */
  readonly image?: string;
  /** Registry of the images that nomos-run names itself, such as `"registry.example.org/team"`. */
  readonly registry?: string;
  /** `"Never"` for images that were loaded by `load-image`, else `"IfNotPresent"`. */
  readonly pullPolicy?: "Always" | "IfNotPresent" | "Never";
  /** Names of Secrets for private registries. They must exist in the namespace. */
  readonly pullSecrets?: readonly string[];
  /** What the scheduler reserves for each node; `"128MiB"` and 0.05 processors by default. */
  readonly requests?: Limits;
  /** The label of machines over whose values pods are spread; `"kubernetes.io/hostname"` by default, null for none. */
  readonly spread?: string | null;
  /** Labels that a machine must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  readonly tolerations?: Readonly<KubernetesSettings["tolerations"]>;
  /** Pod Security level: `"restricted"` for embedded nodes, `"baseline"` for others, whose images may run as root. */
  readonly security?: "restricted" | "baseline";
  /** Read-only files and folders of the cluster's machines, by their paths in the pod. */
  readonly hostPaths?: Readonly<Record<string, string>>;
  /** What stop, kill and restart end: the node's `"process"`, the default, or its whole `"pod"`. */
  readonly outages?: "process" | "pod";
  /** Size of a persistent volume for each node. By default nodes have one only with `outages: "pod"`, of `"1GiB"`. */
  readonly storage?: MemorySize;
  /** Storage class of these volumes; the cluster's default by default. */
  readonly storageClass?: string;
  /** How long a pod may be unschedulable, crash or lack its image; `"10s"` by default. */
  readonly grace?: Duration;
  /** How long a pod may take to start; `"3m"` by default. */
  readonly timeout?: Duration;
}

type Settings = Partial<KubernetesSettings>;
const CALL = "withKubernetes";
/** Options that the plan holds as they are written. */
const PLAIN = [
  "image",
  "registry",
  "pullPolicy",
  "pullSecrets",
  "spread",
  "nodeSelector",
  "tolerations",
  "security",
  "hostPaths",
  "outages",
  "storageClass",
] as const;

/** Adds the options of a call to the draft. */
export function takeKubernetes(draft: Draft, at: Site, options: KubernetesOptions): void {
  const given = readOptions(draft, "kubernetes", CALL, at, options, [
    ...PLAIN,
    "requests",
    "storage",
    "grace",
    "timeout",
  ]);
  const take = <Key extends keyof Settings, T>(
    key: Key,
    read: Read<T>,
    convert = (value: T) => value as Settings[Key],
  ) =>
    draft.take(`kubernetes.${key}`, at, read, (value) => {
      draft.document.kubernetes = { ...draft.document.kubernetes, [key]: convert(value) };
    });
  for (const key of PLAIN.filter((each) => given[each] !== undefined)) {
    const [wrong] = optionFindings(KubernetesSchema, { ...KUBERNETES_DEFAULTS, [key]: given[key] }, "");
    take(key, wrong ? refusal(`${CALL}: ${wrong.message}`, wrong.hint) : readJson(`${CALL} ${key}`, given[key]));
  }
  const { requests, storage, grace, timeout } = given;
  if (grace !== undefined) take("graceMs", readDuration(`${CALL} grace`, grace));
  if (timeout !== undefined) take("timeoutMs", readDuration(`${CALL} timeout`, timeout));
  if (storage !== undefined) {
    const value = memoryOf(storage);
    take<"storageMiB", number>(
      "storageMiB",
      value === null
        ? refusal(`${CALL} storage: ${shown(storage)} is not a size`, 'Write a size such as "2GiB".')
        : { value },
    );
  }
  if (requests !== undefined) {
    const amounts = readOptions(draft, "kubernetes.requests", "requests", at, requests, ["memory", "cpus"]);
    const usual = KUBERNETES_DEFAULTS.requests;
    if (amounts === requests)
      take("requests", readLimits(amounts, "requests"), ({ memoryMiB = usual.memoryMiB, cpus = usual.cpus }) => ({
        memoryMiB,
        cpus,
      }));
  }
}
