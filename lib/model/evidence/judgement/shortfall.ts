import { CountDistribution } from "../../../core/statistics/count-distribution.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import type { Evidence } from "../../expectation.ts";
import { stakeOf } from "../../stake.ts";
import { foldBlockFates } from "../folds/block-fates.ts";
import type { ChainEvidence } from "../folds/chain.ts";
import type { StakeAlive } from "../folds/reach.ts";
import { slotsOf, type Window } from "../folds/window.ts";
import { counted } from "../text.ts";

/** A block count gets a remark if a healthy network has such a low count in less than this fraction of runs. */
const UNUSUAL = 0.025;

/** How many blocks the nodes proposed in the window, by their logs. */
export interface Shortfall {
  readonly figures: { readonly proposals: number; readonly expectedProposals: number };
  /** Says where blocks are missing; null if the chain has about as many as expected. */
  readonly text: string | null;
}

/**
 * Compares the nodes' proposals with the lottery, to tell slots that nodes didn't use from blocks that were lost.
 * Returns null unless the logs show the leader of every block.
 */
export function shortfallOf(
  { events, plan, occupancy }: Evidence,
  chain: ChainEvidence,
  alive: StakeAlive,
  window: Window,
): Shortfall | null {
  const logged = new Set(events.flatMap((event) => (event.type === "block.proposed" ? event.block : [])));
  if (logged.size === 0) return null;
  const fates = foldBlockFates(events, chain, window);
  const blocks = chain.canonical.filter(({ slot }) => slot >= window.fromSlot && slot <= window.toSlot).length;
  if (fates.filter(({ id, loss }) => loss === null && logged.has(id)).length < blocks) return null;

  const total = stakeOf(plan.topology.nodes);
  const stakes = slotsOf(window).map((slot) => alive.stakes(slot));
  const filled = new CountDistribution(stakes.map((present) => occupancy(present, total)));
  const wins = new CountDistribution(stakes.flat().map((stake) => occupancy([stake], total)));
  const proposals = sumBy(fates, ({ leaders }) => leaders.length);
  const figures = { proposals, expectedProposals: Number(wins.mean.toFixed(1)) };
  if (filled.below(blocks + 1) >= UNUSUAL) return { figures, text: null };

  const used = new Set(fates.map(({ slot }) => slot)).size;
  const skips = wins.below(proposals + 1) < UNUSUAL ? ", so they probably skip slots" : "";
  const text =
    `the chain is unusually far below the ${Math.round(filled.mean)} expected blocks: the nodes made ${counted(proposals, "proposal")} ` +
    `where their stakes promise ${Math.round(wins.mean)}${skips}, and ${used - blocks} of the ${used} slots with a proposal have no block in the chain`;
  return { figures, text };
}
