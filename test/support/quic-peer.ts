import { tmpdir } from "node:os";
import type { TestContext } from "node:test";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import type { PeerContact } from "../../lib/model/peer.ts";
import { Libp2pLink } from "../../lib/nodes/logos/peer/link.ts";
import { loadAddon, newIdentity } from "../../lib/nodes/logos/peer/quic.ts";
import { line } from "../../lib/nodes/logos/peer/wire.ts";
import { delimited, field } from "../stand-in/network/quic.ts";

/** Listens on the loopback. Its first connection becomes a link that announces these names. */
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
    // The add-on closes a stream when it is garbage-collected.
    t.after(() => void [identify, gossip]);
    await gossip.write(sent("/meshsub/1.1.0", field(1, field(2, Buffer.from(blocks)))));
    await identify.write(sent("/ipfs/id/1.0.0", field(3, Buffer.from(downloads))));
    const link = new Libp2pLink(connection, downloads, systemClock);
    t.after(() => link.close());
    return link;
  };
  return { contact: { protocol: "libp2p", host, port: server.port() }, link: accept() };
}
