import { once } from "node:events";
import { accessSync, constants, existsSync, readFileSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { createServer } from "node:net";
import { arch, availableParallelism, freemem, platform, release } from "node:os";
import { errorText } from "../../core/errors.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { findShell, findTool } from "../../host/programs/find-tool.ts";
import { type CheckResult, found, install, missing, optional, type Surroundings } from "./check.ts";

const MIB = 2 ** 20;
/** The minimum free disk space. With less, even the logs of a short run may not fit. */
const MIN_DISK = 500 * MIB;
/** The minimum free memory, which is enough for five nodes of 60 MiB each and the runner. */
const MIN_MEMORY = 400 * MIB;
/**
 * The minimum limit on open files. Each node needs a socket for each neighbour, and each node's log is an open file.
 */
const MIN_FILES = 1024;

/** Checks what the local backend needs. */
export async function checkLocal(place: Surroundings): Promise<readonly CheckResult[]> {
  const needed = [system(), processes(), await loopback(), openFiles(), await disk(place)];
  return [...needed, optional(memory()), optional(shell(place))];
}

function system(): CheckResult {
  const detail = `${platform()} ${arch()}, ${release()}`;
  const runs = platform() === "linux" || platform() === "darwin";
  return runs ? found("system", detail) : missing("system", `${detail}: runs need Linux or macOS`, null);
}

/** Checks that processes can be listed, which is how leftovers of runs are found. */
function processes(): CheckResult {
  if (platform() !== "linux") {
    return findTool("ps", { PATH: "/bin:/usr/bin" })
      ? found("processes", "listed by ps")
      : missing("processes", "ps is missing", null);
  }
  if (existsSync("/proc/self/environ")) return found("processes", "listed in /proc");
  return missing("processes", "/proc is not mounted", "sudo mount -t proc proc /proc");
}

/** Checks that nodes can use loopback addresses. */
async function loopback(): Promise<CheckResult> {
  const host = platform() === "linux" ? "127.77.0.1" : "127.0.0.1";
  const server = createServer();
  try {
    await once(server.listen(0, host), "listening");
    return found("loopback", `programs can listen on ${host}`);
  } catch (error) {
    return missing("loopback", `programs can't listen on ${host}: ${errorText(error)}`, "sudo ip link set lo up");
  } finally {
    server.close();
  }
}

function openFiles(): CheckResult {
  if (platform() !== "linux" || !existsSync("/proc/self/limits")) return found("open files", "no known limit");
  const limit =
    /^Max open files\s+(\d+|unlimited)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1] ?? "unlimited";
  if (limit === "unlimited" || Number(limit) >= MIN_FILES) return found("open files", `up to ${limit}`);
  return missing("open files", `only ${limit}, but ${MIN_FILES} are needed`, `ulimit -n ${4 * MIN_FILES}`);
}

async function disk({ out }: Surroundings): Promise<CheckResult> {
  const existing = [out, ...foldersAbove(out)].find((folder) => existsSync(folder)) ?? out;
  try {
    accessSync(existing, constants.W_OK);
  } catch (error) {
    return missing("run folders", `can't write to ${existing}: ${errorText(error)}`, "nomos-run run FILE --out DIR");
  }
  const { bavail, bsize } = await statfs(existing);
  const free = bavail * bsize;
  const detail = `${Math.floor(free / MIB)} MiB free in ${existing}`;
  if (free >= MIN_DISK) return found("run folders", detail);
  return missing("run folders", `${detail}, but ${MIN_DISK / MIB} MiB are needed`, "nomos-run run FILE --out DIR");
}

function memory(): CheckResult {
  // On Linux, the free memory includes caches that the kernel can reclaim.
  const free = freemem();
  const detail = `${Math.floor(free / MIB)} MiB available, ${availableParallelism()} CPUs`;
  if (free >= MIN_MEMORY) return found("memory", detail);
  return missing("memory", `${detail}; that may be too little memory for a testnet`, null);
}

function shell({ env }: Surroundings): CheckResult {
  const path = findShell(env);
  if (path !== null) return found("shell", `${path}, for tasks and commands in scenarios`);
  return missing("shell", "neither bash nor sh found; tasks and scenario commands need one", install("bash", "bash"));
}
