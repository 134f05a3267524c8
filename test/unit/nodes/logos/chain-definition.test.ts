import assert from "node:assert/strict";
import test from "node:test";
import { parse } from "yaml";
import { must } from "../../../../lib/core/errors.ts";
import { lotteryOf } from "../../../../lib/model/node/node-kind.ts";
import { idOfDeclaration } from "../../../../lib/nodes/logos/declarations.ts";
import { fraction } from "../../../../lib/nodes/logos/files/deployment.ts";
import { filesOf } from "../../../../lib/nodes/logos/files/files.ts";
import { returnConfig, timersConfig } from "../../../../lib/nodes/logos/files/settings.ts";
import { dialectsOf } from "../../../../lib/nodes/logos/generations/releases.ts";
import { contradictsItself } from "../../../../lib/nodes/logos/generations/v0.4/dialects.ts";
import { createLogosKind } from "../../../../lib/nodes/logos/kind.ts";
import { chainEntries } from "../../../../lib/plan/describe/chain.ts";
import { RefusedPlan } from "../../../../lib/plan/written.ts";
import type { ChainOptions } from "../../../../lib/scenario/builder/chain.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { all } from "../../../../lib/workloads/faults/targets.ts";
import { declarationId, noteIds } from "../../../stand-in/chain/hashes.ts";
import { simulate } from "../../../support/simulate.ts";
import { plannedForRealNodes, warningsForRealNodes } from "./planned.ts";

const written = (options: ChainOptions) =>
  scenario("chain")
    .topologyWith((t) => t.networkFull().validators(3))
    .chainWith(options)
    .withRunDuration("3m")
    .build();
const planned = (options: ChainOptions) => plannedForRealNodes(written(options));

/** Returns the parsed files of a node. */
function filesFor(options: ChainOptions, name = "validator-0", release = "0.0.0", plan = planned(options)) {
  const ports = { apiPort: 18_080, testingPort: 18_081, peerPort: 18_082 };
  const nodes = plan.topology.nodes.map((node) => ({ name: node.name, host: `10.0.0.${node.index + 1}`, ...ports }));
  const binding = { runId: "chain", chainStartMs: 1_800_000_000_000, nodes };
  const texts = filesOf(plan, binding, must(dialectsOf(release)?.[0], release), name).map(
    ({ content }) => `${content}`,
  );
  const [user, deployment] = texts.map((text) => parse(text, { logLevel: "silent" }));
  return { user, deployment, deploymentText: texts[1] ?? "" };
}

async function refusals(work: () => unknown): Promise<string[]> {
  try {
    await work();
  } catch (error) {
    if (error instanceof RefusedPlan) return error.problems.map(({ message }) => message);
    throw error;
  }
  return [];
}

test("the genesis declares the first nodes as Blend providers, and each gets the id of its declaration", () => {
  const options = { blend: { providers: 2 } };
  const [transfer, , ...declared] =
    filesFor(options).deployment.cryptarchia.genesis_block.transactions[0].mantle_tx.ops;
  assert.equal(declared.length, 2);
  for (const [i, op] of declared.entries()) {
    const { user } = filesFor(options, `validator-${i}`);
    assert.deepEqual(op.payload, {
      service_type: "BN",
      locators: [user.blend.core.backend.listening_address],
      provider_id: user.blend.non_ephemeral_signing_key_id,
      zk_id: user.blend.core.zk.secret_key_kms_id,
      locked_note_id: noteIds(transfer)[i],
    });
    assert.equal(idOfDeclaration(op.payload), declarationId(op));
    assert.ok(op.payload.zk_id in user.wallet.known_keys);
  }
});

test("the settings of Blend and epochs, and the patch, reach the deployment file", () => {
  const { blend, cryptarchia } = filesFor({
    blend: { layers: 3, maxDelaySlots: 4, minProviders: 3, inactivityEpochs: 5 },
    epoch: { stakeStabilization: 1, nonceBuffer: 2 },
    deploymentPatch: { cryptarchia: { learning_rate: 0.1 } },
  }).deployment;
  assert.equal(cryptarchia.pow_config.blend.base_difficulty, 8);
  assert.equal(blend.common.num_blend_layers, 3);
  assert.equal(blend.common.minimum_network_size, 3);
  assert.equal(blend.core.scheduler.delayer.maximum_release_delay_in_rounds, 4);
  assert.equal(cryptarchia.sdp_config.service_params.BN.inactivity_period, 5);
  assert.deepEqual(Object.values(cryptarchia.epoch_config), [1, 2, 4]);
  assert.deepEqual([cryptarchia.learning_rate, cryptarchia.security_param], [0.1, 10]);
});

