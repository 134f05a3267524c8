import { leavesOf } from "../../core/canonical-json.ts";
import { CAPABILITIES } from "../../model/backend/capability.ts";
import type { ChainKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { Variables } from "../real/ask-program.ts";
import { createLogosClient } from "./api/client.ts";
import { watchForms } from "./api/request-forms.ts";
import { chainOfBuild } from "./chain.ts";
import type { NodeDialect } from "./dialect.ts";
import { logosTasks, prepareLogos } from "./files/prepare.ts";
import { LOGOS_SETTINGS, logosRanges, settingsValidationErrors } from "./files/settings.ts";
import { LOGOS_KNOWN_FAULTS } from "./known-faults.ts";
import { type CopyTools, imageValidationErrors } from "./proofs.ts";
import { logosSuggestions, logosValidationErrors } from "./restrictions.ts";
import { logosSource } from "./source.ts";
import { LOGOS_GRAVE_ERRORS, LOGOS_SERVICE_ENDED, LOGOS_USUAL_ERRORS } from "./usual-errors.ts";

/**
 * The keys of the deployment file that a patch must not change, because the plan's deadlines and verdicts rely on them.
 * Each maps to a hint on what to do instead.
 */
const PLANNED_KEYS: Readonly<Record<string, string>> = {
  security_param: "Call securityParam(...) in topologyWith.",
  slot_activation_coeff: "Call activeSlotCoeff(...) in topologyWith.",
  slot_duration: "Call slotDuration(...) in topologyWith.",
  slot_duration_in_seconds: "Call slotDuration(...) in topologyWith.",
  gas_profile: "Leave it out: wallets and the model of the ledger count gas by the usual profile.",
  epoch_config: "Use the option epoch of chainWith.",
  num_blend_layers: "Use the option blend.layers of chainWith.",
  maximum_release_delay_in_rounds: "Use the option blend.maxDelaySlots of chainWith.",
  minimum_network_size: "Use the option blend.minProviders of chainWith.",
  inactivity_period: "Use the option blend.inactivityEpochs of chainWith.",
  genesis_block: "The genesis follows from the stakes, the wallets, and the options blend and genesisIn of chainWith.",
};

const SAME_IN_ERAS = "Leave it out: a run needs the same value in all eras.";

/** Refuses a deployment patch that changes what the plan states, because the run would be judged by the wrong values. */
function plannedKeyValidationErrors({ chain }: Plan): ValidationError[] {
  const patches = [
    { path: "chain.deploymentPatch", name: "deploymentPatch", patch: chain?.deploymentPatch, planned: PLANNED_KEYS },
    ...(chain?.eras ?? []).map(({ epoch, patch }) => ({
      path: "chain.eras",
      name: `the era of epoch ${epoch}`,
      patch,
      planned: Object.fromEntries([...Object.keys(PLANNED_KEYS), "learning_rate"].map((key) => [key, SAME_IN_ERAS])),
    })),
  ];
  return patches.flatMap(({ path, name, patch, planned }) => {
    const keys = new Set([...leavesOf(patch)].flatMap(([leaf]) => leaf.split(".")));
    return Object.entries(planned)
      .filter(([key]) => keys.has(key))
      .map(([key, hint]) => ({
        code: "NR-PLAN-VALUE",
        path,
        message: `${name} changes ${key}, but the run is judged by the plan's value`,
        hint,
      }));
  });
}

const ATTACHED = { label: "an attached logos-blockchain-node, whose version is unknown,", explains404: false };

/**
 * Creates the node kind for `logos-blockchain-node`, the real node since 2026.
 * @param env only read by `prepare`
 * @param path the path of the program; by default it is taken from the environment
 * @param tools absent if the nodes can't have dev proofs
 */
export function createLogosKind(env: Variables, path?: string, tools?: CopyTools): ChainKind {
  // The wallets' keys and operations depend on the build, which only `prepare` sees.
  const dialects = new Map<string, NodeDialect>();
  const buildOf = (plan: Plan) => JSON.stringify([logosSource(plan, env, path), plan.programs, plan.nodeFiles]);
  return {
    name: "logos",
    chain: chainOfBuild((plan) => dialects.get(buildOf(plan))),
    chainSettings: ["publicNetwork", "blend", "epoch", "mining", "eras", "deploymentPatch"],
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
      nodeFiles === undefined ? {} : await (await import("./unknown/finished.ts")).secretsIn(nodeFiles),
    program: {
      // The node is expected to survive every fault, but can apply none of them to itself.
      capabilities: CAPABILITIES,
      worksWithRelays: true,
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
        dialects.set(buildOf(request.plan), prepared.dialect);
        return prepared;
      },
      attach(_isForeign, context = {}) {
        const watch = watchForms(context);
        return {
          connect: ({ name }, transport) =>
            createLogosClient(
              name,
              watch(transport, name, () => ATTACHED),
            ),
        };
      },
    },
  };
}
