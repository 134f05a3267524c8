import { createWriteStream, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { StringDecoder } from "node:string_decoder";
import { errorText, must, systemCode } from "../../core/errors.ts";
import { type Look, orAbort, waitFor } from "../../core/wait.ts";
import { IMAGE_HOME } from "../../host/docker/images/root-files.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { lineSplitter } from "../../host/guardian/protocol.ts";
import { API_BACK_MS } from "../../host/kubernetes/api.ts";
import { JOB_RUN_ID } from "../../host/run-folder/run-id.ts";
import { launchFiles, type ProgramExit } from "../../host/supervisor/protocol.ts";
import type { RenderedFile } from "../../model/node-program.ts";
import { insideFolder, makeFolder } from "../managed/node-files.ts";
import { mapConcurrently } from "./deliver.ts";
import { type PodShape, type Release, runnerObjects, secretOf } from "./objects.ts";
import { SupervisedPod } from "./supervised-pod.ts";
import type { Tenancy } from "./tenancy.ts";

/** The runner holds all of a run's events in memory, and needs enough CPU to keep its workloads on schedule. */
const RUNNER = { limits: { memoryMiB: 2_048 }, requests: { memoryMiB: 256, cpus: 0.5 } } as const;
const OUT = "out";

export interface RunnerJob {
  /** Command-line arguments for nomos-run in the Job. */
  readonly args: readonly string[];
  readonly files: readonly RenderedFile[];
  readonly env: Readonly<Record<string, string>>;
  /** The local folder that the run's evidence is copied to. */
  readonly folder: string;
  readonly interrupt: AbortSignal;
  onLine(line: string): void;
}

/**
 * Runs this program as a Job in the tenancy's namespace, and fetches its run folder.
 * @throws CodedError NR-K8S-*; the reason of `interrupt` if it aborts before the runner starts
 */
export async function runRunnerJob(tenancy: Tenancy, job: RunnerJob): Promise<ProgramExit> {
  const { place, token } = tenancy;
  const { settings } = tenancy.release;
  // A namespace with a CPU quota rejects pods that have no CPU limit.
  const limits = {
    ...RUNNER.limits,
    ...(settings.limits.cpus !== undefined && { cpus: Math.max(2, settings.limits.cpus) }),
  };
  const release: Release = { ...tenancy.release, settings: { ...settings, ...RUNNER, limits, security: "restricted" } };
  const shape: PodShape = { name: "runner", role: "helper", image: settings.ownImage, autostart: "never" };
  const decoder = new StringDecoder();
  const split = lineSplitter(job.onLine);
  const pod = new SupervisedPod(tenancy, shape, async (output) => split(decoder.write(output)));
  const begin = async () => {
    await tenancy.claim([shape.name]);
    await pod.create([secretOf(release, shape, { token }), ...runnerObjects(release, shape)]);
    await pod.answers();
  };
  await orAbort(begin(), job.interrupt);

  const env = {
    ...job.env,
    HOME: IMAGE_HOME,
    K8S_RUNNER_NAMESPACE: place.namespace,
    NOMOS_RUN_IMAGE: settings.ownImage.name,
    [JOB_RUN_ID]: place.runId,
  };
  await pod.call("start", {
    start: 1,
    launch: { program: null, args: [...job.args, "--out", OUT], env, files: launchFiles(job.files) },
  });
  const ended = orAbort(pod.exitOf(1), tenancy.signal);
  const exit = await orAbort(ended, job.interrupt).catch(async () => {
    await pod.call("signal", { start: 1, signal: "SIGTERM" });
    return await ended;
  });
  await fetchFolder(tenancy, pod, `${OUT}/runs/${place.runId}`, job.folder);
  return exit;
}

async function fetchFolder({ signal, api }: Tenancy, pod: SupervisedPod, from: string, to: string): Promise<void> {
  // Keep the local files: they belong to this machine's guardian and cluster connection.
  const paths = (await pod.call("list", { path: from })).filter((path) => !existsSync(join(to, path)));
  await mapConcurrently(paths, async (path) => {
    const target = insideFolder(to, path);
    await makeFolder(dirname(target));
    const look = async (): Promise<Look<null>> => {
      try {
        const file = await must(pod.supervisor, "the runner's pod").file(`${from}/${path}`, signal);
        await pipeline(file, createWriteStream(target));
        return { done: true, value: null };
      } catch (thrown) {
        if (["ENOSPC", "EDQUOT"].includes(systemCode(thrown) ?? "")) throw writeError(target, thrown);
        return { done: false, seen: errorText(thrown) };
      }
    };
    const what = `${path} from the runner's pod`;
    await waitFor({ clock: api.clock, what, timeoutMs: API_BACK_MS, intervalMs: 500, signal, look });
  });
}
