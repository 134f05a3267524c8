import { randomUUID } from "node:crypto";
import { rmSync, statfsSync, writeFileSync } from "node:fs";
import { uptime } from "node:os";
import { join } from "node:path";
import { CodedError, systemCode } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { EventData, EventSink, NodeProcess, RunEvent } from "../../model/events/events.ts";
import { writeError } from "../files/disk-errors.ts";
import { measureProcessors, ProcessorWaits, processesOfContainers, waitedMs } from "./machine-load.ts";
import { NodeMemory } from "./node-memory.ts";
import { systemClock, wallNow } from "./system-clock.ts";
import { readSystemFile } from "./system-file.ts";

/** How often the clocks are compared to detect stalls and jumps. */
const BEAT_MS = 100;
/** The shortest stall that is recorded. Garbage collection pauses are shorter than this. */
const MIN_STALL_MS = 250;
/** The smallest wall-clock jump that is recorded. Smaller ones are noise from reading the clocks in sequence. */
export const MIN_STEP_MS = 100;
/** Maximum number of attempts to read all clocks without being preempted. */
const MAX_READS = 5;
/** Interval at which nodes and the disk are checked. */
const CHECK_MS = 1_000;
/** Maximum number of nodes whose CPU wait time and memory are measured; a sample is enough. */
const MAX_NODES = 32;
/** CPU wait time is recorded only when it reaches this percentage. */
const MIN_WAITING_PERCENT = 25;
/** Below this much free space, a test file is written to check whether the disk is really full. */
const NEARLY_FULL_BYTES = 256 * 1024;

/** Monitors the host for stalls, clock jumps, and shortages of CPU time, disk space or memory. */
export interface MachineWatch {
  /** Receives each event of the run, to track which nodes are running. */
  see(event: RunEvent): void;
  /** Starts measuring CPU load. The returned function gives the load since this call, or null if it is unknown. */
  measureLoad(): () => EventData<"machine.load"> | null;
  /** Returns the host problem that explains this error, if any. */
  causeOf(thrown: unknown): CodedError | null;
  stop(): void;
}

/**
 * Starts monitoring this machine.
 * @param events receives the problems that are detected
 * @param folder the run's folder, on the disk that its nodes write to
 * @param onBroken called once if the run can't continue
 * @param ignoresTime true if the run's clock waits for a slow machine, so that only disk and memory matter
 * @param oomKills returns how many processes the system has killed for lack of memory
 */
export function watchMachine(options: {
  events: EventSink;
  folder: string;
  onBroken: (error: CodedError) => void;
  ignoresTime?: boolean;
  oomKills?: () => number;
}): MachineWatch {
  const { events, folder, ignoresTime = false, oomKills = oomKillsSinceBoot } = options;
  const memory = new NodeMemory();
  const over = new AbortController();
  const nodes = new Map<string, NodeProcess>();
  let killsBefore = oomKills();
  const waited = { ms: 0, of: 0 };
  const failWith = (error: CodedError | null) => {
    if (!error || over.signal.aborted) return;
    over.abort();
    options.onBroken(error);
  };
  void follow(over.signal, {
    events: ignoresTime ? { emit: () => undefined } : events,
    nodes,
    memory,
    waited,
    checkDisk: () => failWith(fullDisk(folder)),
  });

  return {
    measureLoad() {
      if (ignoresTime) return () => null;
      const load = measureProcessors();
      const before = { ...waited };
      return () => {
        const found = load();
        const percent = (100 * (waited.ms - before.ms)) / Math.max(1, waited.of - before.of);
        return found && { ...found, waitedPercent: waited.of > before.of ? Math.round(percent) : null };
      };
    },
    see(event) {
      // In a cluster, the supervisors measure the nodes' CPU waits and report them in these events.
      if (event.type === "machine.waits" && event.machine !== undefined) {
        waited.ms += (event.ms * event.percent) / 100;
        waited.of += event.ms;
      }
      if (event.type === "node.started" && event.process && event.machine === undefined) {
        nodes.set(event.node, event.process);
        killFirst(event.process);
      }
      if (event.type !== "node.ended") return;
      nodes.delete(event.node);
      // If a node exceeded its own memory limit, the network is at fault, not the machine.
      const killed = !event.expected && event.signal === "SIGKILL" && event.cause === undefined;
      if (!killed || oomKills() <= killsBefore) return;
      const outgrown = memory.outgrown(event.node);
      if (!outgrown) return failWith(outOfMemory(event.node));
      killsBefore++;
      // Emit this later, so that other listeners get the node's exit first.
      queueMicrotask(() => events.emit("node.outgrew", outgrown));
    },
    causeOf(thrown) {
      const full = fullDisk(folder);
      if (full) return full;
      const guardianDied = thrown instanceof CodedError && thrown.code === "NR-HOST-GUARDIAN-DIED";
      return guardianDied && oomKills() > killsBefore ? outOfMemory("the guardian") : null;
    },
    stop: () => over.abort(),
  };
}

