import type { Socket } from "node:dgram";
import { once } from "node:events";
import { systemCode } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { wallNow } from "./system-clock.ts";

/** Size of an NTP message without extensions (RFC 5905, section 7.3). */
const MESSAGE_BYTES = 48;
/** Seconds from the NTP epoch (1900) to the Unix epoch (1970). */
const SECONDS_TO_1970 = 2_208_988_800;
/** The values of the mode field in a client's request and a server's reply. */
const CLIENT = 3;
const SERVER = 4;

const opened = new Map<string, Promise<string>>();

/**
 * Starts an SNTP server that serves this machine's time, and returns its address. Programs that keep their own time use
 * it to resynchronise after a pause. The server runs until this process exits.
 * @returns null if `host` is not an address of this machine
 */
export async function timeServer(host: string, port = 0): Promise<string | null> {
  try {
    return await getOrMake(opened, host, () => open(host, port));
  } catch (error) {
    opened.delete(host);
    if (systemCode(error) === "EADDRNOTAVAIL") return null;
    throw error;
  }
}

async function open(host: string, listenPort: number): Promise<string> {
  // Imported lazily, because `plan` loads this file too and doesn't need sockets.
  const { createSocket } = await import("node:dgram");
  const socket = createSocket("udp4");
  serveTime(socket, () => 0);
  socket.bind(listenPort, host);
  await once(socket, "listening").catch((error: unknown) => {
    socket.close();
    throw error;
  });
  socket.unref();
  return `${host}:${socket.address().port}`;
}

/** Answers the SNTP requests that arrive at a socket. @param offsetMs returns what to add to this machine's time */
export function serveTime(socket: Socket, offsetMs: () => number): void {
  socket.on("message", (request, { address, port }) => {
    // Two servers that answered each other's replies would never stop.
    if (request.length < MESSAGE_BYTES || ((request[0] ?? 0) & 7) !== CLIENT) return;
    socket.send(answerTo(request, offsetMs()), port, address, () => undefined);
  });
}

function answerTo(request: Buffer, offsetMs: number): Buffer {
  const answer = Buffer.alloc(MESSAGE_BYTES);
  const version = ((request[0] ?? 0) >> 3) & 7;
  answer[0] = (version << 3) | SERVER;
  answer[1] = 1; // Stratum 1: a primary server.
  answer.write("LOCL", 12, "latin1");
  request.copy(answer, 24, 40, 48); // Echo the client's timestamp, which it uses to match the reply.
  // Round up: a node that receives a time behind its own clock can miss slots until the next reply.
  const ms = wallNow() + offsetMs + 1;
  for (const at of [16, 32, 40]) {
    answer.writeUInt32BE((Math.floor(ms / 1_000) + SECONDS_TO_1970) % 2 ** 32, at);
    answer.writeUInt32BE(Math.floor(((ms % 1_000) / 1_000) * 2 ** 32), at + 4);
  }
  return answer;
}
