import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { systemCode } from "../../core/errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import { openSockets, tableAddress } from "../../host/machine/socket-table.ts";
import type { Address } from "../../model/backend/binding.ts";

/**
 * Listens on an address and drops every connection. The server doesn't keep the process alive.
 * @returns null if another program listens on the port, at this address or at all addresses
 */
export function listenIfFree(address: Address): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error) => (systemCode(error) === "EADDRINUSE" ? resolve(null) : reject(error)));
    server.listen({ ...address, backlog: 1, exclusive: true }, () => resolve(server.unref()));
  });
}

/** Resolves when the port is free again. */
export function closeListener(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

const CONNECT_TIMEOUT_MS = 5_000;

/** Connects to a listening address. @throws a system error, `ENETUNREACH` if the loopback device is down */
export function reach({ host, port }: Address): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS });
    socket.once("timeout", () => socket.destroy(new Error(`no response within ${CONNECT_TIMEOUT_MS / 1_000}s`)));
    socket.once("connect", () => {
      socket.destroy();
      resolve();
    });
    socket.once("error", reject);
  });
}

/** Returns true if a program accepts a connection, and either sends something or keeps it open for this time. */
export function keepsConnection(address: Address, ms: number): Promise<boolean> {
  const socket = connect({ ...address, timeout: CONNECT_TIMEOUT_MS });
  return new Promise<boolean>((resolve) => {
    socket.once("connect", () => (ms === 0 ? resolve(true) : socket.setTimeout(ms)));
    socket.once("timeout", () => resolve(!socket.connecting));
    socket.once("data", () => resolve(true));
    socket.on("error", () => resolve(false)).once("close", () => resolve(false));
  }).finally(() => socket.destroy());
}

/** Returns the first of these addresses that is in use, by trying to listen on each; null if all are free. */
export async function firstTaken(addresses: readonly Address[]): Promise<Address | null> {
  const trials = await Promise.all(
    addresses.map(async (address) => {
      const server = await listenIfFree(address);
      if (server) await closeListener(server);
      return server ? null : address;
    }),
  );
  return trials.find((taken) => taken !== null) ?? null;
}

/** Returns the inodes of the sockets that listen on one of these addresses; none on systems without /proc. */
function listenersAt(...addresses: readonly Address[]): string[] {
  const wanted = addresses.map(tableAddress);
  return openSockets("tcp").flatMap(({ local, isListening, inode }) =>
    isListening && wanted.includes(local) ? [inode] : [],
  );
}

/**
 * Returns true if a program listens on exactly this address.
 * @param hasProc without /proc, it tries to listen there, which may make another run skip the address
 */
export async function isListening(address: Address, hasProc = process.platform === "linux"): Promise<boolean> {
  if (!hasProc) return (await firstTaken([address])) !== null;
  return listenersAt(address).length > 0;
}

/** Describes the process that uses this address, as in `pid 4711 (nginx)`. Returns null if it can't be found. */
export function holderOf(address: Address): string | null {
  const inodes = new Set(listenersAt(address, { ...address, host: "0.0.0.0" }).map((inode) => `socket:[${inode}]`));
  if (inodes.size === 0) return null;
  for (const pid of readNames("/proc")) {
    if (!/^\d+$/.test(pid)) continue;
    const holds = readNames(`/proc/${pid}/fd`).some((fd) => inodes.has(readLink(`/proc/${pid}/fd/${fd}`)));
    if (holds) return `pid ${pid} (${readLines(`/proc/${pid}/comm`)[0] ?? "?"})`;
  }
  return null;
}

/** These errors occur if a process has exited or belongs to another user, or if the system has no /proc. */
const UNREADABLE = ["ENOENT", "ESRCH", "EACCES", "EPERM", "ENOTDIR"];

const readLines = (path: string) => attempt(() => readFileSync(path, "latin1").trimEnd().split("\n"), UNREADABLE) ?? [];
const readNames = (path: string) => attempt(() => readdirSync(path), UNREADABLE) ?? [];
const readLink = (path: string) => attempt(() => readlinkSync(path), UNREADABLE) ?? "";
