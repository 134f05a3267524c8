import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import { Changes } from "../../../core/changes.ts";
import { formatDuration } from "../../../core/duration.ts";
import { CodedError, errorText } from "../../../core/errors.ts";
import { pause } from "../../../core/wait.ts";
import type { KubeApi } from "../client/api.ts";
import { ONLY_METADATA, objectPath, patchRequest } from "../client/resources.ts";
import type { RunPlace } from "../client/run-place.ts";
import { workerSelector } from "../client/sweep.ts";
import { obstacleOf } from "../obstacles.ts";
import { WorkerPod } from "./worker-pod.ts";

const LOOK_MS = 2_000;
/**
 * A pod that sends nothing for this long counts as lost even if the cluster still lists it: its machine may be down.
 */
const SILENT_MS = 60_000;
/** After many failed pods, a Job waits up to this long before it makes the next one. */
const BACKOFF_MS = 6 * 60_000;

/** The facts that the runner of a search needs about its workers. */
export interface WorkerTerms {
  readonly place: RunPlace;
  /** The name of the workers' Job, and the number of pods that the Job keeps running. */
  readonly job: string;
  readonly count: number;
  /** How long a pod may take to start. */
  readonly timeoutMs: number;
  readonly env: Readonly<Record<string, string>>;
}

/** Tracks the pods of a search's workers. Their Job replaces each one that is lost. */
export class WorkerPods {
  /** Reports that a pod has become free, or that no pod will become available. */
  readonly changes = new Changes();
  readonly #api: KubeApi;
  readonly #terms: WorkerTerms;
  readonly #token: string;
  readonly #note: (text: string) => void;
  /** The pods by their ids. A lost pod stays here while the cluster lists it, so that it isn't used again. */
  readonly #pods = new Map<string, WorkerPod>();
  readonly #over = new AbortController();
  #shortage: CodedError | null = null;

  constructor(api: KubeApi, terms: WorkerTerms, token: string, note: (text: string) => void) {
    this.#api = api;
    this.#terms = terms;
    this.#token = token;
    this.#note = note;
    void this.#watch();
  }

