import { MAX_COLUMNS } from "../../model/chain/reed-solomon.ts";
import type { Plan } from "../../model/plan.ts";

/** The number of members in each subnetwork. */
const DISPERSAL_FACTOR = 2;
/** The number of subnetworks that a node samples for each blob. */
const SAMPLES = 1;

/**
 * Returns the layout of blobs for nodes with these names. There is one subnetwork, and so one share, for each node, but
 * at least two and at most {@link MAX_COLUMNS}. Any half of the shares, rounded up, can reconstruct a blob. Each
 * subnetwork has two members, assigned round-robin by sorted name, so that losing one node never loses a share.
 */
export function daLayout(names: readonly string[]): NonNullable<Plan["da"]> {
  const sorted = [...names].sort();
  const shares = Math.min(Math.max(2, sorted.length), MAX_COLUMNS);
  const members = Array.from({ length: shares }, (_, subnetwork) => {
    const holders = Array.from(
      { length: DISPERSAL_FACTOR },
      (_, i) => sorted[(subnetwork + i) % sorted.length] as string,
    );
    return [...new Set(holders)];
  });
  return { shares, needed: Math.ceil(shares / 2), members, samples: SAMPLES };
}
