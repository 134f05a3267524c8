/** Checks that the payments which a node's wallet funds get into the chain. */

import type { HeaderId } from "../../model/chain/types.ts";
import { countFilling, isEraBetween } from "../../model/node/chain-definition.ts";
import type { Funding } from "../../model/node/chain-ledger.ts";
import type { Plan } from "../../model/plan.ts";
import type { Violation } from "../../model/verdict.ts";
import { blockText, type ModelState, notesOf } from "./state.ts";
import { findingOn, type Visit } from "./visit.ts";

/** A leader may build its block up to this many slots before the runner's clock reaches the block's slot. */
const SPARE_SLOTS = 2;

/** A payment that a node's wallet funded, with its time and the last tip that the node had reported. */
export type Funded = Funding & { readonly t: number; readonly slot: number; readonly shownTip: HeaderId };

/** Checks that the notes which a wallet chose were spendable at the tip that the wallet named. */
export function unusableNote(
  visit: Visit,
  { inputs }: Extract<Funding, { type: "chosen" }>,
  state: ModelState,
): Violation | null {
  if (state.unknown.has("notes")) return null;
  const note = inputs.find((id) => !state.notes.has(id) || state.locked.has(id));
  if (note === undefined) return null;
  const lock = state.locked.get(note);
  const spent = state.spent.get(note)?.by;
  const [problem, which] = lock
    ? ["locked", `${blockText(lock)} locked`]
    : spent
      ? ["spent", `transaction ${spent.tx} spent in ${blockText(spent.block)}`]
      : ["unknown", "its chain lacks"];
  const text = `funded a transaction at ${blockText(state.block)} with note ${note}, which ${which}`;
  return findingOn(visit, "funded-with-unusable-note", text, state.block, { note, problem });
}

/**
 * Checks that a payment which a node built and submitted is in the node's own next block at the latest. The node
 * doesn't report which notes it used, so the model excuses anything that could have invalidated the payment: another
 * use of the payer's notes, a fork, a fault, a new price, a new era or a full block.
 * @returns `open` if the node hasn't made that block yet
 */
export function leftOut(
  visit: Visit,
  funded: Extract<Funded, { type: "submitted" }>,
  plan: Plan,
): Violation | "open" | null {
  const { line, feed, activity, timeline, name } = visit;
  const { tx, payers, shownTip, slot, t } = funded;
  const from = line.findIndex(({ block }) => block.id === shownTip);
  const start = line[from];
  if (!start || visit.state.included.get(tx) || !timeline.isCalmSince(t)) return null;
  const { prices } = start.last;
  const slotOf = ({ block }: ModelState) => feed.block(block.id)?.slot ?? 0;
  for (const state of line.slice(0, from).reverse()) {
    const { block, last } = state;
    const isUnspoilt =
      prices !== undefined &&
      last.prices?.execution === prices.execution &&
      last.prices.storage === prices.storage &&
      !last.mayBeFull &&
      last.txs.length < countFilling(plan, slotOf(state)) &&
      !isEraBetween(plan, slotOf(start), slotOf(state)) &&
      !state.unknown.has("notes") &&
      activity.rivalsOf(block).length === 0 &&
      payers.every((key) => notesOf(state, key) === notesOf(start, key));
    if (!isUnspoilt) return null;
    if (feed.leaderOf(block.id) !== name || slotOf(state) < slot + SPARE_SLOTS) continue;
    const locked = payers.flatMap((key) => notesOf(state, key)).find(({ id }) => state.locked.has(id));
    const hint = locked ? `; the payer's note ${locked.id} is locked` : "";
    const text = `funded and accepted transaction ${tx}, but left it out of its own ${blockText(block)}, although the payer's notes and the prices had not changed${hint}`;
    return findingOn(visit, "funded-but-left-out", text, block, { tx, hasLockedNote: locked !== undefined });
  }
  return "open";
}
