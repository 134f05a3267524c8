import { USUAL_BLOCK_BYTES } from "../../model/node/chain-definition.ts";

export const ratio = (numerator: number, denominator: number) => ({ numerator, denominator });

/**
 * The settings that were constants before release 0.4, with the values that 0.4.0-rc.2 is known to have run with. The
 * fees of wallets and the checks of prices rely on them.
 */
export const ECONOMY = {
  max_uncles: 4,
  max_transactions: 1_024,
  max_transactions_size: USUAL_BLOCK_BYTES,
  execution_market: {
    max_gas_per_block: 3_193_460,
    fee_adjustment_rate: ratio(1, 8),
    ema_smoothing_factor: ratio(9, 10),
  },
  storage_market: { max_adjustment_factor: ratio(1, 8), ema_smoothing_factor: ratio(1, 2) },
  block_rewards: {
    stake_target: 3_000_000_000,
    emission_factor_scale: 120_000_000,
    fee_average_numerator: 10_512,
    max_emission_per_block: ratio(62_500, 657),
    blend_share: ratio(6, 10),
  },
  gas_profile: {
    transfer: 590,
    channel_config: 56,
    channel_inscribe: 56,
    channel_deposit: 590,
    channel_withdraw: 56,
    channel_transfer: 56,
    sdp_declare: 646,
    sdp_withdraw: 590,
    sdp_active: 590,
    leader_claim: 580,
    claim_pow_reward: 1,
  },
};
