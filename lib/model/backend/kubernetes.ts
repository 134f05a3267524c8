import * as v from "valibot";

const text = v.pipe(v.string(), v.minLength(1));
const positive = v.pipe(v.number(), v.gtValue(0));
const absolute = v.pipe(v.string(), v.regex(/^\//));
const fields = v.exactOptional(v.record(text, v.unknown()));
const names = v.exactOptional(v.record(text, v.string()));

/** The settings of a plan's pods. `KubernetesOptions` of the builder describes them; null leaves the choice to the backend. */
export const KubernetesSchema = v.strictObject({
  image: v.nullable(text),
  registry: v.nullable(text),
  pullPolicy: v.nullable(v.picklist(["Always", "IfNotPresent", "Never"])),
  pullSecrets: v.array(text),
  requests: v.strictObject({ memoryMiB: positive, cpus: positive }),
  spread: v.nullable(text),
  nodeSelector: v.record(text, v.string()),
  tolerations: v.array(
    v.strictObject({
      key: v.exactOptional(text),
      operator: v.exactOptional(v.picklist(["Exists", "Equal"])),
      value: v.exactOptional(v.string()),
      effect: v.exactOptional(v.picklist(["NoSchedule", "PreferNoSchedule", "NoExecute"])),
      tolerationSeconds: v.exactOptional(v.pipe(v.number(), v.integer())),
    }),
  ),
  security: v.nullable(v.picklist(["restricted", "baseline"])),
  hostPaths: v.record(absolute, absolute),
  outages: v.picklist(["process", "pod"]),
  storageMiB: v.nullable(positive),
  storageClass: v.nullable(text),
  graceMs: v.pipe(v.number(), v.minValue(0)),
  timeoutMs: positive,
  shareLogin: v.exactOptional(v.boolean()),
  userIds: v.exactOptional(v.picklist(["fixed", "cluster"])),
  openTo: v.exactOptional(v.picklist(["run", "cluster"])),
  podTemplate: v.exactOptional(
    v.strictObject({ metadata: v.exactOptional(v.strictObject({ labels: names, annotations: names })), spec: fields }),
  ),
  namespaceLabels: names,
  namespaceAnnotations: names,
  runner: v.exactOptional(
    v.strictObject({
      cpus: v.exactOptional(positive),
      memoryMiB: v.exactOptional(positive),
      deadlineMs: v.exactOptional(positive),
      keepMs: v.exactOptional(positive),
    }),
  ),
});
export type KubernetesSettings = v.InferOutput<typeof KubernetesSchema>;

export const KUBERNETES_DEFAULTS: KubernetesSettings = {
  image: null,
  registry: null,
  pullPolicy: null,
  pullSecrets: [],
  requests: { memoryMiB: 128, cpus: 0.05 },
  spread: "kubernetes.io/hostname",
  nodeSelector: {},
  tolerations: [],
  security: null,
  hostPaths: {},
  outages: "process",
  storageMiB: null,
  storageClass: null,
  graceMs: 10_000,
  timeoutMs: 180_000,
};

/** The paths of the settings that a plan has only if they are given. */
export const OPTIONAL_KUBERNETES_PATHS: readonly string[] = [
  ...Object.keys(KubernetesSchema.entries).filter((key) => !(key in KUBERNETES_DEFAULTS)),
  ...Object.keys(KubernetesSchema.entries.runner.wrapped.entries).map((key) => `runner.${key}`),
].map((path) => `kubernetes.${path}`);
