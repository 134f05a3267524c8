import { randomBytes } from "node:crypto";
import { connect } from "node:net";
import type { Clock } from "../../../core/clock.ts";
import { CodedError } from "../../../core/errors.ts";
import { randomStream } from "../../../core/random.ts";
import { pause } from "../../../core/wait.ts";
import type { PeerContact, PeerLink } from "../../../model/peer.ts";
import { writeFrame } from "../io/transport/framing.ts";
import { PeerConnection } from "../io/transport/peer-connection.ts";
import { EmbeddedLink, type OpenChannel } from "./link.ts";

/** A node hangs up on a peer that is silent for three seconds. */
const PING_MS = 500;

async function keepAlive(connection: PeerConnection, clock: Clock, closed: AbortSignal): Promise<void> {
  for (; !closed.aborted; await pause(clock, PING_MS, closed)) if (connection.theirs) connection.ping();
}

/** Connects the test peer to the process of an embedded node. */
export async function joinEmbedded(
  { host, port, chain }: PeerContact & { readonly chain: string },
  name: string,
  clock: Clock,
): Promise<PeerLink> {
  const open: OpenChannel = (on) =>
    new Promise((resolve, reject) => {
      const closed = new AbortController();
      const connection = new PeerConnection(connect({ host, port }), {
        clock,
        random: randomStream(name),
        dialled: true,
        greeting: { name, genesis: chain, instance: randomBytes(32).toString("hex") },
        admit: () => null,
        link: () => ({ delayMs: 0, jitterMs: 0, loss: 0, blocked: false }),
        onOpen: () =>
          resolve({
            send: (frame) => connection.send(writeFrame(frame)),
            close: () => connection.destroy("the link was closed"),
          }),
        onMessage: (_node, message) => on.message(message),
        onClose(_connection, reason) {
          closed.abort();
          on.close();
          reject(new CodedError("NR-PEER-LINK", reason));
        },
      });
      void keepAlive(connection, clock, closed.signal);
    });
  const link = new EmbeddedLink(open, chain, clock);
  await link.flush();
  return link;
}
