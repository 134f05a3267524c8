import type { Chain } from "../chain/chain.ts";
import type { Entry } from "../chain/entry.ts";
import { eventsOf } from "../chain/events.ts";
import { forkField } from "../chain/fork.ts";
import type { Block, Proof, Transaction } from "../chain/types.ts";
import { isChanged } from "../command/formats.ts";
import { isSince, mapsSignatures, RECORDED } from "../command/version.ts";
import { hex } from "../config/common.ts";
import { choice, DecodeError, type Decoder, or, parsed, struct } from "../config/decode.ts";
import { chainName, epochSlotsOf } from "../config/deployment.ts";
import type { Node } from "../node/node.ts";
import { failure, json, lines, notFound, stream } from "./answer.ts";
import { type Request, readId, readQuery } from "./input.ts";
import type { Routes } from "./routes.ts";

const number = parsed((text) => {
  if (!/^\d+$/.test(text)) throw new Error("invalid digit found in string");
  return Number(text);
});
const count: Decoder<number> = (value, place) => {
  const result = number(value, place);
  if (result === 0) throw new DecodeError("invalid value: integer `0`, expected a nonzero usize");
  return result;
};
const maybe = <T>(decode: Decoder<T>) =>
  or((value, place): T | null => (value === undefined ? null : decode(value, place)), undefined);

const HEADERS = struct({ from: maybe(hex()), to: maybe(hex()) });
const SLOTS = struct({ slot_from: number, slot_to: number });
const RANGE = struct({
  slot_from: maybe(number),
  slot_to: maybe(number),
  order: or(choice("ascending", "descending"), "descending"),
  blocks_limit: or(count, "100"),
  server_batch_size: maybe(count),
  block_filter: maybe(choice("all", "immutable_only")),
});
const MOST_HEADERS = 512;
/** A stream that opens within this time of a new tip still receives that tip. */
const REPEAT_MS = 1_000;

function showProof(proof: Proof): object {
  if (!mapsSignatures() || !("ChannelMultiSigProof" in proof)) return proof;
  const byIndex = proof.ChannelMultiSigProof.signatures.map((one) => [one.channel_key_index, one.signature]);
  return { ChannelMultiSigProof: { signatures: Object.fromEntries(byIndex) } };
}
const showTransaction = ({ hash, ops, proofs }: Transaction) => ({
  mantle_tx: { hash, ...forkField(), ops },
  ops_proofs: proofs.map(showProof),
});
const showBlock = ({ header: { body_root, ...header }, transactions }: Block) => ({
  ...(isSince(RECORDED)
    ? { header: { ...header, body_root }, uncle_headers: [] }
    : { header: { ...header, block_root: body_root } }),
  transactions: transactions.map(showTransaction),
});
const showEntry = ({ block }: Entry) => showBlock(block);
const showWithTip = (entry: Entry, { tip, final }: Chain) => ({
  block: showEntry(entry),
  tip: tip.id,
  tip_slot: tip.slot,
  lib: final.id,
  lib_slot: final.slot,
});

function checkOrder(from: number, to: number): void {
  if (from <= to) return;
  throw failure(400, `'slot_from' must be <= 'slot_to', got slot_from=${from}, slot_to=${to}`);
}

function info({ chain, phase }: Node) {
  const { tip, final, online } = chain;
  const state = online ? "Online" : "Bootstrapping";
  const heads = { lib: final.id, lib_slot: final.slot, tip: tip.id, slot: tip.slot, height: tip.height };
  const mode = phase === "AwaitingGenesisTime" ? "AwaitingStart" : { Started: state };
  if (!isSince("0.2.1")) return json({ cryptarchia_info: heads, mode });
  return json({ cryptarchia_info: { ...heads, state }, phase });
}

function headers({ chain }: Node, request: Request) {
  const { from, to } = readQuery(request, HEADERS);
  const start = from === null ? chain.tip : chain.entries.get(from);
  if (!start) throw failure(500, `Parent header ID not found for child=0x${from}`);
  const ids: string[] = [];
  for (const { id } of chain.back(start)) {
    ids.push(id);
    if (id === (to ?? chain.final.id) || ids.length === MOST_HEADERS) break;
  }
  return json(ids);
}

function finalBlocks({ chain }: Node, request: Request) {
  const { slot_from: from, slot_to: to } = readQuery(request, SLOTS);
  checkOrder(from, to);
  const blocks = [...chain.back(chain.final, 1)].filter(({ slot }) => slot >= from && slot <= to);
  return json(blocks.reverse().map(showEntry));
}

