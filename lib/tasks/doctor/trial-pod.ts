import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { podRoute } from "../../deployers/kubernetes/pods/pod-route.ts";
import { startHelper } from "../../deployers/kubernetes/pods/supervised-pod.ts";
import { HELPER_PODS } from "../../deployers/kubernetes/probes.ts";
import { Tenancy } from "../../deployers/kubernetes/tenancy.ts";
import { startGuardian } from "../../host/guardian/client.ts";
import { wallNow } from "../../host/machine/system-clock.ts";
import { newRunId } from "../../host/run-folder/run-folder.ts";
import type { EventSink } from "../../model/events/events.ts";
import { DEFAULT_NODE_KIND } from "../../plan/choose.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { kubernetesSettings } from "../../plan/kubernetes.ts";
import { type CheckResult, found, missing, optional, type Surroundings } from "./check.ts";

/** Errors that `doctor` doesn't treat as fatal, because a scenario's own Kubernetes options may avoid them. */
const DEPENDS_ON_SCENARIO = ["NR-K8S-POLICY", "NR-K8S-QUOTA", "NR-K8S-UNSCHEDULABLE"];

/** Starts one pod as a run would, reaches its supervisor, and removes it. */
export async function tryPod({ env, clock }: Surroundings, say: (text: string) => void): Promise<CheckResult> {
  say("starting a trial pod in the cluster");
  // Let the cluster choose the user and group ids, because every cluster accepts such a pod.
  const kubernetes = kubernetesSettings({ userIds: "cluster" }, readEnvironment(env));
  const plan = { kubernetes, nodeKind: DEFAULT_NODE_KIND, topology: { nodes: [] } };
  const runId = newRunId(wallNow());
  const folder = await mkdtemp(join(tmpdir(), "nomos-run-doctor-"));
  const spawner = await startGuardian({ runId, clock, logFile: join(folder, "guardian.log"), cwd: folder });
  const events: EventSink = { emit: (_type, data) => "text" in data && say(data.text) };
  const inventory = { add: () => undefined, removedByOthers: () => undefined };
  const start = async () => {
    const tenancy = await Tenancy.connect({
      runId,
      plan,
      folder,
      clock,
      spawner,
      inventory,
      events,
      env,
      part: "network",
    });
    try {
      const { ownImage } = tenancy.release.settings;
      await tenancy.claim([HELPER_PODS.check]);
      await startHelper(tenancy, HELPER_PODS.check, ownImage);
      const route = podRoute(tenancy.api).isForwarded ? "a port-forward" : "the API server's proxy";
      return found("pod", `runs ${ownImage.name}, and answers through ${route}`);
    } finally {
      const left = await tenancy.sweep().finally(() => tenancy.leave());
      for (const { id, remove } of left) say(`${id} is still there; remove it with: ${remove}`);
    }
  };
  try {
    return await start();
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    const problem = missing("pod", thrown.message, thrown.hint ?? null);
    return DEPENDS_ON_SCENARIO.includes(thrown.code) ? optional(problem) : problem;
  } finally {
    await spawner.stop();
    await rm(folder, { recursive: true, force: true });
  }
}
