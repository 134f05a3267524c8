import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";

/** Ports that no backend assigns, and that the kernel doesn't give to outgoing connections. */
const FIRST = 10_000;
const COUNT = 7_000;

/** Each process starts at a different port, so that two of them don't race for the same one. */
let next = process.pid * 97;

/** Returns a free port on 127.0.0.1, outside the ephemeral range. */
export async function freePort(): Promise<number> {
  for (let tried = 0; tried < COUNT; tried++) {
    const port = FIRST + (next++ % COUNT);
    if (await isFree(port)) return port;
  }
  throw new Error(`none of the ports from ${FIRST} to ${FIRST + COUNT - 1} is free`);
}

async function isFree(port: number): Promise<boolean> {
  const stream = createServer();
  const datagrams = createSocket("udp4");
  try {
    stream.listen(port, "127.0.0.1");
    await once(stream, "listening");
    datagrams.bind(port, "127.0.0.1");
    await once(datagrams, "listening");
    return true;
  } catch {
    // The port is in use, so try the next one.
    return false;
  } finally {
    stream.close();
    datagrams.close();
  }
}
