import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import { CodedError } from "../../../core/errors.ts";
import { NODE_LABEL, RUN_LABEL } from "../../../host/docker/runs/labels.ts";
import type { KubeApi } from "../client/api.ts";
import { objectPath, POD_LABEL } from "../client/resources.ts";
import type { RunPlace } from "../client/run-place.ts";
import { type WatchListener, watchObjects } from "../client/watch.ts";
import type { PodNews } from "../obstacles.ts";

/** The events with which the Cluster Autoscaler and Karpenter announce a machine for a pod. */
const SCALE_UP = ["TriggeredScaleUp", "Nominated"];

/** Watches a run's pods and the events about them. */
export class PodWatch {
  /** The machines of the pods that the cluster has reported as not ready. */
  readonly lostMachines = new Set<string>();
  /** The ids of the pods for which an autoscaler adds a machine. */
  readonly #awaitingMachine = new Set<string | undefined>();
  readonly #onNote: (text: string) => void;
  readonly #listeners = new Map<string, (pod: V1Pod | undefined) => void>();
  readonly #events = new Map<string | undefined, CoreV1Event>();
  /** The names of each pod's volume claims, by the pod's id. */
  readonly #claims = new Map<string | undefined, readonly string[]>();
  /** The latest problems of volume claims, by the claim's name. */
  readonly #claimEvents = new Map<string | undefined, CoreV1Event>();

  constructor(onNote: (text: string) => void) {
    this.#onNote = onNote;
  }

  /** Calls the listener whenever the pod of this StatefulSet or Job changes. Passes undefined if it has no pod. */
  listen(name: string, listener: (pod: V1Pod | undefined) => void): void {
    this.#listeners.set(name, listener);
  }

  /** Returns what the events say about the pod or controller with this id. */
  newsOf(uid: string | undefined): PodNews {
    const [claimWarning] = (this.#claims.get(uid) ?? []).flatMap((claim) => this.#claimEvents.get(claim) ?? []);
    return { warning: this.#events.get(uid), claimWarning, awaitsMachine: this.#awaitingMachine.has(uid) };
  }

  /** Watches until the signal aborts. @throws CodedError NR-K8S-*, also if the cluster loses the machine of a pod */
  async run(
    api: KubeApi,
    { namespace, runId }: Pick<RunPlace, "namespace" | "runId">,
    signal: AbortSignal,
  ): Promise<void> {
    const nameOf = (pod: V1Pod) => pod.metadata?.labels?.[POD_LABEL] ?? "";
    const places = new Map<string | undefined, { readonly node: string; readonly machine: string }>();
    const lost = Promise.withResolvers<never>();
    const remember = ({ metadata, spec }: V1Pod) => {
      places.set(metadata?.uid, { node: metadata?.labels?.[NODE_LABEL] ?? "", machine: spec?.nodeName ?? "" });
      const claims = (spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);
      this.#claims.set(metadata?.uid, claims);
    };
    const pods: WatchListener<V1Pod> = {
      all: (found) => {
        found.forEach(remember);
        const byName = new Map(found.map((pod) => [nameOf(pod), pod]));
        for (const [name, listener] of this.#listeners) listener(byName.get(name));
      },
      changed: (pod, isDeleted) => {
        remember(pod);
        this.#listeners.get(nameOf(pod))?.(isDeleted ? undefined : pod);
      },
    };
    const note = (event: CoreV1Event) => {
      const place = places.get(event.involvedObject.uid);
      // Fail now: Kubernetes lists the pod as running for five more minutes, so the outage would be blamed on the node.
      if (event.reason === "NodeNotReady" && place) {
        this.lostMachines.add(place.machine);
        lost.reject(machineError(place.node, place.machine));
      }
      if (SCALE_UP.includes(event.reason ?? "") && place) {
        if (this.#awaitingMachine.size === 0) this.#onNote(`the cluster is adding a machine for ${place.node}`);
        this.#awaitingMachine.add(event.involvedObject.uid);
      }
      // A normal event after a warning means that the problem has cleared. But a claim without a storage class fails
      // with a normal event.
      const { kind, name, uid } = event.involvedObject;
      const [events, key] = kind === "PersistentVolumeClaim" ? [this.#claimEvents, name] : [this.#events, uid];
      if (event.type === "Warning" || event.reason === "FailedBinding") events.set(key, event);
      else events.delete(key);
    };
    const events: WatchListener<CoreV1Event> = {
      all: (found) => found.forEach(note),
      changed: (event, isDeleted) => isDeleted || note(event),
    };
    await Promise.race([
      lost.promise,
      watchObjects(api, `${objectPath("Pod", namespace)}?labelSelector=${RUN_LABEL}%3D${runId}`, pods, signal),
      // Ignore failed readiness probes, which every stopped node causes.
      watchObjects(api, `${objectPath("Event", namespace)}?fieldSelector=reason!%3DUnhealthy`, events, signal),
    ]);
  }
}

function machineError(node: string, machine: string): CodedError {
  return new CodedError("NR-K8S-MACHINE", `the cluster has lost the machine that runs ${node}: ${machine}`, {
    hint: "Check kubectl get nodes. A nodeSelector can keep pods off spot instances.",
  });
}