/** Compares the clocks every 100 ms and checks the nodes' CPU wait time every second, until the signal aborts. */
async function follow(
  signal: AbortSignal,
  run: {
    events: EventSink;
    nodes: ReadonlyMap<string, NodeProcess>;
    memory: NodeMemory;
    /** Collects the average time that nodes waited for a processor, and the time it was measured over. */
    waited: { ms: number; of: number };
    checkDisk: () => void;
  },
): Promise<void> {
  const { events, nodes, memory, waited, checkDisk } = run;
  const waits = new ProcessorWaits();
  let last = readClocks();
  let clockSetAt = last;
  let checkedAt = last.now;
  for (;;) {
    await pause(systemClock, BEAT_MS, signal);
    if (signal.aborted) return;
    const next = readClocks();
    const asleep = next.up - last.up - (next.now - last.now);
    const frozen = next.now - last.now - BEAT_MS - (next.busy - last.busy);
    if (asleep >= MIN_STALL_MS) events.emit("machine.stalled", { ms: Math.round(asleep), asleep: true });
    if (frozen >= MIN_STALL_MS) events.emit("machine.stalled", { ms: Math.round(frozen), asleep: false });
    const stepMs = Math.round(next.wall - clockSetAt.wall - (next.up - clockSetAt.up));
    if (Math.abs(stepMs) >= MIN_STEP_MS) {
      events.emit("machine.clock", { stepMs });
      clockSetAt = next;
    }
    last = next;
    const ms = Math.round(next.now - checkedAt);
    if (ms < CHECK_MS) continue;
    checkedAt = next.now;
    checkDisk();
    const sample = [...nodes].slice(0, MAX_NODES);
    const processes = processesOf(sample.map(([, process]) => process));
    for (const [i, [node]] of sample.entries()) memory.measure(node, processes[i] ?? []);
    const meanMs = waits.meanMs(processes);
    if (meanMs === null) continue;
    // Cap the value at 100 %: the kernel counts a CPU wait when it ends, so part of it may belong to the previous
    // second.
    const percent = Math.round(100 * Math.min(1, meanMs / ms));
    waited.ms += meanMs;
    waited.of += ms;
    if (percent >= MIN_WAITING_PERCENT) events.emit("machine.waits", { ms, percent });
  }
}

/** Clocks of this machine and process, in ms. */
interface Clocks {
  readonly now: number;
  readonly wall: number;
  /** System uptime, which keeps counting during suspend, unlike `now`. */
  readonly up: number;
  /** Time that this process has spent running or waiting for a CPU. */
  readonly busy: number;
}

/** Reads all clocks at nearly the same moment. Starts over if the program was interrupted in between. */
export function readClocks(): Clocks {
  for (let tries = 1; ; tries++) {
    const now = systemClock.now();
    const { user, system } = process.cpuUsage();
    const clocks = {
      now,
      wall: wallNow(),
      // Use `uptime` only on Linux, because on other systems it depends on the wall clock.
      up: process.platform === "linux" ? uptime() * 1_000 : now,
      busy: (user + system) / 1_000 + (waitedMs("self") ?? 0),
    };
    if (systemClock.now() - now < MIN_STEP_MS / 5 || tries === MAX_READS) return clocks;
  }
}

/** Returns the pids of each node. The list is empty for a container on another machine. */
function processesOf(nodes: readonly NodeProcess[]): readonly (readonly number[])[] {
  const inContainers = processesOfContainers(nodes.filter(({ kind }) => kind === "container").map(({ id }) => id));
  return nodes.map(({ kind, id }) => (kind === "container" ? (inContainers.get(id) ?? []) : [Number(id)]));
}

/** Returns NR-HOST-DISK-FULL if nothing more can be written to this folder's disk, else null. */
function fullDisk(folder: string): CodedError | null {
  const { blocks, bfree, bavail, bsize } = statfsSync(folder);
  const free = process.getuid?.() === 0 ? bfree : bavail;
  if (blocks === 0 || free * bsize >= NEARLY_FULL_BYTES) return null;
  const path = join(folder, `.try-${randomUUID()}`);
  try {
    writeFileSync(path, Buffer.alloc(NEARLY_FULL_BYTES));
    return null;
  } catch (thrown) {
    return systemCode(thrown) === "ENOSPC" ? writeError(folder, thrown) : null;
  } finally {
    rmSync(path, { force: true });
  }
}

/** Returns how many processes the OOM killer has killed since boot; 0 if unknown. */
function oomKillsSinceBoot(): number {
  if (process.platform !== "linux") return 0;
  return Number(/^oom_kill (\d+)$/m.exec(readSystemFile("/proc/vmstat") ?? "")?.[1] ?? 0);
}

/** Makes the kernel kill a node first if memory runs out, so that this program survives to report it. */
function killFirst({ kind, id }: NodeProcess): void {
  if (kind !== "pid" || process.platform !== "linux") return;
  try {
    writeFileSync(`/proc/${id}/oom_score_adj`, "1000");
  } catch {
    // Ignore the error: the node has exited or belongs to another user.
  }
}

function outOfMemory(who: string): CodedError {
  return new CodedError("NR-RUN-MEMORY", `the machine ran out of memory, and the system killed ${who}`, {
    hint: "Run fewer nodes, or give the machine more memory.",
  });
}
