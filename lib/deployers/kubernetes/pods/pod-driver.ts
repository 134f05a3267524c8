import { createReadStream, createWriteStream } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { isDeepStrictEqual } from "node:util";
import { CodedError, must } from "../../../core/errors.ts";
import { Turns } from "../../../core/turns.ts";
import { waitFor } from "../../../core/wait.ts";
import { placeFor, stateFiles } from "../../../host/snapshots/state-files.ts";
import { type Binding, boundNode } from "../../../model/backend/binding.ts";
import type { FilteredPeer, ProcessObservation, ProcessUsage } from "../../../model/backend/cluster.ts";
import type { LinkCondition, NodeConditions } from "../../../model/conditions.ts";
import type { StartSettings } from "../../../model/node/start-settings.ts";
import { observationOf } from "../../cluster.ts";
import { type CallResult, type Launch, PIECE_BYTES, type ProgramExit } from "../../kubernetes/supervisor/protocol.ts";
import { type NodeDriver, type NodeExit, outOfMemory, type StartedNode, type StartMark } from "../../managed/driver.ts";
import { insideFolder } from "../../managed/node-files.ts";
import { deleteLabelled, deleteObject, listMetadata, POD_LABEL } from "../client/resources.ts";
import { memoryLimit, policyOf } from "../objects.ts";
import type { Tenancy } from "../tenancy.ts";
import type { PodImage } from "./pod-settings.ts";
import type { SupervisedPod } from "./supervised-pod.ts";

export interface PodDriverOptions {
  readonly tenancy: Tenancy;
  readonly pod: SupervisedPod;
  readonly binding: Binding;
  /** Paths of the node's state in its folder. */
  readonly state: readonly string[];
  /** Returns the node's image, and the instructions for starting the node with the given faults already active. */
  launch(
    conditions: NodeConditions | undefined,
    settings: StartSettings,
    by: StartMark["by"],
  ): Promise<{ image: PodImage; launch(): Launch }>;
  /**
   * Checks the clock of the pod's machine again, because a new pod may be on another machine.
   * @throws CodedError NR-K8S-CLOCK
   */
  checkClock(): Promise<void>;
  /** Returns the peers that a NetworkPolicy must cut off from the node. */
  cutPeers(links: readonly LinkCondition[]): readonly string[];
}

/** Controls a node in a pod. An outage stops only the node's process, or removes the whole pod if the plan says so. */
export class PodDriver implements NodeDriver {
  readonly #options: PodDriverOptions;
  readonly #losesPod: boolean;
  #conditions: NodeConditions | undefined;
  #settings: StartSettings = {};
  #cut: readonly string[] = [];
  #isRunning = false;
  #inputs = 0;
  readonly #sending = new Turns();
  /** Resolves when the pod has been removed after the node's last exit. */
  #removal: Promise<void> = Promise.resolve();

  constructor(options: PodDriverOptions) {
    this.#options = options;
    this.#losesPod = options.tenancy.release.settings.outages === "pod";
  }

  async redeliver(conditions: NodeConditions, settings: StartSettings): Promise<void> {
    this.#conditions = conditions;
    this.#settings = settings;
  }

