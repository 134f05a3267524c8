import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import { RUN_LABEL } from "../../host/docker/runs/labels.ts";
import type { KubeApi } from "../../host/kubernetes/api.ts";
import { objectPath, POD_LABEL } from "../../host/kubernetes/resources.ts";
import type { RunPlace } from "../../host/kubernetes/run-place.ts";
import { type WatchListener, watchObjects } from "../../host/kubernetes/watch.ts";

/** The pods of a run and the latest events about them, from one watch each. */
export class PodWatch {
  readonly #listeners = new Map<string, (pod: V1Pod | undefined) => void>();
  readonly #events = new Map<string | undefined, CoreV1Event>();

  /** Calls the listener for each change of the pod of this StatefulSet or Job, with undefined when there is none. */
  listen(name: string, listener: (pod: V1Pod | undefined) => void): void {
    this.#listeners.set(name, listener);
  }

  /** Returns the latest event about an object, if it is a warning. */
  warningOf(uid: string | undefined): CoreV1Event | undefined {
    return this.#events.get(uid);
  }

  /** Watches until the signal aborts. @throws CodedError NR-K8S-* */
  async run(api: KubeApi, { namespace, runId }: RunPlace, signal: AbortSignal): Promise<void> {
    const nameOf = (pod: V1Pod) => pod.metadata?.labels?.[POD_LABEL] ?? "";
    const pods: WatchListener<V1Pod> = {
      all: (found) => {
        const byName = new Map(found.map((pod) => [nameOf(pod), pod]));
        for (const [name, listener] of this.#listeners) listener(byName.get(name));
      },
      changed: (pod, isDeleted) => this.#listeners.get(nameOf(pod))?.(isDeleted ? undefined : pod),
    };
    const note = (event: CoreV1Event) => {
      // A later ordinary event shows that the obstacle is gone.
      if (event.type === "Warning") this.#events.set(event.involvedObject.uid, event);
      else this.#events.delete(event.involvedObject.uid);
    };
    const events: WatchListener<CoreV1Event> = {
      all: (found) => found.forEach(note),
      changed: (event, isDeleted) => isDeleted || note(event),
    };
    await Promise.all([
      watchObjects(api, `${objectPath("Pod", namespace)}?labelSelector=${RUN_LABEL}%3D${runId}`, pods, signal),
      // Each stopped node fails its readiness probe.
      watchObjects(api, `${objectPath("Event", namespace)}?fieldSelector=reason!%3DUnhealthy`, events, signal),
    ]);
  }
}
