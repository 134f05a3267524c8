/** Finds transactions in the chain of `doctor`'s test network, and decodes them as the model of the ledger does. */

import { must } from "../../../core/errors.ts";
import type { DecodedTx, Operation } from "../../../model/node/chain-ledger.ts";
import { ChainWalk } from "../../../model/node/chain-walk.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";

import { LOGOS_ROUTES } from "../api/routes.ts";
import { type Bench, type BenchNode, differs, same, until } from "./bench.ts";

export async function noteOf({ caller }: BenchNode, pk: string): Promise<OwnedNote> {
  const [first] = Object.entries((await caller.call(LOGOS_ROUTES.notes, { pk })).notes);
  if (!first) throw differs("a key of the genesis has no note");
  return { id: first[0], value: first[1], pk };
}

const namesIn = (operation: Operation): readonly unknown[] => Object.values(operation).flat();

/**
 * Returns the newest transaction in the leader's chain whose operations contain the id `named`. This finds a
 * transaction even if its own id is unknown.
 */
export function naming(bench: Bench, named: string): Promise<DecodedTx | undefined> {
  return findIn(bench, ({ id, operations }) => id === named || operations.some((one) => namesIn(one).includes(named)));
}

/** Returns the newest transaction of the leader's chain that passes a test. */
export async function findIn({ leader: { client, reader }, blocks }: Bench, isWanted: (tx: DecodedTx) => boolean) {
  let { tip: id, height } = await client.info();
  for (const walk = new ChainWalk(); height > 0; height--) {
    walk.visit(id);
    const block = blocks.get(id) ?? must((await reader.block(id, false, {})) ?? undefined, `the block ${id}`);
    blocks.set(id, block);
    const found = block.txs.find(isWanted);
    if (found) return found;
    id = block.parent;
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
