/** Rules for the estimate of the total stake, which sets how hard the lottery is. Nodes show it only in their logs. */

import type { SeenEvent } from "../../model/evidence/folds/chain.ts";
import { slotStart } from "../../model/evidence/folds/window.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Epochs } from "../../model/node/chain-rules.ts";
import type { Violation } from "../../model/verdict.ts";
import { breach, type Facts, short } from "./facts.ts";

/** In each epoch, a node must use the stake estimate that was computed for that epoch on some branch. */
export function* estimatesCarryOver({ all, slots, tally }: Facts): Iterable<Violation> {
  const made = Map.groupBy(
    all("chain.logged").flatMap(({ estimates }) => estimates),
    ({ toEpoch }) => toEpoch,
  );
  for (const { node, estimates } of all("chain.logged")) {
    const entered = new Map<number, number>();
    for (const { slot, fromEpoch, toEpoch, before, after } of estimates) {
      entered.set(toEpoch, after);
      const own = entered.get(fromEpoch);
      if (own !== undefined) tally();
      if (own === undefined || made.get(fromEpoch)?.some((earlier) => earlier.after === before)) continue;
      const did = `used a total stake of ${before} in epoch ${fromEpoch}, although it had estimated ${own} for that epoch`;
      yield breach("estimate-not-used", { node, t: slotStart(slots, slot) }, did, {
        epoch: fromEpoch,
        said: before,
        due: own,
      });
    }
  }
}

/** The estimate moves towards the stake that would have filled as many slots as the chain's blocks and uncles did. */
export function* estimatesFollowBlocks(facts: Facts): Iterable<Violation> {
  const { all, blocks, protocol } = facts;
  const { epochs } = protocol;
  if (!epochs) return;
  const logs = new Map(all("chain.logged").map(({ node, estimates }) => [node, estimates]));
  const uncles = new Map(all("block.used").map(({ block, uncleSlots }) => [block, uncleSlots]));
  for (const seen of blocks.values()) {
    const { node, block, slot } = seen;
    const parent = blocks.get(seen.parent);
    const epoch = Math.floor((parent?.slot ?? 0) / epochs.slots);
    const passed = Math.floor(slot / epochs.slots) - epoch;
    if (!parent || passed <= 0) continue;
    // Use the log of the node that reported the block, because it has surely applied it. One matching line is enough,
    // because its other lines for that slot may be about competing blocks.
    const lines = logs.get(node)?.filter((line) => line.slot === slot && line.fromEpoch === epoch) ?? [];
    const filled = filledSlots(facts, uncles, parent, epoch * epochs.slots, epochs);
    const [line] = lines;
    if (!line || filled === null) continue;
    facts.tally();
    const dueAfter = (before: number, round = toThousandths) =>
      nextEstimate(
        before,
        filled / epochs.countedSlots,
        passed,
        round(facts.plan.consensus.f),
        round(epochs.learningRate),
      );
    // Allow a small error, because nodes round down in each step, and JavaScript numbers lose digits of 64-bit values.
    const fits = (round: (value: number) => number) =>
      lines.some(({ before, after }) => Math.abs(after - dueAfter(before, round)) <= 2 * passed + before * 1e-9);
    if (fits(toThousandths) || fits(Number)) continue;
    const due = Math.round(dueAfter(line.before));
    const did = `estimated a total stake of ${line.after} for block ${short(block)} in epoch ${epoch + passed}, but ${line.before} before it and ${counted(filled, "filled slot")} of ${epochs.countedSlots} give ${due}`;
    yield breach("estimate-off-rule", seen, did, { epoch: epoch + passed, said: line.after, due });
  }
}

/**
 * Counts the slots that have a block or an uncle, in the part of an epoch that the stake estimate uses. Returns null if
 * some are unknown.
 */
function filledSlots(
  { blocks }: Facts,
  uncles: ReadonlyMap<string, readonly number[] | null>,
  last: SeenEvent,
  firstSlot: number,
  { countedSlots }: Epochs,
): number | null {
  const counts = (slot: number) => firstSlot <= slot && slot < firstSlot + countedSlots;
  const filled = new Set<number>();
  for (let at: SeenEvent | undefined = last; at && at.slot >= firstSlot; at = blocks.get(at.parent)) {
    if (at.height > 1 && !blocks.has(at.parent)) return null;
    if (!counts(at.slot)) continue;
    const own = uncles.get(at.block);
    if (!own) return null;
    for (const slot of [at.slot, ...own].filter(counts)) filled.add(slot);
  }
  return filled.size;
}

/** Releases up to 0.4 cut f and the learning rate off after three decimals. Later builds compute exactly. */
const toThousandths = (value: number) => Math.trunc(value * 1_000) / 1_000;

/**
 * Returns the estimate of the total stake that a node should compute next.
 * @param filled the share of the counted slots that were filled
 * @param passed the number of epochs that have ended. All but the first were empty
 */
function nextEstimate(before: number, filled: number, passed: number, f: number, rate: number): number {
  const corrected = before * (1 - rate * (1 - filled / f));
  return Math.max(1, corrected * Math.max(0, 1 - rate) ** (passed - 1));
}
