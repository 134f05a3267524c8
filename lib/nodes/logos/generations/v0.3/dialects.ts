/** Releases 0.3, which added mining. Their deployment file has one era, and can't schedule another. */
import type { Json } from "../../../../model/json.ts";
import { merge } from "../../../merge.ts";
import type { NetworkPlan } from "../../../real/network.ts";
import type { Dialect } from "../../dialect.ts";
import { commonParameters, firstReward, rewardSettings, uncleParameters } from "../../files/deployment.ts";
import { type GenesisForm, genesisBlock } from "../../files/genesis.ts";
import { AUGUST_2026, sdpByService, spellNanos } from "../v0.2/dialects.ts";

export const FORM: GenesisForm = { isWide: false, root: "body_root", isVersioned: false, noteField: "service_note_id" };

/** Returns the parameters of an era that later generations have too. */
export function eraParameters(plan: NetworkPlan): Json {
  return merge(merge(commonParameters(plan), uncleParameters(plan)), {
    blend: {
      common: { network_absorption_in_rounds: 2, data_replication_factor: 1 },
      core: {
        target_peering_degree: 4,
        verification_rate_per_second: 156,
        edge_node_send_deadline_in_rounds: 1,
        core_handshake_deadline_in_rounds: 2,
      },
    },
    cryptarchia: { pow_config: { reward: rewardSettings(plan) } },
  });
}

const deployment =
  (duration: Dialect["duration"]): Dialect["deployment"] =>
  (plan, _chain, genesis) => {
    const era = merge(eraParameters(plan), {
      blend: { core: { scheduler: { cover: { message_frequency_per_round: 1 } } } },
      cryptarchia: { sdp_config: sdpByService(plan), pow_config: { reward: firstReward(plan) } },
      time: { slot_duration: duration(plan.consensus.slotMs / 1_000) },
    });
    return { eras: { 0: era }, genesis_block: genesis.document };
  };

export const V0_3_0: Dialect = {
  ...AUGUST_2026,
  abilities: ["fees", "uncles", "mining"],
  genesis: (order) => genesisBlock(FORM, order),
  deployment: deployment(spellNanos),
};

const duration = (seconds: number) => `${seconds}s`;

/** From this release on, every duration has a unit. */
export const V0_3_3: Dialect = {
  ...V0_3_0,
  duration,
  peerSearch: (seconds) => ({ periodic_bootstrap_interval: duration(seconds) }),
  deployment: deployment(duration),
};
