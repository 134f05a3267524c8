/** Releases 0.2, and the sources of August 2026, which added uncle blocks. Their deployment file has no eras. */

import type { Json } from "../../../../model/json.ts";
import { merge } from "../../../merge.ts";
import type { NetworkPlan } from "../../../real/network.ts";
import { tagged } from "../../../real/yaml.ts";
import { declarationOf, earlyId, idOfDeclaration } from "../../declarations.ts";
import type { Dialect, KeyRing } from "../../dialect.ts";
import { identityConfig } from "../../files/config.ts";
import { blendSettingsOf, commonParameters, minStakeOf, uncleParameters } from "../../files/deployment.ts";
import { type GenesisBlock, type GenesisForm, genesisBlock } from "../../files/genesis.ts";
import { OPEN_NOTES } from "../../transactions/open-notes.ts";

export const spellNanos = (seconds: number) => seconds.toFixed(9);

/** Returns the rules for declarations, as releases 0.2 and 0.3 write them. */
export function sdpByService(plan: NetworkPlan): Json {
  return {
    service_params: { BN: { inactivity_period: blendSettingsOf(plan).inactivityEpochs, epoch: 0 } },
    min_stake: { threshold: minStakeOf(plan), timestamp: 0 },
  };
}

function deployment(plan: NetworkPlan, chain: string, genesis: GenesisBlock): Json {
  const protocol = (name: string) => `/${chain}/${name}/1.0.0`;
  return merge(commonParameters(plan), {
    blend: {
      common: { data_replication_factor: plan.chain?.publicNetwork ? 1 : 0, protocol_name: protocol("blend") },
      core: {
        scheduler: { cover: { message_frequency_per_round: 1 } },
        minimum_messages_coefficient: 1,
        normalization_constant: 1.03,
      },
    },
    network: {
      kademlia_protocol_name: protocol("kademlia"),
      identify_protocol_name: protocol("identify"),
      chain_sync_protocol_name: protocol("chain_sync"),
    },
    cryptarchia: {
      sdp_config: sdpByService(plan),
      gossipsub_protocol: protocol("cryptarchia"),
      genesis_block: genesis.document,
    },
    time: { slot_duration: spellNanos(plan.consensus.slotMs / 1_000) },
    mempool: { pubsub_topic: protocol("mempool") },
  });
}

/** Returns the settings that give its keys to a node that has no keystore. */
function keysConfig(keys: KeyRing): Json {
  // The rewards of a Blend provider go to its Blend key.
  const owned = [keys.blend, keys.stake, keys.fees, ...keys.wallets];
  const stored = [keys.blendSigning, ...owned, ...keys.others];
  return {
    ...identityConfig(keys),
    blend: {
      non_ephemeral_signing_key_id: keys.blendSigning.public,
      core: { zk: { secret_key_kms_id: keys.blend.public } },
    },
    cryptarchia: { leader: { wallet: { funding_pk: keys.fees.public } } },
    sdp: { wallet: { funding_pk: keys.fees.public } },
    kms: { backend: { keys: Object.fromEntries(stored.map((key) => [key.public, tagged(key.type, key.secret)])) } },
    wallet: {
      known_keys: Object.fromEntries(owned.map((key) => [key.public, key.public])),
      voucher_master_key_id: keys.stake.public,
    },
  };
}

const FORM: GenesisForm = { isWide: false, root: "block_root", isVersioned: true, noteField: "locked_note_id" };

export const V0_2_1: Dialect = {
  abilities: ["fees"],
  notes: OPEN_NOTES,
  downloads: "bincode",
  choosesProtocol: true,
  duration: spellNanos,
  peerSearch: (seconds) => ({ periodic_bootstrap_interval_secs: seconds }),
  keyFiles: (keys) => ({ config: keysConfig(keys), files: [] }),
  declarationId: (node) => earlyId(declarationOf(node)),
  genesis: (order) => genesisBlock(FORM, order),
  deployment,
};

const RETENTION = { cryptarchia: { sdp_config: { service_params: { BN: { retention_period: 1 } } } } };

export const V0_2_0: Dialect = {
  ...V0_2_1,
  abilities: [],
  choosesProtocol: false,
  genesis: (order) => genesisBlock({ ...FORM, isWide: true }, order),
  deployment: (...chain) => merge(deployment(...chain), RETENTION),
};

/** The format of the commit 3ae4ba9f4. */
export const AUGUST_2026: Dialect = {
  ...V0_2_1,
  abilities: ["fees", "uncles"],
  declarationId: (node) => idOfDeclaration(declarationOf(node)),
  genesis: (order) => genesisBlock({ ...FORM, root: "body_root" }, order),
  deployment: (plan, ...rest) => merge(deployment(plan, ...rest), uncleParameters(plan)),
};
