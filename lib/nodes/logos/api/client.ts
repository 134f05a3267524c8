import * as v from "valibot";
import { bytesToHex, hexToBytes } from "../../../core/bytes.ts";
import { CodedError } from "../../../core/errors.ts";
import { writeRequest } from "../../../model/chain/http/route.ts";
import { hex32Schema, u64Schema } from "../../../model/chain/json.ts";
import { ZERO_ID } from "../../../model/chain/types.ts";
import { channelSigner } from "../../../model/chain/wallet.ts";
import type { BlockLine } from "../../../model/node/chain-rules.ts";
import type { Made, NodeClient, NodeResponse, NodeWallet, Transport } from "../../../model/node/node-client.ts";
import type { ServiceClient } from "../../../model/node/node-services.ts";
import { Caller, DEFAULT_TIMEOUT_MS } from "../../client/caller.ts";
import { finalStreamOf, streamOf } from "../../client/streams.ts";
import { baseClient, get } from "../../real/client.ts";
import { overlaid } from "../files/overlaid.ts";
import { channelTip, fundRequest, inscribeOp, reasonOf, WALLET_TIMEOUT_MS } from "../ledger.ts";
import { keeperOf } from "../note-scheme.ts";
import { definitionCalls } from "../services.ts";
import { atLatestBlock } from "../transactions/late-wallet.ts";
import { marketOf } from "../transactions/market.ts";
import { transactionHash } from "../transactions/transaction.ts";
import { ledgerOf } from "./ledger-client.ts";
import { forkOf, probeFees } from "./probes.ts";
import { LOGOS_ROUTES } from "./routes.ts";
import { BLOCK_EVENTS, SERVICE_ROUTES, servicesOf } from "./service-client.ts";

/** A full block takes a few megabytes as JSON. */
const MOST_CHARACTERS = 2 ** 25;

const lineSchema = v.pipe(
  v.object({
    block: v.object({
      header: v.object({ id: hex32Schema, parent_block: hex32Schema, slot: u64Schema }),
      transactions: v.array(v.object({ mantle_tx: v.object({ hash: hex32Schema }) })),
    }),
    tip: hex32Schema,
    tip_slot: u64Schema,
    lib: hex32Schema,
    lib_slot: u64Schema,
  }),
  v.transform(
    ({ block: { header, transactions }, tip, tip_slot, lib, lib_slot }): BlockLine => ({
      block: header.id,
      parent: header.parent_block,
      slot: header.slot,
      tip,
      tipSlot: tip_slot,
      lib,
      libSlot: lib_slot,
      txs: transactions.map(({ mantle_tx }) => mantle_tx.hash),
    }),
  ),
);

/** Added to the fee, because the price may rise while the transaction waits for a block. */
const PRIORITY_PERCENT = 12;
/**
 * The fixed part of the fee reserve for the 0.2 releases, which take the reserve in units instead of percent. The
 * reserve allows for a price rise of 1: it has one unit for each byte of the message, plus this constant for the
 * transaction's other bytes.
 */
const PRIORITY_UNITS = 500;
/** Accepts block events in any format, because they are only compared with each other. */
const RAW_EVENTS = get(BLOCK_EVENTS.path, v.unknown());

/**
 * Creates a client for one `logos-blockchain-node`.
 * @param node the node's name, for messages
 * @param peer the node's peer id, if known. A node whose API port is taken keeps running without an API, so another
 *   node may respond in its place.
 */
export function createLogosClient(node: string, transport: Transport, peer?: string): NodeClient {
  const caller = new Caller(node, transport);
  // Don't end the run if a build lacks the route for block events. Its events are then simply not compared.
  const tolerant = new Caller(node, overlaid(transport, { onRefusal: () => undefined }));
  // Don't end the run if a build streams blocks in an unknown format. That stream is then simply not judged.
  const streaming = new Caller(
    node,
    overlaid(transport, { onRefusal: () => undefined, onUnknownForm: () => undefined }),
  );
  const newBlocks = streamOf(streaming, SERVICE_ROUTES.accepted, lineSchema, MOST_CHARACTERS);
  const client: NodeClient = {
    ...baseClient(caller, "logos"),
    ...definitionCalls(caller),
    ...finalStreamOf(caller),
    ...(newBlocks && { newBlocks }),
    async blockNews(signal) {
      const { method, path, port: server } = SERVICE_ROUTES.accepted;
      // If the node refuses the request, the returned stream ends at once.
      return (await caller.transport.open?.({ server, method, path, timeoutMs: DEFAULT_TIMEOUT_MS, signal }))?.chunks;
    },
    market: marketOf(caller),
    info: (options) => caller.call(LOGOS_ROUTES.info, {}, options),
    txStatus: (hashes, options) => caller.call(LOGOS_ROUTES.statuses, hashes, options),
    wallet: walletOf(caller),
    ledger: ledgerOf(caller),

    async outline(id, options) {
      const block = await caller.find(LOGOS_ROUTES.block, { id }, options);
      if (block === null || block.id === id) return block;
      throw caller.malformed(LOGOS_ROUTES.block, `block ${block.id} instead of ${id}`);
    },

    async blockEvents(id, options) {
      const found = await tolerant.find(RAW_EVENTS, { id }, options);
      return found === null ? null : [found].flat().map((event) => JSON.stringify(event));
    },

    async finalIn(fromSlot, toSlot, options) {
      const slots = { slot_from: String(fromSlot), slot_to: String(toSlot) };
      return (await caller.call(LOGOS_ROUTES.finalBlocks, slots, options)).map(({ header }) => header.id);
    },

    async networkInfo(options) {
      const { peer_id: id, ...info } = await caller.call(LOGOS_ROUTES.networkInfo, {}, options);
      const fields = {
        listenAddresses: info.listen_addresses,
        peers: info.n_peers,
        connections: info.n_connections,
        pendingConnections: info.n_pending_connections,
      };
      if (peer === undefined || id === peer)
        return requiredOnRead(fields, (what) => caller.malformed(LOGOS_ROUTES.networkInfo, what));
      throw new CodedError("NR-NODE-ANSWER", `a different node, with peer id ${id}, is using the address of ${node}`, {
        hint: "Stop the other node, or rerun the scenario to get different ports.",
      });
    },

    async mempool(options) {
      const metrics = await caller.call(LOGOS_ROUTES.mempool, {}, options);
      const fields = { pendingItems: metrics.pending_items, lastItemTimestamp: metrics.last_item_timestamp };
      return requiredOnRead(fields, (what) => caller.malformed(LOGOS_ROUTES.mempool, what));
    },

    async balance(pk, options) {
      const wallet = await atLatestBlock(caller).find(LOGOS_ROUTES.balance, { pk }, options);
      return wallet && BigInt(wallet.balance);
    },

    forkDigest: async (options) => (await forkOf(caller, options?.signal)).fork_digest,
    slots: (options) => caller.call(LOGOS_ROUTES.time, {}, options),
    currentSlot: async (options) => (await caller.call(LOGOS_ROUTES.slot, {}, options)).current_slot,
    peerIds: async (options) => (await caller.call(LOGOS_ROUTES.peers, {}, options)).connected_peers,
    dial: async (addr, options) => void (await caller.call(LOGOS_ROUTES.dial, { addr }, options)),
  };
  return { ...client, ...keeperOf(caller)?.client(caller, client) };
}

