import type { V1ContainerStatus, V1Pod, V1PodStatus } from "@kubernetes/client-node";
import { Changes } from "../../../core/changes.ts";
import { formatDuration } from "../../../core/duration.ts";
import { CodedError, must } from "../../../core/errors.ts";
import { pause } from "../../../core/wait.ts";
import { RUN_LABEL } from "../../../host/docker/runs/labels.ts";
import { BUILD, isSameBuild } from "../../../host/runtime/build-stamp.ts";
import {
  type CallBody,
  type CallName,
  type CallResult,
  type ProgramExit,
  type ProgramState,
} from "../../kubernetes/supervisor/protocol.ts";
import { deleteLabelled, type KubeObject, objectPath, POD_LABEL } from "../client/resources.ts";
import { memberName, type PodShape, pullerName, secretOf, statefulSetOf } from "../objects.ts";
import { type Obstacle, obstacleOf } from "../obstacles.ts";
import { SupervisorClient } from "../supervisor-client.ts";
import type { Tenancy } from "../tenancy.ts";
import { podRoute } from "./pod-route.ts";
import type { PodImage } from "./pod-settings.ts";

/** How often to check whether a pod has been stuck for longer than the grace period. */
const CHECK_MS = 500;
/** How long to wait for a supervisor's last update, which may arrive after the cluster reports the pod's exit. */
const LAST_UPDATE_MS = 300;

/** One pod of a StatefulSet or Job, from when it first appears until it is deleted. */
interface Instance {
  readonly uid: string | undefined;
  readonly supervisor: SupervisorClient;
  readonly gone: AbortController;
  following?: Promise<void>;
  state: ProgramState | null;
  status: V1PodStatus;
}

/** Tracks the pod of a node or helper through the cluster's watch and the pod's supervisor. */
export class SupervisedPod {
  shape: PodShape;
  /** The name of the pod's StatefulSet or Job. */
  readonly name: string;
  /** The machine of the current or last pod. */
  machine = "";
  readonly #tenancy: Tenancy;
  readonly #write: (output: Buffer) => Promise<void>;
  readonly #changes = new Changes();
  #instance: Instance | null = null;
  #controller: string | undefined;
  #isWanted = false;

