/** Reads Linux's tables of sockets. They are empty on other systems. */

import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { systemCode } from "../../core/errors.ts";
import type { Address } from "../../model/backend/binding.ts";
import { attempt } from "../files/attempt.ts";

const UNREADABLE = ["ENOENT", "EACCES", "EPERM"];
/** TCP_LISTEN in linux/tcp_states.h. */
const LISTEN = "0A";

type Protocol = "tcp" | "udp";

/** A socket that a process holds. Its addresses have the form of {@link tableAddress}. */
export interface OpenSocket {
  readonly local: string;
  readonly remote: string;
  readonly isListening: boolean;
  readonly uid: number;
  readonly inode: string;
}

/** Formats an IPv4 address as the tables do. */
export function tableAddress({ host, port }: Address): string {
  const bytes = Buffer.from(host.split(".").map(Number)).reverse();
  return `${bytes.toString("hex")}:${port.toString(16).padStart(4, "0")}`.toUpperCase();
}

export function openSockets(protocol: Protocol): OpenSocket[] {
  return tablesOf(protocol).flatMap((path) =>
    parseTable(attempt(() => readFileSync(path, "latin1"), UNREADABLE) ?? ""),
  );
}

/** Like {@link openSockets}, but doesn't block the process for the milliseconds that the kernel needs. */
export async function readOpenSockets(protocol: Protocol): Promise<OpenSocket[]> {
  const read = (path: string) =>
    readFile(path, "latin1").catch((error) =>
      UNREADABLE.includes(systemCode(error) ?? "") ? "" : Promise.reject(error),
    );
  return (await Promise.all(tablesOf(protocol).map(read))).flatMap(parseTable);
}

function tablesOf(protocol: Protocol): string[] {
  return process.platform === "linux" ? [`/proc/net/${protocol}`, `/proc/net/${protocol}6`] : [];
}

function parseTable(text: string): OpenSocket[] {
  // The IPv6 table has an IPv4 address at the end of a longer one.
  const short = (address: string) => address.slice(-"00000000:0000".length);
  const [, ...rows] = text.split("\n");
  return rows.flatMap((row) => {
    const [, local = "", remote = "", state, , , , uid, , inode = "0"] = row.trim().split(/\s+/);
    // A connection that its process has closed stays in the table, but has neither an inode nor its user.
    if (inode === "0") return [];
    return [{ local: short(local), remote: short(remote), isListening: state === LISTEN, uid: Number(uid), inode }];
  });
}
