import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { parse } from "yaml";
import { must } from "../../../../lib/core/errors.ts";
import { DEFAULT_BLEND } from "../../../../lib/model/node/chain-definition.ts";
import { SAMPLE } from "../../../../lib/nodes/logos/program.ts";
import { findCheckout } from "../../../../lib/nodes/logos/unknown/checkout.ts";
import { parseYaml, valueAt, withValues, writeYaml } from "../../../../lib/nodes/logos/unknown/document.ts";
import { readFinished } from "../../../../lib/nodes/logos/unknown/finished.ts";
import { finishedLimits, unknownBuildValidationErrors } from "../../../../lib/nodes/logos/unknown/limits.ts";
import { fillTemplate } from "../../../../lib/nodes/logos/unknown/template.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { standInCheckout } from "../../../support/checkout.ts";
import { scratch } from "../../../support/program.ts";
import { plannedForRealNodes } from "./planned.ts";

const RECORDED = readFileSync(join(import.meta.dirname, "recorded/deployment.yaml"), "utf8");
const PLAN = plannedForRealNodes(
  scenario("traffic")
    .topologyWith((t) => t.networkFull().validators(2).securityParam(17).slotDuration("2s"))
    .wallets(12)
    .transactionsWith((txs) => txs.rate(1))
    .inscriptionsWith((messages) => messages.rate(1))
    .withRunDuration("20m")
    .build(),
);
const TEMPLATE = `0: !V2
  moved: { security_param: 30, slot_activation_coeff: { numerator: 1, denominator: 20 } }
  time: { slot_duration_in_seconds: 4 }
  supply: 18446744073709551615
  root: ${"0".repeat(63)}7
`;

test("a deployment template gets the plan's values wherever their keys are, and keeps tags, large numbers and hashes", () => {
  const text = writeYaml(fillTemplate(parseYaml(TEMPLATE, "template"), PLAN, "template"));
  assert.match(text, /^0: !V2\n/);
  assert.deepEqual(parse(text, { intAsBigInt: true, logLevel: "silent" })[0], {
    moved: { security_param: 17n, slot_activation_coeff: { numerator: 1n, denominator: 5n } },
    time: { slot_duration_in_seconds: 2n },
    supply: 2n ** 64n - 1n,
    root: `${"0".repeat(63)}7`,
  });
});

test("a deployment template that lacks a key of the plan is refused with that key", () => {
  const renamed = parseYaml(TEMPLATE.replace("security_param", "depth"), "template");
  assert.throws(() => fillTemplate(renamed, PLAN, "a.yaml"), /a\.yaml has no security_param, which the plan must set/);
});

test("an error in a YAML file names the line without quoting it", () => {
  assert.throws(() => parseYaml("key: 1\nkey: secret", "a.yaml"), { message: "a.yaml is not valid YAML at line 2" });
});

test("a folder that isn't a node checkout is refused, and the error says what it lacks", (t) => {
  assert.throws(() => findCheckout(scratch(t), {}), /has no deployment\/ceremony/);
  assert.match(findCheckout(standInCheckout(t), {}).tool, /target\/debug\/logos-blockchain-tools-genesis$/);
});

test("an unknown build is refused for inscriptions only if it hashes its genesis block in an unknown way", () => {
  const refusals = (deployment: string) =>
    unknownBuildValidationErrors(PLAN, { deployment, genesisId: null, filesOf: () => [] }, "0.9.0").map(
      (one) => one.message,
    );
  assert.deepEqual(refusals(RECORDED), []);
  assert.deepEqual(refusals(RECORDED.replace(/("body_root": ")\w{8}/, "$1ffffffff")), [
    "inscriptions can't work on 0.9.0, whose transactions have an unknown form",
  ]);
});

const OPERATORS_FILE = `
network: { backend: { swarm: { nat: { type: traversal, autonat: {} } }, initial_peers: [/dns4/public.example] } }
cryptarchia: { network: { bootstrap: { ibd: { peers: [public.example] } } } }
time: { backend: { server: "public.example:123" } }
tracing: { logger: { loki: public.example } }
state: { base_folder: /var/lib/node }
storage: { backend: { folder_name: /var/lib/node/db } }
kms: { backend: { keys: { mine: !Zk abcd } } }
`;

test("user-supplied node files keep their keys, have external hosts and paths replaced, and must match the plan", async (t) => {
  const folder = scratch(t);
  writeFileSync(join(folder, "deployment.yaml"), RECORDED);
  writeFileSync(join(folder, "node-10.yaml"), OPERATORS_FILE);
  writeFileSync(join(folder, "keystore-10.yaml"), "Stake: !Zk abcd");
  await assert.rejects(readFinished(folder, 2), /has files for 1 node, but the plan has 2/);
  writeFileSync(join(folder, "node-9.yaml"), "{}");
  const chain = await must((await readFinished(folder, 2)).definitions[0], "a form").define(PLAN, SAMPLE.binding);
  const [own, ...others] = chain.filesOf("validator-1").map(({ content }) => String(content));
  assert.match(own ?? "", /"mine": !Zk "abcd"/);
  assert.doesNotMatch(own ?? "", /public\.example|autonat|\/var\/lib/);
  assert.deepEqual(others, [RECORDED, '"Stake": !Zk "abcd"\n']);

  const startMs = must(chain.startMs, "the start");
  const { validationErrors, warnings } = finishedLimits(PLAN, chain, startMs);
  assert.deepEqual(
    [...validationErrors, ...warnings].map(({ path }) => path),
    ["consensus.k", "consensus.f", "consensus.slotMs", "workloads.transactions", "workloads.inscriptions"],
  );
  assert.match(finishedLimits(PLAN, chain, startMs + 86_400_000).warnings[0]?.message ?? "", /skip empty epochs/);
});

test("an unknown build refuses snapshots and settings that its template lacks, so that a search can skip them", () => {
  const chain = { settings: { learningRate: 0, uncleWindow: 3 } };
  const plan = { ...PLAN, chain, snapshot: { path: "saved", digest: "", version: "0.9.0" } };
  const files = { deployment: RECORDED.replace("learning_rate", "pace"), genesisId: null, filesOf: () => [] };
  const [setting, snapshot, ...rest] = unknownBuildValidationErrors(plan, files, "0.9.0");
  assert.deepEqual([setting?.path, snapshot?.code, rest], ["chain.settings", "NR-SNAPSHOT-FIT", []]);
});

test("with Blend, the deployment template gets the Blend settings that nomos-run's checks of activity proofs assume", () => {
  const other = { activity_threshold_sensitivity: 3, message_frequency_per_round: 0.1 };
  const template = withValues(parseYaml(RECORDED, "template"), other);
  const filled = fillTemplate(template, { ...PLAN, chain: { blend: { ...DEFAULT_BLEND, providers: 2 } } }, "template");
  for (const key of Object.keys(other)) assert.equal(valueAt(filled, key), 1, key);
});

test("publicNetwork also sets the public network's values in a deployment template", () => {
  const filled = fillTemplate(parseYaml(RECORDED, "template"), { ...PLAN, chain: { publicNetwork: true } }, "template");
  const keys = ["minimum_network_size", "data_replication_factor", "threshold"];
  assert.deepEqual(
    keys.map((key) => valueAt(filled, key)),
    [2, 1, 1e9],
  );
});
