import { must } from "../../core/errors.ts";
import { NO_GENESIS } from "../../model/chain/genesis.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import type { KeptWallets, NamedWallets, NodeChain } from "../../model/node/node-chain.ts";
import type { Plan } from "../../model/plan.ts";
import { occupancy } from "../real/lottery.ts";
import { evictedIn, proposalIn } from "../real/proposals.ts";
import { createLogosServices } from "./api/client.ts";
import { LOGOS_SAMPLES, samplesWithPrivateNotes } from "./api/samples.ts";
import type { NodeDialect } from "./dialect.ts";
import { type KeyRule, nodeKeys, underRule } from "./keys.ts";
import type { NoteScheme } from "./note-scheme.ts";
import { logosPeer, peerFor } from "./peer/rules.ts";
import { logosProtocol } from "./protocol.ts";
import { logosOperations } from "./transactions/acts.ts";
import { OPEN_NOTES } from "./transactions/open-notes.ts";
import { feeNotes, namedKey, walletKeys } from "./transactions/wallets.ts";

/** The parts of the chain that don't depend on the build. */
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
  peer: () => logosPeer,
  routes: () => LOGOS_SAMPLES,
  // Wrap the call, so that the client's module is loaded only on first use. The command `plan` must not load it.
  services: (node, transport, signal) => createLogosServices(node, transport, signal),
};

/**
 * Returns the chain of `logos-blockchain-node`.
 * @param dialectOf returns the format of a plan's build, once the build is known
 */
export function chainOfBuild(dialectOf: (plan: Plan) => NodeDialect | undefined): NodeChain {
  const notesOf = (plan: Plan) => dialectOf(plan)?.notes ?? OPEN_NOTES;
  return {
    ...logosChain,
    keptWallets: (plan) => keptWallets(plan, notesOf(plan).keyRule),
    namedWallets: (plan) => namedWallets(plan, notesOf(plan)),
    peer(plan) {
      const dialect = dialectOf(plan);
      return dialect ? peerFor(dialect) : logosPeer;
    },
    operations: (plan) => logosOperations(plan, notesOf(plan)),
    routes: (plan) => (plan && notesOf(plan).keep ? samplesWithPrivateNotes() : LOGOS_SAMPLES),
  };
}

function namedWallets({ seed }: Plan, { keyRule, lacks, limits, keep }: NoteScheme): NamedWallets {
  return {
    hasFees: true,
    hasDeposits: !lacks.includes("channels"),
    keepsMempool: true,
    maxInputs: limits.transfers * limits.inputs,
    maxOutputs: limits.outputs,
    spendsPendingNotes: !keep,
    keyOf: (name) => must(underRule([namedKey(seed, name)], keyRule)[0], "a key").public,
    secretOf: (name) => namedKey(seed, name).secret,
    feeKeyOf: (name) => nodeKeys(seed, name, keyRule).fees.public,
    at: (client) => must(client.ledger, "the ledger of a logos node"),
  };
}

function keptWallets(plan: Plan, rule: KeyRule): KeptWallets {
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
