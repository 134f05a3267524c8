import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { attempt } from "../files/attempt.ts";
import { readBirthMark } from "./birth-mark.ts";
import { isKeeper, type ProcessIdentity, type RunMarks, readMarks } from "./run-marks.ts";

/** The state of a process at one moment. */
export interface ProcessState extends ProcessIdentity {
  readonly parent: number;
  /** True if a signal such as SIGSTOP has stopped the process. */
  readonly paused: boolean;
}

/** A live process that was started for a run. */
export interface MarkedProcess extends ProcessState, RunMarks {
  /** The command line, with arguments separated by spaces. */
  readonly command: string;
}

/** Reads the machine's processes on every call, without caching. Ignores zombies. */
export interface ProcessTable {
  /** Returns the process with this pid, or null. */
  look(pid: number): ProcessState | null;
  /** Returns every process that is marked as part of a run, except this process. */
  marked(): MarkedProcess[];
}

/** Errors for a process that has just ended or belongs to another user. */
const GONE_OR_FOREIGN = ["ENOENT", "ESRCH", "EACCES", "EPERM"];

/** Reads a file about a process; null if the process has ended or belongs to another user. */
export function readProc(
  pid: number,
  file: string,
  read = (path: string) => readFileSync(path, "latin1"),
): string | null {
  return attempt(() => read(`/proc/${pid}/${file}`), GONE_OR_FOREIGN);
}

/** The process table of Linux, read from `/proc`. */
export const procTable: ProcessTable = {
  look(pid) {
    const [state, parent, ...rest] = statFields(pid) ?? [];
    if (hasEnded(state)) return null;
    // starttime is field 22 in proc(5); `rest` starts at field 5.
    return { pid, startTicks: Number(rest[17]), parent: Number(parent), paused: state === "T" };
  },

  marked() {
    const found: MarkedProcess[] = [];
    for (const pid of procPids()) {
      if (pid === process.pid) continue;
      const marks = readMarks((readProc(pid, "environ") ?? "").split("\0")) ?? marksOfBirth(pid);
      const look = marks && this.look(pid);
      if (!look) continue;
      const command = (readProc(pid, "cmdline") ?? "").split("\0").join(" ").trim();
      found.push({ ...look, ...marks, command });
    }
    return found.map((process) => (isForkedNode(process, found) ? { ...process, role: "node" } : process));
  },
};

/** Returns the fields of `/proc/PID/stat` from the third on. The second is a name that may contain any character. */
function statFields(pid: number): string[] | undefined {
  const stat = readProc(pid, "stat");
  return stat?.slice(stat.lastIndexOf(")") + 2).split(" ");
}

function hasEnded(state: string | undefined): boolean {
  return state === undefined || state === "Z" || state === "X";
}

/** Returns the files that this user's processes execute or have open. This works only on Linux. */
export function filesInUse(): string[] {
  const pids = process.platform === "linux" ? procPids() : [];
  const links = pids.flatMap((pid) => {
    const descriptors = attempt(() => readdirSync(`/proc/${pid}/fd`), GONE_OR_FOREIGN) ?? [];
    const files = ["exe", ...descriptors.map((descriptor) => `fd/${descriptor}`)];
    return files.flatMap((file) => readProc(pid, file, (link) => readlinkSync(link)) ?? []);
  });
  // Strip the suffix "(deleted)", because another file may have been created at the same path since.
  return links.map((link) => link.replace(/ \(deleted\)$/, ""));
}

function procPids(): number[] {
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0);
}

/** Identifies the run of a program that cleared its environment or overwrote it by setting its process title. */
function marksOfBirth(pid: number): RunMarks | null {
  const runId = readBirthMark(readProc(pid, "limits") ?? "");
  if (runId === null) return null;
  const node = nodeByPlaces(pid, runId);
  return { runId, role: "node", ...(node !== undefined && { node }) };
}

/** Finds the node that a process belongs to, by its working directory or its log. */
function nodeByPlaces(pid: number, runId: string): string | undefined {
  const places = ["cwd", "fd/1", "fd/2"].map((link) => readProc(pid, link, readlinkSync) ?? "");
  const [, ofFolder, ofLog] =
    places.map((place) => PLACE_OF_NODE.exec(place.split(`/${runId}/`)[1] ?? "")).find(Boolean) ?? [];
  return ofFolder ?? ofLog;
}

/** Matches paths in a run's folder that belong to a node. */
const PLACE_OF_NODE = /^nodes\/([^/ ]+)|^logs\/([^/ ]+)\.log/;

/** Detects a node between fork and exec, when it still looks like its guardian. Under load, that window is long. */
function isForkedNode({ role, runId, parent }: MarkedProcess, all: readonly MarkedProcess[]): boolean {
  return (
    role === "guardian" && all.some((other) => other.pid === parent && other.role === role && other.runId === runId)
  );
}

