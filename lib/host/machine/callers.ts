/** Tells the callers of loopback ports apart by their user, since every user of a machine can connect to them. */

import type { Socket } from "node:net";
import type { Address } from "../../model/backend/binding.ts";
import { type OpenSocket, readOpenSockets, tableAddress } from "./socket-table.ts";

/** A caller is `gone` if it has closed its socket, whose user is then unknown. */
export type Caller = "owner" | "stranger" | "gone";

/** A table may skip a row if it changes while it is read. */
const READS = 3;

const callers = new WeakMap<Socket, Promise<Caller>>();

/**
 * Finds out who opened a connection to a loopback address. That takes milliseconds, once for each connection. On a
 * system that doesn't list its sockets, every caller counts as the owner.
 */
export function callerOf(socket: Socket): Promise<Caller> {
  const caller = callers.get(socket) ?? findCaller(socket);
  callers.set(socket, caller);
  return caller;
}

async function findCaller({ remoteAddress = "", remotePort = 0, localAddress = "", localPort = 0 }: Socket) {
  const from = tableAddress({ host: remoteAddress, port: remotePort });
  const to = tableAddress({ host: localAddress, port: localPort });
  for (let read = 0; read < READS; read++) {
    const sockets = await readOpenSockets("tcp");
    if (sockets.length === 0) return "owner";
    const found = sockets.find(({ local, remote }) => local === from && remote === to);
    if (found) return isStranger(found) ? "stranger" : "owner";
  }
  return "gone";
}

/** Returns one of these addresses to which another user has a connection open, with the id of that user. */
export async function findStranger<T extends Address>(addresses: readonly T[]): Promise<(T & { uid: number }) | null> {
  const watched = new Map(addresses.map((address) => [tableAddress(address), address]));
  for (const socket of await readOpenSockets("tcp")) {
    const called = watched.get(socket.remote);
    if (called && isStranger(socket)) return { ...called, uid: socket.uid };
  }
  return null;
}

/** Root is no stranger: it can act as any user, and Docker's proxies run as root. */
function isStranger({ uid }: OpenSocket): boolean {
  return uid !== 0 && uid !== process.geteuid?.();
}
