import { must } from "../../core/errors.ts";
import type { ChainKind } from "../../model/node/node-kind.ts";
import type { Variables } from "../real/ask-program.ts";
import { nomosChain } from "./chain.ts";
import { type Common, createNomosClient } from "./client.ts";
import { nomosSource, nomosTasks, prepareNomos } from "./prepare.ts";
import { nomosSuggestions, nomosValidationErrors, REST_MS } from "./restrictions.ts";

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
