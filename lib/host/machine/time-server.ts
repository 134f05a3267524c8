import type { RemoteInfo, Socket } from "node:dgram";
import { once } from "node:events";
import { systemCode } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { systemClock, wallNow } from "./system-clock.ts";

/** Size of an NTP message without extensions (RFC 5905, section 7.3). */
const MESSAGE_BYTES = 48;
/** Seconds from the NTP epoch (1900) to the Unix epoch (1970). */
const SECONDS_TO_1970 = 2_208_988_800;
/** The values of the mode field in a client's request and a server's reply. */
const CLIENT = 3;
const SERVER = 4;

/**
 * The server replies only in this part of each second, in ms, because slots begin at whole seconds. If a reply sets a
 * real node's clock back across the start of a slot, the node misses all slots until the next reply, 15 s later. If a
 * reply sets the clock forward across it, the node misses one slot.
 */
const REPLY_FROM_MS = 100;
const REPLY_UNTIL_MS = 400;

/** A node abandons an NTP request after this time, in ms. So a request with an older timestamp used another clock. */
const REQUEST_TIMEOUT_MS = 5_000;

const SYSTEM_TIME = { clock: systemClock, wallNow };

const opened = new Map<string, Promise<string>>();

/**
 * Starts an SNTP server that serves this machine's time, and returns its address. Programs that keep their own time use
 * it to resynchronise after a pause. The server runs until this process exits.
 * @returns null if `host` is not an address of this machine
 */
export async function timeServer(host: string, port = 0): Promise<string | null> {
  try {
    return await getOrMake(opened, host, () => openTimeServer(host, port));
  } catch (error) {
    opened.delete(host);
    if (systemCode(error) === "EADDRNOTAVAIL") return null;
    throw error;
  }
}

/** Starts a server for any clock, and returns its address. It runs until the signal aborts. */
export async function openTimeServer(
  host: string,
  listenPort: number,
  time = SYSTEM_TIME,
  signal?: AbortSignal,
): Promise<string> {
  // Imported lazily, because `plan` loads this file too and doesn't need sockets.
  const { createSocket } = await import("node:dgram");
  const socket = createSocket({ type: "udp4", signal });
  serveTime(socket, () => 0, time);
  socket.bind(listenPort, host);
  await once(socket, "listening").catch((error: unknown) => {
    socket.close();
    throw error;
  });
  socket.unref();
  return `${host}:${socket.address().port}`;
}

/** Answers the SNTP requests that arrive at a socket. @param offsetMs returns what to add to this machine's time */
export function serveTime(socket: Socket, offsetMs: () => number, time = SYSTEM_TIME): void {
  const closed = new AbortController();
  socket.once("close", () => closed.abort());
  const reply = async (request: Buffer, { address, port }: RemoteInfo) => {
    const arrived = withoutDelay(request, time.wallNow());
    // A timer can fire late, so each iteration reads the time again.
    while (!closed.signal.aborted) {
      const now = time.wallNow() + offsetMs();
      const past = (now - REPLY_FROM_MS) % 1_000;
      if (past < REPLY_UNTIL_MS - REPLY_FROM_MS) {
        socket.send(answerTo(request, arrived + offsetMs(), now), port, address, () => undefined);
        return;
      }
      await time.clock.sleep(1_000 - past);
    }
  };
  socket.on("message", (request, from) => {
    // Answer only client requests. Two servers that answered each other's replies would never stop.
    if (request.length >= MESSAGE_BYTES && ((request[0] ?? 0) & 7) === CLIENT) void reply(request, from);
  });
}

/**
 * Returns the time at which an NTP request would have arrived if the node had sent it at once. A real node timestamps
 * its request, and then waits for a free thread to send it. The node adds half of the round trip to the time in the
 * reply. So that wait would set its clock ahead, and it would propose blocks before their slots.
 */
function withoutDelay(request: Buffer, arrived: number): number {
  const noted = 1_000 * (request.readUInt32BE(40) - SECONDS_TO_1970 + request.readUInt32BE(44) / 2 ** 32);
  return noted < arrived && arrived - noted <= REQUEST_TIMEOUT_MS ? noted : arrived;
}

/** The client subtracts the time between `received` and `sent` from its round trip. */
function answerTo(request: Buffer, received: number, sent: number): Buffer {
  const answer = Buffer.alloc(MESSAGE_BYTES);
  const version = ((request[0] ?? 0) >> 3) & 7;
  answer[0] = (version << 3) | SERVER;
  answer[1] = 1; // Stratum 1: a primary server.
  answer.write("LOCL", 12, "latin1");
  request.copy(answer, 24, 40, 48); // Echo the client's timestamp, which it uses to match the reply.
  for (const at of [16, 32, 40]) {
    // Round up, because a node whose clock is behind proposes late, and thinks that other nodes' blocks are from the
    // future.
    const ms = (at === 40 ? sent : received) + 1;
    answer.writeUInt32BE((Math.floor(ms / 1_000) + SECONDS_TO_1970) % 2 ** 32, at);
    answer.writeUInt32BE(Math.floor(((ms % 1_000) / 1_000) * 2 ** 32), at + 4);
  }
  return answer;
}
