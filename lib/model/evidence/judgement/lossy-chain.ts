import { sum } from "../../../core/statistics/sum.ts";
import { partitionConflict } from "./partition.ts";

/** Nodes in a row, whose links lose messages. */
export interface LossyChain {
  /** For each node, the probability that it wins a slot. */
  readonly wins: readonly number[];
  /** For each link, the probability that it loses a block. */
  readonly losses: readonly number[];
  /** Security parameter: blocks until finality. */
  readonly k: number;
}

/**
 * Estimates the probability that the ends of the chain finalise different blocks during a loss of `slots`. A branch
 * spreads until a link loses its block, and then waits there until a later block gets through. A conflict needs these
 * waits to add up to the time in which half of the nodes make k + 1 blocks. The estimate is about ten times too high.
 */
export function lossyChainConflict({ wins, losses, k }: LossyChain, slots: number): number {
  const half = 1 - Math.sqrt(wins.reduce((none, win) => none * (1 - win), 1));
  const longEnough = partitionConflict({ sides: [half, half], k }, slots);
  if (longEnough === 0) return 0;
  const fatal = Math.min(slots, Math.ceil((k + 1) / half));
  const forth = crossings(wins, losses);
  const back = crossings(wins.toReversed(), losses.toReversed()).toReversed();
  // waited[n]: P(the branch has waited for n slots in all at the links so far).
  let waited = Array.from({ length: fatal }, (_, n): number => (n === 0 ? 1 : 0));
  for (const [link, loss] of losses.entries()) {
    const crosses = Math.max(forth[link] ?? 0, back[link] ?? 0);
    let stuck = 0;
    waited = waited.map((arrives) => {
      const passes = arrives * (1 - loss) + stuck * crosses;
      stuck = stuck * (1 - crosses) + arrives * loss;
      return passes;
    });
  }
  const tooSlow = Math.max(0, 1 - sum(waited));
  return Math.min(1, (longEnough * tooSlow * slots) / fatal);
}

/** Returns each link's probability per slot of delivering a new block from the nodes earlier in the row. */
function crossings(wins: readonly number[], losses: readonly number[]): number[] {
  let arrives = 0;
  return losses.map((loss, link) => {
    arrives = (1 - (1 - (wins[link] ?? 0)) * (1 - arrives)) * (1 - loss);
    return arrives;
  });
}
