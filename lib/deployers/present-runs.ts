import { hostname } from "node:os";
import type { Clock } from "../core/clock.ts";
import { CodedError } from "../core/errors.ts";
import type { Engine } from "../host/docker/engine/engine.ts";
import { type EngineRun, engineRuns, type ListedThing, removalOf } from "../host/docker/runs/things.ts";
import { cleanRun, endHolder, listRuns, type Removed, type RunOnMachine } from "../host/processes/runs.ts";
import type { ClusterRun } from "./kubernetes/client/cluster-runs.ts";
import { hasKubeconfig, type Variables } from "./kubernetes/client/kubeconfig-files.ts";

/** A run that has processes on this machine, or something in its Docker Engine or Kubernetes cluster. */
export interface PresentRun extends Omit<RunOnMachine, "state"> {
  /**
   * `elsewhere` if the run belongs to another machine that uses the same engine or cluster. `in-cluster` if its runner
   * is a Job.
   */
  readonly state: RunOnMachine["state"] | "elsewhere" | "in-cluster";
  /** The run's containers and networks in the Docker Engine. */
  readonly things: readonly ListedThing[];
  readonly inCluster?: ClusterRun;
  /** The name of the machine that owns the run; absent for this machine. */
  readonly from?: string;
}

/** All runs that were found, and the engine that was searched. */
export interface PresentRuns {
  readonly runs: readonly PresentRun[];
  /** Null if no Docker Engine is available. */
  readonly engine: Engine | null;
  /** Set if a Docker Engine is configured but unreachable. */
  readonly unreachable?: CodedError;
  /** Set if a Kubernetes cluster is configured but unreachable. */
  readonly noCluster?: CodedError;
}

/** Time that nodes in containers have to shut down cleanly. */
const GRACE_MS = 5_000;

/**
 * Finds every run on this machine, in its Docker Engine and in its cluster, oldest first. It recognises processes by
 * their environment variables, and other resources by their labels.
 */
export async function presentRuns(env: Variables, clock: Clock): Promise<PresentRuns> {
  const { inClusters, noCluster } = await searchCluster(env, clock);
  const local = listRuns();
  const { engine, found, unreachable } = await searchEngine(env, clock);
  const all = new Map<string, PresentRun>(local.map((run) => [run.runId, { ...run, things: [] }]));
  for (const { runId, from, things } of found) {
    all.set(runId, { ...(all.get(runId) ?? withoutProcesses(runId, from === hostname() ? null : from)), things });
  }
  for (const inCluster of inClusters) {
    const { runId } = inCluster.place;
    const run = all.get(runId) ?? withoutProcesses(runId, inCluster.heldBy || null);
    all.set(runId, { ...run, inCluster, ...(inCluster.hasJob && { state: "in-cluster" }) });
  }
  const runs = [...all.values()].sort((a, b) => (a.runId < b.runId ? -1 : 1));
  return { runs, engine, ...(unreachable && { unreachable }), ...(noCluster && { noCluster }) };
}

/** Describes a run that has no process here. @param from the other machine that runs it, if any */
function withoutProcesses(runId: string, from: string | null): PresentRun {
  const run = { runId, state: "leftover", runner: null, guardian: null, processes: [], things: [] } as const;
  return from === null ? run : { ...run, state: "elsewhere", from };
}

async function searchCluster(
  env: Variables,
  clock: Clock,
): Promise<{ inClusters: readonly ClusterRun[]; noCluster?: CodedError }> {
  if (!hasKubeconfig(env)) return { inClusters: [] };
  try {
    const { clusterRuns } = await import("./kubernetes/client/cluster-runs.ts");
    return { inClusters: await clusterRuns(env, clock) };
  } catch (thrown) {
    if (thrown instanceof CodedError) return { inClusters: [], noCluster: thrown };
    throw thrown;
  }
}

async function searchEngine(
  env: Variables,
  clock: Clock,
): Promise<{ engine: Engine | null; found: readonly EngineRun[]; unreachable?: CodedError }> {
  try {
    const { presentEngine } = await import("../host/docker/engine/engine.ts");
    const engine = await presentEngine(env, clock);
    return { engine, found: engine ? await engineRuns(engine) : [] };
  } catch (thrown) {
    if (thrown instanceof CodedError) return { engine: null, found: [], unreachable: thrown };
    throw thrown;
  }
}

/** The result of removing a run. */
export interface Removal {
  readonly processes: Removed;
  /** The result of removing the run's Docker containers and networks. */
  readonly things: Removed;
  /** The result of removing the run's Kubernetes objects. */
  readonly objects: Removed;
}

/**
 * Removes a run: first its Docker and Kubernetes resources, then its processes.
 * @param options.isSettled true if the runner ended normally, so that nothing more is being created for the run
 */
export async function removeRun(
  runId: string,
  engine: Engine | null,
  clock: Clock,
  options: { isSettled?: boolean | undefined; inCluster?: Pick<ClusterRun, "remove"> | undefined } = {},
): Promise<Removal> {
  const { isSettled = false, inCluster } = options;
  await endHolder(runId, clock);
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
  const { LANDING_MS, sweepEngine } = await import("../host/docker/runs/sweep.ts");
  const inFlight = isSettled ? Promise.resolve() : clock.sleep(LANDING_MS);
  const { removed, left } = await sweepEngine(engine, { runId, clock, graceMs: GRACE_MS, inFlight });
  return {
    removed: removed.length,
    left: left.map((thing) => ({ what: `${thing.kind} ${thing.name}`, remove: removalOf(thing) })),
  };
}

/** Returns the resources that could not be removed. */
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