test("a deployment patch for an era keeps the era's number and its other settings", () => {
  const deploymentPatch = { eras: { 0: { cryptarchia: { learning_rate: 0.1 } } } };
  const { deployment, deploymentText } = filesFor({ deploymentPatch }, "validator-0", "0.3.1");
  const { learning_rate, security_param } = deployment.eras[0].cryptarchia;
  assert.deepEqual([learning_rate, security_param], [0.1, 10]);
  assert.match(deploymentText, /^ {2}0:$/m);
});

test("a plan without chain settings has no field for them, so its digest doesn't change", () => {
  assert.ok(!("chain" in planned({})));
});

test("Blend's delay lowers the expected block rate, unless the providers are too few", () => {
  const pace = (options: ChainOptions) => lotteryOf(createLogosKind({}), planned(options))([1], 1);
  const plain = pace({});
  assert.equal(pace({ blend: { providers: 1 } }), plain);
  assert.ok(Math.abs(1 / pace({ blend: { layers: 3, maxDelaySlots: 3 } }) - (1 / plain + 10)) < 1e-9);
  assert.match(warningsForRealNodes(written({ blend: { providers: 1 } })).join(), /Blend needs 2 providers/);
});

test("the plan output describes the chain's settings", () => {
  const options = { blend: { providers: 2, layers: 2 }, genesisIn: "30s", deploymentPatch: { a: { b: 1 } } } as const;
  assert.deepEqual(
    chainEntries(planned(options)).map(([label, [first]]) => `${label}: ${first}`),
    [
      "genesis: 30s after the start",
      "epoch: 500 slots, 500s",
      "Blend: 2 providers (validator-0 to validator-1) in the genesis, 1 edge node; 2 layers, up to 3s of delay",
      "deployment: patched (a.b)",
    ],
  );
});

const REFUSED: readonly (readonly [unknown, string])[] = [
  [{ blend: { providers: 4 } }, "Blend is to have 4 providers, but the network has 3 nodes"],
  [{ blend: { layers: 0 } }, "chainWith blend.layers: 0 is not a whole number of at least 1"],
  [{ blend: { minProviders: 1 } }, "chainWith blend.minProviders: 1 is not a whole number of at least 2"],
  [{ blend: true }, "chainWith blend needs an options object, not true"],
  [{ epoch: { length: 5 } }, 'chainWith epoch has no option "length"'],
  [{ genesisIn: "soon" }, 'chainWith genesisIn: "soon" is not a duration'],
  [{ genesisIn: "25h" }, 'chainWith genesisIn: "25h" is more than a day'],
  [{ deploymentPatch: 5 }, "chainWith deploymentPatch: 5 is not an object"],
  [
    { deploymentPatch: { cryptarchia: { security_param: 3 } } },
    "deploymentPatch changes security_param, but the run is judged by the plan's value",
  ],
];
for (const [options, message] of REFUSED) {
  test(`invalid chain settings are refused with: ${message}`, async () => {
    assert.deepEqual(await refusals(() => planned(options as ChainOptions)), [message]);
  });
}

test("each chain setting that embedded nodes don't support is refused by name", async () => {
  const plan = written({ blend: {}, epoch: {}, genesisIn: "5s", deploymentPatch: {} });
  assert.deepEqual(await refusals(() => simulate(plan, { seed: "1" })), [
    "chainWith sets blend, but embedded nodes can't use Blend",
    "chainWith sets epoch, but embedded nodes have no epochs",
    "chainWith sets deploymentPatch, but embedded nodes have no deployment file",
  ]);
});

test("plan warns that Blend traffic bypasses the link relays on Kubernetes", () => {
  const warns = (options: ChainOptions, fault: "delay" | "clockOffset", backend = "k8s") => {
    const network = scenario("cut").topologyWith((t) => t.networkFull().validators(3));
    const plan = network
      .chainWith(options)
      .allowFaults(fault)
      .steps(async () => {})
      .build();
    return warningsForRealNodes(plan, backend).some((warning) => warning.includes("Blend's connections go around"));
  };
  assert.equal(warns({ blend: {} }, "delay"), true);
  assert.equal(warns({ blend: {} }, "delay", "local"), false);
  assert.equal(warns({ blend: {} }, "clockOffset"), false);
  assert.equal(warns({}, "delay"), false);
});

