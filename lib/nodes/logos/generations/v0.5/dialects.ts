/** The generation with private notes: release candidate 0.5.0-rc.1, and the node's master of December 2026. */

import type { Json } from "../../../../model/json.ts";
import { merge } from "../../../merge.ts";
import { tagged } from "../../../real/yaml.ts";
import type { Dialect } from "../../dialect.ts";
import { ECONOMY, ratio } from "../../economy.ts";
import { fraction } from "../../files/deployment.ts";
import type { NoteScheme } from "../../note-scheme.ts";
import { LEARNING_RATE } from "../../protocol.ts";
import { laterEras, parametersWith, V0_4 } from "../v0.4/dialects.ts";
import { encodeMessage, GAS, messageId, ROOT_WINDOW } from "./encoding.ts";
import { type Form, genesisBlock, genesisOf } from "./genesis.ts";
import { keeperOf } from "./keeper.ts";

const economy = (): Json => ({
  ...ECONOMY,
  root_window: ROOT_WINDOW,
  channel_withdraw_delay: 86_400,
  block_rewards: {
    max_emission_rate: ratio(1, 100),
    min_emission_rate: ratio(0, 1),
    stake_target: ratio(3, 10),
    pooled_fees_target: ratio(1, 1),
    stake_deviation_weight: ratio(1, 4),
    pooled_fees_weight: ratio(1, 1),
    pooled_fees_window: 120,
    blend_share: ratio(6, 10),
  },
  gas_profile: GAS,
});

function privateNotes({ messageDomain }: Form): NoteScheme {
  return {
    keyRule: "nullifier",
    // A wallet proves only the last transfer of a transaction, so operations that need proofs of their own are left out.
    lacks: [
      "open-notes",
      "channels",
      "channel-notes",
      "signature-lists",
      "declarations",
      "unique-providers",
      "withdrawal-notes",
      "strict-forms",
      "node-wallet",
      "funding",
    ],
    limits: { inputs: 4, outputs: 8, transfers: 1 },
    messageId: (act) => messageId(messageDomain, encodeMessage({ ...act, signer: act.signer.key })),
    genesisOf: (deployment) => genesisOf(deployment, messageDomain).effects,
    keep: (network) => keeperOf(network, messageDomain),
  };
}

const { continues: _, ...OF_0_4 } = V0_4;

function dialectOf(form: Form, spellRate: (rate: number) => Json): Dialect {
  return {
    ...OF_0_4,
    notes: privateNotes(form),
    downloads: "canonical",
    // The proof signs the header, so there is no signature to forge.
    forgeWays: { ...V0_4.forgeWays, "false-signature": null },
    genesis: (order) => genesisBlock(form, order),
    deployment(plan, _chain, genesis) {
      const first = merge(parametersWith(plan, economy()), {
        cryptarchia: { learning_rate: spellRate(plan.chain?.settings?.learningRate ?? LEARNING_RATE) },
        mempool: { transaction_ttl_in_seconds: 3_600, retirement_grace_in_seconds: 600 },
      });
      // The numbers of the rules begin again, because no chain continues from an earlier generation.
      return { eras: { 0: tagged("V1", first), ...laterEras(plan, "V1", first) }, genesis_block: genesis.document };
    },
  };
}

export const V0_5_0_RC_1 = dialectOf({ messageDomain: "INSCRIPTION_ID_V1", hasFingerprint: false }, (rate) => rate);
/** Master refuses a learning rate of 0. Its smallest rate changes no estimate noticeably either. */
const spellAboveZero = (rate: number) => (rate === 0 ? ratio(1, 2 ** 32 - 1) : fraction(rate));
export const MASTER = dialectOf({ messageDomain: "OPERATION_ID_V1", hasFingerprint: true }, spellAboveZero);
