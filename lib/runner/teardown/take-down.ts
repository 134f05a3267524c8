import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { connectToPlace, readPlace } from "../../deployers/kubernetes/client/run-place.ts";
import { sweepCluster } from "../../deployers/kubernetes/client/sweep.ts";
import { isListening } from "../../deployers/local/listeners.ts";
import { type Removal, removeRun } from "../../deployers/present-runs.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { isGone as isGoneFrom, readItemId } from "../../host/docker/runs/things.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { lookAt } from "../../host/processes/processes.ts";
import type { InventoryItem } from "../../model/backend/inventory.ts";
import { runsIn } from "../../model/traits.ts";
import { type RunReport, readReport } from "../record/run-report.ts";

type Variables = Readonly<Record<string, string | undefined>>;

export interface TakenDown {
  readonly removal: Removal;
  /** The run's report with its current inventory; null if its folder has none. */
  readonly report: RunReport | null;
  /** The error if the Docker Engine was unreachable. Set only if the run isn't known to use Docker. */
  readonly unreachable?: CodedError;
}

/**
 * Removes a run's resources from this machine and from its backend, checks what is left, and updates the inventory in
 * its `run.json`.
 * @param folder the run's folder; null when it isn't known
 * @param env locates the Docker Engine if the run folder doesn't record it
 * @throws CodedError NR-DOCKER-* when the run used an engine that can't be reached
 */
export async function takeDown(runId: string, folder: string | null, env: Variables): Promise<TakenDown> {
  const report = folder === null ? null : readReport(folder);
  const { engine, unreachable } = await engineOf(report, folder, env);
  const place = folder === null ? null : readPlace(folder);
  const inCluster = place
    ? { remove: async () => sweepCluster(await connectToPlace(place, env, systemClock), place) }
    : undefined;
  const removal = await removeRun(runId, engine, systemClock, { isSettled: report?.kept, inCluster });
  if (!report || folder === null) return { removal, report, ...(unreachable && { unreachable }) };
  const left = new Set(removal.objects.left.map(({ what }) => what));
  const isRemoved = async (item: InventoryItem) =>
    item.kind === "kubernetes" ? place !== null && !left.has(item.id) : await isGone(item, engine);
  return { removal, report: await recordRemoval(join(folder, "run.json"), report, isRemoved) };
}

/** Returns the engine that the run used: the one that its folder names, else the default one. */
async function engineOf(
  report: RunReport | null,
  folder: string | null,
  env: Variables,
): Promise<{ engine: Engine | null; unreachable?: CodedError }> {
  if (report && !runsIn(report.deployer, "containers")) return { engine: null };
  const { recordedEngine } = await import("../../host/docker/engine/address.ts");
  const recorded = folder === null ? null : recordedEngine(folder);
  const { connectEngine, presentEngine } = await import("../../host/docker/engine/engine.ts");
  try {
    if (recorded) return { engine: await connectEngine(recorded, systemClock) };
    // If the run folder doesn't name the engine, the inventory may.
    const url = report?.inventory.items.map(({ id }) => readItemId(id)?.url).find((each) => each !== undefined);
    return { engine: await presentEngine(url === undefined ? env : { ...env, DOCKER_HOST: url }, systemClock) };
  } catch (thrown) {
    // Most runs use no engine, so a stopped engine must not prevent the removal of their processes.
    if (report || !(thrown instanceof CodedError)) throw thrown;
    return { engine: null, unreachable: thrown };
  }
}

async function recordRemoval(
  path: string,
  report: RunReport,
  isRemoved: (item: InventoryItem) => Promise<boolean>,
): Promise<RunReport> {
  const items = await Promise.all(
    report.inventory.items.map(async (item) => ({ ...item, removed: item.removed || (await isRemoved(item)) })),
  );
  const removed = items.filter((item) => item.removed).length;
  if (removed === report.inventory.removed) return report;
  const now: RunReport = {
    ...report,
    inventory: { created: items.length, removed, items },
    takenDownAt: new Date(wallNow()).toISOString(),
  };
  await writeFileAtomically(path, `${JSON.stringify(now, null, 2)}\n`);
  return now;
}

/** Checks whether an item is gone; false if that can't be determined here. */
async function isGone({ kind, id }: InventoryItem, engine: Engine | null): Promise<boolean> {
  const [, pid, startTicks] = /^pid (\d+) @ (\d+)$/.exec(id) ?? [];
  if (kind === "process" && pid !== undefined) {
    return lookAt({ pid: Number(pid), startTicks: Number(startTicks) }) === null;
  }
  const inEngine = readItemId(id);
  if (engine && inEngine && (kind === "container" || kind === "network" || kind === "volume")) {
    return await isGoneFrom(engine, { kind, id: inEngine.id });
  }
  const [, host, port] = /^tcp (\S+):(\d+)$/.exec(id) ?? [];
  return kind === "socket" && host !== undefined && !(await isListening({ host, port: Number(port) }));
}
