import type { Json } from "../../../model/json.ts";
import {
  type BlendSettings,
  DEFAULT_BLEND,
  epochSlots,
  type MiningSettings,
  TESTNETS,
  testnetName,
} from "../../../model/node/chain-definition.ts";
import { isWorkloadThat } from "../../../model/traits.ts";
import { isObject, merge } from "../../merge.ts";
import { epochConfig, type NetworkPlan } from "../../real/network.ts";
import { BLEND_FROM } from "../../real/restrictions.ts";
import { type Dialect, respellDurations } from "../dialect.ts";
import { LEARNING_RATE } from "../protocol.ts";
import type { GenesisBlock } from "./genesis.ts";

/**
 * The smallest uncle window that nodes accept; the public network has 12. A restarted node loads no blocks below its
 * last final one, and permanently refuses a block whose uncle branches off below that. A short window makes that rare.
 */
export const UNCLE_WINDOW = 1;

/** Keeps the nodes on plain gossip, even if some declare themselves as providers. */
export const NO_BLEND: BlendSettings = { ...DEFAULT_BLEND, minProviders: BLEND_FROM };
const PUBLIC_MIN_STAKE = 1_000_000_000;

/** Returns the minimum stake of a declaration. The wallets of `operations` can't meet the public network's minimum. */
export function minStakeOf({ chain, workloads = [] }: NetworkPlan): number {
  return chain?.publicNetwork && !workloads.some(isWorkloadThat("sendsOperations")) ? PUBLIC_MIN_STAKE : 1;
}

export const BLEND_WORK = {
  base_difficulty: 19,
  target_transactions_per_block: 512,
  max_step: 2,
  damping_num: 1,
  damping_den_offset: 1,
};
/**
 * Lowers the difficulty of Blend's proof of work. Each node mines a few solutions in every epoch, which would keep a
 * core busy at the usual difficulty.
 */
export const EASY_BLEND_WORK = { ...BLEND_WORK, base_difficulty: 8 };
/** Returns the deployment file of a plan, with its patch. */
export function deploymentFile(dialect: Dialect, plan: NetworkPlan, chain: string, genesis: GenesisBlock): object {
  const file = merge(
    dialect.deployment(plan, chain, genesis),
    respellDurations(plan.chain?.deploymentPatch ?? {}, dialect),
  );
  const eras = isObject(file) ? (file["eras"] ?? null) : null;
  if (!isObject(eras)) return file as object;
  // Convert the eras to a `Map`, because their keys must be numbers in the YAML file, and JSON has only string keys.
  const numbered = Object.entries(eras).map(
    ([key, era]) => [/^\d+$/.test(key) ? Number(key) : key, underTag(era)] as const,
  );
  return { ...(file as object), eras: new Map(numbered) };
}

/** Moves the keys of a patch under the era's YAML tag. A patch may omit the tag, so that it works with every release. */
function underTag(era: Json): Json {
  if (!isObject(era)) return era;
  const tag = Object.keys(era).findLast((key) => key.startsWith("!"));
  const untagged = Object.fromEntries(Object.entries(era).filter(([key]) => !key.startsWith("!")));
  return tag === undefined ? era : { [tag]: merge(era[tag] ?? null, untagged) };
}

export function blendSettingsOf({ chain }: NetworkPlan): BlendSettings {
  return chain?.blend ?? (chain?.publicNetwork ? DEFAULT_BLEND : NO_BLEND);
}

/** Returns the parameters that every generation writes in the same way. */
export function commonParameters(plan: NetworkPlan): Json {
  const { consensus, chain } = plan;
  const { layers, minProviders, maxDelaySlots } = blendSettingsOf(plan);
  return {
    blend: {
      common: { num_blend_layers: layers, minimum_network_size: minProviders },
      core: {
        scheduler: { delayer: { maximum_release_delay_in_rounds: maxDelaySlots } },
        activity_threshold_sensitivity: 1,
      },
    },
    cryptarchia: {
      epoch_config: epochConfig(chain?.epoch),
      security_param: consensus.k,
      slot_activation_coeff: fraction(consensus.f),
      learning_rate: chain?.settings?.learningRate ?? LEARNING_RATE,
    },
  };
}

/** Returns the parameters that came with uncle blocks. */
export function uncleParameters(plan: NetworkPlan): Json {
  const window = plan.chain?.settings?.uncleWindow ?? UNCLE_WINDOW;
  return { cryptarchia: { uncle_reference_window_in_block: window, pow_config: { blend: blendWorkOf(plan) } } };
}

function blendWorkOf({ chain }: NetworkPlan): Json {
  if (!chain?.publicNetwork) return chain?.blend ? EASY_BLEND_WORK : BLEND_WORK;
  const { transactionsPerBlock } = TESTNETS[testnetName(chain.publicNetwork)];
  return { ...BLEND_WORK, target_transactions_per_block: transactionsPerBlock };
}

/** The node reads both parts of a fraction as numbers of 32 bits. */
const MAX_PART = 2 ** 32 - 1;

/** Converts a number up to 1 to the simplest fraction that equals it, or else to the nearest one that the node can read. */
export function fraction(value: number): { readonly numerator: number; readonly denominator: number } {
  // These are the convergents of its continued fraction.
  let before = { numerator: 1, denominator: 0 };
  let best = { numerator: Math.floor(value), denominator: 1 };
  for (let rest = value % 1; best.numerator / best.denominator !== value; rest = (1 / rest) % 1) {
    const whole = Math.floor(1 / rest);
    const denominator = whole * best.denominator + before.denominator;
    if (!(denominator <= MAX_PART)) break;
    [before, best] = [best, { numerator: whole * best.numerator + before.numerator, denominator }];
  }
  return best;
}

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