  constructor(tenancy: Tenancy, shape: PodShape, write: (output: Buffer) => Promise<void> = async () => undefined) {
    this.#tenancy = tenancy;
    this.shape = shape;
    this.name = memberName(tenancy.release, shape.name);
    this.#write = write;
    tenancy.pods.listen(this.name, (pod) => this.#update(pod));
  }

  /** The client for the current pod's supervisor; null while there is no pod. */
  get supervisor(): SupervisorClient | null {
    return this.#instance?.supervisor ?? null;
  }

  /** True while the runner is streaming from the pod's supervisor. */
  get isConnected(): boolean {
    return this.supervisor?.problem === null;
  }

  /** True while the pod's program is running, as far as the runner knows. A silent supervisor then means an outage. */
  get runsProgram(): boolean {
    const state = this.#instance?.state;
    return this.#isWanted && this.#isUp && state?.exit === null && state.start > 0;
  }

  get address(): string {
    return must(this.#instance?.status.podIP, `the address of ${this.name}`);
  }

  /** The short id of the pod's container; undefined until the cluster has reported it. */
  get containerId(): string | undefined {
    return containerOf(this.#instance?.status)
      ?.containerID?.replace(/^.*\/\//, "")
      .slice(0, 12);
  }

  /** The cluster's id of the container's image, which ends with its digest. */
  get imageId(): string | undefined {
    return containerOf(this.#instance?.status)?.imageID;
  }

  /**
   * The running image according to the cluster, and whether it is the requested one. Null if the image never changes.
   */
  get runningImage(): { readonly seen: string; readonly isRendered: boolean } | null {
    const { image, images } = this.shape;
    if (!images) return null;
    const status = this.#instance?.status;
    const { image: seen = "", imageID } = containerOf(status) ?? {};
    // Compare ids, because a cluster may report any name of an image.
    const puller = pullerName(images.findIndex(({ name }) => name === image.name));
    return {
      seen,
      isRendered: status?.initContainerStatuses?.find(({ name }) => name === puller)?.imageID === imageID,
    };
  }

  get handle(): string {
    const id = this.containerId;
    return `${id === undefined ? "" : `container ${id} of `}pod ${this.supervisor?.pod}`;
  }

  async call<Name extends CallName>(name: Name, body: CallBody<Name>): Promise<CallResult<Name>> {
    this.#tenancy.signal.throwIfAborted();
    return await must(this.supervisor, `the pod of ${this.name}`).call(name, body, this.#tenancy.signal);
  }

  /** Returns the state of the program's process; null if it isn't running or its container exits during the call. */
  async look(): Promise<CallResult<"look">> {
    return await this.callIfUp("look", null);
  }

  /** Calls the supervisor. Returns null if its container isn't running, or exits during the call. */
  async callIfUp<Name extends CallName>(name: Name, body: CallBody<Name>): Promise<CallResult<Name> | null> {
    const instance = this.#instance;
    const isDown = () => instance?.gone.signal.aborted || !containerOf(instance?.status)?.state?.running;
    if (!instance || isDown()) return null;
    const over = new AbortController();
    const signal = AbortSignal.any([this.#tenancy.signal, over.signal]);
    const down = this.#changes.until(isDown, signal).then(() => null);
    const answer = instance.supervisor.call(name, body, signal);
    return await Promise.race([answer, down]).finally(() => over.abort("the call is over"));
  }

  /** Applies objects in order. The last one is the pod's controller. */
  async create(objects: readonly KubeObject[], isWanted = true): Promise<void> {
    this.#isWanted = isWanted;
    for (const object of objects) this.#controller = (await this.#tenancy.apply(object)).metadata.uid;
  }

  /** Scaling to 0 waits until the pod is gone. Scaling to 1 creates a pod that waits for a `start` call. */
  async scale(replicas: 0 | 1): Promise<void> {
    const statefulSet = statefulSetOf(this.#tenancy.release, { ...this.shape, autostart: "never" }, replicas);
    await this.create([statefulSet], replicas === 1);
    if (replicas === 0) await this.#until("to end", () => !this.#instance);
  }

  /** Gives a stopped node another image. An existing pod gets a new container, and keeps its volumes and address. */
  async changeImage(image: PodImage): Promise<void> {
    if (image.name === this.shape.image.name) return;
    this.shape = { ...this.shape, image };
    const { supervisor, containerId } = this;
    if (!supervisor) return;
    const { id } = supervisor.place;
    await this.#patchImage("");
    const isReplaced = () => this.containerId !== containerId && supervisor.place.id !== id;
    await this.#until(`to run ${image.name}`, () => isReplaced() && this.#isUp && this.isConnected);
  }

  /** @throws CodedError NR-K8S-RIGHTS or NR-K8S-POLICY if `changeImage` would be refused */
  async checkImageChange(): Promise<void> {
    await this.#patchImage("?dryRun=All");
  }

  async #patchImage(query: string): Promise<void> {
    const { api, place, signal } = this.#tenancy;
    await api.call(`change the image of ${this.shape.name}`, {
      method: "PATCH",
      path: objectPath("Pod", place.namespace, `${this.name}-0`) + query,
      headers: { "content-type": "application/strategic-merge-patch+json" },
      body: JSON.stringify({ spec: { containers: [{ name: "node", image: this.shape.image.name }] } }),
      signal,
    });
  }

  get #isUp(): boolean {
    return containerOf(this.#instance?.status)?.state?.running !== undefined;
  }

  /** Waits until the supervisor answers. @throws CodedError NR-K8S-* if the pod can't run */
  async answers(): Promise<void> {
    await this.#until("to run", () => this.isConnected);
    const { build = "" } = this.supervisor ?? {};
    if (!isSameBuild(build)) throw buildError(this.#tenancy.release.settings.ownImage, build);
  }

  /** Waits until the supervisor has started the program by itself. @throws CodedError NR-K8S-* if the pod can't run */
  async booted(): Promise<void> {
    await this.#until("to be ready", () => (this.#instance?.state?.start ?? 0) > 0);
  }

  /**
   * Resolves when the process of the given start has exited, whether on its own or together with its container or pod.
   */
  async exitOf(start: number): Promise<ProgramExit> {
    const instance = must(this.#instance, `the pod of ${this.name}`);
    const restarts = containerOf(instance.status)?.restartCount ?? 0;
    const reported = () => (instance.state?.start === start ? instance.state.exit : null);
    const withContainer = (): ProgramExit | null => {
      const { state, lastState, restartCount = 0 } = containerOf(instance.status) ?? {};
      const end = state?.terminated ?? (state?.waiting || restartCount > restarts ? lastState?.terminated : undefined);
      // The kernel kills all processes in a container when its PID 1 exits.
      return end || instance.gone.signal.aborted
        ? { code: null, signal: "SIGKILL", outOfMemory: end?.reason === "OOMKilled" }
        : null;
    };
    const exit = await this.#changes.until(() => reported() ?? withContainer());
    if (!reported()) await this.#tenancy.api.clock.sleep(LAST_UPDATE_MS);
    return reported() ?? exit;
  }

  /** Resolves when the last output has been written. Call it after `Tenancy.leave`. */
  async quiet(): Promise<void> {
    await this.#instance?.following;
  }

  #update(pod: V1Pod | undefined): void {
    const { api, place, token, left, broken, signal } = this.#tenancy;
    const { uid, name = "", deletionTimestamp } = pod?.metadata ?? {};
    const isReplaced = this.#instance !== null && this.#instance.uid !== uid;
    if ((isReplaced || deletionTimestamp || pod?.status?.phase === "Failed") && this.#isWanted && !signal.aborted) {
      broken.abort(removedError(this.shape.name, pod?.status));
    }
    if (isReplaced) {
      this.#instance?.gone.abort();
      this.#instance = null;
    }
    if (pod) {
      this.#tenancy.record({ kind: "Pod", name }, "run");
      const claim = pod.spec?.volumes?.find((volume) => volume.name === "state")?.persistentVolumeClaim;
      if (claim) this.#tenancy.record({ kind: "PersistentVolumeClaim", name: claim.claimName }, "run");
      this.#instance ??= {
        uid,
        supervisor: new SupervisorClient(api, place.namespace, name, token),
        gone: new AbortController(),
        state: null,
        status: {},
      };
      const instance = this.#instance;
      instance.status = pod.status ?? {};
      this.machine = pod.spec?.nodeName ?? "";
      const receive = async (output: Buffer, state: ProgramState) => {
        if (output.length > 0) await this.#write(output);
        instance.state = state;
        this.#changes.notify();
      };
      if (instance.status.podIP && containerOf(instance.status)?.state?.running) {
        instance.following ??= instance.supervisor.follow(receive, AbortSignal.any([left, instance.gone.signal]));
      }
    }
    this.#changes.notify();
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    const { api, release, pods, signal } = this.#tenancy;
    const { graceMs, timeoutMs, ownImage } = release.settings;
    const began = api.clock.now();
    let clearAt = began;
    const check = () => {
      if (isDone()) return true;
      const now = api.clock.now();
      const instance = this.#instance ?? undefined;
      const news = pods.newsOf(instance?.uid ?? this.#controller);
      // If the supervisor responds, this pod is only waiting for other pods. Let them time out first with a better
      // error.
      const isWaiting = this.isConnected;
      const images = [this.shape.image, ...(this.shape.images ?? []), ownImage];
      const obstacle =
        this.#isWanted && !isWaiting
          ? (obstacleOf(this.shape.name, instance, news, images, graceMs) ?? this.#blockage())
          : null;
      if (!obstacle) clearAt = now;
      else if (now - clearAt >= obstacle.patienceMs) throw obstacle.error;
      if (now - began < timeoutMs + (isWaiting ? 4 * CHECK_MS : 0)) return false;
      const message = `gave up waiting for the pod of ${this.shape.name} ${what} after ${formatDuration(timeoutMs)}; last seen: ${this.#describe()}`;
      const hint = "If the cluster is just slow, use --set kubernetes.timeoutMs=10m.";
      throw obstacle?.error ?? new CodedError("NR-K8S-POD", message, { hint });
    };
    const over = new AbortController();
    const tick = async () => {
      for (; !over.signal.aborted; await pause(api.clock, CHECK_MS, over.signal)) this.#changes.notify();
    };
    void tick();
    await this.#changes.until(check, signal).finally(() => over.abort("the wait is over"));
  }

  #blockage(): Obstacle | null {
    const { api, release } = this.#tenancy;
    if (!this.#isUp || this.supervisor?.updates !== 0) return null;
    const isReady = containerOf(this.#instance?.status)?.ready ?? false;
    const error = podRoute(api).blockage(this.shape.name, isReady);
    return error && { error, patienceMs: release.settings.graceMs };
  }

  #describe(): string {
    if (!this.#instance) return "the cluster hasn't created it";
    const { status, supervisor } = this.#instance;
    if (!this.#isWanted || status.phase !== "Running")
      return `it is ${containerOf(status)?.state?.waiting?.reason ?? status.phase}`;
    return supervisor.problem ?? "it can't reach the other pods; a NetworkPolicy in the namespace may be blocking them";
  }
}

/** Finds the node's container by name, since a cluster may inject sidecars. */
function containerOf(status: V1PodStatus | undefined): V1ContainerStatus | undefined {
  return status?.containerStatuses?.find(({ name }) => name === "node");
}

function buildError({ name }: PodImage, build: string): CodedError {
  return new CodedError(
    "NR-K8S-IMAGE",
    `the image ${name} has another build of nomos-run: ${build} instead of ${BUILD}`,
    {
      hint: "Set NOMOS_RUN_IMAGE to the image of this build, or unset it. If the tag was reused, add --set kubernetes.pullPolicy=Always.",
    },
  );
}

function removedError(name: string, status: V1PodStatus = {}): CodedError {
  const { message, conditions } = status;
  const why =
    message ??
    conditions?.find(({ type }) => type === "DisruptionTarget")?.message ??
    containerOf(status)?.state?.terminated?.reason;
  const what = `the cluster or another program ended the pod of ${name}`;
  return new CodedError("NR-K8S-REMOVED", why ? `${what}: ${why}` : what, {
    hint: "Don't delete pods, drain machines or uninstall the release before the run has ended.",
  });
}

/** Starts a pod that has only a supervisor. */
export async function startHelper(
  tenancy: Tenancy,
  name: string,
  image: PodImage,
  write?: (output: Buffer) => Promise<void>,
) {
  const { api, place, release, token, signal } = tenancy;
  const pod = new SupervisedPod(tenancy, { name, role: "helper", image, autostart: "never" }, write);
  await pod.create([secretOf(release, pod.shape, { token }), statefulSetOf(release, pod.shape, 1)]);
  await pod.answers();
  const remove = async () => {
    if (signal.aborted) return;
    // Wait until the pod is gone, so that it no longer counts towards the namespace's quota.
    await pod.scale(0);
    for (const kind of ["StatefulSet", "Secret", "NetworkPolicy"] as const) {
      await deleteLabelled(api, kind, place.namespace, `${RUN_LABEL}=${place.runId},${POD_LABEL}=${pod.name}`);
    }
  };
  return { pod, remove };
}
