import { must } from "../../core/errors.ts";
import { NO_GENESIS } from "../../model/chain/genesis.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import type { KeptWallets, NodeChain } from "../../model/node/node-chain.ts";
import type { Plan } from "../../model/plan.ts";
import { occupancy } from "../real/lottery.ts";
import { evictedIn, proposalIn } from "../real/proposals.ts";
import { createLogosServices } from "./api/client.ts";
import { LOGOS_SAMPLES } from "./api/samples.ts";
import type { KeyRule } from "./dialect.ts";
import { nodeKeys, underRule } from "./keys.ts";
import { logosPeer } from "./peer/rules.ts";
import { logosProtocol } from "./protocol.ts";
import { logosOperations } from "./transactions/acts.ts";
import { feeNotes, INPUTS_PER_TRANSFER, namedKey, walletKeys } from "./transactions/wallets.ts";

/** The chain of `logos-blockchain-node`. */
export const logosChain: NodeChain = {
  predictableMessageIds: false,
  sharesStake: true,
  slotStepMs: 1_000,
  unheardMs: 60_000,
  protocol: logosProtocol,
  mempool: { evictsWhenLeading: true, reportsIncluded: false, spreadMs: 10_000, reconnectMs: GRACES.realGossip.ms },
  // With a higher f or a lower k, healthy nodes soon end up on different chains.
  consensus: { slotMs: 1_000, k: 10, f: 0.2, tieBreak: "first-seen" },
  occupancy,
  proposalIn,
  evictedIn,
  da: () => null,
  genesis: () => NO_GENESIS,
  keptWallets,
  namedWallets: ({ seed }) => ({
    hasFees: true,
    hasDeposits: true,
    keepsMempool: true,
    // A transaction has at most 255 operations. One is reserved for a message or a deposit, and the other 254 can be
    // transfers.
    maxInputs: 254 * INPUTS_PER_TRANSFER,
    keyOf: (name) => namedKey(seed, name).public,
    secretOf: (name) => namedKey(seed, name).secret,
    feeKeyOf: (name) => nodeKeys(seed, name).fees.public,
    at: (client) => must(client.ledger, "the ledger of a logos node"),
  }),
  operations: (plan) => logosOperations(plan),
  peer: () => logosPeer,
  routes: () => LOGOS_SAMPLES,
  // Wrap the call, so that the client's module is loaded only on first use. The command `plan` must not load it.
  services: (node, transport, signal) => createLogosServices(node, transport, signal),
};

export function keptWallets(plan: Plan, rule: KeyRule = "direct"): KeptWallets {
  let keys: KeptWallets["keys"] | undefined;
  return {
    serveLaterRuns: true,
    get keys() {
      keys ??= underRule(walletKeys(plan).slice(0, plan.wallets.count), rule).map((key) => key.public);
      return keys;
    },
    messages: feeNotes(plan) * plan.topology.nodes.length,
    payerOf: (name) => nodeKeys(plan.seed, name, rule).fees.public,
  };
}
