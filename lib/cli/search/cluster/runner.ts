/** The side of `explore --in-cluster` that runs in the Job. It is an ordinary search, but its workers are in other pods. */
import { readdirSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { must } from "../../../core/errors.ts";
import { KubeApi } from "../../../deployers/kubernetes/client/api.ts";
import { JOB_WORKERS } from "../../../deployers/kubernetes/jobs/job-variables.ts";
import type { WorkerPod } from "../../../deployers/kubernetes/jobs/worker-pod.ts";
import { WorkerPods, type WorkerTerms } from "../../../deployers/kubernetes/jobs/worker-pods.ts";
import { JOB_HOME } from "../../../deployers/kubernetes/supervisor/job-host.ts";
import { type Launch, launchFiles, SECRET } from "../../../deployers/kubernetes/supervisor/protocol.ts";
import { writeFileAtomicallySync } from "../../../host/files/atomic-files.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { printable } from "../../../report/printable.ts";
import { WORKER_ARGS, type WorkerProcess } from "../../../search/workers/launcher.ts";
import type { CliContext } from "../../context.ts";
import { notesTo } from "../../notes.ts";
import type { RecordedSearch } from "../page.ts";
import type { Pace } from "../session.ts";
import { RESULT_FILE, TREE } from "./job-folder.ts";

/** @throws CodedError NR-K8S-* */
export async function paceInJob(context: CliContext): Promise<Pace> {
  const terms = JSON.parse(must(context.env[JOB_WORKERS], "the terms of the workers")) as WorkerTerms;
  const token = readFileSync(join(SECRET.folder, SECRET.token), "utf8");
  const api = await KubeApi.connect(context.env, systemClock);
  const pods = new WorkerPods(api, terms, token, (text) => notesTo(context.errors).info(printable(text)));
  // The search hasn't written anything yet, so these are the files that its client has sent.
  const sources = readdirSync(join(JOB_HOME, TREE), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const files = launchFiles(sources.map((path) => ({ path: inHome(path), content: readFileSync(path) })));
  const supplied = new WeakSet<WorkerPod>();
  const start = () => {
    const pod = pods.free();
    if (!pod) return null;
    const launch = { program: null, args: WORKER_ARGS, env: terms.env, folder: inHome(context.folder) };
    const worker = workerIn(pod, { ...launch, files: supplied.has(pod) ? [] : files }, context);
    supplied.add(pod);
    return worker;
  };
  return { jobs: terms.count, launcher: { start, changes: pods.changes, dismiss: () => pods.dismiss() } };
}

function workerIn(pod: WorkerPod, launch: Launch, { folder }: CliContext): WorkerProcess {
  const loss = () => `the worker ${pod.name} was lost: ${pod.loss}`;
  return {
    ended: pod.run(launch).then((exit) => {
      if (!exit) return { how: loss(), isLost: true };
      return { how: exit.outOfMemory ? "out of memory" : (exit.signal ?? `exit code ${exit.code}`), isLost: false };
    }),
    onLine(listener) {
      pod.onLine = listener;
    },
    write: (line) => pod.input(`${line}\n`),
    kill: () => pod.kill(),
    disk: {
      send(file) {
        const path = resolve(folder, file);
        pod.tell("write", { path: inHome(path), offset: 0, base64: readFileSync(path, "base64") });
      },
      async fetch(run) {
        await pod.copyRun(inHome(run), run);
        return pod.loss === null ? undefined : loss();
      },
      remove: (run) => pod.tell("remove", { path: inHome(run) }),
    },
  };
}

function inHome(path: string): string {
  return relative(JOB_HOME, path);
}

/** Stores the result for the client, which prints it and writes its page. */
export function leaveResult(result: RecordedSearch): void {
  writeFileAtomicallySync(join(JOB_HOME, RESULT_FILE), JSON.stringify(result));
}
