import { isIP } from "node:net";
import { gzipSync } from "node:zlib";
import type {
  V1Container,
  V1NetworkPolicyPeer,
  V1NetworkPolicySpec,
  V1PodSpec,
  V1PodTemplateSpec,
  V1ResourceRequirements,
  V1StatefulSetSpec,
} from "@kubernetes/client-node";
import { CodedError } from "../../core/errors.ts";
import { PROGRAM_PATH } from "../../host/docker/images/node-image.ts";
import { IMAGE_HOME, IMAGE_USER } from "../../host/docker/images/root-files.ts";
import { NODE_LABEL } from "../../host/docker/runs/labels.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { PlannedNode, Role } from "../../model/plan.ts";
import { isService } from "../../model/service.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { DEFAULT_MEMORY_MIB } from "../managed/driver.ts";
import { type KubeObject, kubeObject, PART_LABEL, POD_LABEL, type RunPart } from "./client/resources.ts";
import type { PodImage, PodSettings } from "./pods/pod-settings.ts";
import { adaptTemplate } from "./pods/pod-template.ts";
import { type Autostart, type Boot, SECRET, SUPERVISOR_PORT } from "./supervisor/protocol.ts";

/** A node's ports in its pod. 18080 is the real node's default API port. */
export const POD_PORTS = { apiPort: 18_080, testingPort: 18_081, peerPort: 18_082 } as const;
/** Added to a node's memory limit, since the supervisor process that starts the node shares its container. */
const SUPERVISOR_MIB = 48;
const STORAGE_MIB = 1_024;
/** The folder that nomos-run is copied to in pods that use another image. */
const COPY = "/nomos-run";
const SECRET_MOUNT = { name: "secret", mountPath: SECRET.folder, readOnly: true };
const UNPRIVILEGED = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
/** The maximum size of a Secret that the API server accepts. */
export const MOST_SECRET_BYTES = 2 ** 20;

/** The name, labels and settings that all objects of one network share. */
export interface Release {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly settings: PodSettings;
}

/** Describes a supervised pod, for either a node or a helper. */
export interface PodShape {
  /** The pod's name without the release prefix. */
  readonly name: string;
  readonly role: Role | "service" | "helper";
  readonly image: PodImage;
  /** All images that the node may run during the scenario. Absent if its image never changes. */
  readonly images?: readonly PodImage[];
  readonly autostart: Autostart;
}

export function podRole(node: PlannedNode): PodShape["role"] {
  return isService(node) ? "service" : node.role;
}

export function memberName(release: Pick<Release, "name">, name: string): string {
  return `${release.name}-${name}`;
}

export function metadataOf(release: Release, { name, role }: Pick<PodShape, "name" | "role">) {
  const labels = {
    ...release.labels,
    "app.kubernetes.io/name": "nomos-run",
    "app.kubernetes.io/instance": release.name,
    // Users of the original Rust test framework select pods by this label.
    "nomos/logical-role": role,
    [NODE_LABEL]: name,
    [POD_LABEL]: memberName(release, name),
  };
  return { name: memberName(release, name), labels };
}

/** Returns a node's addresses, given the cluster IP of its Service. */
export function boundToService(name: string, host: string): BoundNode {
  const { apiPort, testingPort } = POD_PORTS;
  const listen = isIP(host) === 6 ? "::" : "0.0.0.0";
  return { name, host, listen, ...POD_PORTS, reach: { host, apiPort, testingPort } };
}

/** Returns the Service that gives a node its address. Nodes other than the embedded one may use UDP. */
export function serviceOf(release: Release, node: PlannedNode, nodeKind: string): KubeObject {
  const metadata = metadataOf(release, { name: node.name, role: podRole(node) });
  const named = Object.entries({ http: POD_PORTS.apiPort, testing: POD_PORTS.testingPort, peers: POD_PORTS.peerPort });
  const tcp = [...named, ["supervisor", SUPERVISOR_PORT]].map(([name, port]) => ({ name, port, protocol: "TCP" }));
  const udp = named.map(([name, port]) => ({ name: `${name}-udp`, port, protocol: "UDP" }));
  const ports = nodeKindHas(nodeKind, "isEmbedded") && !isService(node) ? tcp : [...tcp, ...udp];
  return kubeObject("Service", metadata, {
    spec: { selector: { [POD_LABEL]: metadata.name }, publishNotReadyAddresses: true, ports },
  });
}

