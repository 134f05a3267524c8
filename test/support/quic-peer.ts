import { tmpdir } from "node:os";
import type { TestContext } from "node:test";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import type { PeerContact } from "../../lib/model/peer.ts";
import { Libp2pLink } from "../../lib/nodes/logos/peer/link.ts";
import { loadAddon, newIdentity } from "../../lib/nodes/logos/peer/quic.ts";

/** Listens on the loopback. Its first connection becomes a link that subscribes to the blocks of its chain. */
export function listeningPeer(t: TestContext): { readonly contact: PeerContact; readonly link: Promise<Libp2pLink> } {
  const addon = loadAddon(tmpdir());
  const host = "127.0.0.1";
  const server = new addon.Server(newIdentity(addon), host, 0);
  t.after(() => server.abort());
  const accept = async () => {
    const link = new Libp2pLink(await server.inboundConnection(), "chain", systemClock);
    t.after(() => link.close());
    const topic = Buffer.from("/chain/cryptarchia/1.0.0");
    const subscription = Buffer.of(topic.length + 6, 10, topic.length + 4, 8, 1, 18, topic.length);
    await (await link.dial("/meshsub/1.1.0")).stream.write(Buffer.concat([subscription, topic]));
    return link;
  };
  return { contact: { protocol: "libp2p", host, port: server.port(), chain: "chain" }, link: accept() };
}
