import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { formatDuration } from "../../../core/duration.ts";
import { errorText } from "../../../core/errors.ts";
import { pause } from "../../../core/wait.ts";
import { RUN_LABEL } from "../../../host/docker/runs/labels.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { deleteLabelled, deleteObject } from "../client/resources.ts";
import type { RunPlace } from "../client/run-place.ts";
import { SECRET, SUPERVISOR_PORT } from "./protocol.ts";
import { supervisorServer } from "./server.ts";
import { SupervisedProgram, type SupervisorContext } from "./supervised-program.ts";

/** Any user can create this folder, whichever id the cluster assigns. */
export const JOB_HOME = "/tmp/job";
/** Time for an interrupted runner to write its report and remove its nodes. */
export const WIND_DOWN_MS = 5 * 60_000;
const REMOVE_MS = 2_000;
/** A Job replaces only a pod that has failed, so a worker always exits as if SIGTERM had ended it. */
const WORKER_EXIT = 143;
/** The argument that a search's worker pod gets instead of a `JobTerms` document. */
export const AS_WORKER = "worker";

/**
 * The namespace and id of the run in a Job, and the time limits for starting it, running it and fetching its results.
 */
export interface JobTerms extends Pick<RunPlace, "runId" | "namespace" | "ownsNamespace"> {
  /** Time for the client to start the runner. */
  readonly startMs: number;
  readonly deadlineMs: number;
  /** Time for a client to fetch the run folder. */
  readonly keepMs: number;
}

/**
 * Runs `nomos-run host-job TERMS`, the first process in the pod of `--in-cluster`. It supervises the runner, and
 * removes the run if no client does. In a worker's pod, it only supervises what the runner starts there.
 * @returns the exit code
 */
export async function runJobHost(
  [written]: readonly string[],
  context: Omit<SupervisorContext, "folder">,
  terminate: AbortSignal,
): Promise<number> {
  if (written === undefined || context.env["KUBERNETES_SERVICE_HOST"] === undefined) {
    context.output.write("nomos-run host-job runs only in the pod that --in-cluster creates\n");
    return 64;
  }
  mkdirSync(JOB_HOME, { mode: 0o700 });
  const program = new SupervisedProgram({ ...context, folder: JOB_HOME });
  const token = readFileSync(join(SECRET.folder, SECRET.token));
  await once(
    supervisorServer({ program, folder: JOB_HOME, token, port: undefined }).listen(SUPERVISOR_PORT),
    "listening",
  );
  if (written === AS_WORKER) {
    if (!terminate.aborted) await once(terminate, "abort");
    return WORKER_EXIT;
  }
  const terms = JSON.parse(written) as JobTerms;
  await attend(program, terms, terminate);

  const removed = removeRun(terms, context.env).catch((thrown: unknown) =>
    context.output.write(`${errorText(thrown)}\n`),
  );
  // A failure is tolerated here, because a client is usually removing the run already and may have revoked the pod's
  // permissions.
  await (terminate.aborted ? Promise.race([removed, systemClock.sleep(REMOVE_MS)]) : removed);
  return 0;
}

/** Resolves when the run is abandoned, or when the pod must end. */
async function attend(program: SupervisedProgram, terms: JobTerms, terminate: AbortSignal): Promise<void> {
  const within = (ms: number, holds: () => boolean) =>
    Promise.race([program.changes.until(holds), pause(systemClock, ms, terminate)]);
  if (!(await within(terms.startMs, () => program.state.start > 0))) return;
  await within(terms.deadlineMs, () => !program.isRunning);
  if (program.isRunning && !terminate.aborted) {
    const note = `the Job interrupts the run at its deadline of ${formatDuration(terms.deadlineMs)}; kubernetes.runner.deadlineMs changes it\n`;
    program.output.append(Buffer.from(note));
    program.signal("SIGTERM");
    await within(WIND_DOWN_MS, () => !program.isRunning);
  }
  // If the pod is being deleted, don't report an exit of the runner. The client must learn of the deletion from the
  // cluster.
  if (terminate.aborted) return;
  program.signal("SIGKILL");
  await pause(systemClock, terms.keepMs, terminate);
}

/**
 * Deletes the run's namespace if the run created it, because a Lease can't own a namespace. Otherwise deletes the run's
 * Leases, which own all its other objects.
 */
async function removeRun({ runId, namespace, ownsNamespace }: JobTerms, env: SupervisorContext["env"]): Promise<void> {
  const api = await (await import("../client/api.ts")).KubeApi.connect(env, systemClock);
  if (ownsNamespace) await deleteObject(api, "Namespace", namespace, namespace);
  else await deleteLabelled(api, "Lease", namespace, `${RUN_LABEL}=${runId}`);
}