function range({ chain }: Node, request: Request) {
  const { slot_from, slot_to, order, blocks_limit, block_filter } = readQuery(request, RANGE);
  const start = block_filter === "immutable_only" ? chain.final : chain.tip;
  const ascending = order === "ascending";
  // Without a start slot, ascending order begins at the tip, just like descending order.
  const from = slot_from ?? (ascending ? start.slot : 0);
  const to = slot_to ?? Math.max(start.slot, from);
  checkOrder(from, to);
  const found = [...chain.back(start, 1)].filter(({ slot }) => slot >= from && slot <= to);
  if (ascending) found.reverse();
  return lines(found.slice(0, blocks_limit).map((entry) => showWithTip(entry, chain)));
}

function transaction({ chain }: Node, request: Request): never {
  const wanted = readId(request, hex());
  for (const { block } of chain.back(chain.tip, 1)) {
    // The real node finds the transaction, but fails to serialise it.
    if (block.transactions.some(({ hash }) => hash === wanted)) throw failure(500, "Internal server error");
  }
  throw notFound();
}

function blockStream({ chain, lastBlockAt }: Node) {
  return stream((write) => {
    const show = (entry: Entry) => {
      if (entry === chain.tip || !isChanged("streams-only-tips")) write(showWithTip(entry, chain));
    };
    if (Date.now() - lastBlockAt < REPEAT_MS) show(chain.tip);
    chain.on("block", show);
    return () => chain.off("block", show);
  });
}

function finalStream({ chain }: Node) {
  return stream((write) => {
    const show = ({ height, id }: Entry) => write({ height, header_id: id });
    chain.on("final", show);
    return () => chain.off("final", show);
  });
}

function timeInfo({ chain: { rules }, deployment }: Node) {
  const slot = rules.slotAt(Date.now());
  const now = { current_slot: slot, current_epoch: rules.epochOf(slot) };
  if (!isSince("0.4.0")) {
    const length = isSince("0.3.0") && { slots_per_epoch: rules.epochSlots };
    return json({ slot_duration_ms: rules.slotMs, genesis_time_unix_ms: rules.startMs, ...now, ...length });
  }
  const timings = deployment.eras.map(({ epoch, time, cryptarchia }) => [
    epoch,
    { slot_duration_ms: time.slot_duration, slots_per_epoch: epochSlotsOf(cryptarchia) },
  ]);
  const genesis_time = new Date(rules.startMs).toISOString().replace(".000", "");
  return json({ genesis_time, ...now, era_timings: Object.fromEntries(timings) });
}

function limits({ chain: { rules }, deployment }: Node, request: Request) {
  const slot = readQuery(request, struct({ slot: maybe(number) })).slot ?? rules.slotAt(Date.now());
  const era = deployment.eras.findLast(({ epoch }) => epoch <= rules.epochOf(slot));
  if (!era) throw notFound();
  const { max_transactions, max_transactions_size: bytes } = era.cryptarchia;
  return json({ slot, max_transactions, max_transactions_size: bytes, max_op_data_size: Math.floor((bytes * 7) / 8) });
}

export const chainRoutes: Routes = {
  "GET /cryptarchia/info": info,
  "GET /time/info": timeInfo,
  "GET /chain/id": ({ chain }) => json({ chain_id: chainName(chain.genesis.block) }),
  "GET /chain/fork": () => json({ fork_digest: null, ...forkField() }),
  "GET /mantle/limits": limits,
  "GET /cryptarchia/headers": headers,
  "GET /cryptarchia/blocks": finalBlocks,
  "GET /cryptarchia/blocks_range": range,
  "GET /cryptarchia/blocks/:id": ({ chain }, request) => {
    const entry = chain.stored(readId(request, hex()));
    // The real node doesn't return the genesis block.
    if (!entry?.parent) throw notFound();
    return json(showEntry(entry));
  },
  "GET /cryptarchia/blocks/:id/events": ({ chain }, request) => {
    const entry = chain.stored(readId(request, hex()));
    if (!entry) throw failure(404, "Block not found");
    return json(eventsOf(entry));
  },
  "GET /cryptarchia/transaction/:id": transaction,
  "GET /cryptarchia/events/blocks/stream": blockStream,
  "GET /cryptarchia/lib-stream": finalStream,
};
