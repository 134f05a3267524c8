import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { waitFor } from "../../core/wait.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import { usesPodAccount, type Variables } from "./client/kubeconfig-files.ts";
import { renewLease } from "./client/lease.ts";
import { connectToPlace, type PlaceRecord } from "./client/run-place.ts";
import type { PodNode } from "./deliver.ts";
import { Forwards } from "./forwards.ts";
import { PodLog } from "./pods/pod-log.ts";
import { podRoute } from "./pods/pod-route.ts";
import type { OutputPlace } from "./supervisor/protocol.ts";
import { SupervisorClient } from "./supervisor-client.ts";
import { definedVariables, type Tenancy } from "./tenancy.ts";

/** The data that a runner hands over to a background process if it exits and leaves its network running. */
interface Handover {
  readonly place: PlaceRecord;
  readonly lease: string;
  readonly isForwarded: boolean;
  readonly nodes: readonly {
    readonly name: string;
    readonly pod: string;
    readonly reach: BoundNode["reach"];
    readonly read: OutputPlace | undefined;
  }[];
}

/**
 * The handover data goes into this file, because it may be too long for a command line. The background process deletes
 * the file once its ports are open.
 */
const FILE = ".kept.json";
const TOKEN = "NOMOS_RUN_POD_TOKEN";

/** Starts the background process that renews the Lease, collects the logs and forwards the local ports. */
export async function startRelay(
  { folder, spawner, clock }: DeployContext,
  tenancy: Tenancy,
  nodes: readonly PodNode[],
  env: Variables,
): Promise<void> {
  const handover: Handover = {
    place: tenancy.place,
    lease: tenancy.leaseName,
    isForwarded: podRoute(tenancy.api).isForwarded,
    nodes: nodes.map(({ bound: { name, reach }, pod }) => ({
      name,
      reach,
      pod: `${pod.name}-0`,
      read: pod.supervisor?.place,
    })),
  };
  await writeFileAtomically(join(folder, FILE), JSON.stringify(handover));
  const logFile = join(folder, "guardian.log");
  const variables = { ...definedVariables(env), [TOKEN]: tenancy.token };
  const command = selfCommand(["keep-cluster", folder]);
  await spawner.spawn({ name: "relay", role: "runner", ...command, cwd: folder, env: variables, logFile });
  await waitFor({
    clock,
    what: "the nodes' local ports to open again",
    timeoutMs: 30_000,
    intervalMs: 20,
    facets: { hint: `See ${logFile}.` },
    look: () =>
      existsSync(join(folder, FILE)) ? { done: false, seen: "they are closed" } : { done: true, value: null },
  });
}

/** Runs `nomos-run keep-cluster FOLDER` until it is terminated or the run's Lease is gone. */
export async function runRelay(
  [folder = ""]: readonly string[],
  env: Variables,
  terminate: AbortSignal,
  say: (line: string) => void,
): Promise<void> {
  const { place, lease, isForwarded, nodes } = JSON.parse(readFileSync(join(folder, FILE), "utf8")) as Handover;
  const api = await connectToPlace(place, env, systemClock);
  if (isForwarded) podRoute(api).useForwards();
  const forwards = new Forwards(api, place.namespace);
  if (!usesPodAccount(env)) for (const { pod, reach } of nodes) await forwards.open(pod, reach);
  rmSync(join(folder, FILE));
  const over = new AbortController();
  const following = nodes.map(async ({ name, pod, read }) => {
    const log = new PodLog(folder, name, say, ({ message }) => say(message));
    const supervisor = new SupervisorClient(api, place.namespace, pod, env[TOKEN] ?? "");
    supervisor.isKept = true;
    if (read) supervisor.place = read;
    await supervisor.follow(log.write, over.signal);
    await log.close();
  });
  await renewLease(api, place.namespace, lease, terminate);
  over.abort();
  forwards.close();
  podRoute(api).close();
  await Promise.all(following);
}
