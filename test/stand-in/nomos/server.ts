import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { peerId } from "../crypto/keys.ts";
import type { Blobs } from "./blobs.ts";
import { blockJson, type Chain } from "./chain.ts";
import { badSignature, hashOf, type Transaction } from "./transaction.ts";

type Answer = [status: number, body: unknown];
type Routes = Record<string, (body: string) => Answer>;

interface Node {
  chain: Chain;
  /** True if the node is an executor, and so can disperse blobs. */
  disperses: boolean;
  blobs: Blobs;
  peers: { up: Set<string>; listens: string };
}

export function serveNode(address: string, { chain, blobs, disperses, peers }: Node): void {
  const dispersed = new Set<string>();
  const dispersal: Routes = {
    "POST /disperse-data": (body) => {
      const request = JSON.parse(body);
      if (request.data.length === 0 || request.data.length % 31 > 0) return [500, "Failed to disperse data"];
      const tx = blobs.disperse(request);
      const bytes = String(request.data);
      const isLost = dispersed.size === 0 && process.env["STAND_IN_LOSES_FIRST_BLOB"] !== undefined;
      // Like the real node, it accepts the same bytes again but never includes them.
      if (!isLost && !dispersed.has(bytes)) chain.mempool.set(hashOf(tx), tx);
      dispersed.add(bytes);
      const [op] = tx.mantle_tx.ops;
      return [200, op?.opcode === 1 ? op.payload.blob : null];
    },
  };
  serve(address, {
    ...(disperses && dispersal),
    "GET /da/get-share": (body) => {
      const { blob_id, share_idx } = JSON.parse(body);
      return [200, blobs.share(Buffer.from(blob_id).toString("hex"), share_idx[0] + 256 * share_idx[1])];
    },
    "GET /cryptarchia/info": () => {
      const { id: tip, slot, height } = chain.tip;
      return [200, { lib: chain.lib.id, tip, slot, height, mode: "Online" }];
    },
    "GET /cryptarchia/headers": () => {
      const path = chain.path();
      return [200, path.slice(0, path.indexOf(chain.lib) + 1).map(({ id }) => id)];
    },
    "POST /storage/block": (body) => {
      const block = chain.blocks.get(JSON.parse(body));
      return [200, block && block.height > 0 ? blockJson(block) : null];
    },
    "GET /network/info": () => {
      const { size } = peers.up;
      return [200, { listen_addresses: [peers.listens], n_peers: size, n_connections: size, n_pending_connections: 0 }];
    },
    "GET /mantle/metrics": () => [200, { pending_items: chain.mempool.size, last_item_timestamp: 0 }],
    "POST /mempool/add/tx": (body) => {
      const tx: Transaction = JSON.parse(body);
      const bad = badSignature(tx);
      if (bad >= 0) return [422, `Invalid signature for operation at index ${bad}`];
      if (chain.mempool.has(hashOf(tx))) return [500, "Item already in mempool"];
      chain.mempool.set(hashOf(tx), tx);
      return [200, null];
    },
    // Stand-in nodes sync with each other over HTTP.
    "GET /stand-in/chain": () => {
      return [200, { path: chain.path(), pending: [...chain.mempool.values()], blobs: [...blobs.data] }];
    },
  });
}

/** Serves the testing API, which reports which nodes store blobs. */
export function serveMembership(address: string, genesis: Transaction): void {
  const holders = genesis.mantle_tx.ops.flatMap((op) =>
    op.opcode === 32 && op.payload.service_type === "DA" ? [peerId(op.payload.provider_id)] : [],
  );
  const assignations = holders.length > 0 ? { 0: holders, 1: holders } : {};
  serve(address, { "POST /test/da/membership": () => [200, { assignations, addressbook: {} }] });
}

/** Like the real node, responds with JSON on success and with plain text on errors. */
function serve(address: string, routes: Routes): void {
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    let body = "";
    for await (const chunk of request.setEncoding("utf8")) body += chunk;
    const handle = routes[`${request.method} ${request.url?.split("?")[0]}`];
    const [status, answer] = handle?.(body) ?? [404, ""];
    const isText = typeof answer === "string";
    response.writeHead(status, { "content-type": isText ? "text/plain; charset=utf-8" : "application/json" });
    response.end(isText ? answer : JSON.stringify(answer));
  };
  const server = createServer((request, response) => void respond(request, response));
  const [host = "", port = ""] = address.split(":");
  server.keepAliveTimeout = 0;
  server.listen(Number(port), host);
}
