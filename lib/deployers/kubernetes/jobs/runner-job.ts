import type { V1LimitRange } from "@kubernetes/client-node";
import { must } from "../../../core/errors.ts";
import { JOB_RUN_ID } from "../../../host/run-folder/run-id.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import { JOB_HOME, type JobTerms } from "../../kubernetes/supervisor/job-host.ts";
import { launchFiles } from "../../kubernetes/supervisor/protocol.ts";
import { listMetadata, objectPath, ownerReference, patchRequest } from "../client/resources.ts";
import { runnerSelector } from "../client/sweep.ts";
import { memberName, type PodShape, secretOf } from "../objects.ts";
import { SupervisedPod } from "../pods/supervised-pod.ts";
import { jobSettings } from "../settings.ts";
import type { Tenancy } from "../tenancy.ts";
import { JOB_WORKERS } from "./job-variables.ts";
import { RUNNER, runnerObjects, runnerResources, WORKER, workerObjects } from "./runner-objects.ts";
import { RunningJob } from "./running-job.ts";
import type { WorkerTerms } from "./worker-pods.ts";

const HOUR_MS = 3_600_000;

export interface RunnerJob {
  /** Command-line arguments for nomos-run in the Job. */
  readonly args: readonly string[];
  readonly files: readonly RenderedFile[];
  readonly env: Readonly<Record<string, string>>;
  /** The Job's working folder, inside the pod's home folder. */
  readonly folder?: string;
  /** The Job interrupts the runner after this time, unless the Kubernetes settings give another deadline. */
  readonly deadlineMs: number;
  /** The number of worker pods that run the trials of a search. Absent for an ordinary run. */
  readonly workers?: number;
  /** Called before the runner starts, once the Job can remove the run by itself. */
  onTakeOver(): Promise<void>;
}

/**
 * Starts this program as a Job in the run's namespace. The Job then continues even if this process disconnects.
 * @throws CodedError NR-K8S-*
 */
export async function startRunnerJob(tenancy: Tenancy, job: RunnerJob): Promise<RunningJob> {
  const { api, place, token, release } = tenancy;
  const { settings } = release;
  const { runId, namespace, ownsNamespace } = place;
  const { deadlineMs = job.deadlineMs, keepMs = 24 * HOUR_MS } = settings.runner ?? {};
  const terms: JobTerms = { runId, namespace, ownsNamespace, startMs: settings.timeoutMs, deadlineMs, keepMs };
  const shape: PodShape = { name: RUNNER, role: "helper", image: settings.ownImage, autostart: "never" };
  const pod = new SupervisedPod(tenancy, shape);

  await tenancy.claim([RUNNER, WORKER]);
  const ranges = await api.callUnless<{ items: V1LimitRange[] }>([403], "list LimitRanges", {
    path: objectPath("LimitRange", namespace),
  });
  const resources = runnerResources(settings, ranges?.items ?? []);
  await pod.create([secretOf(release, shape, { token }), ...runnerObjects(tenancy, shape, terms, resources)]);
  await tieLeaseToJob(tenancy);
  await pod.answers();
  // Schedule the runner's pod first, so that the workers can't use up the quota that the runner needs.
  const workers = job.workers === undefined ? [] : workerObjects(tenancy, job.workers, resources);
  for (const object of workers) await tenancy.apply(object);
  await job.onTakeOver();

  const ofRuns = { ...job.env, ...jobSettings(settings), HOME: JOB_HOME, K8S_RUNNER_NAMESPACE: namespace };
  const ofWorkers = (count: number): WorkerTerms => ({
    place: { runId, namespace, ownsNamespace, startsJob: true },
    job: memberName(release, WORKER),
    count,
    timeoutMs: settings.timeoutMs,
    // Don't pass the release name on to the workers, because networks that run at the same time can't share it.
    env: Object.fromEntries(Object.entries(ofRuns).filter(([name]) => name !== "K8S_RUNNER_RELEASE")),
  });
  // The runner of a search gets only the user's variables, because it prints them in the commands that reproduce bugs.
  const env =
    job.workers === undefined
      ? { ...ofRuns, [JOB_RUN_ID]: runId }
      : { ...job.env, HOME: JOB_HOME, [JOB_WORKERS]: JSON.stringify(ofWorkers(job.workers)) };
  const { args, files, folder = "" } = job;
  await pod.call("start", { start: 1, launch: { program: null, args, env, folder, files: launchFiles(files) } });
  return new RunningJob(api, place, must(pod.supervisor, "the runner's pod").pod, token);
}

/** Makes the Job the owner of the Lease. When the cluster removes the finished Job, it then removes the whole run. */
async function tieLeaseToJob({ api, place, leaseName }: Tenancy): Promise<void> {
  const jobs = await listMetadata(api, "Job", place.namespace, runnerSelector(place));
  const metadata = { ownerReferences: jobs.map((job) => ownerReference("Job", job)) };
  // Tolerate a 403, because some clusters forbid changing an object's owners. Even without this owner, the Job's pod
  // removes an abandoned run.
  await api.callUnless(
    [403],
    "tie the run to its Job",
    patchRequest("Lease", place.namespace, leaseName, { metadata }),
  );
}
