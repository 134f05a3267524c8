import type { Server } from "node:net";
import { CodedError, errorText } from "../../core/errors.ts";
import { checkOpenFiles, openFilesError } from "../../host/machine/open-files.ts";
import type { Address } from "../../model/backend/binding.ts";
import { type Candidate, listenAddresses } from "./addresses.ts";
import { closeListener, firstTaken, holderOf, listenIfFree, reach } from "./listeners.ts";

/** Number of nodes to check concurrently. Each needs three sockets, so this stays well below any open-file limit. */
const BATCH_SIZE = 64;

/** Addresses that belong to this run until it releases them. */
export interface Reservation extends Candidate {
  release(): Promise<void>;
  /**
   * Returns true while this run still holds the addresses. It checks the run's own listeners, because another run may
   * listen on the same addresses right after the release.
   */
  isHeld(): boolean;
}

/**
 * Reserves the first free set of addresses. The run listens on the set's lock addresses, which keeps other runs away.
 * It also checks that no other program uses a port of its nodes, at their addresses or at the wildcard address.
 * @throws CodedError NR-LOCAL-ADDRESSES if every candidate is taken or listening fails; NR-HOST-OPEN-FILES or
 *   NR-HOST-LOOPBACK if this machine can't run the network
 */
export async function reserveAddresses(candidates: Iterable<Candidate>, signal: AbortSignal): Promise<Reservation> {
  let tried = 0;
  let taken: Address | null = null;
  for (const candidate of candidates) {
    signal.throwIfAborted();
    if (tried === 0) checkOpenFiles(candidate.nodes.length);
    tried++;
    const attempt = await hold(candidate);
    if ("nodes" in attempt) return attempt;
    taken = attempt.taken;
  }
  const last = taken ? `; the last was ${describeTaken(taken)}` : "";
  throw new CodedError("NR-LOCAL-ADDRESSES", `all ${tried} sets of addresses are taken${last}`, {
    hint: "Stop runs that you no longer need (nomos-run ps, nomos-run clean) or the program that uses the port.",
  });
}

/** Describes an address in use: `127.1.2.3:18080, held by pid 4711 (nginx)`. */
export function describeTaken(address: Address): string {
  return `${address.host}:${address.port}, held by ${holderOf(address) ?? "another process"}`;
}

async function hold(candidate: Candidate): Promise<Reservation | { taken: Address }> {
  const held: Server[] = [];
  const release = async () => {
    await Promise.all(held.map(closeListener));
  };
  try {
    const taken = await lockAndCheck(candidate, held);
    if (taken) {
      await release();
      return { taken };
    }
    const [lock] = candidate.locks;
    if (lock) await checkLoopback(lock);
    return { ...candidate, release, isHeld: () => held.some(({ listening }) => listening) };
  } catch (error) {
    await release();
    const known = error instanceof CodedError ? error : openFilesError(error);
    if (known) throw known;
    throw new CodedError("NR-LOCAL-ADDRESSES", `this machine's loopback addresses can't be used: ${errorText(error)}`, {
      hint: "The local backend needs 127.0.0.0/8 on the loopback interface.",
      cause: error,
    });
  }
}

/** Connects to the address, because listening succeeds even if the loopback interface is down. */
async function checkLoopback(held: Address): Promise<void> {
  try {
    await reach(held);
  } catch (error) {
    if (openFilesError(error)) throw error;
    throw new CodedError("NR-HOST-LOOPBACK", `this machine can't reach itself at ${held.host}: ${errorText(error)}`, {
      hint: "Bring the loopback device up: sudo ip link set lo up.",
      cause: error,
    });
  }
}

/** Adds a listener to `held` for each lock, then checks the nodes' ports. Returns the first address that is in use. */
async function lockAndCheck({ locks, nodes }: Candidate, held: Server[]): Promise<Address | null> {
  for (const lock of locks) {
    const server = await listenIfFree(lock);
    if (!server) return lock;
    held.push(server);
  }
  for (let i = 0; i < nodes.length; i += BATCH_SIZE) {
    const taken = await firstTaken(nodes.slice(i, i + BATCH_SIZE).flatMap(listenAddresses));
    if (taken) return taken;
  }
  return null;
}
