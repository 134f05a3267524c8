/** Signals and ends the process groups of the user's commands. */

import type { ChildProcess } from "node:child_process";
import type { Clock } from "../../core/clock.ts";
import { attempt } from "../files/attempt.ts";
import { descendantsOf, liveGroups, processTable } from "./process-table.ts";
import { endings } from "./processes.ts";
import { SignalInterrupt } from "./signal-interrupt.ts";

/** How long a process group may take to exit before it gets the next, stronger signal. */
const GRACE_MS = 3_000;
/** How long a command itself may clean up after a signal that the user has sent. */
const CLEAN_UP_MS = 10_000;
const POLL_MS = 20;
/** Scan the process table only once in this many polls, because a scan costs far more than a poll. */
const POLLS_PER_SCAN = 5;

/** The process groups of all running commands. */
const ownGroups = new Set<number>();

/** Commands that end together, when the signal aborts or on {@link close}. */
export class CommandGroups {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #killsLeftovers: boolean;
  readonly #running = new Set<number>();
  readonly #left = new Set<number>();
  readonly #closing = () => void this.close();
  #ending: Promise<void> | undefined;

  /** @param killsLeftovers true to also end what finished commands left in their groups */
  constructor(clock: Clock, signal: AbortSignal, killsLeftovers: boolean) {
    this.#clock = clock;
    this.#signal = signal;
    this.#killsLeftovers = killsLeftovers;
    signal.addEventListener("abort", this.#closing, { once: true });
  }

  /** Adds a detached command. @param aborted ends only this command */
  add(child: ChildProcess, aborted?: AbortSignal): void {
    const { pid } = child;
    if (pid === undefined) return;
    this.#running.add(pid);
    ownGroups.add(pid);
    const abort = () => signalGroup(pid, "SIGTERM");
    aborted?.addEventListener("abort", abort);
    child.once("close", () => {
      aborted?.removeEventListener("abort", abort);
      this.#running.delete(pid);
      ownGroups.delete(pid);
      if (this.#killsLeftovers && signalGroup(pid, 0)) this.#left.add(pid);
    });
  }

  /** Sends the signal that interrupted this program, if any, then SIGTERM, then SIGKILL, until the groups are gone. */
  async close(): Promise<void> {
    this.#signal.removeEventListener("abort", this.#closing);
    // Skip a finished command's group if its leader's pid is in use again, because that is then an unrelated group.
    const groups = [...this.#running, ...[...this.#left].filter((pid) => processTable.look(pid) === null)];
    // Signal the groups only once, because a second signal would interrupt a command's own clean-up.
    const own = (this.#ending ??= this.#end(groups));
    endings.add(own);
    await own.finally(() => endings.delete(own));
    this.#left.clear();
    this.#ending = undefined;
  }

  async #end(groups: readonly number[]): Promise<void> {
    const { reason } = this.#signal;
    const received = reason instanceof SignalInterrupt ? reason.signal : null;
    let left = received ? await this.#ask(groups, received, CLEAN_UP_MS) : groups;
    if (received !== "SIGTERM") left = await this.#ask(left, "SIGTERM", GRACE_MS);
    for (const pid of left) signalGroup(pid, "SIGKILL");
  }

  /**
   * Signals process groups, waits, and returns those that are still alive. It waits for whole groups, because a shell
   * exits at once while the script that it has started may still clean up.
   * @param leaderMs the timeout while a group leader is alive. It is shorter otherwise, because a shell's background
   *   jobs ignore SIGINT
   */
  async #ask(leaders: readonly number[], name: NodeJS.Signals, leaderMs: number): Promise<readonly number[]> {
    const clock = this.#clock;
    // A stopped command can handle the signal only once it continues.
    let left = leaders.filter((pid) => signalGroup(pid, name) && signalGroup(pid, "SIGCONT"));
    const sentAt = clock.now();
    const waitMs = () => (left.some((pid) => attempt(() => process.kill(pid, 0))) ? leaderMs : GRACE_MS);
    let wasLive = new Set(left);
    for (let polls = 1; left.length > 0 && clock.now() < sentAt + waitMs(); polls++) {
      await clock.sleep(POLL_MS);
      left = left.filter((pid) => signalGroup(pid, 0));
      if (left.length === 0 || polls % POLLS_PER_SCAN !== 0) continue;
      // Ignore groups with only zombies. In a container, PID 1 may never reap them.
      const live = liveGroups();
      // A group counts as gone only after two scans, because one scan can miss a process that is being created.
      left = left.filter((pid) => live.has(pid) || wasLive.has(pid));
      wasLive = live;
    }
    return left;
  }
}

/** Sends a signal to all running commands. Returns false if there is none. */
export function signalCommands(name: NodeJS.Signals): boolean {
  return [...ownGroups].filter((pid) => signalGroup(pid, name)).length > 0;
}

/** Sends a signal to a command and all its descendants. Returns false if the pid isn't that of a command. */
export function signalCommand(pid: number, name: NodeJS.Signals): boolean {
  if (!ownGroups.has(pid)) return false;
  // Also signal descendants outside the process group, because programs such as timeout(1) leave it.
  const strays = descendantsOf(pid).filter(({ group }) => group !== pid);
  signalGroup(pid, name);
  for (const stray of strays) attempt(() => process.kill(stray.pid, name), ["ESRCH", "EPERM"]);
  return true;
}

/** Returns false if the group has ended, or belongs to another user (sudo). */
function signalGroup(leader: number, name: NodeJS.Signals | 0): boolean {
  return attempt(() => process.kill(-leader, name), ["ESRCH", "EPERM"]) ?? false;
}
