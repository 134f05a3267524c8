import { CodedError } from "../../../core/errors.ts";
import { DEFAULT_BLEND, TESTNETS, testnetName } from "../../../model/node/chain-definition.ts";
import type { Json } from "../../../model/plan.ts";
import { epochConfig, type NetworkPlan } from "../../real/network.ts";
import {
  BLEND_WORK,
  EASY_BLEND_WORK,
  firstReward,
  fraction,
  minStakeOf,
  NO_BLEND,
  rewardSettings,
  UNCLE_WINDOW,
} from "../files/deployment.ts";
import { LEARNING_RATE } from "../protocol.ts";
import { valueAt, withValues } from "./document.ts";

/** The configuration key of each chain setting. */
export const SETTING_KEYS = [
  { name: "learningRate", usual: LEARNING_RATE, key: "learning_rate" },
  { name: "uncleWindow", usual: UNCLE_WINDOW, key: "uncle_reference_window_in_block" },
] as const;

/**
 * Puts the plan's values into a checkout's template of the deployment file, and leaves all else as it is.
 * @throws CodedError NR-NODE-VERSION if the template lacks a key whose value the run is judged by
 */
export function fillTemplate(template: Json, plan: NetworkPlan, path: string): Json {
  const { consensus, chain = {} } = plan;
  const epoch = epochConfig(chain.epoch);
  const needed = {
    security_param: consensus.k,
    slot_activation_coeff: fraction(consensus.f),
    ...slotValue(template, consensus.slotMs / 1_000),
    ...(chain.epoch && epoch),
    ...(chain.mining && rewardSettings(plan)),
    ...(chain.blend && {
      minimum_network_size: chain.blend.minProviders,
      num_blend_layers: chain.blend.layers,
      maximum_release_delay_in_rounds: chain.blend.maxDelaySlots,
      inactivity_period: chain.blend.inactivityEpochs,
    }),
  };
  const missing = Object.keys(needed).filter((key) => valueAt(template, key) === undefined);
  if (missing.length > 0) {
    throw new CodedError("NR-NODE-VERSION", `${path} has no ${missing.join(", no ")}, which the plan must set`, {
      hint: "If an option of chainWith sets the key, remove that option. Or pass finished files with --node-files.",
    });
  }
  const settings = SETTING_KEYS.map(({ name, usual, key }) => [key, chain.settings?.[name] ?? usual] as const);
  return withValues(template, {
    ...epoch,
    minimum_network_size: NO_BLEND.minProviders,
    ...Object.fromEntries(settings),
    min_stake: withValues(valueAt(template, "min_stake") ?? null, { threshold: minStakeOf(plan) }),
    ...(chain.blend && {
      base_difficulty: EASY_BLEND_WORK.base_difficulty,
      // Set these values too, because our checks of Blend's activity proofs assume them.
      activity_threshold_sensitivity: 1,
      message_frequency_per_round:
        typeof valueAt(template, "message_frequency_per_round") === "object" ? fraction(1) : 1,
    }),
    ...(chain.publicNetwork && {
      minimum_network_size: DEFAULT_BLEND.minProviders,
      data_replication_factor: 1,
      base_difficulty: BLEND_WORK.base_difficulty,
      target_transactions_per_block: TESTNETS[testnetName(chain.publicNetwork)].transactionsPerBlock,
    }),
    ...(chain.mining && firstReward(plan)),
    ...needed,
  });
}

/** Spells the slot's length as the template does. */
function slotValue(template: Json, seconds: number): Record<string, Json> {
  if (valueAt(template, "slot_duration_in_seconds") !== undefined) return { slot_duration_in_seconds: seconds };
  const old = valueAt(template, "slot_duration");
  return { slot_duration: typeof old === "string" && old.endsWith("s") ? `${seconds}s` : `${seconds}.000000000` };
}
