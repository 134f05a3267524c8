import { hostname } from "node:os";
import type { Clock } from "../../core/clock.ts";
import { CodedError } from "../../core/errors.ts";
import type { Engine } from "../docker/engine/engine.ts";
import { type EngineRun, engineRuns, type ListedThing, removalOf } from "../docker/runs/things.ts";
import type { ClusterRun } from "../kubernetes/cluster-runs.ts";
import { hasKubeconfig, type Variables } from "../kubernetes/kubeconfig-files.ts";
import { cleanRun, listRuns, type RunOnMachine } from "./runs.ts";

/** A run that has processes on this machine, or something in its Docker Engine or Kubernetes cluster. */
export interface PresentRun extends Omit<RunOnMachine, "state"> {
  /** `elsewhere` if the run belongs to another machine that uses the same engine or cluster. */
  readonly state: RunOnMachine["state"] | "elsewhere";
  /** Its containers and networks in the engine. */
  readonly things: readonly ListedThing[];
  readonly inCluster?: ClusterRun;
  /** The machine of its runner; absent for this machine. */
  readonly from?: string;
}

/** All runs that were found, and the engine that was searched. */
export interface PresentRuns {
  readonly runs: readonly PresentRun[];
  /** Null if there is none. */
  readonly engine: Engine | null;
  /** The error of an engine that is configured but can't be reached. */
  readonly unreachable?: CodedError;
  /** The same for a cluster. */
  readonly noCluster?: CodedError;
}

/** Time that nodes in containers have to shut down cleanly. */
const GRACE_MS = 5_000;

/** Finds every run on this machine, in its Docker Engine and in its cluster, oldest first, by marks and labels. */
export async function presentRuns(
  env: Readonly<Record<string, string | undefined>>,
  clock: Clock,
): Promise<PresentRuns> {
  const { inClusters, noCluster } = await lookIntoCluster(env, clock);
  const local = listRuns();
  const { engine, found, unreachable } = await lookIntoEngine(env, clock);
  const byId = new Map(found.map((run) => [run.runId, run]));
  const onMachine = local.map((run): PresentRun => ({ ...run, things: byId.get(run.runId)?.things ?? [] }));
  const known = new Set(local.map(({ runId }) => runId));
  const inEngine = found
    .filter(({ runId }) => !known.has(runId))
    .map(({ runId, from, things }): PresentRun => {
      const here = from === hostname();
      const nobody = { runner: null, guardian: null, processes: [] };
      return { runId, state: here ? "leftover" : "elsewhere", ...nobody, things, ...(!here && { from }) };
    });
  const all = new Map([...onMachine, ...inEngine].map((run) => [run.runId, run]));
  for (const inCluster of inClusters) {
    const {
      place: { runId },
      heldBy: from,
    } = inCluster;
    const alone = {
      runId,
      state: from ? "elsewhere" : "leftover",
      runner: null,
      guardian: null,
      processes: [],
      things: [],
      ...(from && { from }),
    } as const;
    all.set(runId, { ...(all.get(runId) ?? alone), inCluster });
  }
  const runs = [...all.values()].sort((a, b) => (a.runId < b.runId ? -1 : 1));
  return { runs, engine, ...(unreachable && { unreachable }), ...(noCluster && { noCluster }) };
}

async function lookIntoCluster(
  env: Variables,
  clock: Clock,
): Promise<{ inClusters: readonly ClusterRun[]; noCluster?: CodedError }> {
  if (!hasKubeconfig(env)) return { inClusters: [] };
  try {
    const { clusterRuns } = await import("../kubernetes/cluster-runs.ts");
    return { inClusters: await clusterRuns(env, clock) };
  } catch (thrown) {
    if (thrown instanceof CodedError) return { inClusters: [], noCluster: thrown };
    throw thrown;
  }
}

async function lookIntoEngine(
  env: Readonly<Record<string, string | undefined>>,
  clock: Clock,
): Promise<{ engine: Engine | null; found: readonly EngineRun[]; unreachable?: CodedError }> {
  try {
    const { presentEngine } = await import("../docker/engine/engine.ts");
    const engine = await presentEngine(env, clock);
    if (!engine) return { engine, found: [] };
    return { engine, found: await engineRuns(engine) };
  } catch (thrown) {
    if (thrown instanceof CodedError) return { engine: null, found: [], unreachable: thrown };
    throw thrown;
  }
}

/** The result of removing either processes or things of the engine. */
export interface Removed {
  readonly removed: number;
  /** Those that are still there, each with the command that removes it. */
  readonly left: readonly { readonly what: string; readonly remove: string }[];
}

/** The result of removing a run. */
export interface Removal {
  readonly processes: Removed;
  /** Containers and networks. */
  readonly things: Removed;
  /** Objects in a cluster. */
  readonly objects: Removed;
}

/**
 * Removes a run: first what it has in the engine or cluster, then its processes.
 * @param isSettled true if the runner ended normally, so that nothing more is being created for the run
 */
export async function removeRun(
  runId: string,
  engine: Engine | null,
  clock: Clock,
  {
    isSettled = false,
    inCluster,
  }: { isSettled?: boolean | undefined; inCluster?: Pick<ClusterRun, "remove"> | undefined } = {},
): Promise<Removal> {
  const things = engine ? await removeThings(runId, engine, clock, isSettled) : { removed: 0, left: [] };
  const objects = (await inCluster?.remove()) ?? { removed: 0, left: [] };
  const { removed, left } = await cleanRun({ runId, clock });
  const processes = {
    removed: removed.length,
    left: left.map(({ pid, command }) => ({ what: `pid ${pid} (${command})`, remove: `kill -9 ${pid}` })),
  };
  return { processes, things, objects };
}

async function removeThings(runId: string, engine: Engine, clock: Clock, isSettled: boolean): Promise<Removed> {
  const { LANDING_MS, sweepEngine } = await import("../docker/runs/sweep.ts");
  const inFlight = isSettled ? Promise.resolve() : clock.sleep(LANDING_MS);
  const { removed, left } = await sweepEngine(engine, { runId, clock, graceMs: GRACE_MS, inFlight });
  return {
    removed: removed.length,
    left: left.map((thing) => ({ what: `${thing.kind} ${thing.name}`, remove: removalOf(thing) })),
  };
}

/** Returns everything that is still there after a removal. */
export function leftOf({ processes, things, objects }: Removal): Removed["left"] {
  return [...objects.left, ...things.left, ...processes.left];
}

/** Returns `removed 4 of 4 processes and 7 of 7 containers and networks`; null if there was nothing to remove. */
export function removalText({ processes, things, objects }: Removal): string | null {
  const parts = [
    [processes, "processes"],
    [things, "containers and networks"],
    [objects, "Kubernetes objects"],
  ] as const;
  const texts = parts.flatMap(([{ removed, left }, noun]) => {
    const all = removed + left.length;
    return all === 0 ? [] : [`${removed} of ${all} ${noun}`];
  });
  return texts.length === 0 ? null : `removed ${texts.join(" and ")}`;
}
