import { buildInfo, isSince, version } from "../command/version.ts";
import { hex, multiaddr } from "../config/common.ts";
import { any, string, struct, wrongType } from "../config/decode.ts";
import { ed25519PublicKey, peerId } from "../crypto/keys.ts";
import type { Node } from "../node/node.ts";
import { empty, failure, json } from "./answer.ts";
import { readBody } from "./input.ts";
import type { Routes } from "./routes.ts";

function blendInfo(node: Node) {
  const { blend, kms } = node.user;
  const key = kms.backend.keys[blend.non_ephemeral_signing_key_id];
  const own = key ? ed25519PublicKey(key.secret) : blend.non_ephemeral_signing_key_id;
  const providers = [...node.chain.genesis.ledger.providers.values()].map(({ declared }) => declared.provider_id);
  const enough = providers.length >= node.deployment.blend.common.minimum_network_size;
  const others = providers.filter((provider) => provider !== own).map((provider) => [peerId(provider), true]);
  const takesPart = enough && providers.includes(own);
  const core_info = takesPart ? { current_epoch_peers: others, old_epoch_peers: null } : null;
  return json({ node_id: peerId(own), core_info });
}

export const networkRoutes: Routes = {
  "GET /version": () => json(isSince("0.3.0") ? buildInfo() : version()),
  "GET /network/info": ({ user, name, peers }) => {
    const { host, port } = user.network.backend.swarm;
    const names = [...peers.connected.keys()];
    return json({
      listen_addresses: [`/ip4/${host === "0.0.0.0" ? "127.0.0.1" : host}/udp/${port}/quic-v1`],
      peer_id: name,
      connected_peers: names,
      n_peers: names.length,
      n_connections: names.length,
      n_pending_connections: 0,
      ...(isSince("0.2.1") && { discovered_peers: names, n_discovered_peers: names.length }),
    });
  },
  "POST /network/dial_peer": async ({ peers, user }, request) => {
    const { addr } = readBody(request, struct({ addr: multiaddr }));
    const peer = await peers.dial(addr, user.api.backend.timeout * 1_000);
    return peer ? json(peer) : empty(408);
  },
  "GET /blend/info": blendInfo,
  "GET /blend/transactions/pending": () => json([]),
  "POST /sdp/declaration": (_, request) => {
    readBody(request, struct({ service_type: string, locators: any, provider_id: hex(), zk_id: hex() }));
    throw failure(500, "Failed to receive a message from the SDP service: channel closed");
  },
  "PUT /admin/tracing/filter": (_, request) => {
    readBody(request, (value, place) =>
      typeof value === "object"
        ? struct({ filters: any })(value, place)
        : wrongType(value, "struct EnvFilterConfig", place),
    );
    return empty(200);
  },
};
