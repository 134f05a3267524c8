import * as v from "valibot";
import { encodeTx } from "../encoded-tx.ts";
import { blockSchema, blockToJson, hex32Schema, signedTxSchema, signedTxToJson, u64Schema } from "../json.ts";
import type {
  AppliedBlock,
  Block,
  ChainInfo,
  HeaderId,
  Hex32,
  NotePublicKey,
  Share,
  SignedTx,
  TxStatus,
} from "../types.ts";
import { type Codec, codec, nullable, plain, renamed } from "./codec.ts";
import {
  blobIdCodec,
  commitmentsCodec,
  commitmentsRequestCodec,
  disperseCodec,
  type SharesRequest,
  shareCodec,
  shareRequestCodec,
  sharesRequestCodec,
} from "./da-json.ts";
import { linkConditionsSchema } from "./link-conditions.ts";
import {
  JSON_TYPE,
  type Lines,
  NDJSON_TYPE,
  type NodeRole,
  type RequestShape,
  type Route,
  TEXT_TYPE,
} from "./route.ts";

/**
 * The node's HTTP API: every route that the embedded node serves and our client calls, with the real
 * node's paths and JSON. Only the embedded node has `/metrics`, and the testing routes other than `membership`.
 */

const BOTH: readonly NodeRole[] = ["validator", "executor"];
const VALIDATORS: readonly NodeRole[] = ["validator"];
const EXECUTORS: readonly NodeRole[] = ["executor"];

const NOTHING: RequestShape<null> = { in: "none" };

/** Defines a GET route of the main API without input and with a JSON response. */
function query<A>(path: string, answer: Codec<A>): Route<null, A> {
  return { method: "GET", path, roles: BOTH, port: "api", request: NOTHING, answer: asJson(answer) };
}

/** Defines a route of the main API with a JSON body, for both roles. */
function call<Q, A>(method: "GET" | "POST", path: string, request: Codec<Q>, answer: Codec<A>): Route<Q, A> {
  return { method, path, roles: BOTH, port: "api", request: { in: "body", codec: request }, answer: asJson(answer) };
}

function asJson<A>(codec: Codec<A>) {
  return { type: "json", mediaType: JSON_TYPE, codec } as const;
}

const none = plain(v.null());
const names: Codec<readonly string[]> = plain(v.array(v.string()));
const name = plain(v.string());
const flag = plain(v.boolean());
export const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const counter = plain(count);
const block: Codec<Block> = codec(blockSchema, blockToJson);
const headerId: Codec<HeaderId> = plain(hex32Schema);
const signedTx: Codec<SignedTx> = { ...codec(signedTxSchema, signedTxToJson), write: encodeTx };
const ids: Codec<readonly Hex32[]> = plain(v.array(hex32Schema));

const chainInfo: Codec<ChainInfo> = plain(
  v.object({
    lib: hex32Schema,
    tip: hex32Schema,
    slot: u64Schema,
    height: u64Schema,
    mode: v.picklist(["Bootstrapping", "Online"]),
  }),
);

const networkInfo = renamed({
  listenAddresses: ["listen_addresses", names],
  peers: ["n_peers", counter],
  connections: ["n_connections", counter],
  pendingConnections: ["n_pending_connections", counter],
});

/** The response of `GET /mantle/metrics`. The time is in whole seconds since 1970; 0 before the first item. */
const mempool = renamed({
  pendingItems: ["pending_items", counter],
  lastItemTimestamp: ["last_item_timestamp", counter],
});

const txStatusSchema: v.GenericSchema<unknown, TxStatus> = v.pipe(
  v.union([v.picklist(["Pending", "Unknown", "Rejected"]), v.object({ InBlock: v.object({ block: hex32Schema }) })]),
  v.transform((json): TxStatus => {
    if (typeof json === "object") return { type: "in-block", block: json.InBlock.block };
    // These nodes never return "Rejected". If one did, clients would treat the transaction as unknown.
    return { type: json === "Pending" ? "pending" : "unknown" };
  }),
);

