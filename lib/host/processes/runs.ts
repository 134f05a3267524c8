import type { Clock } from "../../core/clock.ts";
import { type MarkedProcess, processTable } from "./process-table.ts";
import { lookAt, type Sweep, sweepProcesses } from "./processes.ts";
import type { ProcessIdentity } from "./run-marks.ts";

/** A run that has processes on this machine. */
export interface RunOnMachine {
  readonly runId: string;
  /**
   * `running`: its runner is alive. `kept`: the runner has ended, and the guardian keeps the nodes running or is
   * removing them. `leftover`: there is no runner, and the guardian is missing or paused.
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
        state: runner ? "running" : guardian && !guardian.paused ? "kept" : "leftover",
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
  return sweepProcesses({ graceMs: 7_000, ...options });
}