/** @throws CodedError NR-K8S-SIZE */
export function secretOf(
  release: Release,
  pod: PodShape,
  { token, boot }: { token?: string; boot?: Boot | undefined },
): KubeObject {
  const packed = boot && gzipSync(JSON.stringify(boot));
  if (packed && packed.length + (token?.length ?? 0) > MOST_SECRET_BYTES) {
    const message = `the files of ${pod.name} take ${Math.ceil(packed.length / 1_024)} KiB when compressed, but a Secret holds at most 1024 KiB`;
    throw new CodedError("NR-K8S-SIZE", message, {
      hint: "Use fewer wallets, or put large files into the node's image.",
    });
  }
  const data = {
    ...(token && { [SECRET.token]: btoa(token) }),
    ...(packed && { [SECRET.boot]: packed.toString("base64") }),
  };
  return kubeObject("Secret", metadataOf(release, pod), { data });
}

/** Returns true if the pod's state needs a persistent volume. */
function hasClaim({ outages, storageMiB, storageClass }: PodSettings, { role }: PodShape): boolean {
  return role !== "helper" && (outages === "pod" || storageMiB !== null || storageClass !== null);
}

/** Each node has its own StatefulSet, because scaling a shared one down can only stop the last replica. */
export function statefulSetOf(release: Release, pod: PodShape, replicas: 0 | 1): KubeObject {
  const metadata = metadataOf(release, pod);
  const { storageMiB, storageClass } = release.settings;
  const claim = {
    metadata: { name: "state", labels: metadata.labels },
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: mebibytes(storageMiB ?? STORAGE_MIB) } },
      ...(storageClass !== null && { storageClassName: storageClass }),
    },
  };
  const spec: V1StatefulSetSpec = {
    replicas,
    serviceName: metadata.name,
    selector: { matchLabels: { [POD_LABEL]: metadata.name } },
    // With the default policy, the controller won't remove a pod that isn't ready.
    podManagementPolicy: "Parallel",
    updateStrategy: { type: pod.autostart === "always" ? "RollingUpdate" : "OnDelete" },
    template: podTemplateOf(release, pod),
    ...(hasClaim(release.settings, pod) && {
      volumeClaimTemplates: [claim],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete", whenScaled: "Retain" },
    }),
  };
  return kubeObject("StatefulSet", metadata, { spec });
}

export function podTemplateOf(release: Release, pod: PodShape): V1PodTemplateSpec {
  const { labels } = metadataOf(release, pod);
  return adaptTemplate({ metadata: { labels }, spec: podSpecOf(release, pod) }, pod.image, release.settings);
}

/** Returns the name of the init container that pulls one of a pod's `images`. */
export function pullerName(index: number): string {
  return `image-${index}`;
}

function podSpecOf(release: Release, pod: PodShape): Readonly<V1PodSpec> {
  const { settings } = release;
  const { ownImage, spread, security } = settings;
  const isOwn = pod.image.name === ownImage.name && !pod.images;
  const isRestricted = security === "restricted";
  const hostPaths = Object.entries(pod.role === "helper" ? {} : settings.hostPaths);
  const container = (name: string, image: PodImage, command: string[]): Readonly<V1Container> => ({
    name,
    image: image.name,
    imagePullPolicy: image.pullPolicy,
    command,
    workingDir: IMAGE_HOME,
    resources: resourcesOf(settings),
    terminationMessagePolicy: "FallbackToLogsOnError",
    securityContext: { ...UNPRIVILEGED, readOnlyRootFilesystem: isRestricted },
    volumeMounts: [
      { name: "state", mountPath: IMAGE_HOME },
      SECRET_MOUNT,
      { name: "tmp", mountPath: "/tmp" },
      ...(isOwn ? [] : [{ name: "supervisor", mountPath: COPY }]),
      ...hostPaths.map(([mountPath], i) => ({ name: `host-${i}`, mountPath, readOnly: true })),
    ],
  });
  const program = isOwn ? [PROGRAM_PATH] : [`${COPY}/ld.so`, "--library-path", COPY, `${COPY}/nomos-run`];
  const supervise = ["supervise", "--start", pod.autostart, "--release", release.name];
  const main = container("node", pod.image, [...program, ...supervise]);
  // These containers make the machine pull every image before the run, so that an upgrade doesn't wait for a registry.
  const pulls = (pod.images ?? []).map((image, i) => container(pullerName(i), image, [...program, "--version"]));
  const labelSelector = { matchLabels: { "app.kubernetes.io/instance": release.name } };
  return {
    // There is no liveness probe, which would kill a paused node.
    containers: [{ ...main, readinessProbe: { httpGet: { path: "/ready", port: SUPERVISOR_PORT }, periodSeconds: 1 } }],
    ...(!isOwn && {
      initContainers: [container("supervisor", ownImage, [PROGRAM_PATH, "supervise", "--install", COPY]), ...pulls],
    }),
    volumes: [
      ...(hasClaim(settings, pod) ? [] : [{ name: "state", emptyDir: {} }]),
      { name: "secret", secret: { secretName: memberName(release, pod.name) } },
      { name: "tmp", emptyDir: {} },
      ...(isOwn ? [] : [{ name: "supervisor", emptyDir: {} }]),
      ...hostPaths.map(([, path], i) => ({ name: `host-${i}`, hostPath: { path } })),
    ],
    terminationGracePeriodSeconds: 5,
    automountServiceAccountToken: false,
    // Exported networks read their peers' addresses from the Service environment variables.
    enableServiceLinks: pod.autostart === "always",
    securityContext: {
      fsGroup: IMAGE_USER,
      seccompProfile: { type: "RuntimeDefault" },
      ...(isRestricted && { runAsNonRoot: true, runAsUser: IMAGE_USER, runAsGroup: IMAGE_USER }),
    },
    imagePullSecrets: settings.pullSecrets.map((name) => ({ name })),
    nodeSelector: settings.nodeSelector,
    tolerations: settings.tolerations,
    ...(spread !== null && {
      topologySpreadConstraints: [
        { maxSkew: 1, topologyKey: spread, whenUnsatisfiable: "ScheduleAnyway", labelSelector },
      ],
    }),
  };
}