test("the settings of mining reach the deployment file as a pool and a rate", () => {
  const options = { mining: { reward: 5_000, rewards: 3, difficulty: 4 } };
  const { reward } = filesFor(options, "validator-0", "0.3.1").deployment.eras[0].cryptarchia.pow_config;
  assert.partialDeepStrictEqual(reward, {
    epoch_reward_genesis: 5_000,
    reward_pool_genesis: 15_000,
    minimum_difficulty: 4,
  });
  // The node divides an epoch's share of the pool among the claims that it expects in the epoch's 100 blocks.
  const { reward_pool_genesis: pool, rate_num, rate_den, target_claim_per_block: claims } = reward;
  assert.equal((pool * rate_num) / (rate_den * claims * 100), 5_000);
});

test("node settings are written to the configuration files, and settings for a restart apply only to a restart", () => {
  const options = {
    uncleWindow: 12,
    learningRate: 1,
    bootstrapPeriod: "90s",
    offlineGrace: "10s",
    initialDownload: true,
  } as const;
  const { cryptarchia } = filesFor({ settings: options }).deployment;
  assert.deepEqual([cryptarchia.uncle_reference_window_in_block, cryptarchia.learning_rate], [12, 1]);
  const settings = must(planned({ settings: options }).chain?.settings, "the settings");
  const dialect = must(dialectsOf("0.0.0")?.[0], "the dialect");
  const offline = { grace_period: "10.000000000", state_recording_interval: "1.000000000" };
  assert.deepEqual(timersConfig(settings, dialect), {
    cryptarchia: { service: { bootstrap: { offline_grace_period: offline } } },
  });
  assert.deepEqual(returnConfig(settings, dialect, ["peer"]), {
    cryptarchia: {
      service: { bootstrap: { prolonged_bootstrap_period: "90.000000000" } },
      network: { bootstrap: { ibd: { peers: ["peer"], tips_fetch_max_attempts: 3_600 } } },
    },
  });
  assert.equal(returnConfig({}, dialect, ["peer"]), undefined);
});

test("plan warns about chain settings outside their safe ranges, and names the limit", () => {
  const unsafe = (plan: ReturnType<typeof written>) =>
    warningsForRealNodes(plan).filter((text) => text.includes("is safe for"));
  const shallow = scenario("shallow").topologyWith((t) => t.validators(1).securityParam(3).activeSlotCoeff(0.9));
  assert.match(
    unsafe(shallow.withRunDuration("3m").build()).join(),
    /^securityParam is 3, but at least 4 is safe .* panics/,
  );
  assert.match(unsafe(written({ genesisAgo: "1h" })).join(), /^genesisAgo is 60m, but at most/);
  assert.match(unsafe(written({ settings: { peerSearch: "5m" } })).join(), /^peerSearch is 5m, but at most/);
  assert.deepEqual(unsafe(written({ genesisAgo: "1m", settings: { peerSearch: "60s" } })), []);
});

test("chain settings that can't work are refused", async () => {
  const said = async (work: () => unknown) => (await refusals(work)).join();
  assert.match(await said(() => planned({ settings: { bootstrapPeriod: "1500ms" } })), /whole seconds/);
  assert.match(await said(() => planned({ genesisIn: "5s", genesisAgo: "5s" })), /so does genesisIn/);
  const embedded = () => simulate(written({ settings: { initialDownload: true } }), { seed: "1" });
  assert.match(await said(embedded), /embedded nodes have no such setting/);
  for (const fault of ["kill", "diskFull", "powerCut"] as const) {
    const stopped = scenario("all")
      .topologyWith((t) => t.networkFull().validators(3))
      .chainWith({ settings: { initialDownload: true } })
      .enableNodeControl()
      .chaosWith((chaos) => chaos.maxUnavailable(3)[fault]({ at: "10s", targets: all() }))
      .withRunDuration("5m");
    assert.match(await said(() => plannedForRealNodes(stopped.build())), /of all nodes at once would stop the chain/);
  }
});

test("every activeSlotCoeff becomes a fraction that the node can read", () => {
  for (const denominator of [3, 7, 30, 1_000, 9_973]) {
    for (let numerator = 1; numerator <= denominator; numerator++) {
      const found = fraction(numerator / denominator);
      assert.ok(found.numerator * denominator === numerator * found.denominator, `${numerator}/${denominator}`);
    }
  }
  for (const value of [1e-7, 0.1 + 0.2, 1 / Math.PI, 1 - 2 ** -53]) {
    const { numerator, denominator } = fraction(value);
    assert.ok(denominator < 2 ** 32 && Math.abs(numerator / denominator - value) < 1e-12, String(value));
  }
});

