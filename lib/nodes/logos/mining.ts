import type { Json } from "../../model/json.ts";
import { epochSlots, type MiningSettings } from "../../model/node/chain-definition.ts";
import type { NetworkPlan } from "../real/network.ts";

/** No block reaches this number of claims, so the difficulty never rises. */
const OUT_OF_REACH = 1_000_000;

/** The pool of rewards on a chain without mining. */
const POOL = 1_000_000_000;

export const poolOf = (mining: MiningSettings | undefined) => (mining ? mining.reward * mining.rewards : POOL);

/**
 * Returns the settings of the rewards for proofs of work. A reward is the pool times the rate, divided by the target
 * number of claims in an epoch. Without mining, the rate is 0, so that only stake earns income.
 */
export function rewardSettings(plan: NetworkPlan): Readonly<Record<string, Json>> {
  const { mining } = plan.chain ?? {};
  const blocks = Math.max(1, Math.floor(epochSlots(plan) * plan.consensus.f + 1e-9));
  return {
    minimum_difficulty: mining?.difficulty ?? 19,
    ema_smoothing_factor: 9,
    ema_smoothing_precision: 10,
    target_claims_per_block: OUT_OF_REACH,
    rate_num: mining ? OUT_OF_REACH * blocks : 0,
    rate_den: mining?.rewards ?? 1,
    pow_share: 0,
    share_den: 100,
    slot_window: 100,
  };
}

/** Returns the values that the rules of release 0.3 need beside {@link rewardSettings}, and later ones derive. */
export function firstReward({ chain }: NetworkPlan): Readonly<Record<string, Json>> {
  return {
    reward_pool_genesis: poolOf(chain?.mining),
    epoch_reward_genesis: chain?.mining?.reward ?? 0,
    target_claim_per_block: OUT_OF_REACH,
  };
}
