/** Releases 0.4, which added a schedule of eras, a keystore, and settings for what used to be constants. */
import { isDeepStrictEqual } from "node:util";
import type { Json } from "../../../../model/json.ts";
import type { Era } from "../../../../model/node/chain-definition.ts";
import { isObject, merge } from "../../../merge.ts";
import type { NetworkPlan } from "../../../real/network.ts";
import { tagged, toYaml } from "../../../real/yaml.ts";
import type { Dialect, KeyRing } from "../../dialect.ts";
import { ECONOMY } from "../../economy.ts";
import { blendSettingsOf, firstReward, fraction, minStakeOf } from "../../files/deployment.ts";
import { genesisBlock } from "../../files/genesis.ts";
import { eraParameters, FORM, V0_3_3 } from "../v0.3/dialects.ts";

/** Writes the keystore as `init-config` does. The node derives its identity, its wallet and its key ids from it. */
function keyFiles({
  peer,
  blendSigning,
  blend,
  fees,
  stake,
  wallets,
  others,
}: KeyRing): ReturnType<Dialect["keyFiles"]> {
  const titled = Object.entries({
    NetworkSwarm: peer,
    BlendSigning: blendSigning,
    BlendZk: blend,
    LeaderFunding: fees,
    SdpFunding: fees,
    PoWClaim: fees,
    VaucherMaster: stake,
    Stake: stake,
    ...Object.fromEntries(wallets.map((key, index) => [`Wallet${index}`, key])),
  });
  const keystore = {
    public_keys: Object.fromEntries(titled.map(([title, key]) => [title, key.public])),
    secret_keys: Object.fromEntries(titled.map(([title, key]) => [title, tagged(key.type, key.secret)])),
    WARNING: "These keys follow from a public seed",
  };
  const keys = Object.fromEntries(others.map((key) => [key.public, tagged(key.type, key.secret)]));
  return {
    // Steps claim mined rewards themselves, so the node must not claim them first.
    config: { pow: { auto_claim: { targets: [] } }, ...(others.length > 0 && { kms: { backend: { keys } } }) },
    files: [{ path: "keystore.yaml", content: toYaml(keystore), mode: 0o600 }],
  };
}

/** Returns what the rules of release 0.3 and those of later releases have in common, in today's spelling. */
function sharedParameters(plan: NetworkPlan): Json {
  return merge(eraParameters(plan), {
    blend: { core: { scheduler: { cover: { message_frequency_per_round: fraction(1) } } } },
    cryptarchia: { sdp_config: { min_stake: { threshold: minStakeOf(plan) } } },
    time: { slot_duration_in_seconds: plan.consensus.slotMs / 1_000 },
  });
}

/** Returns the parameters of an era, with those for blocks, gas and rewards. */
export function parametersWith(plan: NetworkPlan, economy: Json): Json {
  const { blockTransactions } = plan.chain?.settings ?? {};
  return merge(merge(sharedParameters(plan), { cryptarchia: economy }), {
    blend: {
      core: { scheduler: { cover: { replication_factor: 0 } }, expected_deliveries_per_observation_window: 60 },
    },
    cryptarchia: {
      ...(blockTransactions && { max_transactions: blockTransactions }),
      sdp_config: { service_params: [{ inactivity_period: blendSettingsOf(plan).inactivityEpochs }] },
    },
  });
}

function legacyParameters(plan: NetworkPlan): Json {
  const service_params = [{ inactivity_period: blendSettingsOf(plan).inactivityEpochs, epoch: 0 }];
  return merge(sharedParameters(plan), {
    cryptarchia: {
      sdp_config: { service_params, min_stake: { timestamp: 0 } },
      pow_config: { reward: firstReward(plan) },
    },
  });
}

const deployment =
  (first: (plan: NetworkPlan) => Json): Dialect["deployment"] =>
  (plan, _chain, genesis) => ({
    eras: { 0: first(plan), ...laterEras(plan, "V2", parametersWith(plan, ECONOMY)) },
    genesis_block: genesis.document,
  });

const { declarationId: _, ...OF_0_3 } = V0_3_3;

const OWN_CHAIN: Dialect = {
  ...OF_0_3,
  abilities: ["fees", "uncles", "mining", "eras"],
  namesVersion: true,
  // A node checks a block's own proof before its body and the proofs of its uncles, and it drops a block of slot 0
  // without a word, as older than its last final block. The case `changed-body` tests the root with a true header.
  forgeWays: {
    "wrong-body-root": null,
    "slot-zero": null,
    "uncle-with-false-signature": null,
    "uncle-with-false-proof": null,
    // Only a node's debug log says why it has dropped these blocks from gossip.
    "unknown-parent": "download",
    "future-slot": "download",
  },
  stateVersion: 2,
  keyFiles,
  genesis: (order) => genesisBlock({ ...FORM, hasFork: true }, order),
  deployment: deployment((plan) => tagged("V2", parametersWith(plan, ECONOMY))),
};

export const V0_4: Dialect = {
  ...OWN_CHAIN,
  // The public testnet began with release 0.3, whose rules became the chain's first era.
  continues: {
    older: V0_3_3.genesis,
    as: {
      ...OWN_CHAIN,
      genesis: V0_3_3.genesis,
      deployment: deployment((plan) => tagged("V1", legacyParameters(plan))),
    },
  },
};

function changesOf({ uncleWindow, blockTransactions, blockBytes, minStake, patch }: Era): Json {
  const cryptarchia = {
    ...(uncleWindow && { uncle_reference_window_in_block: uncleWindow }),
    ...(blockTransactions && { max_transactions: blockTransactions }),
    ...(blockBytes && { max_transactions_size: blockBytes }),
    ...(minStake && { sdp_config: { min_stake: { threshold: minStake } } }),
  };
  return merge({ cryptarchia }, patch);
}

/** Returns true if an era's patch gives another value to a parameter that one of its options sets. */
export function contradictsItself(era: Era): boolean {
  const whole = changesOf(era);
  return !isDeepStrictEqual(whole, merge(whole, changesOf({ ...era, patch: {} })));
}

const memberOf = (value: Json | undefined, key: string) => (value && isObject(value) ? value[key] : undefined);

/**
 * Returns the eras that a plan schedules, by their first epochs. Each keeps the parameters of the era before it, except
 * for those that it changes.
 * @param rules the YAML tag that names the rules of these eras
 */
export function laterEras({ chain }: NetworkPlan, rules: string, first: Json): Record<number, Json> {
  const eras: Record<number, Json> = {};
  // The plan's patch of the first era is merged into the file only later, but the later eras must inherit it.
  const patch = memberOf(memberOf(chain?.deploymentPatch, "eras"), "0");
  let parameters = merge(first, memberOf(patch, `!${rules}`) ?? patch);
  for (const era of chain?.eras ?? []) {
    parameters = merge(parameters, changesOf(era));
    eras[era.epoch] = tagged(rules, parameters);
  }
  return eras;
}
