import { NO_GENESIS } from "../../model/chain/genesis.ts";
import type { KeptWallets, NodeChain } from "../../model/node/node-chain.ts";
import { occupancy } from "../real/lottery.ts";
import { proposalIn } from "../real/proposals.ts";
import { nodeKeys, walletKeys } from "./keys.ts";
import { identityOf } from "./network.ts";
import { CHUNK } from "./shares.ts";

/** The chain of `nomos-node` and `nomos-executor`. */
export const nomosChain: NodeChain = {
  predictableMessageIds: false,
  slotStepMs: 1_000,
  blobStep: CHUNK,
  protocol: {
    // These nodes never write their state, so there is no `storesWithinMs`.
    listsRanges: false,
    alteringKeys: ["cryptarchia", "storage", "time"],
    isPlanned: () => true,
  },
  consensus: { slotMs: 2_000, k: 10, f: 0.9, tieBreak: "first-seen" },
  occupancy,
  proposalIn,
  da: () => null,
  genesis: () => NO_GENESIS,
  keptWallets({ seed, wallets }) {
    let keys: KeptWallets["keys"] | undefined;
    return {
      get keys() {
        keys ??= walletKeys(wallets.count).map((key) => key.public);
        return keys;
      },
      messages: Number.POSITIVE_INFINITY,
      serveLaterRuns: false,
      payerOf: (name) => nodeKeys(identityOf(seed, name)).leader.public,
    };
  },
};
