import assert from "node:assert/strict";
import test from "node:test";
import { DecodeError } from "../../stand-in/config/decode.ts";
import { decodeDeployment } from "../../stand-in/config/deployment.ts";
import { readYaml } from "../../stand-in/config/yaml.ts";
import { deploymentFile, type FileValue, genesisBlock, toYaml, zkKey } from "./support/files.ts";

/** Returns the deployment file of releases since 0.3.0. */
function inEras(): FileValue {
  const genesis_block = genesisBlock([{ value: 5, pk: zkKey("note").public }], "test", 1_800_000_000);
  delete genesis_block.header.version;
  const { blend, cryptarchia, time } = deploymentFile("test", genesis_block);
  const { genesis_block: _, gossipsub_protocol: __, ...consensus } = cryptarchia;
  const reward = {
    reward_pool_genesis: 1_000_000_000,
    epoch_reward_genesis: 1_000_000,
    minimum_difficulty: 19,
    ema_smoothing_factor: 9,
    ema_smoothing_precision: 10,
    target_claims_per_block: 100,
    rate_num: 0,
    rate_den: 1,
    target_claim_per_block: 1,
    pow_share: 0,
    share_den: 100,
    slot_window: 100,
  };
  consensus.pow_config.reward = reward;
  const { num_blend_layers, minimum_network_size, data_replication_factor } = blend.common;
  const common = { num_blend_layers, minimum_network_size, network_absorption_in_rounds: 2, data_replication_factor };
  const core = {
    scheduler: blend.core.scheduler,
    target_peering_degree: 4,
    verification_rate_per_second: 156,
    edge_node_send_deadline_in_rounds: 1,
    core_handshake_deadline_in_rounds: 2,
    activity_threshold_sensitivity: 1,
  };
  return { eras: { 0: { blend: { common, core }, cryptarchia: consensus, time } }, genesis_block };
}

/** Returns a release's reason for rejecting a file, or null if it accepts it. Numeric keys are written unquoted. */
function refusal(release: string, change: (file: FileValue) => void): string | null {
  const file = inEras();
  change(file);
  process.env["STAND_IN_VERSION"] = release;
  try {
    decodeDeployment(
      readYaml(
        toYaml(file)
          .replace(/"(\d)":/g, "$1:")
          .replace('"zero":', '"0":'),
      ),
    );
    return null;
  } catch (error) {
    if (error instanceof DecodeError) return error.message;
    throw error;
  } finally {
    delete process.env["STAND_IN_VERSION"];
  }
}

const rename = (file: FileValue, epoch: string) => {
  file.eras = { [epoch]: file.eras[0] };
};
const CASES: [what: string, release: string, change: (file: FileValue) => void, refusal: string | null][] = [
  ["the file as it is", "0.3.0", () => {}, null],
  ["the file with a unit", "0.3.6", (file) => (file.eras[0].time.slot_duration = "1s"), null],
  ["a second without a unit", "0.3.6", () => {}, "time unit needed, for example 1sec or 1ms"],
  ["an epoch in quotes", "0.3.1", (file) => rename(file, "zero"), 'invalid type: string "0", expected u32'],
  ["no era", "0.3.1", (file) => (file.eras = {}), "the era schedule must contain at least one era"],
  ["a late era", "0.3.1", (file) => rename(file, "3"), "the first era must start at epoch 0, not at epoch 3"],
  [
    "two eras",
    "0.3.1",
    (file) => (file.eras[7] = file.eras[0]),
    "schedules of more than one era are not supported yet, got 2 eras",
  ],
  [
    "a header with a version",
    "0.3.1",
    (file) => (file.genesis_block.header.version = "Bedrock"),
    'Unrecognized fields in value: ["genesis_block.header.version"]',
  ],
  [
    "no reward for work",
    "0.3.1",
    (file) => delete file.eras[0].cryptarchia.pow_config.reward,
    "missing field `reward`",
  ],
];

for (const [what, release, change, expected] of CASES) {
  test(`the stand-in node as release ${release} ${expected === null ? "accepts" : "refuses"} ${what}`, () => {
    assert.equal(refusal(release, change), expected);
  });
}
