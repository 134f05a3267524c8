import type { V1Container, V1LimitRange, V1ResourceRequirements } from "@kubernetes/client-node";
import { must } from "../../../core/errors.ts";
import { PROGRAM_PATH } from "../../../host/docker/images/node-image.ts";
import { AS_WORKER, type JobTerms, WIND_DOWN_MS } from "../../kubernetes/supervisor/job-host.ts";
import { type KubeObject, kubeObject, PART_LABEL, type RunPart } from "../client/resources.ts";
import { rulesFor } from "../client/rights.ts";
import { memberName, metadataOf, type PodShape, podTemplateOf, type Release, secretOf } from "../objects.ts";
import type { PodSettings } from "../pods/pod-settings.ts";
import type { Tenancy } from "../tenancy.ts";

/** The names of the two Jobs, without the release prefix. */
export const RUNNER = "runner";
export const WORKER = "worker";

/** The runner holds all of a run's events in memory, and needs enough CPU to keep its workloads on schedule. */
const REQUESTS = { memoryMiB: 256, cpus: 0.5 };
const LIMITS = { memoryMiB: 2_048, cpus: 2 };
/** A failed pod stays this long, so that a client can read why it failed. */
const FAILED_SECONDS = 30;
/** The cluster replaces this many workers before it gives up. */
const MOST_LOST_WORKERS = 100_000;

/** Returns the pod of a Job. It runs `host-job`, with the runner's service account. */
function hostTemplate(release: Release, pod: PodShape, argument: string, resources: V1ResourceRequirements) {
  const usual = podTemplateOf({ ...release, settings: { ...release.settings, security: "restricted" } }, pod);
  const [first, ...sidecars] = usual.spec?.containers ?? [];
  const main: Readonly<V1Container> = must(first, "the pod's container");
  const host = {
    ...main,
    command: [PROGRAM_PATH, "host-job", argument],
    resources,
    // Don't mount the `tmp` volume: an emptyDir is world-writable, so the runner wouldn't trust code that it unpacks
    // there.
    volumeMounts: main.volumeMounts?.filter((mount) => mount.name !== "tmp"),
    securityContext: { ...(main.securityContext as object), readOnlyRootFilesystem: false },
  };
  const spec = {
    ...(usual.spec as object),
    containers: [host, ...sidecars],
    restartPolicy: "Never",
    serviceAccountName: memberName(release, RUNNER),
    automountServiceAccountToken: true,
  };
  return { metadata: usual.metadata, spec };
}

/** Returns the Job that keeps this many workers of a search running. It never completes: the runner ends it. */
export function workerObjects(
  { release: ofRunner, token }: Pick<Tenancy, "release" | "token">,
  count: number,
  resources: V1ResourceRequirements,
): readonly KubeObject[] {
  const release = { ...ofRunner, labels: { ...ofRunner.labels, [PART_LABEL]: "worker" satisfies RunPart } };
  const pod: PodShape = { name: WORKER, role: "helper", image: release.settings.ownImage, autostart: "never" };
  const template = hostTemplate(release, pod, AS_WORKER, resources);
  return [
    secretOf(release, pod, { token }),
    kubeObject("Job", metadataOf(release, pod), {
      spec: { parallelism: count, backoffLimit: MOST_LOST_WORKERS, template },
    }),
  ];
}

/** Returns the Job that runs nomos-run in the cluster, and a service account with the permissions that it needs. */
export function runnerObjects(
  { release, optionalRules }: Tenancy,
  pod: PodShape,
  terms: JobTerms,
  resources: V1ResourceRequirements,
): readonly KubeObject[] {
  const metadata = metadataOf(release, pod);
  const { name } = metadata;
  const ownNamespace = {
    apiGroups: [""],
    resources: ["namespaces"],
    resourceNames: [terms.namespace],
    verbs: ["delete"],
  };
  const rules = [
    ...rulesFor({ ownsNamespace: false, startsJob: false }),
    ...optionalRules,
    { apiGroups: ["batch"], resources: ["jobs"], resourceNames: [memberName(release, WORKER)], verbs: ["patch"] },
    ...(terms.ownsNamespace ? [ownNamespace] : []),
  ];
  // The pod ends the run itself. The cluster's deadline is for a pod that hangs or never starts.
  const activeDeadlineSeconds = Math.ceil((2 * terms.startMs + terms.deadlineMs + WIND_DOWN_MS + terms.keepMs) / 1_000);
  return [
    kubeObject("ServiceAccount", metadata),
    kubeObject("Role", metadata, { rules }),
    kubeObject("RoleBinding", metadata, {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name },
      subjects: [{ kind: "ServiceAccount", name }],
    }),
    kubeObject("Job", metadata, {
      spec: {
        backoffLimit: 0,
        activeDeadlineSeconds,
        ttlSecondsAfterFinished: FAILED_SECONDS,
        template: hostTemplate(release, pod, JSON.stringify(terms), resources),
      },
    }),
  ];
}

/** Returns the resources that the plan gives the runner, or else defaults that the namespace's LimitRanges allow. */
export function runnerResources(
  { runner = {}, limits }: Pick<PodSettings, "runner" | "limits">,
  ranges: readonly V1LimitRange[],
): V1ResourceRequirements {
  const rules = ranges.flatMap(({ spec }) => spec?.limits ?? []);
  const most = (resource: string) => Math.min(...rules.map(({ max }) => amountOf(max?.[resource])));
  const memoryMiB = runner.memoryMiB ?? Math.min(LIMITS.memoryMiB, most("memory") / 2 ** 20);
  const cpus = runner.cpus ?? Math.min(Math.max(LIMITS.cpus, limits.cpus ?? 0), most("cpu"));
  // A CPU quota rejects a pod without a limit, and the default limit of a LimitRange may be below the request.
  const isLimited = runner.cpus !== undefined || limits.cpus !== undefined || rules.length > 0;
  const cores = (amount: number) => `${Math.round(amount * 1_000)}m`;
  return {
    requests: {
      memory: `${Math.floor(runner.memoryMiB ?? Math.min(REQUESTS.memoryMiB, memoryMiB))}Mi`,
      cpu: cores(runner.cpus ?? Math.min(REQUESTS.cpus, cpus)),
    },
    limits: { memory: `${Math.floor(memoryMiB)}Mi`, ...(isLimited && { cpu: cores(cpus) }) },
  };
}

/** Reads a quantity such as `250m` or `2Gi`. An absent one sets no bound. */
function amountOf(quantity: string | undefined): number {
  if (quantity === undefined) return Number.POSITIVE_INFINITY;
  const [, prefix = " ", binary] = /([mkKMGTPE])(i)?$/.exec(quantity) ?? [];
  const power = prefix === "m" ? -1 : " KMGTPE".indexOf(prefix.toUpperCase());
  return Number.parseFloat(quantity) * (binary ? 1_024 : 1_000) ** power;
}
