import { errorText } from "../../../core/errors.ts";
import { waitFor } from "../../../core/wait.ts";
import { RUN_LABEL } from "../../../host/docker/runs/labels.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import type { Removed } from "../../../host/processes/runs.ts";
import { quoteWord } from "../../../host/programs/command-words.ts";
import type { KubeApi } from "./api.ts";
import type { Variables } from "./kubeconfig-files.ts";
import { deleteLabelled, deleteObject, listMetadata, type ObjectKind, PART_LABEL, type RunPart } from "./resources.ts";
import type { RightsMode } from "./rights.ts";
import { connectToPlace, type PlaceRecord, type RunPlace } from "./run-place.ts";

/** The kinds are listed in removal order. Controllers go first, since they would replace deleted pods. */
const NETWORK_KINDS = [
  "StatefulSet",
  "Pod",
  "NetworkPolicy",
  "Service",
  "Secret",
  "PersistentVolumeClaim",
  "Lease",
] as const;
const JOB_KINDS = ["Job", "RoleBinding", "Role", "ServiceAccount"] as const;
const POLL_MS = 200;
/** How long a request that was in flight when the runner died may take to complete. */
const LANDING_MS = 2_000;
/** A sweep gives up when nothing has disappeared for this long. */
const STUCK_MS = 75_000;

export interface ObjectName {
  readonly kind: ObjectKind;
  readonly name: string;
}

type ListedObject = ObjectName & { readonly isTerminating: boolean };

/** Returns the label selector for all objects of a run, or only for one part, such as its network. */
type Scope = RunPlace & { readonly part?: RunPart };

/** Returns the id of an object in the inventory. */
export function objectId(namespace: string, { kind, name }: ObjectName): string {
  return kind === "Namespace" ? `Namespace ${name}` : `${kind} ${namespace}/${name}`;
}

/** Returns the kinds of objects that a run may have. */
export function kindsOf({ ownsNamespace, startsJob }: RightsMode): readonly ObjectKind[] {
  return [...(ownsNamespace ? (["Namespace"] as const) : []), ...(startsJob ? JOB_KINDS : []), ...NETWORK_KINDS];
}

function selectorOf({ runId, part }: Scope): string {
  return `${RUN_LABEL}=${runId}${part ? `,${PART_LABEL}=${part}` : ""}`;
}

/** Selects a run's Job and the objects that belong to it. */
export function runnerSelector(place: RunPlace): string {
  return selectorOf({ ...place, part: "runner" });
}

/** Selects the Job of a search's workers, and the objects that belong to it. */
export function workerSelector(place: RunPlace): string {
  return selectorOf({ ...place, part: "worker" });
}

/** Lists the objects that have a run's label. */
export async function objectsOf(api: KubeApi, scope: Scope): Promise<readonly ListedObject[]> {
  const lists = kindsOf(scope).map(async (kind) => {
    const found = await listMetadata(api, kind, scope.namespace, selectorOf(scope));
    const own = found.filter(({ name }) => kind !== "Namespace" || name === scope.namespace);
    return own.map(({ name, deletionTimestamp }) => ({ kind, name, isTerminating: deletionTimestamp !== undefined }));
  });
  return (await Promise.all(lists)).flat();
}

/**
 * Removes the objects that have a run's label, until two checks in a row find none.
 * @throws CodedError NR-K8S-*
 */
export async function sweepCluster(api: KubeApi, scope: Scope): Promise<Removed> {
  const { clock, context } = api;
  const seen = new Set<string>();
  let left: readonly ListedObject[] = [];
  // After an API server restart, kubelets and controllers may take two minutes to reconnect.
  const timeoutMs = () => (api.wasDown ? 2 * STUCK_MS : STUCK_MS);
  for (let emptyPolls = 0, changedAt = clock.now(); emptyPolls < 2 && clock.now() - changedAt < timeoutMs(); ) {
    const before = left.length;
    left = await objectsOf(api, scope);
    if (left.length < before) changedAt = clock.now();
    emptyPolls = left.length === 0 ? emptyPolls + 1 : 0;
    for (const object of left) seen.add(objectId(scope.namespace, object));
    const kinds = new Set(left.filter(({ isTerminating }) => !isTerminating).map(({ kind }) => kind));
    // The Lease goes last, so that `clean` can still find the run if the sweep is interrupted.
    if (left.some(({ kind }) => kind !== "Lease")) kinds.delete("Lease");
    for (const kind of kinds) {
      if (kind === "Namespace") await deleteObject(api, kind, scope.namespace, scope.namespace);
      else await deleteLabelled(api, kind, scope.namespace, selectorOf(scope));
    }
    if (left.length > 0) await clock.sleep(Math.min(2_000, POLL_MS + 10 * seen.size));
  }
  return {
    removed: seen.size - left.length,
    left: left.map((object) => ({
      what: objectId(scope.namespace, object),
      remove: `kubectl --context ${quoteWord(context.name)} -n ${scope.namespace} delete ${object.kind.toLowerCase()} ${object.name}`,
    })),
  };
}

/**
 * Runs `nomos-run sweep-cluster RECORD`, which removes a run's objects from its cluster. The guardian process starts
 * this command if the runner has died.
 * @returns the exit code
 */
export async function runClusterSweep(
  [written = ""]: readonly string[],
  env: Variables,
  say: (line: string) => void,
): Promise<number> {
  const record = JSON.parse(written) as PlaceRecord & Scope;
  const landed = systemClock.sleep(LANDING_MS);
  const api = await waitFor<KubeApi>({
    clock: systemClock,
    what: `the cluster of run ${record.runId}`,
    timeoutMs: STUCK_MS,
    intervalMs: 1_000,
    look: () =>
      connectToPlace(record, env, systemClock).then(
        (value) => ({ done: true, value }),
        (thrown: unknown) => ({ done: false, seen: errorText(thrown) }),
      ),
  });
  const first = await sweepCluster(api, record);
  await landed;
  const { removed, left } = await sweepCluster(api, record);
  say(`removed ${first.removed + removed} objects of run ${record.runId} from ${record.server}`);
  for (const { what, remove } of left) say(`could not remove ${what}: ${remove}`);
  return left.length === 0 ? 0 : 1;
}
