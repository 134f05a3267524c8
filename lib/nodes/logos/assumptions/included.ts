/** Finds transactions in the chain of `doctor`'s test network, and decodes them as the model of the ledger does. */

import { must } from "../../../core/errors.ts";
import type { DecodedTx, Operation } from "../../../model/node/chain-ledger.ts";
import { ChainWalk } from "../../../model/node/chain-walk.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";
import { decodeBlock, WHOLE_BLOCK } from "../api/decode.ts";
import { LOGOS_ROUTES } from "../api/routes.ts";
import { type Bench, type BenchNode, differs, same, until } from "./bench.ts";

export async function noteOf({ caller }: BenchNode, pk: string): Promise<OwnedNote> {
  const [first] = Object.entries((await caller.call(LOGOS_ROUTES.notes, { pk })).notes);
  if (!first) throw differs("a key of the genesis has no note");
  return { id: first[0], value: first[1], pk };
}

/**
 * Returns the newest transaction in the leader's chain whose operations contain the id `named`. This finds a
 * transaction even if its own id is unknown.
 */
export async function naming({ leader: { client, caller }, blocks }: Bench, named: string) {
  let { tip: id, height } = await client.info();
  for (const walk = new ChainWalk(); height > 0; height--) {
    walk.visit(id);
    const block = blocks.get(id) ?? (await caller.call(WHOLE_BLOCK, { id }));
    blocks.set(id, block);
    const at = block.transactions.findIndex(({ mantle_tx }) => JSON.stringify(mantle_tx.ops).includes(named));
    if (at >= 0) return must(decodeBlock(block, [], undefined).txs[at], "the transaction");
    id = block.header.parent_block;
  }
  return undefined;
}

/**
 * Waits until a block has a transaction that contains the id `named`, and checks that its operations have these
 * `types`.
 */
export async function included(
  bench: Bench,
  named: string,
  types: readonly Operation["type"][],
  what = "a block with it",
): Promise<DecodedTx> {
  const tx = await until(bench, what, () => naming(bench, named));
  const unknown = tx.operations.find((one) => one.type === "unknown");
  if (unknown) throw differs(`the model of the ledger doesn't know ${unknown.name}`);
  // Ignore transfers, because a node adds one only if there is a fee to pay.
  const besideFee = (all: readonly string[]) => all.filter((type) => type !== "transfer").toSorted();
  same("the list of its operations", besideFee(tx.operations.map(({ type }) => type)), besideFee(types));
  return tx;
}