  /** Returns an idle pod, if there is one. @throws CodedError NR-K8S-POD if no pod has been running for too long */
  free(): WorkerPod | undefined {
    if (this.#shortage) throw this.#shortage;
    return [...this.#pods.values()].find((pod) => pod.isFree);
  }

  /**
   * Removes the worker pods, so that they don't keep running while the runner waits for a client to fetch its results.
   */
  async dismiss(): Promise<void> {
    this.#over.abort();
    for (const pod of this.#pods.values()) pod.lose("the search has ended");
    const { place, job } = this.#terms;
    const request = patchRequest("Job", place.namespace, job, { spec: { parallelism: 0 } });
    // If this fails, the workers end together with the runner's Job.
    await this.#api.call("end the workers", request).catch(() => undefined);
  }

  async #watch(): Promise<void> {
    const { clock } = this.#api;
    const { count, timeoutMs } = this.#terms;
    const { signal } = this.#over;
    let [fullAt, hopedUntil, told] = [clock.now(), clock.now() + timeoutMs, count];
    let [lookedAt, awayAt] = [clock.now(), clock.now()];
    for (; !signal.aborted; await pause(clock, LOOK_MS, signal)) {
      const listed = await this.#list<V1Pod>("Pod", { labelSelector: workerSelector(this.#terms.place) });
      if (signal.aborted) return;
      const now = clock.now();
      // No pod can be reached while the API server is down, so that time doesn't count as a pod's silence.
      if (!listed || now - lookedAt > SILENT_MS / 4) awayAt = now;
      lookedAt = now;
      if (listed) this.#update(listed, now - awayAt);
      const running = [...this.#pods.values()].filter((pod) => pod.isUsable).length;
      if (running >= count) [fullAt, told] = [now, count];
      if (running > 0) hopedUntil = now + timeoutMs + BACKOFF_MS;
      if (running > 0 && running < told && now - fullAt > timeoutMs) {
        told = running;
        this.#note(`only ${running} of ${count} workers run: ${await this.#obstacle(listed)}`);
      }
      const message = async () => `gave up waiting for a worker; last seen: ${await this.#obstacle(listed)}`;
      this.#shortage = now > hopedUntil ? new CodedError("NR-K8S-POD", await message()) : null;
      this.changes.notify();
    }
  }

  #update(listed: readonly V1Pod[], reachableMs: number): void {
    const byId = new Map(listed.map((pod) => [pod.metadata?.uid ?? "", pod]));
    for (const [id, pod] of this.#pods) {
      const why = pod.loss ?? lossOf(byId.get(id), Math.min(pod.silentMs, reachableMs));
      if (why === null) continue;
      pod.lose(why);
      if (byId.has(id)) void this.#remove(pod.name);
      else {
        this.#pods.delete(id);
        this.#note(`the worker ${pod.name} is lost: ${why}`);
      }
    }
    for (const [id, pod] of byId) {
      const { metadata: { name = "" } = {}, spec, status } = pod;
      const isUp = status?.podIP && status.containerStatuses?.some(({ state }) => state?.running);
      if (this.#pods.has(id) || !isUp || lossOf(pod, 0) !== null) continue;
      const address = { name, uid: id, namespace: this.#terms.place.namespace };
      this.#pods.set(id, new WorkerPod(this.#api, address, this.#token, this.changes));
      this.#note(`the worker ${name} runs on ${spec?.nodeName}`);
    }
  }

  /**
   * Force-deletes a lost pod. Otherwise the pod and the test network that it owns would stay until its machine returns.
   */
  async #remove(name: string): Promise<void> {
    const query = new URLSearchParams({ fieldSelector: `metadata.name=${name}`, gracePeriodSeconds: "0" });
    const path = `${objectPath("Pod", this.#terms.place.namespace)}?${query}`;
    // Ignore the error, because the next poll tries again.
    await this.#api.call("remove a lost worker", { method: "DELETE", path, headers: ONLY_METADATA }).catch(() => null);
  }

  /** Explains why the Job has fewer running pods than it should. */
  async #obstacle(listed: readonly V1Pod[] | null): Promise<string> {
    if (!listed) return "the cluster's API server doesn't answer";
    const { job } = this.#terms;
    const [stuck] = listed.flatMap((pod) => obstacleOf("a worker", pod, {}, [], 0) ?? []);
    if (stuck) return errorText(stuck.error);
    const warnings = await this.#list<CoreV1Event>("Event", {
      fieldSelector: `involvedObject.name=${job},type=Warning`,
    });
    return warnings?.at(-1)?.message ?? `the Job ${job} has ${listed.length} pods`;
  }

  async #list<T>(kind: "Pod" | "Event", query: Record<string, string>): Promise<readonly T[] | null> {
    const path = `${objectPath(kind, this.#terms.place.namespace)}?${new URLSearchParams(query)}`;
    const answer = this.#api.call<{ items: T[] }>("find the workers", { path, signal: this.#over.signal });
    return await answer.then(({ items }) => items).catch(() => null);
  }
}

/** Says why a pod can't work any more; null if it can. */
function lossOf(pod: V1Pod | undefined, silentMs: number): string | null {
  if (!pod || pod.metadata?.deletionTimestamp) return "its pod was deleted";
  const { message, containerStatuses = [], phase = "" } = pod.status ?? {};
  const end = containerStatuses.find(({ name }) => name === "node")?.state?.terminated;
  if (end?.reason === "OOMKilled") return "it ran out of memory; kubernetes.runner.memoryMiB gives it more";
  if (end || ["Failed", "Succeeded"].includes(phase)) return `its pod ended: ${message ?? end?.reason ?? phase}`;
  return silentMs > SILENT_MS ? `it hasn't answered for ${formatDuration(SILENT_MS)}` : null;
}
