import { CodedError } from "../../core/errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import { type PeerLink, TEST_PEER } from "../../model/peer.ts";
import { readMessage } from "../../nodes/embedded/io/message-codec.ts";
import { EmbeddedLink, type OpenChannel } from "../../nodes/embedded/peer/link.ts";
import type { VirtualClock } from "./virtual-clock.ts";
import type { VirtualNetwork } from "./virtual-network.ts";

const DELAY_MS = 1;

/** Connects the test peer to a simulated node. The peer's messages are decoded by the node's own codec. */
export async function simulatedPeer(
  network: VirtualNetwork,
  clock: VirtualClock,
  genesis: HeaderId,
  node: string,
): Promise<PeerLink> {
  const later = (work: () => void) =>
    clock.at(clock.now() + DELAY_MS, () => {
      clock.wake();
      work();
    });
  const open: OpenChannel = async (on) => {
    if (!network.isUp(node)) throw new CodedError("NR-PEER-LINK", `${node} is not running`);
    const peer = `${TEST_PEER}-${network.guests.size}`;
    const close = () => {
      if (!network.guests.get(peer)) return;
      network.guests.set(peer, null);
      network.deliver(node, { type: "disconnected", peer });
      on.close();
    };
    network.guests.set(peer, (message) => later(() => on.message(message)));
    network.deliver(node, { type: "connected", peer });
    return {
      send: (frame) =>
        later(() => {
          const message = attempt(() => readMessage(frame), ["NR-CHAIN-DECODE"]);
          if (!message) close();
          else if (network.guests.get(peer)) network.deliver(node, { type: "message", from: peer, message });
        }),
      close,
    };
  };
  return new EmbeddedLink(open, genesis, clock);
}