const statuses: Codec<readonly TxStatus[]> = codec(v.array(txStatusSchema), (list) =>
  list.map((status) => {
    if (status.type === "in-block") return { InBlock: { block: status.block } };
    return status.type === "pending" ? "Pending" : "Unknown";
  }),
);

/** The response of `GET /wallet/{pk}/balance`. */
const balance = plain(v.object({ tip: hex32Schema, balance: u64Schema, address: hex32Schema }));

const payment = plain(
  v.object({
    tip: v.nullish(hex32Schema),
    funding_public_keys: v.array(hex32Schema),
    change_public_key: hex32Schema,
    recipient_public_key: hex32Schema,
    amount: v.pipe(count, v.minValue(1)),
  }),
);

const notes = plain(v.object({ tip: hex32Schema, notes: v.record(hex32Schema, u64Schema) }));

const balancerStats = plain(v.record(v.string(), v.object({ inbound: count, outbound: count })));

/** The failure rates of each peer, as decimal strings. */
const monitorStats = plain(
  v.record(
    v.string(),
    v.object({
      dispersal_failure_rate: v.string(),
      sampling_failure_rate: v.string(),
      replication_failure_rate: v.string(),
    }),
  ),
);

/** The peer ids of each subnetwork's members, and their addresses. */
const membership = plain(
  v.object({ assignations: v.record(v.string(), v.array(v.string())), addressbook: v.record(v.string(), v.string()) }),
);

/** Conditions of the links to peers, by node name. Contains only what differs from an undisturbed link. */
const links = plain(v.record(v.string(), linkConditionsSchema));

const roundTripsRequest = plain(
  v.strictObject({ timeout_ms: v.pipe(v.number(), v.minValue(1), v.maxValue(3_600_000)) }),
);
const roundTrips = plain(v.record(v.string(), v.nullable(v.number())));

/** Difference between the node's clock and its machine's wall clock. */
const clock = plain(v.strictObject({ offset_ms: v.pipe(v.number(), v.finite()) }));

const headersQuery: RequestShape<{ from?: HeaderId | undefined; to?: HeaderId | undefined }> = {
  in: "url",
  schema: v.object({ from: v.optional(hex32Schema), to: v.optional(hex32Schema) }),
};

const balanceQuery: RequestShape<{ pk: NotePublicKey; tip?: HeaderId | undefined }> = {
  in: "url",
  schema: v.object({ pk: hex32Schema, tip: v.optional(hex32Schema) }),
};

const idInPath: RequestShape<{ id: Hex32 }> = { in: "url", schema: v.object({ id: hex32Schema }) };

export const appliedSchema = v.object({ block: hex32Schema, parent: hex32Schema, tip: hex32Schema });

