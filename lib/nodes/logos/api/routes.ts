import * as v from "valibot";
import { count } from "../../../model/chain/http/routes.ts";
import { hex32Schema, u64Schema } from "../../../model/chain/json.ts";
import { type ChainInfo, type TxStatus, ZERO_ID } from "../../../model/chain/types.ts";
import type { BlockOutline } from "../../../model/feed.ts";
import type { ReportedSlots } from "../../../model/node/node-client.ts";
import { get, post } from "../../real/client.ts";
import { inscribeSchema, opSchema, transferSchema } from "../transactions/operations.ts";
import { type InscribeOp, inscriptionId, type LogosOp } from "../transactions/transaction.ts";

const inErasSchema = v.object({
  genesis_time: v.pipe(v.string(), v.transform(Date.parse), v.finite()),
  current_slot: u64Schema,
  current_epoch: u64Schema,
  /** The slot timing of each era, keyed by the era's first epoch. */
  era_timings: v.record(
    v.pipe(v.string(), v.digits()),
    v.object({ slot_duration_ms: u64Schema, slots_per_epoch: u64Schema }),
  ),
});

/**
 * Reads the slot timing of a chain with eras. If their slot lengths differ, it computes the time of slot 0 as if all
 * slots had the current length.
 */
function ofEras(time: v.InferOutput<typeof inErasSchema>): ReportedSlots {
  const eras = Object.entries(time.era_timings).filter(([first]) => Number(first) <= time.current_epoch);
  const slotMs = eras.at(-1)?.[1].slot_duration_ms ?? null;
  if (slotMs === null) return { slotMs, chainStartMs: time.genesis_time, slot: time.current_slot };
  const shifts = eras.map(([first, { slot_duration_ms, slots_per_epoch }], index) => {
    const epochs = Number(eras[index + 1]?.[0] ?? first) - Number(first);
    return epochs * slots_per_epoch * (slot_duration_ms - slotMs);
  });
  return { slotMs, chainStartMs: shifts.reduce((sum, shift) => sum + shift, time.genesis_time) };
}

/** Reads both forms of `/time/info`. */
export const slotsSchema: v.GenericSchema<unknown, ReportedSlots> = v.lazy((answer) =>
  v.is(v.object({ era_timings: v.unknown() }), answer)
    ? v.pipe(inErasSchema, v.transform(ofEras))
    : v.pipe(
        v.object({ slot_duration_ms: u64Schema, genesis_time_unix_ms: u64Schema }),
        v.transform(
          (time): ReportedSlots => ({ slotMs: time.slot_duration_ms, chainStartMs: time.genesis_time_unix_ms }),
        ),
      ),
);

const tipSchema = v.object({ lib: hex32Schema, tip: hex32Schema, slot: u64Schema, height: u64Schema });
const stateSchema = v.picklist(["Online", "Bootstrapping"]);
const startedSchema = v.object({ Started: stateSchema });

/** Reads a node's state from the mode of release 0.2.0, or from the phase that later releases report beside it. */
function readMode(mode: unknown, phase: unknown): ChainInfo["mode"] {
  if (v.is(startedSchema, mode)) return mode.Started;
  if (mode === "AwaitingStart" || phase === "AwaitingGenesisTime") return "Bootstrapping";
  if (phase === "ProlongedBootstrapPeriod") return "Bootstrapping";
  return phase === "Following" ? "Online" : "Unknown";
}

const infoSchema: v.GenericSchema<unknown, ChainInfo> = v.pipe(
  v.object({
    cryptarchia_info: v.object({ ...tipSchema.entries, state: v.optional(stateSchema) }),
    mode: v.optional(v.unknown()),
    phase: v.optional(v.unknown()),
  }),
  v.transform(({ cryptarchia_info: { state, ...tip }, mode, phase }) => ({
    ...tip,
    mode: state ?? readMode(mode, phase),
  })),
);

/** The fields that no check reads are optional, so that a build without them can still be tested. */
const networkSchema = v.object({
  peer_id: v.string(),
  n_peers: count,
  listen_addresses: v.optional(v.array(v.string())),
  n_connections: v.optional(count),
  n_pending_connections: v.optional(count),
});

