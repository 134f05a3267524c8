import { epochSlots, type MiningSettings } from "../../model/node/chain-definition.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { NetworkPlan } from "../real/network.ts";
import { unsupported } from "../real/restrictions.ts";
import type { Dialect } from "./dialect.ts";

/** No block reaches this number of claims, so the difficulty never rises. */
const OUT_OF_REACH = 1e15;

/** The pool of rewards on a chain without mining. */
export const POOL = 1_000_000_000;

export const poolOf = (mining: MiningSettings | undefined) => (mining ? mining.reward * mining.rewards : POOL);

/** Returns the settings of the deployment file that turn the rewards for proofs of work on. */
export function rewardSettings({ reward, rewards, difficulty }: MiningSettings): object {
  return {
    reward_pool_genesis: reward * rewards,
    epoch_reward_genesis: reward,
    minimum_difficulty: difficulty,
    rate_num: 1,
    ema_smoothing_factor: 1,
    ema_smoothing_precision: OUT_OF_REACH,
    target_claims_per_block: OUT_OF_REACH,
  };
}

/**
 * Like {@link rewardSettings}, for releases whose file can't state the reward. Their reward is the pool times the rate,
 * divided by the target number of claims per epoch.
 */
export function rewardRates(
  { rewards, difficulty }: MiningSettings,
  plan: NetworkPlan,
  claimsPerBlock: number,
): object {
  const blocks = Math.max(1, Math.round(epochSlots(plan) * plan.consensus.f));
  return { minimum_difficulty: difficulty, rate_num: claimsPerBlock * blocks, rate_den: rewards };
}

export function miningWarnings({ chain }: Plan, { layout }: Dialect, release: string): ValidationError[] {
  if (!chain?.mining || !layout.statesEconomy) return [];
  const message = `${release} derives the reward and the difficulty of mining itself, so they may differ from the plan's`;
  return [unsupported("chain.mining", message, "Don't let steps expect an exact reward.")];
}

export function miningValidationErrors({ chain }: Plan, dialect: Dialect, release: string): ValidationError[] {
  if (!chain?.mining || dialect.layout.hasRewards) return [];
  const hint = "Remove mining from chainWith, or use release 0.3.0 or later.";
  return [unsupported("chain.mining", `chainWith sets mining, but ${release} can't mine rewards`, hint)];
}