/** Returns the memory that a node may use, in MiB. */
export function memoryLimit({ limits, requests }: PodSettings): number {
  return limits.memoryMiB ?? Math.max(DEFAULT_MEMORY_MIB, requests.memoryMiB);
}

function resourcesOf(settings: PodSettings): V1ResourceRequirements {
  const { requests, limits } = settings;
  const memory = memoryLimit(settings) + SUPERVISOR_MIB;
  const cores = (cpus: number) => `${Math.ceil(cpus * 1_000)}m`;
  return {
    requests: {
      memory: mebibytes(Math.min(requests.memoryMiB, memory)),
      cpu: cores(Math.min(requests.cpus, limits.cpus ?? requests.cpus)),
    },
    limits: { memory: mebibytes(memory), ...(limits.cpus !== undefined && { cpu: cores(limits.cpus) }) },
  };
}

function mebibytes(amount: number): string {
  return `${Math.ceil(amount)}Mi`;
}

/**
 * Returns the policy that closes a release's pods to the rest of the cluster, unless the plan opens them. If it locks
 * out an API server on another machine, a run uses port-forwards, which no policy affects.
 * @param name a name with a dot, which no node has
 * @param namespaces further namespaces whose pods may connect
 */
export function closingPolicies(release: Release, name: string, namespaces: readonly string[] = []): KubeObject[] {
  if (release.settings.openTo === "cluster") return [];
  const podSelector = { matchLabels: { "app.kubernetes.io/instance": release.name } };
  const jobs = { key: PART_LABEL, operator: "In", values: ["runner", "worker"] satisfies RunPart[] };
  // Managed clusters pass the API server's requests on through agents in kube-system.
  const trusted = { key: "kubernetes.io/metadata.name", operator: "In", values: ["kube-system", ...namespaces] };
  const from: V1NetworkPolicyPeer[] = [
    { podSelector },
    { podSelector: { matchExpressions: [jobs] } },
    { namespaceSelector: { matchExpressions: [trusted] } },
  ];
  const spec = { podSelector, policyTypes: ["Ingress"], ingress: [{ from }] };
  return [kubeObject("NetworkPolicy", metadataOf(release, { name, role: "helper" }), { spec })];
}

/**
 * Returns a policy that blocks a pod's traffic to these peers. It restricts egress, because policies add up, and no
 * second one can take back the ingress that {@link closingPolicies} allows.
 */
export function policyOf(release: Release, name: string, cut: readonly string[]): KubeObject {
  const metadata = metadataOf(release, { name, role: "helper" });
  const others = { key: POD_LABEL, operator: "NotIn", values: cut.map((peer) => memberName(release, peer)) };
  const spec: V1NetworkPolicySpec = {
    podSelector: { matchLabels: { [POD_LABEL]: metadata.name } },
    policyTypes: ["Egress"],
    egress: [{ to: [{ namespaceSelector: {}, podSelector: { matchExpressions: [others] } }] }],
  };
  return kubeObject("NetworkPolicy", metadata, { spec });
}
