import { StringDecoder } from "node:string_decoder";
import type { V1Pod, V1Secret } from "@kubernetes/client-node";
import { CodedError } from "../../../core/errors.ts";
import { orAbort } from "../../../core/wait.ts";
import { lineSplitter } from "../../../host/guardian/protocol.ts";
import { type ProgramExit, type ProgramState, SECRET } from "../../kubernetes/supervisor/protocol.ts";
import { insideFolder } from "../../managed/node-files.ts";
import { type KubeApi } from "../client/api.ts";
import { listMetadata, objectPath } from "../client/resources.ts";
import type { RunPlace } from "../client/run-place.ts";
import { runnerSelector, workerSelector } from "../client/sweep.ts";
import { PodFiles } from "../pods/pod-files.ts";
import { SupervisorClient } from "../supervisor-client.ts";

/** The folder for runs in the Job's pod. */
export const JOB_OUT = "out";
/** The files in the run folder that belong to the local client. The Job's files of these names don't overwrite them. */
const CLIENT_FILES = ["guardian.log", "kubernetes.json", "kubernetes.log"];
const CHECK_MS = 1_000;
const WARN_MS = 5_000;
/** The client gives up after this time without a connection to the cluster. The Job keeps running. */
const PATIENCE_MS = 15 * 60_000;

interface JobListener {
  line(text: string): Promise<void> | void;
  /** Called when the connection has been down for some seconds, and with null when it is back. */
  away(problem: string | null): void;
}

/** A client's connection to the Job of an `--in-cluster` run. The Job doesn't depend on it. */
export class RunningJob {
  readonly api: KubeApi;
  readonly place: RunPlace;
  readonly files: PodFiles;
  readonly #supervisor: SupervisorClient;

  constructor(api: KubeApi, place: RunPlace, pod: string, token: string) {
    this.api = api;
    this.place = place;
    this.#supervisor = new SupervisorClient(api, place.namespace, pod, token);
    this.files = new PodFiles(this.#supervisor, api.clock);
  }

  /** Finds the Job of a run; null if it has none. @throws CodedError NR-K8S-* */
  static async find(api: KubeApi, place: RunPlace): Promise<RunningJob | null> {
    const pod = (await ofJob<V1Pod>(api, place, "Pod"))[0]?.metadata?.name;
    const token = (await ofJob<V1Secret>(api, place, "Secret")).map(({ data }) => data?.[SECRET.token]).find(Boolean);
    return pod && token ? new RunningJob(api, place, pod, atob(token)) : null;
  }

  /** Returns true if the Job runs a search instead of a single scenario. */
  async hasWorkers(): Promise<boolean> {
    return (await listMetadata(this.api, "Job", this.place.namespace, workerSelector(this.place))).length > 0;
  }

  /**
   * Passes on the runner's output until it exits.
   * @throws CodedError NR-K8S-REMOVED if its pod ends first; NR-K8S-UNREACHABLE after a long time without a connection
   */
  async follow(listener: JobListener, outer: AbortSignal): Promise<ProgramExit> {
    const over = new AbortController();
    const signal = AbortSignal.any([outer, over.signal]);
    const ended = Promise.withResolvers<ProgramExit>();
    const decoder = new StringDecoder();
    const lines: string[] = [];
    const split = lineSplitter((line) => lines.push(line));
    const receive = async (output: Buffer, { exit }: ProgramState) => {
      split(decoder.write(output));
      for (const line of lines.splice(0)) await listener.line(line);
      if (exit) ended.resolve(exit);
    };
    void this.#supervisor.follow((output, state) => receive(output, state).catch(ended.reject), signal);
    const exit = Promise.race([ended.promise, this.#watchConnection(listener, signal)]);
    return await orAbort(exit, outer).finally(() => over.abort("the wait is over"));
  }

  async interrupt(signal: AbortSignal): Promise<void> {
    await this.#supervisor.call("signal", { start: 1, signal: "SIGTERM" }, signal);
  }

  /** Copies the run folder from the Job's pod. The report is copied last, so a folder with a report is complete. */
  async fetchFolder(folder: string, signal: AbortSignal): Promise<void> {
    await this.files.copyRun(this.#folder, folder, signal, CLIENT_FILES);
  }

  async fetchFile(path: string, folder: string, signal: AbortSignal): Promise<void> {
    await this.files.copy(`${this.#folder}/${path}`, insideFolder(folder, path), signal);
  }

  get #folder(): string {
    return `${JOB_OUT}/runs/${this.place.runId}`;
  }

  async #watchConnection({ away }: JobListener, signal: AbortSignal): Promise<never> {
    const { clock } = this.api;
    let connectedAt = clock.now();
    let wasAway = false;
    for (;;) {
      await clock.sleep(CHECK_MS, signal);
      const { problem } = this.#supervisor;
      if (problem === null) connectedAt = clock.now();
      const downMs = clock.now() - connectedAt;
      const isAway = downMs >= WARN_MS;
      if (isAway !== wasAway) away(problem);
      wasAway = isAway;
      if (downMs >= PATIENCE_MS) throw new CodedError("NR-K8S-UNREACHABLE", `lost the runner's Job: ${problem}`);
      if (problem !== null && (await this.api.answers())) await this.#checkPod();
    }
  }

  /** @throws CodedError NR-K8S-REMOVED if the cluster says that the pod has ended */
  async #checkPod(): Promise<void> {
    const pods = await ofJob<V1Pod>(this.api, this.place, "Pod").catch(() => null); // The next check tries again.
    const { metadata, status } = pods?.[0] ?? {};
    if (!pods || (!metadata?.deletionTimestamp && ["Pending", "Running", "Unknown"].includes(status?.phase ?? "")))
      return;
    const isOutOfMemory = status?.containerStatuses?.some(({ state }) => state?.terminated?.reason === "OOMKilled");
    const why = isOutOfMemory ? "out of memory" : status?.message;
    throw new CodedError(
      "NR-K8S-REMOVED",
      `the runner's pod ended before its folder was fetched${why ? `: ${why}` : ""}`,
      {
        hint: isOutOfMemory
          ? MEMORY_HINT
          : "Don't delete the pod or drain its machine. podTemplate can protect it from an autoscaler.",
      },
    );
  }
}

export const MEMORY_HINT = "Give the runner more memory, as in --set kubernetes.runner.memoryMiB=8192.";

async function ofJob<T>(api: KubeApi, place: RunPlace, kind: "Pod" | "Secret"): Promise<readonly T[]> {
  const path = `${objectPath(kind, place.namespace)}?labelSelector=${encodeURIComponent(runnerSelector(place))}`;
  return (await api.call<{ items: T[] }>("find the runner's Job", { path })).items;
}
