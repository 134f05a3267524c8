import { must } from "../../core/errors.ts";
import { NO_GENESIS } from "../../model/chain/genesis.ts";
import type { KeptWallets, NodeChain } from "../../model/node/node-chain.ts";
import type { ChainKind } from "../../model/node/node-kind.ts";
import type { Variables } from "../real/ask-program.ts";
import { occupancy } from "../real/lottery.ts";
import { proposalIn } from "../real/proposals.ts";
import { type Common, createNomosClient } from "./client.ts";
import { nodeKeys, walletKeys } from "./keys.ts";
import { identityOf } from "./network.ts";
import { nomosSource, nomosTasks, prepareNomos } from "./prepare.ts";
import { nomosSuggestions, nomosValidationErrors, REST_MS } from "./restrictions.ts";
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

/**
 * Creates the node kind for `nomos-node` and `nomos-executor`, the real nodes of December 2025.
 * @param env only read by `prepare`
 * @param path the path of `nomos-node`; by default it is taken from the environment
 */
export function createNomosKind(env: Variables, path?: string): ChainKind {
  return {
    name: "nomos",
    chain: nomosChain,
    chainSettings: ["epoch"],
    validationErrors: nomosValidationErrors,
    suggestions: nomosSuggestions,
    program: {
      // Link faults aren't supported: in a test, a node never reconnected after a partition of 8 s.
      capabilities: ["node.restart", "node.stop", "node.kill", "node.pause", "disk.wipe", "node.join"],
      // Peers drop a connection after ten seconds of silence, and neither side reconnects.
      longestSilenceMs: 8_000,
      forgetsChain: true,
      pushesMetrics: true,
      genesisHasAddresses: true,
      restMs: REST_MS,
      fast: { consensus: { slotMs: 1_000, k: 20 }, driveMs: 60_000, leastScale: 0.5 },
      source: (plan) => nomosSource(plan, env, path),
      tasksFor: (plan) => nomosTasks(plan, env, path),
      prepare: (request) => prepareNomos(request, env, path),
      attach: () => ({
        connect: ({ name }, transport) =>
          createNomosClient(name, transport, () => must<Common>(undefined, "the network")),
      }),
    },
  };
}
