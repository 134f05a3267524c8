import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { attempt } from "../files/attempt.ts";
import { processesOf } from "../processes/processes.ts";

/** These errors occur if a process has exited or belongs to another user, or if the system has no /proc. */
const UNREADABLE = ["ENOENT", "ESRCH", "EACCES", "EPERM"];

/** Returns the node of a run whose process has this UDP port on all addresses; null if none has, or without /proc. */
export function nodeWithUdpPort(runId: string, port: number): string | null {
  const local = `00000000:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  const rows = (attempt(() => readFileSync("/proc/net/udp", "latin1"), UNREADABLE) ?? "").split("\n");
  const inode = rows.map((row) => row.trim().split(/\s+/)).find((cells) => cells[1] === local)?.[9];
  if (inode === undefined) return null;
  const holds = (pid: number) =>
    attempt(() => readdirSync(`/proc/${pid}/fd`), UNREADABLE)?.some(
      (fd) => attempt(() => readlinkSync(`/proc/${pid}/fd/${fd}`), UNREADABLE) === `socket:[${inode}]`,
    );
  return processesOf(runId).find(({ role, pid }) => role === "node" && holds(pid))?.node ?? null;
}