/** Flags that make `ps` list every process with its full command and environment. */
const PS_EVERYTHING = process.platform === "darwin" ? "-AEww" : "axeww";

/**
 * The process table of systems without `/proc`, read with `ps`. Start times are only accurate to the second, and marks
 * can't contain spaces.
 */
export const psTable: ProcessTable = {
  look(pid) {
    return psRows(["-o", PS_COLUMNS, "-p", String(pid)])[0]?.state ?? null;
  },

  marked() {
    const rows = new Map(psRows([PS_EVERYTHING, "-o", PS_COLUMNS]).map((row) => [row.state.pid, row]));
    return [...rows.values()].flatMap((row) => {
      const marks = row.state.pid === process.pid ? null : marksOf(row, rows);
      if (!marks) return [];
      const firstVariable = row.words.findIndex((word) => /^[A-Za-z_][A-Za-z_0-9]*=/.test(word));
      const command = (firstVariable === -1 ? row.words : row.words.slice(0, firstVariable)).join(" ");
      return [{ ...row.state, ...marks, command }];
    });
  },
};

interface PsRow {
  readonly state: ProcessState;
  readonly group: number;
  /** The command line, followed by the environment if `ps` can see it. */
  readonly words: readonly string[];
}

/**
 * Returns the environment variables that mark a process as part of a run. macOS hides the environment of its own
 * programs, such as `/bin/sh`. So if a process shows no marks, use those of its parent, or else of its group's leader.
 */
function marksOf(row: PsRow, rows: ReadonlyMap<number, PsRow>, seen = new Set<PsRow>()): RunMarks | null {
  const own = readMarks(row.words);
  if (own || seen.has(row)) return own;
  seen.add(row);
  const { pid, parent } = row.state;
  for (const source of [parent, row.group]) {
    const from = rows.get(source);
    const marks = from && marksOf(from, rows, seen);
    if (!marks) continue;
    // The guardian starts each node in a new process group. So a child of the guardian or of this process that doesn't
    // lead a group is just a tool such as `ps`, and not part of the run.
    if (pid !== row.group && (isKeeper(marks) || source === process.pid)) return null;
    if (marks.role !== "deputy") return marks.role === "guardian" ? { ...marks, role: "node" } : marks;
  }
  return null;
}

const PS_COLUMNS = "pid=,ppid=,pgid=,stat=,lstart=,command=";
const PS_ROW = /^\s*(\d+)\s+(\d+)\s+(\d+)\s+(\S+)\s+(\w{3}\s+\w{3}\s+\d+\s+[\d:]+\s+\d{4})\s+(.*)$/;

function psRows(args: string[]): PsRow[] {
  let text: string;
  try {
    text = execFileSync("ps", args, {
      encoding: "utf8",
      // Use a fixed time zone, because the processes of one run may have different ones but must agree on start times.
      env: { PATH: "/bin:/usr/bin", LC_ALL: "C", TZ: "UTC0" },
      maxBuffer: 1 << 28,
    });
  } catch (error) {
    // `ps -p` exits with 1 if there is no such process.
    if ((error as { status?: unknown }).status === 1) return [];
    throw error;
  }
  return text.split("\n").flatMap((line) => {
    const [, pid, parent, group, state, started = "", command = ""] = PS_ROW.exec(line) ?? [];
    if (state === undefined || state.startsWith("Z")) return [];
    const startTicks = Date.parse(`${started} UTC`) / 1000;
    const found = { pid: Number(pid), parent: Number(parent), paused: state.startsWith("T"), startTicks };
    return [{ state: found, group: Number(group), words: command.split(" ") }];
  });
}

/** The process table of this machine. */
export const processTable: ProcessTable = process.platform === "linux" ? procTable : psTable;

/** A process with its parent and its process group. */
interface Relative {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
}

function relatives(): Relative[] {
  if (processTable === psTable)
    return psRows(["-A", "-o", PS_COLUMNS]).map(({ state, group }) => ({ ...state, group }));
  return procPids().flatMap((pid) => {
    const [state, parent, group] = statFields(pid) ?? [];
    return hasEnded(state) ? [] : { pid, parent: Number(parent), group: Number(group) };
  });
}

/** Returns the process groups that have a live member. A signal would also reach a group of zombies. */
export function liveGroups(): Set<number> {
  return new Set(relatives().map(({ group }) => group));
}

/** Returns the children of a process, their children and so on. */
export function descendantsOf(pid: number): Relative[] {
  const all = relatives();
  const found = new Set(all.filter(({ parent }) => parent === pid));
  for (const one of found) for (const other of all) if (other.parent === one.pid) found.add(other);
  return [...found];
}
