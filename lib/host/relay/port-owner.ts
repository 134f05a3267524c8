import { readdirSync, readlinkSync } from "node:fs";
import type { Address } from "../../model/backend/binding.ts";
import { attempt } from "../files/attempt.ts";
import { openSockets, tableAddress } from "../machine/socket-table.ts";
import { systemClock } from "../machine/system-clock.ts";
import { processesOf } from "../processes/processes.ts";

/** These errors occur if a process has exited or belongs to another user, or if the system has no /proc. */
const UNREADABLE = ["ENOENT", "ESRCH", "EACCES", "EPERM"];

/** How long a scan of /proc is cached, in ms. A scan takes milliseconds, and connections come in bursts. */
const FRESH_MS = 500;

/** The node that owns a socket; null if another process owns it, and undefined if the socket is closed. */
export type Owner = string | null | undefined;

/** Finds the node of a run that owns a socket. */
export class PortOwners {
  readonly #runId: string;
  #reading: { readonly at: number; readonly owners: ReadonlyMap<string, string | null> } | undefined;

  constructor(runId: string) {
    this.#runId = runId;
  }

  ofUdpPort(from: Address): Owner {
    return this.#find([from, { ...from, host: "0.0.0.0" }].map((one) => `udp ${tableAddress(one)}`));
  }

  ofConnection(from: Address, to: Address): Owner {
    return this.#find([`tcp ${tableAddress(from)} ${tableAddress(to)}`]);
  }

  #find(keys: readonly string[]): Owner {
    const look = () => keys.map((key) => this.#reading?.owners.get(key)).find((owner) => owner !== undefined);
    const isFresh = this.#reading && systemClock.now() - this.#reading.at < FRESH_MS;
    if (isFresh && look() !== undefined) return look();
    const open = keyedSockets();
    if (!open.some(([key]) => keys.includes(key))) return undefined;
    this.#reading = { owners: this.#read(open), at: systemClock.now() };
    return look();
  }

  #read(open: ReturnType<typeof keyedSockets>): Map<string, string | null> {
    // List the sockets again, so that one that has closed meanwhile isn't attributed to a process outside the run.
    const before = new Set(open.map(([, inode]) => inode));
    const holders = holdersIn(this.#runId);
    const lasting = keyedSockets().filter(([, inode]) => before.has(inode) || holders.has(inode));
    return new Map(lasting.map(([key, inode]) => [key, holders.get(inode) ?? null]));
  }
}

function keyedSockets(): (readonly [key: string, inode: string])[] {
  return [
    ...openSockets("tcp").map(({ local, remote, inode }) => [`tcp ${local} ${remote}`, inode] as const),
    ...openSockets("udp").map(({ local, inode }) => [`udp ${local}`, inode] as const),
  ];
}

/** Returns the nodes of a run by the inodes of their sockets. */
function holdersIn(runId: string): Map<string, string> {
  const holders = new Map<string, string>();
  for (const { role, pid, node } of processesOf(runId)) {
    if (role !== "node" || node === undefined) continue;
    for (const fd of attempt(() => readdirSync(`/proc/${pid}/fd`), UNREADABLE) ?? []) {
      const target = attempt(() => readlinkSync(`/proc/${pid}/fd/${fd}`), UNREADABLE);
      const [, inode] = /^socket:\[(\d+)\]$/.exec(target ?? "") ?? [];
      if (inode) holders.set(inode, node);
    }
  }
  return holders;
}
