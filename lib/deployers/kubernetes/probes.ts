import { CodedError } from "../../core/errors.ts";
import { Turns } from "../../core/turns.ts";
import { withDeadline } from "../../core/wait.ts";
import { RUN_LABEL } from "../../host/docker/runs/labels.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { PreparedNodes, RunInImage } from "../../model/node/node-program.ts";
import { ANSWER_MS } from "../../nodes/real/ask-program.ts";
import { listMetadata } from "./client/resources.ts";
import { namedImage } from "./node-images.ts";
import { policyOf } from "./objects.ts";
import { SupervisedPod, startHelper } from "./pods/supervised-pod.ts";
import { launchFiles } from "./supervisor/protocol.ts";
import type { Tenancy } from "./tenancy.ts";

/** The pods that a run may start before its nodes. */
export const HELPER_PODS = { check: "check", sender: "sender", receiver: "receiver" } as const;
/** Time for a network plugin to apply a policy. */
const POLICY_MS = 3_000;
/** Extra time per pod for its Service to become reachable and for the first node to contact it. */
const CONTACT_MS = 250;

/** Which connections a NetworkPolicy blocks. This depends on the cluster's network plugin. */
export type Enforcement = "all" | "new" | "none";

/** Finds out how the cluster enforces policies by applying one between two helper pods. */
export async function probePolicies(tenancy: Tenancy): Promise<Enforcement> {
  const { api, release, signal } = tenancy;
  const { sender, receiver } = HELPER_PODS;
  const start = (name: string) => startHelper(tenancy, name, release.settings.ownImage);
  const [from, to] = await Promise.all([start(sender), start(receiver)]);
  const reaches = (connection: "new" | "kept") => from.pod.call("reach", { host: to.pod.address, connection });
  const within = async (ms: number, holds: () => Promise<boolean>) => {
    for (const until = api.clock.now() + ms; api.clock.now() < until; await api.clock.sleep(100, signal)) {
      if (await holds()) return true;
    }
    return false;
  };
  if (!(await within(POLICY_MS + release.settings.graceMs, () => reaches("kept")))) throw await isolationError(tenancy);
  await tenancy.apply(policyOf(release, sender, [receiver]));
  // Probe twice, because a single failure may just be a slow response.
  const cutsNew = await within(POLICY_MS, async () => !(await reaches("new")) && !(await reaches("new")));
  const cutsOpen = cutsNew && !(await reaches("kept"));
  await Promise.all([from.remove(), to.remove()]);
  return cutsOpen ? "all" : cutsNew ? "new" : "none";
}

/**
 * Fails if nodes still wait for each other long after all their pods are up.
 * @param started resolves when all nodes have started
 * @throws CodedError NR-K8S-POLICY, NR-K8S-POD
 */
export async function checkPodsMeet(
  tenancy: Tenancy,
  pods: readonly SupervisedPod[],
  started: Promise<unknown>,
): Promise<void> {
  const { clock } = tenancy.api;
  const over = new AbortController();
  const areConnected = () => pods.every((pod) => pod.isConnected);
  const watch = async () => {
    while (!areConnected()) await clock.sleep(500, over.signal);
    await clock.sleep(POLICY_MS + tenancy.release.settings.graceMs + pods.length * CONTACT_MS, over.signal);
    if (areConnected()) throw await isolationError(tenancy);
    // Don't report a timeout if a pod has failed in the meantime, because that pod's own error is more specific.
    await started;
  };
  await Promise.race([started, watch()]).finally(() => over.abort("the wait is over"));
}

async function isolationError({ api, place }: Tenancy): Promise<CodedError> {
  const message = `pods in the namespace ${place.namespace} can't reach each other`;
  const slow = "If the cluster is just slow, use --set kubernetes.graceMs=5m.";
  if ((await listMetadata(api, "NetworkPolicy", place.namespace, `!${RUN_LABEL}`)).length > 0) {
    const hint = `Use a namespace whose NetworkPolicies allow traffic between pods. ${slow}`;
    return new CodedError("NR-K8S-POLICY", message, { hint });
  }
  return new CodedError("NR-K8S-POD", `${message}, although no NetworkPolicy forbids it`, {
    hint: `Check the cluster's Service proxy and network plugin. If they hide the pods' addresses, use --set kubernetes.openTo=cluster. ${slow}`,
  });
}

/** Runs a node kind's preflight checks. Images are checked in a pod, because they may exist only in the cluster. */
export async function prepareNodes(
  { nodeKind, plan, runId, clock }: DeployContext,
  claimed: () => Promise<Tenancy>,
): Promise<PreparedNodes> {
  let helper: Awaited<ReturnType<typeof startHelper>> | undefined;
  let output: Buffer[] = [];
  let starts = 0;
  const run: RunInImage = async (image, program, args, files) => {
    const tenancy = await claimed();
    const collect = async (bytes: Buffer) => void output.push(bytes);
    if (helper?.pod.shape.image.name !== image) {
      await helper?.remove();
      helper = await startHelper(tenancy, HELPER_PODS.check, namedImage(image, tenancy.release.settings), collect);
    }
    const { pod } = helper;
    const start = ++starts;
    output = [];
    await pod.call("start", { start, launch: { program, args, env: {}, files: launchFiles(files) } });
    const what = `${program} ${args.join(" ")} in ${image}`;
    const limit = { clock, what, timeoutMs: ANSWER_MS, code: "NR-NODE-PROGRAM" } as const;
    const { code } = await withDeadline(limit, () => pod.exitOf(start));
    return { code, said: Buffer.concat(output).toString(), imageId: pod.imageId };
  };
  // All checks run in the same pod, so run them one at a time.
  const checks = new Turns();
  const runInImage: RunInImage = (...args) => checks.take(() => run(...args));
  const prepared = await nodeKind.program.prepare({ plan, runId, runInImage });
  await helper?.remove();
  return prepared;
}
