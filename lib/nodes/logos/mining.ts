import type { MiningSettings } from "../../model/chain-definition.ts";
import type { Plan } from "../../model/plan.ts";
import type { Objection } from "../../model/workload.ts";
import { unsupported } from "../real/restrictions.ts";
import type { Dialect } from "./dialect.ts";

/** No block reaches this number of claims, so the difficulty never rises. */
const OUT_OF_REACH = 1e15;

export const hasRewards = ({ deployment }: Dialect) => deployment === "rewards" || deployment === "eras";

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

export function miningObjections({ chain }: Plan, dialect: Dialect, release: string): Objection[] {
  if (!chain?.mining || hasRewards(dialect)) return [];
  const hint = "Remove mining from chainWith, or use release 0.3.0 or later.";
  return [unsupported("chain.mining", `chainWith sets mining, but ${release} can't mine rewards`, hint)];
}
