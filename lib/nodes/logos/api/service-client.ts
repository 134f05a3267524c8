import * as v from "valibot";
import { bytesToHex, hexToBytes } from "../../../core/bytes.ts";
import type { Route } from "../../../model/chain/http/route.ts";
import { hex32Schema, u64Schema } from "../../../model/chain/json.ts";
import { ZERO_ID } from "../../../model/chain/types.ts";
import { channelSigner } from "../../../model/chain/wallet.ts";
import type { OwnedNote, TxDraft } from "../../../model/node/ledger.ts";
import type { NodeResponse } from "../../../model/node/node-client.ts";
import type { FundingOrder, LedgerEvent, NodeFunded, Reply, ServiceClient } from "../../../model/node/node-services.ts";
import type { Caller } from "../../client/caller.ts";
import { get, post } from "../../real/client.ts";
import { fundRequest, inscribeOp, reasonOf } from "../ledger.ts";
import { keeperOf } from "../note-scheme.ts";
import { blendAddressOf } from "../peering.ts";
import { costOf, OPERATIONS } from "../transactions/costs.ts";
import { BLOCK_OPERATIONS, outputsOf, transactionsSchema } from "../transactions/operations.ts";
import { inscriptionId, transactionHash } from "../transactions/transaction.ts";
import { fundedSchema, LOGOS_ROUTES } from "./routes.ts";

/** The node makes one or two proofs before it answers, and several requests wait for each other. */
const PROVING_MS = 30_000;
/** The node has no error codes. These texts mean that its wallet lacks a voucher, a free note or the latest block. */
const EARLY = /No claimable voucher|does not have enough funds|wallet state for unknown block/;
export const NO_VOUCHER = /No claimable voucher/;
/** The reasons for a refusal that won't go away by waiting. */
const LASTING = /exceeds max_tx_fee|KMS API error|Transaction builder error|(?:missing|not found) in ledger/;

/** An event, given as an object with a single key. That key is the event's type. */
const variantSchema = v.pipe(
  v.record(v.string(), v.record(v.string(), v.unknown())),
  v.transform((variant) => Object.entries(variant).map(([type, fields]) => ({ type, fields }))),
  v.length(1),
);
const eventSchema: v.GenericSchema<unknown, LedgerEvent[]> = v.union([
  v.pipe(
    v.object({ Tx: v.object({ tx_hash: hex32Schema, payload: variantSchema }) }),
    v.transform(({ Tx }) => Tx.payload.map((event) => ({ ...event, tx: Tx.tx_hash }))),
  ),
  // An event that no transaction has caused stands under the name of its cause, such as `Header`.
  v.pipe(
    v.union([
      v.object({ Header: variantSchema }),
      v.object({ Block: variantSchema }),
      v.record(v.string(), variantSchema),
    ]),
    v.transform((causes) => Object.values(causes).flatMap((events) => events.map((event) => ({ ...event, tx: null })))),
  ),
]);
const UNREAD_EVENT: LedgerEvent = { type: "in an unknown form", tx: null, fields: {} };

const headerSchema = v.object({
  id: hex32Schema,
  parent_block: hex32Schema,
  slot: u64Schema,
  proof_of_leadership: v.object({ entropy_contribution: v.string() }),
});
const acceptedSchema = v.object({ block: v.object({ header: headerSchema, transactions: transactionsSchema }) });
const pricesSchema = v.object({ tip: hex32Schema, execution_base_gas_price: u64Schema, storage_gas_price: u64Schema });

/** Newer releases answer with an object that also names the transaction. */
const declaredSchema = v.union([
  hex32Schema,
  v.pipe(
    v.object({ declaration_id: hex32Schema }),
    v.transform(({ declaration_id }) => declaration_id),
  ),
]);

export const PRICES = get("/mantle/gas-prices", pricesSchema);
export const BLOCK_EVENTS = get(
  "/cryptarchia/blocks/{id}/events",
  v.array(
    v.pipe(
      v.optional(eventSchema),
      v.transform((events) => events ?? [UNREAD_EVENT]),
    ),
  ),
);

