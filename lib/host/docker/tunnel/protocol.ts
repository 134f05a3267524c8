/**
 * A remote engine publishes the nodes' ports only on its own loopback address. A tunnel reaches them through the
 * engine's connection: it speaks HTTP/2 over the standard streams of a container, with a CONNECT for each connection.
 */

import type { Duplex } from "node:stream";
import type { Helper } from "../../helper/serve-calls.ts";
import type { EngineAddress } from "../engine/address.ts";

/** The process on this machine. */
export const NEAR_END: Helper = {
  command: "tunnel-ports",
  tokenVariable: "NOMOS_RUN_TUNNEL_TOKEN",
  portFile: ".tunnel-port",
};
/** The command of the container. */
export const FAR_END = "tunnel-end";

/** The body of the near end's call `open`, which returns a local port for each of the `ports`. */
export interface TunnelSpec {
  readonly engine: EngineAddress;
  /** The name of the far end's container. */
  readonly container: string;
  readonly ports: readonly number[];
}

/** HTTP/2's default window of 64 KiB would limit all connections together to that much in each round trip. */
export const WINDOW_BYTES = 2 ** 24;
/** The memory is in megabytes. Above it, a session refuses new streams. */
export const SESSION = { maxSessionMemory: 1_024, settings: { initialWindowSize: 2 ** 20 } };

/** Copies data both ways. If one side breaks, the other is closed too. */
export function join(one: Duplex, other: Duplex): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    // Ignore the error: the caller learns of it when its connection closes.
    from.on("error", () => undefined).pipe(to);
    from.once("close", () => (from.readableEnded ? to.end(() => to.destroy()) : to.destroy()));
  }
}