export const ROUTES = {
  chainInfo: query("/cryptarchia/info", chainInfo),
  headers: { ...query("/cryptarchia/headers", ids), request: headersQuery },
  /** Sends a line for each block that becomes final. */
  libStream: {
    ...query("/cryptarchia/lib-stream", none),
    roles: VALIDATORS,
    answer: {
      type: "lines",
      mediaType: NDJSON_TYPE,
      codec: plain(v.object({ height: u64Schema, header_id: hex32Schema })),
    },
  } as Route<null, Lines<{ readonly height: number; readonly header_id: HeaderId }>>,
  networkInfo: query("/network/info", networkInfo),
  /** Returns null for unknown ids and for the genesis. */
  block: call("POST", "/storage/block", headerId, nullable(block)),
  submit: call("POST", "/mempool/add/tx", signedTx, none),
  mempool: query("/mantle/metrics", mempool),
  txStatus: call("POST", "/mantle/status", ids, statuses),
  disperse: { ...call("POST", "/disperse-data", disperseCodec, blobIdCodec), roles: EXECUTORS },
  addShare: call("POST", "/da/add-share", shareCodec, none),
  commitments: call("POST", "/da/get-commitments", commitmentsRequestCodec, nullable(commitmentsCodec)),
  storedCommitments: call("GET", "/da/get-storage-commitments", commitmentsRequestCodec, nullable(commitmentsCodec)),
  share: call("GET", "/da/get-share", shareRequestCodec, nullable(shareCodec)),
  samplingShares: {
    ...call("GET", "/da/sampling/shares", sharesRequestCodec, none),
    answer: { type: "lines", mediaType: NDJSON_TYPE, codec: shareCodec },
  } as Route<SharesRequest, Lines<Share>>,
  balancerStats: query("/da/balancer-stats", balancerStats),
  monitorStats: query("/da/monitor-stats", monitorStats),
  blacklistedPeers: query("/da/blacklisted-peers", names),
  /** Returns false if the peer was already blocked. */
  blockPeer: call("POST", "/da/block-peer", name, flag),
  unblockPeer: call("POST", "/da/unblock-peer", name, flag),
  balance: {
    ...query("/wallet/{pk}/balance", balance),
    roles: VALIDATORS,
    request: balanceQuery,
    answer: { type: "json", mediaType: TEXT_TYPE, codec: balance },
  } as Route<{ pk: NotePublicKey; tip?: HeaderId | undefined }, v.InferOutput<typeof balance.schema>>,
  /** Pays from a wallet whose key the node has. */
  pay: {
    ...call("POST", "/wallet/transactions/transfer-funds", payment, plain(v.object({ hash: hex32Schema }))),
    roles: VALIDATORS,
  },
  /** Returns Prometheus text. The media type contains the format's version. */
  metrics: {
    ...query("/metrics", name),
    answer: { type: "text", mediaType: "text/plain; version=0.0.4; charset=utf-8" },
  } as Route<null, string>,
  membership: { ...call("POST", "/test/da/membership", counter, membership), port: "testing" },
  /** Returns the tips of all branches that the node knows and that can still grow. */
  branches: { ...query("/test/branches", ids), port: "testing" },
  /** Sends a line for each block that the node applies. */
  appliedBlocks: {
    ...query("/test/applied-blocks", none),
    port: "testing",
    answer: { type: "lines", mediaType: NDJSON_TYPE, codec: plain(appliedSchema) },
  } as Route<null, Lines<AppliedBlock>>,
  /** Lists the notes of any key, with their values. */
  notes: { ...query("/test/notes/{pk}", notes), port: "testing", request: balanceQuery } as Route<
    { pk: NotePublicKey; tip?: HeaderId | undefined },
    v.InferOutput<typeof notes.schema>
  >,
  /** Returns a channel's last message; the zero id if it has none. */
  channelTip: { ...query("/test/channels/{id}", headerId), port: "testing", request: idInPath } as Route<
    { id: Hex32 },
    Hex32
  >,
  /** Lists the transactions in the mempool. */
  pending: { ...query("/test/mempool", ids), port: "testing" },
  links: { ...query("/test/links", links), port: "testing" },
  /** Replaces all link conditions. They persist across restarts. */
  setLinks: { ...call("POST", "/test/links", links, none), port: "testing" },
  /** Makes the node of this name a neighbour until the process ends. Returns true once the two are connected. */
  dial: { ...call("POST", "/test/dial", name, flag), port: "testing" },
  /** Measures the round-trip time to each connected peer, in ms. It is null for a peer that times out. */
  roundTrips: { ...call("POST", "/test/round-trips", roundTripsRequest, roundTrips), port: "testing" },
  clock: { ...query("/test/clock", clock), port: "testing" },
  /** Sets the node's clock ahead or behind until the process ends; 0 resets it. */
  setClock: { ...call("POST", "/test/clock", clock, none), port: "testing" },
} as const satisfies Record<string, unknown>;

/** A route in {@link ROUTES}. */
export type RouteName = keyof typeof ROUTES;
