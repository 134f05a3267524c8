import type { V1Lease, V1Namespace } from "@kubernetes/client-node";
import type { Clock } from "../../../core/clock.ts";
import { must } from "../../../core/errors.ts";
import { FROM_LABEL, NODE_LABEL, RUN_LABEL } from "../../../host/docker/runs/labels.ts";
import { wallNow } from "../../../host/machine/system-clock.ts";
import type { Removed } from "../../../host/processes/runs.ts";
import { KubeApi } from "./api.ts";
import type { Variables } from "./kubeconfig-files.ts";
import { LEASE_SECONDS, leaseHolder } from "./lease.ts";
import { listMetadata, type ObjectKind, objectPath, PART_LABEL } from "./resources.ts";
import type { RunPlace } from "./run-place.ts";
import { sweepCluster } from "./sweep.ts";

/** A run that has a Lease or a namespace in a cluster. */
export interface ClusterRun {
  readonly place: RunPlace;
  /** The name of another machine that is still renewing the run's Lease, or null. */
  readonly heldBy: string | null;
  /** True while the run executes as a Job in the cluster. Such a Job needs no client, and cleans up by itself. */
  readonly hasJob: boolean;
  readonly pods: readonly { readonly name: string; readonly pod: string }[];
  remove(): Promise<Removed>;
}

/**
 * Finds the runs in the current context's cluster. Searches only one namespace if the user can't list them all.
 * @throws CodedError NR-K8S-*
 */
export async function clusterRuns(env: Variables, clock: Clock): Promise<readonly ClusterRun[]> {
  const api = await KubeApi.connect(env, clock);
  const list = async <T>(kind: ObjectKind, namespace: string | null) => {
    const path = `${objectPath(kind, namespace)}?labelSelector=${RUN_LABEL}`;
    return (await api.callUnless<{ items: T[] }>([403], "list runs", { path }))?.items;
  };
  const ownNamespace = env["K8S_RUNNER_NAMESPACE"] || api.context.namespace;
  const namespaces = (await list<V1Namespace>("Namespace", null)) ?? [];
  const leases = (await list<V1Lease>("Lease", null)) ?? (await list<V1Lease>("Lease", ownNamespace)) ?? [];
  const isFresh = (time: Date | undefined, seconds = LEASE_SECONDS) =>
    new Date(time ?? 0).getTime() + seconds * 1_000 > wallNow() + api.aheadMs;

  const claims = leases.map(({ metadata = {}, spec = {} }) => ({
    metadata,
    namespace: metadata.namespace,
    holder: isFresh(spec.renewTime, spec.leaseDurationSeconds) ? spec.holderIdentity : undefined,
  }));
  for (const { metadata = {} } of namespaces) {
    if (claims.some(({ namespace }) => namespace === metadata.name)) continue;
    // A namespace that was just created has no Lease yet, so it doesn't count as abandoned.
    const holder = isFresh(metadata.creationTimestamp) ? metadata.annotations?.[FROM_LABEL] : undefined;
    claims.push({ metadata, namespace: metadata.name, holder });
  }

  const byRun = Map.groupBy(claims, ({ metadata }) => metadata.labels?.[RUN_LABEL] ?? "");
  const runs = [...byRun].map(async ([runId, own]): Promise<ClusterRun> => {
    // If the runner is a Job, the run belongs to the machine that started the Job.
    const ofJob = own.find(({ metadata }) => metadata.labels?.[PART_LABEL] === "runner");
    const { namespace = "", holder } = must(ofJob ?? own[0], "a Lease or a namespace");
    const ownsNamespace = namespaces.some(
      ({ metadata }) => metadata?.name === namespace && metadata.labels?.[RUN_LABEL] === runId,
    );
    const place = { runId, namespace, ownsNamespace, startsJob: ofJob !== undefined };
    const pods = await listMetadata(api, "Pod", namespace, `${RUN_LABEL}=${runId}`);
    return {
      place,
      heldBy: holder === undefined || holder === leaseHolder() ? null : holder.replace(/\/.*/, ""),
      hasJob: pods.some(({ labels, deletionTimestamp }) => labels?.[PART_LABEL] === "runner" && !deletionTimestamp),
      pods: pods.map(({ name, labels }) => ({ name: labels?.[NODE_LABEL] ?? name, pod: name })),
      remove: () => sweepCluster(api, place),
    };
  });
  return await Promise.all(runs);
}
