import { CodedError } from "../../core/errors.ts";
import { ALREADY_IN_MEMPOOL, REFUSALS } from "../../model/chain/http/refusal.ts";
import { ROUTES } from "../../model/chain/http/routes.ts";
import type { NodeClient, Transport } from "../../model/node/node-client.ts";
import { Caller, DEFAULT_TIMEOUT_MS } from "./caller.ts";
import { FOREIGN_BLOCK, outlineOf, wholeTx } from "./outline.ts";
import { appliedStreamOf, finalStreamOf } from "./streams.ts";

/** A node responds once every subnetwork has its share. With the default slot length, it gives up after 20 s. */
export const DISPERSE_TIMEOUT_MS = 25_000;

/**
 * Creates a client for a node with the embedded node's API.
 * @param node the node's name, for messages
 * @param isForeign true if this run didn't start the node, so its blocks may contain unknown operations
 */
export function createNodeClient(node: string, transport: Transport, isForeign = false): NodeClient {
  const caller = new Caller(node, transport);
  return {
    transport,
    info: (options) => caller.call(ROUTES.chainInfo, null, options),
    ...finalStreamOf(caller),
    ...appliedStreamOf(caller),
    headers: (range = {}, options) => caller.call(ROUTES.headers, range, options),
    block: (id, options) => caller.block(ROUTES.block, id, options),

    async outline(id, options) {
      if (isForeign) return await caller.block(FOREIGN_BLOCK, id, options);
      const block = await caller.block(ROUTES.block, id, options);
      return block && outlineOf(block, block.txs.map(wholeTx));
    },

    networkInfo: (options) => caller.call(ROUTES.networkInfo, null, options),

    async submit(tx, options) {
      const answer = await caller.tryCall(ROUTES.submit, tx, options);
      if ("value" in answer) return { accepted: true, duplicate: false };
      const { status, text } = answer.refused;
      if (text === ALREADY_IN_MEMPOOL) return { accepted: true, duplicate: true };
      return { accepted: false, status, reason: text };
    },

    mempool: (options) => caller.call(ROUTES.mempool, null, options),

    async txStatus(hashes, options) {
      const statuses = await caller.call(ROUTES.txStatus, hashes, options);
      if (statuses.length === hashes.length) return statuses;
      throw caller.malformed(ROUTES.txStatus, `${statuses.length} statuses for ${hashes.length} transactions`);
    },

    disperse: async (request, options) => ({
      blob: await caller.call(ROUTES.disperse, request, { timeoutMs: DISPERSE_TIMEOUT_MS, ...options }),
    }),

    async share(blob, index, options) {
      const share = await caller.call(ROUTES.share, { blob, index }, options);
      if (share === null || (share.blob === blob && share.index === index)) return share;
      const asked = `share ${index} of ${blob}`;
      throw caller.malformed(ROUTES.share, `share ${share.index} of ${share.blob} instead of ${asked}`);
    },

    daMembership: (session, options) => caller.call(ROUTES.membership, session, options),

    async balance(pk, options) {
      const answer = await caller.tryCall(ROUTES.balance, { pk }, options);
      if ("value" in answer) return BigInt(answer.value.balance);
      if (answer.refused.text === REFUSALS.unknownKey.text(pk)) return null;
      throw caller.refusal(ROUTES.balance, answer.refused);
    },

    branches: (options) => caller.call(ROUTES.branches, null, options),

    async dial(address, options) {
      const peer = address.slice(address.lastIndexOf("/") + 1);
      if (await caller.call(ROUTES.dial, peer, options)) return;
      throw new CodedError("NR-NODE-STATE", `${node} is still dialling ${peer}`);
    },

    roundTrips: (timeoutMs, options) =>
      caller.call(
        ROUTES.roundTrips,
        { timeout_ms: timeoutMs },
        { timeoutMs: timeoutMs + DEFAULT_TIMEOUT_MS, ...options },
      ),

    async impose({ links, clockOffsetMs }, options) {
      await caller.call(ROUTES.setLinks, links, options);
      await caller.call(ROUTES.setClock, { offset_ms: clockOffsetMs }, options);
    },

    metrics: (options) => caller.call(ROUTES.metrics, null, options),
    close: () => transport.close(),
  };
}