test("publicNetwork gives the nodes the public network's values, except those that the scenario sets", () => {
  const options = { publicNetwork: true, settings: { learningRate: 0.25 } };
  assert.partialDeepStrictEqual(filesFor(options).deployment, {
    blend: { common: { minimum_network_size: 2, data_replication_factor: 1 } },
    cryptarchia: {
      security_param: 120,
      slot_activation_coeff: { numerator: 1, denominator: 30 },
      learning_rate: 0.25,
      uncle_reference_window_in_block: 12,
      sdp_config: { min_stake: { threshold: 1e9 } },
    },
  });
  assert.partialDeepStrictEqual(planned(options).chain?.settings, { initialDownload: true, bootstrapPeriodMs: 3.6e6 });
});

test("publicNetwork accepts the name of either testnet, and true means testnet 0.2", () => {
  for (const [publicNetwork, k, target, name] of [
    [true, 120, 512, "testnet-0.2"],
    ["testnet-0.2", 120, 512, "testnet-0.2"],
    ["testnet-0.3", 1_000, 12, "testnet-0.3"],
  ] as const) {
    assert.partialDeepStrictEqual(filesFor({ publicNetwork }).deployment.cryptarchia, {
      security_param: k,
      pow_config: { blend: { target_transactions_per_block: target } },
    });
    assert.deepEqual(chainEntries(planned({ publicNetwork }))[0], ["defaults", [`those of the public ${name}`]]);
  }
  assert.throws(() => planned({ publicNetwork: "mainnet" as never }), /"mainnet" is not a public network/);
});

test("the operations workload's wallets have enough funds for a declaration under the public network's settings", () => {
  const sending = scenario("chain")
    .topologyWith((t) => t.networkFull().validators(3))
    .chainWith({ publicNetwork: true })
    .operationsWith((ops) => ops.kinds(["declaration"]))
    .withRunDuration("1h");
  const { deployment } = filesFor({}, "validator-0", "0.0.0", plannedForRealNodes(sending.build()));
  assert.equal(deployment.cryptarchia.sdp_config.min_stake.threshold, 1);
});

test("the setting blockTransactions limits the blocks of the first era, and later eras keep it", () => {
  const epoch = { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 };
  const chain = { epoch, settings: { blockTransactions: 2_048 }, eras: [{ epoch: 1 }] };
  const { eras } = filesFor(chain, "validator-0", "0.4.4").deployment;
  assert.deepEqual([eras[0].cryptarchia.max_transactions, eras[1].cryptarchia.max_transactions], [2_048, 2_048]);
});

test("an era keeps what the era before it and the patch of the first era have set", () => {
  const { deployment } = filesFor(
    {
      epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 },
      deploymentPatch: { eras: { 0: { cryptarchia: { max_uncles: 2 } } } },
      genesisAgo: "140s",
      eras: [{ epoch: 1, blockTransactions: 64 }, { epoch: 2 }],
    },
    "validator-0",
    "0.4.4",
  );
  const limitsOf = (epoch: number) => {
    const { max_uncles, max_transactions } = deployment.eras[epoch].cryptarchia;
    return [max_uncles, max_transactions];
  };
  assert.deepEqual([0, 1, 2].map(limitsOf), [
    [2, 1_024],
    [2, 64],
    [2, 64],
  ]);
});

test("a plan whose drive would end before its last era begins isn't run as it is", async () => {
  const epoch = { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 };
  assert.deepEqual(await refusals(() => planned({ epoch, eras: [{ epoch: 9 }] })), [
    "the last era begins after 1350s, but the drive lasts only 3m",
  ]);
});

test("eras that are out of order are refused, and a patch that contradicts its era's options is found", async () => {
  assert.deepEqual(await refusals(() => planned({ eras: [{ epoch: 2 }, { epoch: 1 }] })), [
    "chainWith eras: the era of epoch 1 comes after that of epoch 2",
  ]);
  const patchedWith = (cryptarchia: Record<string, number>) =>
    contradictsItself({ epoch: 1, blockTransactions: 1, patch: { cryptarchia } });
  assert.deepEqual([{ max_transactions: 500 }, { max_transactions: 1 }, { max_uncles: 2 }].map(patchedWith), [
    true,
    false,
    false,
  ]);
});
