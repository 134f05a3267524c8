import { dirname } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { type MarkedProcess, processTable } from "./process-table.ts";
import { lookAt, type Sweep, signalProcess, sweepProcesses } from "./processes.ts";
import type { ProcessIdentity } from "./run-marks.ts";

/** A run that has processes on this machine. */
export interface RunOnMachine {
  readonly runId: string;
  /**
   * `running`: its runner is alive. `kept`: the runner of `up` holds the network in the background, or the runner has
   * ended and the guardian keeps the nodes running or is removing them.
   * `leftover`: there is no runner, and the guardian is missing or paused.
   */
  readonly state: "running" | "kept" | "leftover";
  readonly runner: ProcessIdentity | null;
  readonly guardian: MarkedProcess | null;
  /** All of the run's processes except the guardian, with nodes first and sorted by name. */
  readonly processes: readonly MarkedProcess[];
}

/** The result of removing one kind of resource. */
export interface Removed {
  readonly removed: number;
  /** The resources that remain, each with the command that removes it. */
  readonly left: readonly { readonly what: string; readonly remove: string }[];
}

/** Lists the runs that have a process on this machine, oldest first. Reads the process table, not files. */
export function listRuns(): RunOnMachine[] {
  const byRun = Map.groupBy(processTable.marked(), (found) => found.runId);
  return [...byRun]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([runId, found]) => {
      const guardian = found.find((process) => process.role === "guardian") ?? null;
      const marked = found.find((process) => process.runner !== undefined)?.runner;
      const runner = marked && lookAt(marked) ? marked : null;
      return {
        runId,
        state: runner && !guardian?.isHeld ? "running" : runner || (guardian && !guardian.paused) ? "kept" : "leftover",
        runner,
        guardian,
        processes: found
          .filter((process) => process !== guardian)
          .sort((a, b) => (a.node ?? "~").localeCompare(b.node ?? "~") || a.pid - b.pid),
      };
    });
}

/**
 * Terminates every process of a run on this machine, with SIGTERM and then SIGKILL. A guardian among them also removes
 * the run's containers or pods.
 * @param graceMs time from SIGTERM to SIGKILL; by default 7 s, which lets a guardian finish stopping its nodes
 */
export async function cleanRun(options: { runId: string; clock: Clock; graceMs?: number }): Promise<Sweep> {
  await endHolder(options.runId, options.clock, options.graceMs === 0 ? 0 : undefined);
  return sweepProcesses({ graceMs: 7_000, ...options });
}

/**
 * Stops the background runner of a network that was left running. The run's guardian takes over the nodes, and the
 * runner writes its report.
 * @param graceMs time from SIGTERM to SIGKILL; by default enough to hand the pods of a cluster over
 * @returns false if the run has no such runner
 */
export async function endHolder(runId: string, clock: Clock, graceMs = 60_000): Promise<boolean> {
  const { runner, state } = listRuns().find((run) => run.runId === runId) ?? {};
  if (!runner || state !== "kept" || runner.pid === process.pid) return false;
  for (const signal of ["SIGTERM", "SIGCONT"] as const) signalProcess(runner, signal);
  const deadline = clock.now() + graceMs;
  while (lookAt(runner) && clock.now() < deadline) await clock.sleep(20);
  signalProcess(runner, "SIGKILL");
  return true;
}

/** Derives the run folder from the guardian's `--log` argument. */
export function folderOfRun({ guardian }: RunOnMachine): string | undefined {
  const log = / guardian --log (.+\/guardian\.log)$/.exec(guardian?.command ?? "")?.[1];
  return log === undefined ? undefined : dirname(log);
}