/** Makes each missing field throw when it is read. A default value could let a user's check pass falsely. */
function requiredOnRead<T extends object>(fields: T, errorOf: (what: string) => Error) {
  for (const [name, value] of Object.entries(fields)) {
    if (value !== undefined) continue;
    Object.defineProperty(fields, name, {
      enumerable: false,
      get() {
        throw errorOf(`no value for ${name}`);
      },
    });
  }
  return fields as { [K in keyof T]: NonNullable<T[K]> };
}

export function createLogosServices(node: string, transport: Transport, signal: AbortSignal): ServiceClient {
  return servicesOf(new Caller(node, transport), signal);
}

function walletOf(caller: Caller): NodeWallet {
  let hasInscribed = false;
  return {
    async pay({ from, to, amount }, options) {
      const request = {
        tip: null,
        change_public_key: from,
        funding_public_keys: [from],
        recipient_public_key: to,
        amount: Number(amount),
      };
      const answer = await caller.tryCall(LOGOS_ROUTES.pay, request, { timeoutMs: WALLET_TIMEOUT_MS, ...options });
      return "value" in answer ? { accepted: true, tx: answer.value.hash } : refused(answer.refused);
    },

    // Ask for a signature of the zero id, which no transaction has. The caller only measures how long the proof takes,
    // so the answer's format isn't checked.
    async prove(key, options) {
      const { method, target: path, body } = writeRequest(LOGOS_ROUTES.sign, { tx_hash: ZERO_ID, pks: [key] });
      const request = { server: "api", method, path, body: body ?? undefined, timeoutMs: WALLET_TIMEOUT_MS } as const;
      const answer = await caller.transport.request({ ...request, signal: options?.signal });
      if (answer.status !== 200) throw caller.refusal(LOGOS_ROUTES.sign, answer);
    },

    async inscribe({ from, channel, parent: known, inscription }, options) {
      // A run that attaches to a network hasn't seen the messages of earlier runs, so ask the node for the latest one.
      const existing = known === ZERO_ID ? await channelTip(caller, channel, options) : null;
      const parent = existing ?? known;
      const op = inscribeOp({ channel, parent, inscription });
      const fund = {
        ...fundRequest({ from, ops: [op], outputs: [], reservePercent: PRIORITY_PERCENT }),
        // Releases 0.2 read the fee reserve in units, and later ones read it in percent. Each ignores the other field.
        priority_fee: PRIORITY_UNITS + inscription.length,
      };
      const funded = (await probeFees(caller, options?.signal)).isFree
        ? { value: { funded_tx: { ops: [op] }, transfer_proof: null } }
        : await caller.tryCall(LOGOS_ROUTES.fund, fund, { timeoutMs: WALLET_TIMEOUT_MS, ...options });
      if ("refused" in funded) return refused(funded.refused);
      const { funded_tx, transfer_proof } = funded.value;
      const tx = transactionHash(funded_tx);
      const signature = bytesToHex(channelSigner().sign(hexToBytes(tx)));
      const signed = {
        mantle_tx: funded_tx,
        ops_proofs: [{ Ed25519Sig: signature }, ...(transfer_proof ? [transfer_proof] : [])],
      };
      const answer = await caller.tryCall(LOGOS_ROUTES.submit, signed, options);
      // A build that hashes transactions differently than we do refuses every inscription. So if the node refuses the
      // very first one, report an unknown API format instead of a bug of the node.
      hasInscribed ||= "value" in answer;
      if ("refused" in answer && answer.refused.status === 422 && !hasInscribed) {
        const how = `it refuses our first inscription: ${reasonOf(answer.refused).slice(0, 200)}`;
        caller.transport.onUnknownForm?.(`POST ${LOGOS_ROUTES.submit.path}`, how);
      }
      return "value" in answer ? { accepted: true, tx } : refused(answer.refused);
    },
  };
}

function refused(response: NodeResponse): Made {
  return { accepted: false, status: response.status, reason: reasonOf(response) };
}
