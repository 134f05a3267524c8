import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import type { Address } from "../../model/backend/binding.ts";
import { attempt } from "../files/attempt.ts";
import { processesOf } from "../processes/processes.ts";

/** These errors occur if a process has exited or belongs to another user, or if the system has no /proc. */
const UNREADABLE = ["ENOENT", "ESRCH", "EACCES", "EPERM"];
/** The inode of a connection that its process has closed. */
const CLOSED = "0";

/** Returns the node of a run whose process sends UDP from this address; null if another process does, and undefined if it is closed. */
export function nodeWithUdpPort(runId: string, from: Address): string | null | undefined {
  const locals = [inProc(from), inProc({ ...from, host: "0.0.0.0" })];
  const inode = inodeOf("udp", (local) => locals.some((one) => local.endsWith(one)));
  return inode === undefined ? undefined : holderOf(runId, inode);
}

/** Returns the node of a run that has made a TCP connection; null if another process has, and undefined if it is closed. */
export function nodeWithConnection(runId: string, from: Address, to: Address): string | null | undefined {
  const [near, far] = [inProc(from), inProc(to)];
  const inode = inodeOf("tcp", (local, remote) => local.endsWith(near) && remote.endsWith(far));
  return inode === undefined || inode === CLOSED ? undefined : holderOf(runId, inode);
}

/** Writes an IPv4 address as /proc/net does. The table of IPv6 has it at the end of a longer one. */
function inProc({ host, port }: Address): string {
  const bytes = Buffer.from(host.split(".").map(Number)).reverse();
  return `${bytes.toString("hex")}:${port.toString(16).padStart(4, "0")}`.toUpperCase();
}

function inodeOf(protocol: "tcp" | "udp", fits: (local: string, remote: string) => boolean): string | undefined {
  for (const table of [protocol, `${protocol}6`]) {
    const rows = (attempt(() => readFileSync(`/proc/net/${table}`, "latin1"), UNREADABLE) ?? "").split("\n");
    const found = rows.map((row) => row.trim().split(/\s+/)).find(([, local = "", remote = ""]) => fits(local, remote));
    if (found) return found[9];
  }
  return undefined;
}

function holderOf(runId: string, inode: string): string | null {
  const holds = (pid: number) =>
    attempt(() => readdirSync(`/proc/${pid}/fd`), UNREADABLE)?.some(
      (fd) => attempt(() => readlinkSync(`/proc/${pid}/fd/${fd}`), UNREADABLE) === `socket:[${inode}]`,
    );
  return processesOf(runId).find(({ role, pid }) => role === "node" && holds(pid))?.node ?? null;
}
