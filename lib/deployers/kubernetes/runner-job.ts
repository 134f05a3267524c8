import type { V1LimitRange } from "@kubernetes/client-node";
import { must } from "../../core/errors.ts";
import { JOB_RUN_ID } from "../../host/run-folder/run-id.ts";
import { listMetadata, objectPath, ownerReference, patchRequest } from "../../kubernetes/resources.ts";
import { JOB_HOME, type JobTerms } from "../../kubernetes/supervisor/job-host.ts";
import { launchFiles } from "../../kubernetes/supervisor/protocol.ts";
import { runnerSelector } from "../../kubernetes/sweep.ts";
import type { RenderedFile } from "../../model/node-program.ts";
import { type PodShape, secretOf } from "./objects.ts";
import { runnerObjects, runnerResources } from "./runner-objects.ts";
import { JOB_OUT, RunningJob } from "./running-job.ts";
import { jobSettings } from "./settings.ts";
import { SupervisedPod } from "./supervised-pod.ts";
import type { Tenancy } from "./tenancy.ts";

const HOUR_MS = 3_600_000;

export interface RunnerJob {
  /** Command-line arguments for nomos-run in the Job. */
  readonly args: readonly string[];
  readonly files: readonly RenderedFile[];
  readonly env: Readonly<Record<string, string>>;
  /** The duration of the plan. */
  readonly durationMs: number;
  /** Called before the runner starts, once the Job can remove the run by itself. */
  onTakeOver(): Promise<void>;
}

/**
 * Starts this program as a Job in the tenancy's namespace. From then on, the Job needs no client.
 * @throws CodedError NR-K8S-*
 */
export async function startRunnerJob(tenancy: Tenancy, job: RunnerJob): Promise<RunningJob> {
  const { api, place, token, release } = tenancy;
  const { settings } = release;
  const { runId, namespace, ownsNamespace } = place;
  const { deadlineMs = HOUR_MS + 2 * job.durationMs, keepMs = 24 * HOUR_MS } = settings.runner ?? {};
  const terms: JobTerms = { runId, namespace, ownsNamespace, startMs: settings.timeoutMs, deadlineMs, keepMs };
  const shape: PodShape = { name: "runner", role: "helper", image: settings.ownImage, autostart: "never" };
  const pod = new SupervisedPod(tenancy, shape);

  await tenancy.claim([shape.name]);
  const ranges = await api.callUnless<{ items: V1LimitRange[] }>([403], "list LimitRanges", {
    path: objectPath("LimitRange", namespace),
  });
  const resources = runnerResources(settings, ranges?.items ?? []);
  await pod.create([secretOf(release, shape, { token }), ...runnerObjects(tenancy, shape, terms, resources)]);
  await tieLeaseToJob(tenancy);
  await pod.answers();
  await job.onTakeOver();

  const env = {
    ...job.env,
    ...jobSettings(settings),
    HOME: JOB_HOME,
    K8S_RUNNER_NAMESPACE: namespace,
    [JOB_RUN_ID]: runId,
  };
  await pod.call("start", {
    start: 1,
    launch: { program: null, args: [...job.args, "--out", JOB_OUT], env, files: launchFiles(job.files) },
  });
  return new RunningJob(api, place, must(pod.supervisor, "the runner's pod").pod, token);
}

/** The cluster removes a Job that has ended. As the Lease's owner, the Job then takes the whole run with it. */
async function tieLeaseToJob({ api, place, leaseName }: Tenancy): Promise<void> {
  const jobs = await listMetadata(api, "Job", place.namespace, runnerSelector(place));
  const metadata = { ownerReferences: jobs.map((job) => ownerReference("Job", job)) };
  // Some clusters restrict changes of owners. There, only the Job's pod removes an abandoned run.
  await api.callUnless(
    [403],
    "tie the run to its Job",
    patchRequest("Lease", place.namespace, leaseName, { metadata }),
  );
}
