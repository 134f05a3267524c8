import type { Clock } from "../../core/clock.ts";
import { attempt } from "../files/attempt.ts";
import { type MarkedProcess, type ProcessState, type ProcessTable, processTable } from "./process-table.ts";
import type { ProcessIdentity } from "./run-marks.ts";

/** Poll interval while waiting for processes to exit. */
const POLL_INTERVAL_MS = 20;
/** Interval between full scans of the process table during that wait. Each scan takes milliseconds of CPU time. */
const SEARCH_INTERVAL_MS = 200;
/**
 * The maximum extra time for a guardian's clean-up commands. The command `hide-secrets` must read all logs and state.
 */
const CLEAN_UP_MS = 30_000;
/** The time that a guardian has to exit after its last command. */
const EXIT_MS = 1_000;

/** Returns the current state of a process; null if it has ended, even if another process has its pid now. */
export function lookAt(identity: ProcessIdentity, table: ProcessTable = processTable): ProcessState | null {
  const look = table.look(identity.pid);
  return look && look.startTicks === identity.startTicks ? look : null;
}

/** Returns the identity of the process that has this pid now, or null. */
export function identify(pid: number, table: ProcessTable = processTable): ProcessIdentity | null {
  const look = table.look(pid);
  return look && { pid, startTicks: look.startTicks };
}

/**
 * Sends a signal to this process, unless its pid has been reused.
 * @returns false if the process has already exited
 */
export function signalProcess(identity: ProcessIdentity, signal: NodeJS.Signals, table = processTable): boolean {
  if (!lookAt(identity, table)) return false;
  return attempt(() => process.kill(identity.pid, signal), ["ESRCH"]) ?? false;
}

/**
 * Returns every live process of a run, except this process. The guardian's standby process (its deputy) comes first: it
 * must be killed before the guardian, or it would start a new one.
 */
export function processesOf(runId: string, table: ProcessTable = processTable): MarkedProcess[] {
  const found = table.marked().filter((process) => process.runId === runId);
  const isDeputy = ({ role }: MarkedProcess) => role === "deputy";
  return [...found.filter(isDeputy), ...found.filter((process) => !isDeputy(process))];
}

/** The result of killing a run's processes. */
export interface Sweep {
  /** Processes that were terminated. */
  readonly removed: readonly MarkedProcess[];
  /** Processes that were still running at the deadline, for example because they belong to another user. */
  readonly left: readonly MarkedProcess[];
}

export interface SweepOptions {
  readonly runId: string;
  readonly clock: Clock;
  /** Time between SIGTERM and SIGKILL; 0, the default, kills immediately. */
  readonly graceMs?: number;
  /** How long to keep sending SIGKILL after `graceMs`; 5 s by default. */
  readonly timeoutMs?: number;
  /** Returns true for processes that must keep running. */
  readonly except?: (found: MarkedProcess) => boolean;
  readonly table?: ProcessTable;
}

/** The pending shutdowns of shell commands. These commands have already received SIGTERM. */
export const endings = new Set<Promise<void>>();

/**
 * Kills the processes of a run until two checks in a row find none: the second finds a process that was being created
 * during the first. Doesn't throw if a process can't be killed.
 */
export async function sweepProcesses(options: SweepOptions): Promise<Sweep> {
  const { runId, clock, graceMs = 0, timeoutMs = 5_000, except = () => false, table = processTable } = options;
  const seen = new Map<string, MarkedProcess>();
  const present = () => processesOf(runId, table).filter((process) => !except(process));
  const pass = (found: MarkedProcess[], signalsFor: (isNew: boolean) => readonly NodeJS.Signals[]) => {
    for (const process of found) {
      const id = idOf(process);
      // EPERM means that the process belongs to another user. It is then reported as still running.
      for (const signal of signalsFor(!seen.has(id))) attempt(() => signalProcess(process, signal, table), ["EPERM"]);
      seen.set(id, process);
    }
    return found;
  };
  /** Sleeps until the processes have ended, or until it is time to search for new ones. */
  const settle = async (found: readonly MarkedProcess[], end: number) => {
    const next = Math.min(end, clock.now() + SEARCH_INTERVAL_MS);
    do await clock.sleep(POLL_INTERVAL_MS);
    while (clock.now() < next && found.some((process) => lookAt(process, table)));
  };

  if (graceMs > 0) {
    await Promise.allSettled(endings);
    let graceEnd = clock.now() + graceMs;
    const latestEnd = graceEnd + CLEAN_UP_MS;
    const ask = () => {
      const found = present();
      const cleaning = cleaningUp(found, (process) => seen.has(idOf(process)));
      if (cleaning.size > 0) graceEnd = Math.min(latestEnd, Math.max(graceEnd, clock.now() + EXIT_MS));
      const others = found.filter(({ pid }) => !cleaning.has(pid));
      // SIGCONT lets a paused process handle SIGTERM. Send SIGTERM only once: a second one makes some programs abort.
      return pass(others, (isNew) => (isNew ? ["SIGTERM", "SIGCONT"] : []));
    };
    for (let asked = ask(); asked.length > 0 && clock.now() < graceEnd; asked = ask()) await settle(asked, graceEnd);
  }

  const deadline = clock.now() + timeoutMs;
  let emptyPasses = 0;
  let left: MarkedProcess[] = [];
  while (emptyPasses < 2) {
    left = pass(present(), () => ["SIGKILL"]);
    emptyPasses = left.length === 0 ? emptyPasses + 1 : 0;
    if (left.length > 0 && clock.now() >= deadline) break;
    if (emptyPasses < 2) await settle(left, deadline);
  }
  const remaining = new Set(left.map(idOf));
  return { removed: [...seen].filter(([id]) => !remaining.has(id)).map(([, process]) => process), left };
}

const idOf = ({ pid, startTicks }: ProcessIdentity) => `${pid}@${startTicks}`;

/** Returns the pids of a guardian's clean-up commands and their children. The guardian waits for them. */
function cleaningUp(found: readonly MarkedProcess[], wasAsked: (process: MarkedProcess) => boolean): Set<number> {
  const newChildren = ({ pid }: MarkedProcess) => found.filter((child) => child.parent === pid && !wasAsked(child));
  // Between fork and exec, a clean-up command can't be identified by its environment. But a guardian that has received
  // SIGTERM starts only clean-up commands, so count all its new children.
  const commandsOf = (guardian: MarkedProcess) =>
    newChildren(guardian).filter(({ role, node }) => wasAsked(guardian) || (role === "runner" && node === undefined));
  const started = new Set(found.filter(({ role }) => role === "guardian").flatMap(commandsOf));
  for (const process of started) for (const child of newChildren(process)) started.add(child);
  return new Set([...started].map(({ pid }) => pid));
}
