import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { nomosValidationErrors } from "../../../../lib/nodes/nomos/restrictions.ts";
import { readEnvironment } from "../../../../lib/plan/environment.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../../lib/plan/written.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { registry } from "../../plan/registry.ts";

test("planning rejects each setting that the December 2025 nodes don't support", () => {
  const written = scenario("much")
    .topologyWith((t) => t.networkStar().validators(29).executors(1))
    .wallets(20_000)
    .transactionsWith((txs) => txs.rate(1))
    .inscriptionsWith((messages) => messages.rate(1))
    .withRunDuration("60s")
    .build();
  const { plan } = resolve(written, { drawnSeed: "much", deployer: "local" }, registry);
  const { consensus, ...rest } = plan;
  const refused = nomosValidationErrors({ ...rest, consensus: { ...consensus, f: 1 } });
  assert.deepEqual(
    refused.map(({ path }) => path),
    ["topology", "consensus.f", "consensus.tieBreak", "wallets.count"],
  );
});

const three = () =>
  scenario("three")
    .topologyWith((t) => t.networkFull().validators(3))
    .withRunDuration("5m");

function planWith(fault: "pause" | "partition", length: "8s" | "9s") {
  const written = three()
    .enableNodeControl()
    .chaosWith((chaos) => chaos[fault]({ at: "10s", for: length, targets: "validator-1" }));
  return resolve(written.build(), { drawnSeed: "1", deployer: "compose", nodeKind: "nomos" }, builtIn().registry).plan;
}

function refusalOf(plan: () => unknown): string {
  try {
    plan();
  } catch (error) {
    assert.ok(error instanceof RefusedPlan);
    return error.problems.map(({ message }) => message).join("\n");
  }
  assert.fail("the plan was accepted");
}

test("planning rejects a pause long enough to isolate a node permanently", () => {
  assert.equal(planWith("pause", "8s").nodeKind, "nomos");
  assert.equal(
    refusalOf(() => planWith("pause", "9s")),
    "the pause lasts 9s, but nomos nodes can lose their peers for good after 8s",
  );
});

test("planning rejects even a short partition between nomos nodes", () => {
  assert.match(
    refusalOf(() => planWith("partition", "8s")),
    /link[.]partition.*nomos/,
  );
});

test("planning infers the node kind from the variable or flag that sets the program's path", () => {
  const kindBy = (env: Record<string, string>, flags = {}) =>
    resolve(three().build(), { drawnSeed: "1", environment: readEnvironment(env), ...flags }, builtIn().registry).plan
      .nodeKind;
  assert.equal(kindBy({ NOMOS_NODE_BIN: "node" }), "nomos");
  assert.equal(kindBy({}, { nodeBinary: "target/debug/nomos-node" }), "nomos");
  assert.equal(kindBy({ NOMOS_NODE_BIN: "node" }, { nodeBinary: "nomos-node/logos-blockchain-node" }), "logos");
  assert.equal(kindBy({ NOMOS_NODE_BIN: "node" }, { deployer: "sim", nodeKind: "embedded" }), "reference");
  assert.equal(kindBy({}, { nodeBinary: "renamed", nodeBinaryKind: "nomos" }), "nomos");
  assert.equal(kindBy({ NOMOS_BINARIES_TAR: "bundle.tar" }), "nomos");
  assert.equal(kindBy({ NOMOS_TESTNET_IMAGE: "logos-blockchain-testing:local" }, { deployer: "compose" }), "nomos");
  assert.equal(kindBy({ NOMOS_TESTNET_IMAGE: "nomos-run-node:1" }, { deployer: "compose" }), "reference");
});

test("planning runs a given nomos-run executable under either name of the embedded kind", () => {
  for (const nodeKind of ["embedded", "reference"]) {
    const flags = { drawnSeed: "1", nodeKind, nodeBinary: "./new", nodeBinaryKind: "reference" };
    const { programs } = resolve(three().build(), flags, builtIn().registry).plan;
    assert.equal(programs?.[0]?.source?.name, "./new", nodeKind);
  }
});

test("planning refuses to test the embedded node in place of a node that a variable names", () => {
  const refusalBy = (env: Record<string, string>, deployer: string) =>
    refusalOf(() =>
      resolve(three().build(), { drawnSeed: "1", environment: readEnvironment(env), deployer }, builtIn().registry),
    );
  assert.match(
    refusalBy({ NOMOS_TESTNET_IMAGE: "image" }, "local"),
    /NOMOS_TESTNET_IMAGE names an image of real nodes/,
  );
  assert.match(refusalBy({ LOGOS_BLOCKCHAIN_NODE_BIN: "node" }, "sim"), /names a program .* the backend sim can't run/);
});
