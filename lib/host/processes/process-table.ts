import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { attempt } from "../files/attempt.ts";
import { readBirthMark } from "./birth-mark.ts";
import { type ProcessIdentity, type RunMarks, readMarks } from "./run-marks.ts";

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
  /** Returns every process with the marks of a run, except this process. */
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
    const stat = readProc(pid, "stat");
    if (stat === null) return null;
    // The second field is the program's name in parentheses and may contain any character, so parse from after it.
    const [state, parent, ...rest] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    if (state === "Z" || state === "X") return null;
    // starttime is field 22 in proc(5); `rest` starts at field 5.
    return { pid, startTicks: Number(rest[17]), parent: Number(parent), paused: state === "T" };
  },

  marked() {
    const found: MarkedProcess[] = [];
    for (const name of readdirSync("/proc")) {
      const pid = Number(name);
      if (!(pid > 0) || pid === process.pid) continue;
      const marks = readMarks((readProc(pid, "environ") ?? "").split("\0")) ?? marksOfBirth(pid);
      const look = marks && this.look(pid);
      if (!look) continue;
      const command = (readProc(pid, "cmdline") ?? "").split("\0").join(" ").trim();
      found.push({ ...look, ...marks, command });
    }
    return found.map((process) => (isForkedNode(process, found) ? { ...process, role: "node" } : process));
  },
};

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
    return psRows(["-o", PS_COLUMNS, "-p", String(pid)])[0] ?? null;
  },

  marked() {
    return psRows([PS_EVERYTHING, "-o", PS_COLUMNS]).flatMap((row) => {
      if (row.pid === process.pid) return [];
      const words = row.command.split(" ");
      const marks = readMarks(words);
      if (!marks) return [];
      const firstVariable = words.findIndex((word) => /^[A-Za-z_][A-Za-z_0-9]*=/.test(word));
      return [{ ...row, ...marks, command: words.slice(0, firstVariable).join(" ") }];
    });
  },
};

const PS_COLUMNS = "pid=,ppid=,stat=,lstart=,command=";
const PS_ROW = /^\s*(\d+)\s+(\d+)\s+(\S+)\s+(\w{3}\s+\w{3}\s+\d+\s+[\d:]+\s+\d{4})\s(.*)$/;

function psRows(args: string[]): (ProcessState & { command: string })[] {
  let text: string;
  try {
    text = execFileSync("ps", args, {
      encoding: "utf8",
      env: { PATH: "/bin:/usr/bin", LC_ALL: "C" },
      maxBuffer: 1 << 28,
    });
  } catch (error) {
    // `ps -p` exits with 1 if there is no such process.
    if ((error as { status?: unknown }).status === 1) return [];
    throw error;
  }
  return text.split("\n").flatMap((line) => {
    const [, pid, parent, state, started = "", command = ""] = PS_ROW.exec(line) ?? [];
    if (state === undefined || state.startsWith("Z")) return [];
    const startTicks = Date.parse(started) / 1000;
    return [{ pid: Number(pid), parent: Number(parent), paused: state.startsWith("T"), startTicks, command }];
  });
}

/** The process table of this machine. */
export const processTable: ProcessTable = process.platform === "linux" ? procTable : psTable;