/** The summary of a block decodes only two kinds of operation: transfers and inscriptions. */
const blockSchema: v.GenericSchema<unknown, BlockOutline> = v.pipe(
  v.object({
    header: v.object({
      id: hex32Schema,
      parent_block: hex32Schema,
      slot: u64Schema,
      proof_of_leadership: v.object({
        // With private notes, a header has no key of its own.
        leader_key: v.optional(hex32Schema, ZERO_ID),
        // If a build lacks this field, the leader of a block can be found only from the nodes' logs.
        entropy_contribution: v.fallback(v.optional(hex32Schema), undefined),
      }),
    }),
    transactions: v.array(v.object({ mantle_tx: v.object({ hash: hex32Schema, ops: v.array(opSchema) }) })),
  }),
  v.transform(({ header, transactions }) => ({
    id: header.id,
    parent: header.parent_block,
    slot: header.slot,
    leaderKey: header.proof_of_leadership.leader_key,
    ...(header.proof_of_leadership.entropy_contribution !== undefined && {
      election: {
        entropy: header.proof_of_leadership.entropy_contribution,
        transfers: transactions
          .flatMap(({ mantle_tx }) => mantle_tx.ops)
          .flatMap(({ opcode, payload }) => (opcode === 0 && v.is(transferSchema, payload) ? [payload] : [])),
      },
    }),
    txs: transactions.map(({ mantle_tx }) => mantle_tx.hash),
    messages: transactions.flatMap(({ mantle_tx }) =>
      mantle_tx.ops
        .filter((op): op is InscribeOp => op.opcode === 17 && v.is(inscribeSchema, op.payload))
        .map((op) => ({ channel: op.payload.channel_id, id: inscriptionId(op), blob: null })),
    ),
  })),
);

/** A mempool retains a transaction that a block has taken or a leader has dropped, until that block is final. */
const STATUSES = { Pending: "pending", Unknown: "unknown", Retained: "retained" } as const;

const statusSchema = v.pipe(
  v.optional(v.picklist(Object.keys(STATUSES) as (keyof typeof STATUSES)[])),
  v.transform((status): TxStatus => ({ type: status ? STATUSES[status] : "unread" })),
);

/** A transaction to which the node has added a transfer that pays the fee, and the proof for that transfer. */
export const fundedSchema = v.object({
  funded_tx: v.looseObject({
    fork_digest: v.optional(hex32Schema),
    ops: v.array(v.any() as v.GenericSchema<unknown, LogosOp>),
  }),
  transfer_proof: v.unknown(),
});

const messagesSchema = v.object({ tip_message: hex32Schema });
/** A node that has several kinds of channel names the kind. */
const channelSchema = v.union([
  messagesSchema,
  v.pipe(
    v.object({ Channel: messagesSchema }),
    v.transform(({ Channel }) => Channel),
  ),
]);

/** The routes of `logos-blockchain-node` that differ from those of the embedded node. */
export const LOGOS_ROUTES = {
  info: get("/cryptarchia/info", infoSchema),
  networkInfo: get("/network/info", networkSchema),
  mempool: get("/mantle/metrics", v.object({ pending_items: count, last_item_timestamp: v.optional(count) })),
  statuses: post("/mantle/status", v.array(statusSchema)),
  limits: get(
    "/mantle/limits",
    v.object({ max_transactions: count, max_transactions_size: count, max_op_data_size: count }),
  ),
  time: get("/time/info", slotsSchema),
  /** Returns 404 if transactions have no fork digest. */
  fork: get("/chain/fork", v.object({ fork_digest: v.nullable(hex32Schema) })),
  slot: get("/time/info", v.object({ current_slot: u64Schema })),
  peers: get("/network/info", v.object({ connected_peers: v.array(v.string()) })),
  /** Responds with the peer's id once it is connected. */
  dial: post("/network/dial_peer", v.string()),
  block: get("/cryptarchia/blocks/{id}", blockSchema),
  finalBlocks: get("/cryptarchia/blocks", v.array(v.object({ header: v.object({ id: hex32Schema }) }))),
  /** Returns 404 for a channel without messages. */
  channel: get("/channel/{id}", channelSchema),
  /** Returns 404 for a key that isn't in the node's wallet. */
  balance: get("/wallet/{pk}/balance", v.object({ balance: u64Schema })),
  notes: get("/wallet/{pk}/balance", v.object({ notes: v.record(hex32Schema, u64Schema) })),
  prices: get("/mantle/gas-prices", v.object({ execution_base_gas_price: u64Schema, storage_gas_price: u64Schema })),
  sign: post("/wallet/sign/zk", v.object({ sig: v.unknown() })),
  pay: post("/wallet/transactions/transfer-funds", v.object({ hash: hex32Schema })),
  fund: post("/wallet/fund", fundedSchema),
  submit: post("/mempool/add/tx", v.unknown()),
} as const;