export const SERVICE_ROUTES = {
  fund: post("/wallet/fund", v.object({ ...fundedSchema.entries, tip: hex32Schema })),
  claim: post("/leader/claim", v.object({ tx_hash: hex32Schema })),
  join: post("/blend/join", v.nullable(declaredSchema)),
  withdraw: post("/sdp/withdrawal", v.nullable(declaredSchema)),
  disperse: post("/blend/transactions/disperse", hex32Schema),
  accepted: get("/cryptarchia/events/blocks/stream", acceptedSchema),
  miner: get("/pow/status", v.object({ is_mining: v.boolean(), auto_claim: v.object({ is_armed: v.boolean() }) })),
  mined: get("/pow/rewards/claimable", v.object({ claimable_tickets: u64Schema })),
  claimMined: post("/pow/claim", v.object({ tx_hash: v.nullable(hex32Schema) })),
} as const;

export function servicesOf(caller: Caller, signal: AbortSignal): ServiceClient {
  const ask = async <Q, A>(route: Route<Q, A>, request: Q): Promise<Reply<A>> => {
    const answer = await caller.tryCall(route, request, { signal, timeoutMs: PROVING_MS });
    return "value" in answer ? answer : refusal(route.path, answer.refused);
  };

  async function notesAt(tip: string, pk: string): Promise<OwnedNote[]> {
    const wallet = await caller.find(LOGOS_ROUTES.notes, { pk, tip }, { signal, timeoutMs: PROVING_MS });
    return Object.entries(wallet?.notes ?? {}).map(([id, value]) => ({ id, value, pk }));
  }

  async function fund({ from, alsoFrom, outputs, message, reservePercent }: FundingOrder): Promise<Reply<NodeFunded>> {
    const leastFee = async (draft: TxDraft, at: { tip?: string }, funded = {}) => {
      const prices = await caller.call(PRICES, at, { signal });
      const { gas, bytes } = costOf(draft, funded);
      return gas * prices.execution_base_gas_price + bytes * prices.storage_gas_price;
    };
    const op = message && inscribeOp(message);
    const request = fundRequest({ from, alsoFrom, ops: op ? [op] : [], outputs, reservePercent });
    // The 0.2 releases take the fee reserve in units instead of percent. To convert it, estimate the fee of a
    // transaction with one input and a change output.
    const note = { id: ZERO_ID, value: 1, pk: from };
    const likely = await leastFee({ inputs: [note], outputs: [...outputs, note], ...(message && { message }) }, {});
    const reply = await ask(SERVICE_ROUTES.fund, {
      ...request,
      priority_fee: Math.ceil((likely * reservePercent) / 100),
    });
    if ("refusal" in reply) return reply;

    const { tip, funded_tx, transfer_proof } = reply.value;
    const transfer = funded_tx.ops.find((one) => one.opcode === 0)?.payload;
    if (!transfer || !transfer_proof) throw caller.malformed(SERVICE_ROUTES.fund, "no transfer with a proof");
    // Look up the values of the inputs, because the node's answer has neither these values nor the fee.
    const notes = (await Promise.all([from, ...alsoFrom].map((pk) => notesAt(tip, pk)))).flat();
    const inputs = transfer.inputs.map((id) => {
      const spent = notes.find((one) => one.id === id);
      if (spent) return spent;
      throw caller.malformed(SERVICE_ROUTES.fund, `it spends the note ${id}, which the wallet doesn't have`);
    });
    const made = transfer.outputs.map(({ value, pk }) => ({ value: Number(value), pk }));
    const draft = { inputs, outputs: made, ...(message && { message }) };
    const id = transactionHash(funded_tx);
    const signatures = op ? [{ Ed25519Sig: bytesToHex(channelSigner().sign(hexToBytes(id))) }] : [];
    const body = { mantle_tx: funded_tx, ops_proofs: [...signatures, transfer_proof] };
    const sealed = { id, body, ...(op && { message: inscriptionId(op) }) };
    return { value: { sealed, draft, minFee: await leastFee(draft, { tip }, funded_tx) } };
  }

  const services: ServiceClient = {
    fund,

    async claimReward() {
      const reply = await ask(SERVICE_ROUTES.claim, {});
      return "value" in reply ? { value: reply.value.tx_hash } : reply;
    },

    // Releases name the note's field differently, so send both names. A node ignores the name that it doesn't know.
    async declare(node, note) {
      const reply = await ask(SERVICE_ROUTES.join, {
        locator: blendAddressOf(node),
        locked_note_id: note,
        service_note_id: note,
      });
      if ("refusal" in reply) return reply;
      return reply.value === null ? { refusal: "it is already declared", isEarly: false } : { value: reply.value };
    },

    async withdraw(declaration) {
      const reply = await ask(SERVICE_ROUTES.withdraw, declaration);
      return "refusal" in reply ? reply : { value: null };
    },

    async disperse({ body }) {
      const reply = await ask(SERVICE_ROUTES.disperse, body);
      return "value" in reply ? null : reply.refusal;
    },

    async gasPrices(tip) {
      const prices = await caller.find(PRICES, tip === undefined ? {} : { tip }, { signal });
      if (!prices) return null;
      return { block: prices.tip, execution: prices.execution_base_gas_price, storage: prices.storage_gas_price };
    },

    async operations(id) {
      const operations = await caller.find(BLOCK_OPERATIONS, { id }, { signal });
      return operations?.map(({ tx, opcode }) => ({ tx, type: OPERATIONS[opcode]?.name ?? "unknown", opcode })) ?? null;
    },

    async outputs(id, hash) {
      return outputsOf((await caller.call(BLOCK_OPERATIONS, { id }, { signal })).filter(({ tx }) => tx === hash));
    },

    blockStream: {
      path: SERVICE_ROUTES.accepted.path,
      read(line) {
        if (!v.is(acceptedSchema, line)) {
          caller.tellForm(SERVICE_ROUTES.accepted, JSON.stringify(line));
          throw caller.malformed(SERVICE_ROUTES.accepted, "a line without a block");
        }
        const { id, parent_block: parent, slot, proof_of_leadership: proof } = line.block.header;
        const txs = line.block.transactions.map(({ mantle_tx }) => mantle_tx.hash);
        // Identify the lottery win by the header's entropy, which depends only on the slot and the winning note. The
        // leader's key wouldn't do, because a leader is free to change it.
        return { id, parent, slot, txs, win: `${slot}:${proof.entropy_contribution}` };
      },
    },

    async switchMining(to) {
      const path = `/pow/mining/${to}`;
      const answer = await caller.transport.request({
        method: "PUT",
        server: "api",
        path,
        signal,
        timeoutMs: PROVING_MS,
      });
      return answer.status === 200 ? { value: null } : refusal(path, answer);
    },

    async mining() {
      // Use a long timeout, because a node that is busy mining is slow to answer.
      const options = { signal, timeoutMs: PROVING_MS };
      const { is_mining, auto_claim } = await caller.call(SERVICE_ROUTES.miner, {}, options);
      const { claimable_tickets } = await caller.call(SERVICE_ROUTES.mined, {}, options);
      return { isMining: is_mining, rewards: claimable_tickets, claimsByItself: auto_claim.is_armed };
    },

    async claimMined(to) {
      const reply = await ask(SERVICE_ROUTES.claimMined, { claim_address: to });
      if ("refusal" in reply) return reply;
      const { tx_hash } = reply.value;
      return tx_hash === null ? { refusal: "it has no mined reward", isEarly: true } : { value: tx_hash };
    },

    events: async (id) => (await caller.find(BLOCK_EVENTS, { id }, { signal }))?.flat() ?? null,
  };
  return { ...services, ...keeperOf(caller)?.services(caller, services, signal) };
}

function refusal(path: string, response: NodeResponse): Reply<never> {
  const reason = reasonOf(response);
  // The node uses status 500 for every refusal, so the status doesn't show whether a refusal is temporary. Treat an
  // unknown message as temporary, so that the request is retried.
  const isEarly = EARLY.test(reason) || (response.status === 500 && !LASTING.test(reason));
  return { refusal: reason || `status ${response.status} for ${path}`, isEarly };
}
