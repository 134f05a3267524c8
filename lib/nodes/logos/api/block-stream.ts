import * as v from "valibot";
import { hex32Schema, u64Schema } from "../../../model/chain/json.ts";
import type { BlockLine } from "../../../model/node/chain-rules.ts";
import type { NodeClient } from "../../../model/node/node-client.ts";
import type { Caller } from "../../client/caller.ts";
import { streamOf } from "../../client/streams.ts";
import { SERVICE_ROUTES } from "./service-client.ts";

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

/** Returns the call that opens a node's stream of new blocks, if its transport has streams. */
export function blockStreamOf(caller: Caller): Pick<NodeClient, "newBlocks"> {
  const newBlocks = streamOf(caller, SERVICE_ROUTES.accepted, lineSchema, MOST_CHARACTERS);
  return newBlocks ? { newBlocks } : {};
}