  async start({ start, by }: StartMark): Promise<StartedNode> {
    const { tenancy, pod } = this.#options;
    try {
      if (by === "run" && pod.shape.autostart !== "never") await pod.booted();
      else {
        const { image, launch } = await this.#options.launch(this.#conditions, this.#settings, by);
        await this.#removal;
        await pod.changeImage(image);
        if (this.#losesPod) await pod.scale(1);
        await pod.answers();
        await this.#options.checkClock();
        await pod.call("start", { start, launch: launch() });
      }
    } catch (thrown) {
      // End the run with an error: the cluster failed, not the node, and other nodes may be waiting for this one.
      tenancy.fail(thrown);
      throw thrown;
    }
    this.#isRunning = true;
    const exited = pod.exitOf(start).then((exit) => this.#ended(exit));
    return {
      handle: pod.handle,
      machine: pod.machine,
      process: pod.containerId === undefined ? undefined : { kind: "container", id: pod.containerId },
      exited,
      signal: async (signal) => this.#isRunning && (await pod.call("signal", { start, signal })),
      look: () => Promise.race([this.#look(), exited.then(() => null)]),
      write: (text) => this.#write(start, text),
      listens: async (port) => (await pod.callIfUp("listens", { port })) ?? false,
    };
  }

  /** Sends input to the program one text at a time, so that the texts arrive in order. */
  #write(start: number, text: string): Promise<boolean> {
    const input = { start, serial: ++this.#inputs, text };
    return this.#sending.take(async () => (await this.#options.pod.callIfUp("input", input)) ?? false);
  }

  /** There is nothing to check, because each pod has its own ports. */
  async checkAddresses(): Promise<void> {}

  async wipe(): Promise<void> {
    const { tenancy, pod } = this.#options;
    if (!this.#losesPod) return void (await pod.call("wipe", null));
    await this.#removal;
    await deleteLabelled(tenancy.api, "PersistentVolumeClaim", tenancy.place.namespace, `${POD_LABEL}=${pod.name}`);
    await waitFor({
      clock: tenancy.api.clock,
      what: `the volume of ${pod.shape.name} to be deleted`,
      timeoutMs: tenancy.release.settings.timeoutMs,
      intervalMs: 100,
      signal: tenancy.signal,
      look: async () =>
        (await this.hasState())
          ? { done: false, seen: "its PersistentVolumeClaim still exists" }
          : { done: true, value: null },
    });
  }

  async saveState(folder: string): Promise<void> {
    const { tenancy, pod, state } = this.#options;
    await this.#inPod(() => fetchState(pod, state, folder, tenancy.signal));
  }

  async restoreState(folder: string): Promise<void> {
    const { pod, state } = this.#options;
    await this.#inPod(() => putState(pod, state, folder));
  }

  /** Runs `work` on the node's volume. Only a pod can reach the volume, so this creates one if the node has none. */
  async #inPod(work: () => Promise<void>): Promise<void> {
    const { pod } = this.#options;
    await this.#removal;
    if (this.#losesPod) await pod.scale(1);
    await pod.answers();
    await work();
    if (this.#losesPod) await pod.scale(0);
  }

  async hasState(): Promise<boolean> {
    const { tenancy, pod, state } = this.#options;
    await this.#removal;
    if (pod.supervisor) return await pod.call("has", { paths: state });
    const { api, place } = tenancy;
    return (await listMetadata(api, "PersistentVolumeClaim", place.namespace, `${POD_LABEL}=${pod.name}`)).length > 0;
  }

  async observe(): Promise<ProcessObservation> {
    const look = await this.#look();
    const executable = look && this.#options.pod.runningImage;
    return { ...observationOf(look), ...(executable && { executable }) };
  }

  async usage(): Promise<ProcessUsage | null> {
    return this.#isRunning ? ((await this.#look())?.usage ?? null) : null;
  }

  async filter(links: readonly LinkCondition[]): Promise<void> {
    const { tenancy, pod, cutPeers } = this.#options;
    const cut = cutPeers(links);
    if (isDeepStrictEqual(cut, this.#cut)) return;
    if (cut.length > 0) await tenancy.apply(policyOf(tenancy.release, pod.shape.name, cut), "fault");
    else await deleteObject(tenancy.api, "NetworkPolicy", tenancy.place.namespace, pod.name);
    this.#cut = cut;
  }

  /**
   * A pod can't read the drop counters of a NetworkPolicy, so verify a partition by trying to reach each blocked peer.
   */
  async filtered(): Promise<readonly FilteredPeer[] | null> {
    const { pod, binding } = this.#options;
    if (!this.#isRunning) return null;
    const probes = this.#cut.map(async (peer): Promise<FilteredPeer> => {
      const isReached = await pod.call("reach", { host: boundNode(binding, peer).host, connection: "new" });
      return { peer, way: "out", seen: 1, dropped: isReached ? 0 : 1 };
    });
    return await Promise.all(probes);
  }

  async #look(): Promise<CallResult<"look">> {
    await this.#removal;
    return await this.#options.pod.look();
  }

  #ended({ outOfMemory: isOutOfMemory, isAbandoned, ...exit }: ProgramExit): NodeExit {
    const { tenancy, pod } = this.#options;
    this.#isRunning = false;
    if (isAbandoned) tenancy.fail(abandonedError(pod.shape.name));
    if (this.#losesPod) this.#removal = pod.scale(0).catch((thrown: unknown) => tenancy.fail(thrown));
    return isOutOfMemory ? outOfMemory(exit, memoryLimit(tenancy.release.settings)) : exit;
  }
}

function abandonedError(node: string): CodedError {
  return new CodedError(
    "NR-K8S-REMOVED",
    `the supervisor of ${node} stopped it, because the runner was away too long`,
    {
      hint: "Keep this machine awake and online during a run, or use --in-cluster.",
    },
  );
}

/** Copies the state of a stopped node from its pod into a folder on this machine. */
async function fetchState(
  pod: SupervisedPod,
  state: readonly string[],
  folder: string,
  signal: AbortSignal,
): Promise<void> {
  const supervisor = must(pod.supervisor, `the pod of ${pod.name}`);
  for (const path of state) {
    for (const name of await pod.call("list", { path })) {
      const file = join(path, name);
      insideFolder(folder, file);
      const target = await placeFor(folder, file);
      await pipeline(await supervisor.file(file, signal), createWriteStream(target));
    }
  }
}

/** Replaces the saved state of a stopped node in its pod. The node's next start writes its other files again. */
async function putState(pod: SupervisedPod, state: readonly string[], folder: string): Promise<void> {
  await pod.call("wipe", null);
  for (const path of await stateFiles(folder, state)) {
    let offset = 0;
    for await (const piece of createReadStream(join(folder, path), { highWaterMark: PIECE_BYTES })) {
      await pod.call("write", { path, offset, base64: (piece as Buffer).toString("base64") });
      offset += (piece as Buffer).length;
    }
    if (offset === 0) await pod.call("write", { path, offset, base64: "" });
  }
}
