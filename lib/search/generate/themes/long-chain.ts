/** The theme of long chains, and the plans that grow such a chain or go on from its snapshot. */

import { checkoutOf } from "../../../plan/topology/node-folders.ts";
import type { WrittenDocument } from "../../../plan/written.ts";
import { RefusedPlan } from "../../../plan/written.ts";
import { REQUEST_WALLET } from "../../../workloads/traffic/odd-requests/options.ts";
import { OPERATION_WALLETS } from "../../../workloads/traffic/operations/options.ts";
import { withOwnWallets } from "../../../workloads/traffic/own-wallets.ts";
import { checked, type Planner } from "../planner.ts";
import type { Space } from "../space.ts";
import { TRANSFER_WALLETS } from "./basic.ts";
import { FaultSequence, FEW, possible } from "./fault-sequence.ts";
import { type Theme, withDrive, withExpectation, withWallets } from "./theme.ts";

/** `growth` needs 300 blocks. The rest is a margin for bad luck and forks. */
const LONG_BLOCKS = 380;

export const longChain: Theme = {
  name: "long-chain",
  about: "a long chain grows while memory and disk use are watched for leaks, or a node downloads a long chain",
  lacks({ isSimulated, resolved }) {
    if (isSimulated) return "simulated nodes have no process to measure";
    return resolved.isUnmeasured ? "local processes are measured only on Linux" : null;
  },
  share: 0.5,
  // The genesis needs notes for fees, because later trials with any theme start from this theme's chain.
  needsFeeNotes: true,
  add(document, draw) {
    if (!draw.isGrown)
      return withDrive(withExpectation(document, "growth"), LONG_BLOCKS * draw.resolved.forecast.blockIntervalMs);
    if (possible(draw, ["wipe"]).length === 0) return document;
    const sequence = new FaultSequence(document, draw, FEW);
    return sequence
      .wait(5 * sequence.blockMs)
      .hit("wipe", sequence.blockMs)
      .end();
  },
  *cut({ snapshot, ...fresh }) {
    if (snapshot !== undefined) yield ["no snapshot", fresh];
  },
};

/** Returns the search space for growing a chain that later trials reuse; null if these nodes can't save one. */
export function spaceToGrow(space: Space, planner: Planner): Space | null {
  const lengthens = { lengthens: space.lengthens };
  const calm = planner.resolve(space.base, lengthens);
  const { snapshots } = planner.kindOf(calm).program;
  if (!snapshots) return null;
  if (calm.plan.snapshot || calm.plan.nodeFiles || checkoutOf(calm.plan)) return null;
  // The genesis can't change later, so it has the wallets of all themes.
  const { chain, wallets, ...rest } = withWallets(space.base, TRANSFER_WALLETS);
  // Freeze the estimate of the total stake. Otherwise the empty epochs between two trials would make the lottery
  // easier.
  const steady = snapshots.infersStake ? { ...chain, settings: { ...chain?.settings, learningRate: 0 } } : chain;
  const base = {
    ...rest,
    ...(steady && { chain: steady }),
    wallets: withOwnWallets(wallets, [...OPERATION_WALLETS, REQUEST_WALLET]),
  };
  return checked(() => planner.resolve(base, lengthens), calm) instanceof RefusedPlan ? null : { ...space, base };
}

/** Returns the search space for trials that start from the snapshot of a trial drawn from `space`. */
export function spaceAfter(space: Space, grown: WrittenDocument, snapshot: string): Space {
  const { seed, topology, consensus, wallets } = grown;
  const size = topology.validators + topology.executors;
  const base = { ...space.base, seed, topology, consensus, wallets, snapshot };
  return { ...space, base, nodes: [size, size], stakes: null, isGrown: true };
}
