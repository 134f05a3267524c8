import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { waitFor } from "../../lib/core/wait.ts";
import { attempt } from "../../lib/host/files/attempt.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import type { PeerContact } from "../../lib/model/peer.ts";
import { Libp2pLink } from "../../lib/nodes/logos/peer/link.ts";
import { loadAddon, newIdentity } from "../../lib/nodes/logos/peer/quic.ts";
import { line } from "../../lib/nodes/logos/peer/wire.ts";
import { PEER } from "../../lib/nodes/peer/calls.ts";
import { delimited, field } from "../stand-in/network/quic.ts";
import { start } from "./program.ts";

/**
 * Listens on the loopback, and announces these topic and protocol names to the first client. That connection becomes
 * `link`.
 */
export function listeningPeer(
  t: TestContext,
  { blocks = "/chain/cryptarchia/1.0.0", downloads = "/chain/chain_sync/1.0.0" } = {},
): { readonly contact: PeerContact; readonly link: Promise<Libp2pLink> } {
  const addon = loadAddon(tmpdir());
  const host = "127.0.0.1";
  const server = new addon.Server(newIdentity(addon), host, 0);
  t.after(() => server.abort());
  const sent = (protocol: string, message: Buffer) =>
    Buffer.concat([line("/multistream/1.0.0"), line(protocol), delimited(message)]);
  const accept = async () => {
    const connection = await server.inboundConnection();
    const [identify, gossip] = [await connection.inboundStream(), await connection.outboundStream()];
    // Keep references to the streams, because the QUIC add-on closes a stream when it is garbage-collected.
    t.after(() => void [identify, gossip]);
    await gossip.write(sent("/meshsub/1.1.0", field(1, field(2, Buffer.from(blocks)))));
    await identify.write(sent("/ipfs/id/1.0.0", field(3, Buffer.from(downloads))));
    const link = new Libp2pLink(connection, downloads, systemClock);
    t.after(() => link.close());
    return link;
  };
  return { contact: { protocol: "libp2p", host, port: server.port() }, link: accept() };
}

/** Starts `program` as the test peer's process, and returns a function that calls that process. */
export async function startPeerProcess(t: TestContext, cwd: string, program: readonly [string, ...string[]]) {
  start(t, [PEER.command], { cwd, program, env: { [PEER.tokenVariable]: "token" } });
  const port = await waitFor({
    clock: systemClock,
    what: "the peer's port",
    timeoutMs: 60_000,
    intervalMs: 50,
    look() {
      const value = attempt(() => readFileSync(join(cwd, PEER.portFile), "utf8"));
      return value ? { done: true, value } : { done: false, seen: "no file" };
    },
  });
  return async (path: string, body: object, authorization = "token") => {
    const request = { method: "POST", headers: { authorization }, body: JSON.stringify(body) };
    return await (await fetch(`http://127.0.0.1:${port}/${path}`, request)).text();
  };
}
