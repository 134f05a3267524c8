import type { ChainKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import type { Variables } from "../real/ask-program.ts";
import { createLogosClient } from "./api/client.ts";
import { givingUp } from "./api/request-forms.ts";
import { keptWallets, logosChain } from "./chain.ts";
import type { KeyRule } from "./dialect.ts";
import { LOGOS_FAULTS } from "./faults.ts";
import { logosTasks, prepareLogos } from "./files/prepare.ts";
import { LOGOS_SETTINGS, logosRanges, settingsValidationErrors } from "./files/settings.ts";
import { LOGOS_KNOWN_FAULTS } from "./known-faults.ts";
import { plannedKeyValidationErrors } from "./planned-keys.ts";
import { type CopyTools, imageValidationErrors } from "./proofs.ts";
import { logosSuggestions, logosValidationErrors } from "./restrictions.ts";
import { logosSource } from "./source.ts";
import { LOGOS_GRAVE_ERRORS, LOGOS_SERVICE_ENDED, LOGOS_USUAL_ERRORS } from "./usual-errors.ts";

const ATTACHED = { label: "an attached logos-blockchain-node, whose version is unknown,", explains404: false };

/**
 * Creates the node kind for `logos-blockchain-node`, the real node since 2026.
 * @param env only read by `prepare`
 * @param path the path of the program; by default it is taken from the environment
 * @param tools absent if the nodes can't have dev proofs
 */
export function createLogosKind(env: Variables, path?: string, tools?: CopyTools): ChainKind {
  // The wallets' public keys depend on the build, which only `prepare` sees.
  const keyRules = new WeakMap<Plan, KeyRule>();
  return {
    name: "logos",
    chain: { ...logosChain, keptWallets: (plan) => keptWallets(plan, keyRules.get(plan)) },
    chainSettings: ["publicNetwork", "blend", "epoch", "mining", "deploymentPatch"],
    variedSettings: LOGOS_SETTINGS,
    safeRanges: logosRanges,
    knownFaults: LOGOS_KNOWN_FAULTS,
    validationErrors: (plan) => [
      ...logosValidationErrors(plan),
      ...plannedKeyValidationErrors(plan),
      ...imageValidationErrors(plan, () => logosSource(plan, env, path)),
      ...settingsValidationErrors(plan),
    ],
    suggestions: logosSuggestions,
    // Imported on demand, because the YAML parser is slow to load.
    secretsOf: async ({ nodeFiles }) =>
      nodeFiles === undefined ? {} : await (await import("./unknown/secrets.ts")).secretsIn(nodeFiles),
    program: {
      ...LOGOS_FAULTS,
      snapshots: { holdsWallet: true, infersStake: true },
      hasTestingApi: false,
      hasDoctor: true,
      threadsVariable: "TOKIO_WORKER_THREADS",
      pushesMetrics: true,
      // Only SIGINT shuts the node's services down. The node's own tests allow 30 s for that under load.
      stopping: { signal: "SIGINT", graceMs: 30_000, code: 1 },
      usualErrors: LOGOS_USUAL_ERRORS,
      graveErrors: LOGOS_GRAVE_ERRORS,
      serviceEnded: LOGOS_SERVICE_ENDED,
      storesBlobs: false,
      // The nodes' clocks aren't sped up: with a faster clock, a restarted node refuses its own blocks and forks.
      fast: { consensus: { k: 20, f: 0.5 }, driveMs: 120_000, leastScale: 0.25 },
      programSources: ["file", "image", "release", "checkout"],
      source: (plan) => logosSource(plan, env, path),
      tasksFor: (plan) => logosTasks(plan, env, path),
      async prepare(request) {
        const prepared = await prepareLogos(request, env, path, tools);
        keyRules.set(request.plan, prepared.keyRule);
        return prepared;
      },
      attach: (_isForeign, giveUp = () => undefined) => ({
        connect: ({ name }, transport) =>
          createLogosClient(
            name,
            givingUp(transport, name, () => ATTACHED, giveUp),
          ),
      }),
    },
  };
}
