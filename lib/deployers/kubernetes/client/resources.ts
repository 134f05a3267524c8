import type { V1ObjectMeta, V1OwnerReference } from "@kubernetes/client-node";
import type { KubeApi } from "./api.ts";
import type { ApiRequest } from "./request.ts";

/** The kinds of objects that runs use, each with its API version and its name in paths. */
const KINDS = {
  Namespace: ["v1", "namespaces"],
  Service: ["v1", "services"],
  Secret: ["v1", "secrets"],
  Pod: ["v1", "pods"],
  LimitRange: ["v1", "limitranges"],
  Event: ["v1", "events"],
  PersistentVolumeClaim: ["v1", "persistentvolumeclaims"],
  ServiceAccount: ["v1", "serviceaccounts"],
  StatefulSet: ["apps/v1", "statefulsets"],
  Job: ["batch/v1", "jobs"],
  Lease: ["coordination.k8s.io/v1", "leases"],
  NetworkPolicy: ["networking.k8s.io/v1", "networkpolicies"],
  Role: ["rbac.authorization.k8s.io/v1", "roles"],
  RoleBinding: ["rbac.authorization.k8s.io/v1", "rolebindings"],
} as const;
export type ObjectKind = keyof typeof KINDS;

/**
 * This label distinguishes the objects of the network from the Jobs of the runner and of a search's workers, so that
 * the runner removes only the network.
 */
export const PART_LABEL = "nomos-run.part";
export type RunPart = "network" | "runner" | "worker";
/** Label with the name of a pod's StatefulSet or Job. */
export const POD_LABEL = "nomos-run.pod";

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: ObjectKind;
  readonly metadata: Readonly<V1ObjectMeta> & { readonly name: string };
  readonly [field: string]: unknown;
}

export function kubeObject(kind: ObjectKind, metadata: KubeObject["metadata"], rest: object = {}): KubeObject {
  return { apiVersion: KINDS[kind][0], kind, metadata, ...rest };
}

/** Returns the path of an object, or of all objects of a kind. @param namespace null for the whole cluster */
export function objectPath(kind: ObjectKind, namespace: string | null, name?: string): string {
  const [version, plural] = KINDS[kind];
  const scope = namespace === null || kind === "Namespace" ? "" : `/namespaces/${namespace}`;
  return `/${version === "v1" ? "api" : "apis"}/${version}${scope}/${plural}${name === undefined ? "" : `/${name}`}`;
}

/** Returns the path at which the API server proxies requests to a pod's port. */
export function proxyPath(namespace: string, pod: string, port: number): string {
  return `${objectPath("Pod", namespace, pod)}:${port}/proxy`;
}

/** Creates or changes an object by server-side apply, and returns the result. */
export async function applyObject<T = KubeObject>(
  api: KubeApi,
  namespace: string,
  object: KubeObject,
  signal?: AbortSignal,
): Promise<T> {
  const { kind, metadata } = object;
  return await api.call<T>(`apply the ${kind} ${metadata.name}`, {
    method: "PATCH",
    path: `${objectPath(kind, namespace, metadata.name)}?fieldManager=nomos-run&force=true`,
    headers: { "content-type": "application/apply-patch+yaml" },
    body: JSON.stringify(object),
    signal,
  });
}

/** Returns the request that changes some fields of an object. */
export function patchRequest(kind: ObjectKind, namespace: string, name: string, patch: object): ApiRequest {
  return {
    method: "PATCH",
    path: `${objectPath(kind, namespace, name)}?fieldManager=nomos-run`,
    headers: { "content-type": "application/merge-patch+json" },
    body: JSON.stringify(patch),
  };
}

/** Returns an owner reference to this object. The cluster removes the objects that carry it once this one is gone. */
export function ownerReference(kind: ObjectKind, { name, uid = "" }: KubeObject["metadata"]): V1OwnerReference {
  return { apiVersion: KINDS[kind][0], kind, name, uid };
}

/** Requests only metadata, since the objects may be large or contain other people's secrets. */
export const ONLY_METADATA = { accept: "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1" };

export async function listMetadata(
  api: KubeApi,
  kind: ObjectKind,
  namespace: string | null,
  selector = "",
): Promise<readonly KubeObject["metadata"][]> {
  const path = `${objectPath(kind, namespace)}?labelSelector=${encodeURIComponent(selector)}`;
  const request = { path, headers: ONLY_METADATA };
  const { items } = await api.call<{ items: KubeObject[] | null }>(`list ${KINDS[kind][1]}`, request);
  return (items ?? []).map(({ metadata }) => metadata);
}

/** Deletes an object if it exists. */
export async function deleteObject(api: KubeApi, kind: ObjectKind, namespace: string, name: string): Promise<void> {
  const request = { method: "DELETE", path: objectPath(kind, namespace, name) };
  await api.callUnless([404, 409], `delete the ${kind} ${name}`, request);
}

/** Deletes all objects of a kind that match a label selector. */
export async function deleteLabelled(
  api: KubeApi,
  kind: ObjectKind,
  namespace: string,
  selector: string,
): Promise<void> {
  const path = `${objectPath(kind, namespace)}?propagationPolicy=Background&labelSelector=${encodeURIComponent(selector)}`;
  const request = { method: "DELETE", path, headers: ONLY_METADATA };
  await api.callUnless([404, 409], `delete the run's ${KINDS[kind][1]}`, request);
}
