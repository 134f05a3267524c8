import { NO_GENESIS } from "../../chain/genesis.ts";
import type { NodeChain } from "../../model/node-chain.ts";
import { nodeKeys, walletKeys } from "./keys.ts";
import { identityOf } from "./network.ts";
import { CHUNK } from "./shares.ts";

/** The chain of `nomos-node` and `nomos-executor`. */
export const nomosChain: NodeChain = {
  predictableMessageIds: false,
  slotStepMs: 1_000,
  blobStep: CHUNK,
  consensus: { slotMs: 2_000, k: 10, f: 0.9, tieBreak: "first-seen" },
  occupancy,
  da: () => null,
  genesis: () => NO_GENESIS,
  keptWallets: ({ seed, wallets }) => ({
    keys: walletKeys(wallets.count).map((key) => key.public),
    messages: Number.POSITIVE_INFINITY,
    serveLaterRuns: false,
    payerOf: (name) => nodeKeys(identityOf(seed, name)).leader.public,
  }),
};

/** Models the nodes' lottery, which approximates a note's chance of winning by the first two terms of its series. */
function occupancy({ f }: { readonly f: number }, alive: readonly number[], total: number): number {
  const nobody = alive.reduce((left, stake) => {
    const x = (-Math.log(1 - f) * stake) / total;
    const chance = x - x ** 2 / 2;
    // The node computes in a finite field, so a negative threshold wraps around.
    return left * (1 - (chance - Math.floor(chance)));
  }, 1);
  return 1 - nobody;
}
