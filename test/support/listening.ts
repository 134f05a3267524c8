/** Looks at a run as another program on its machine would. */

import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { basename } from "node:path";
import { promisify } from "node:util";
import { processesOf } from "../../lib/host/processes/processes.ts";
import { latestRun } from "./program.ts";

const run = promisify(execFile);

/** The user `nobody`. */
export const STRANGER = { uid: 65_534, gid: 65_534, cwd: "/" };

const hasTools = spawnSync("sh", ["-c", "command -v ss && command -v curl"]).status === 0;
/** Options for a test that lists sockets, or calls its own nodes as another user. */
export const AS_ROOT = { skip: !(hasTools && process.getuid?.() === 0) && "needs root, ss and curl" };

export interface Listener {
  /** Such as `tcp 127.0.0.1:18080`. */
  readonly socket: string;
  readonly pid: number;
}

/** Lists the listening TCP sockets and the bound UDP sockets. @param inside a command that enters another network */
export async function listeners(inside: readonly string[] = []): Promise<Listener[]> {
  const { stdout } = await run("env", [...inside, "ss", "-Hlntup"]);
  return stdout
    .split("\n")
    .filter(Boolean)
    .map((line) => {
      const [protocol, , , , address] = line.split(/\s+/);
      return { socket: `${protocol} ${address}`, pid: Number(/pid=(\d+)/.exec(line)?.[1]) };
    });
}

/** Lists the sockets on which the runner and the other processes of the latest run below `cwd` listen. */
export async function socketsOfRun(cwd: string): Promise<string[]> {
  const marked = processesOf(basename(latestRun(cwd)));
  const pids = marked.flatMap(({ pid, runner }) => [pid, runner?.pid]);
  return (await listeners()).filter(({ pid }) => pids.includes(pid)).map(({ socket }) => socket);
}

/** Checks that there are at least this many sockets, and that all of them have loopback addresses. */
export function assertLoopback(sockets: readonly string[], least: number): void {
  assert.ok(sockets.length >= least, sockets.join(", "));
  assert.deepEqual(
    sockets.filter((socket) => !/^(tcp|udp) 127\./.test(socket)),
    [],
  );
}

/** Sends a GET, or a POST with this body. Returns the status, which is 0 if the connection was closed or refused. */
export async function statusOf(url: string, body?: unknown, user?: typeof STRANGER): Promise<number> {
  const data = body === undefined ? [] : ["-H", "content-type: application/json", "-d", JSON.stringify(body)];
  const args = ["-qs", "-m", "60", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", ...data, url];
  const { stdout } = await run("curl", args, { ...user }).catch((failed: { stdout: string }) => failed);
  return Number(stdout);
}
