import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { NO_GENESIS } from "../../../../lib/model/chain/genesis.ts";
import type { Plan } from "../../../../lib/model/plan.ts";
import { settingsValidationErrors } from "../../../../lib/nodes/logos/files/settings.ts";
import { createLogosKind } from "../../../../lib/nodes/logos/kind.ts";
import { SAMPLE } from "../../../../lib/nodes/logos/program.ts";
import { logosProtocol } from "../../../../lib/nodes/logos/protocol.ts";
import { findCheckout, INPUTS } from "../../../../lib/nodes/logos/unknown/checkout.ts";
import { parseYaml, valueAt } from "../../../../lib/nodes/logos/unknown/document.ts";
import { checkBuilds } from "../../../../lib/plan/checks/programs.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { standInCheckout } from "../../../support/checkout.ts";
import { STAND_IN } from "../../../support/logos-node.ts";
import { scratch } from "../../../support/program.ts";
import { plannedForRealNodes } from "../../../unit/nodes/logos/planned.ts";

const network = () =>
  scenario("builds")
    .topologyWith((t) => t.networkFull().validators(2))
    .wallets(1)
    .withRunDuration("3m");

/** Installs a release where `setup-node` would, and returns its program. */
function release(home: string, version: string): string {
  const folder = join(home, `.logos-blockchain-node-${version}`);
  mkdirSync(folder);
  const path = join(folder, "logos-blockchain-node");
  writeFileSync(path, `#!/bin/sh\nSTAND_IN_VERSION=${version} exec ${STAND_IN} "$@"\n`, { mode: 0o755 });
  return path;
}

async function prepare(plan: Plan, env = {}) {
  const kind = createLogosKind(env);
  const prepared = await kind.program.prepare({ plan, runId: "test" });
  const render = async (program?: string) => {
    const context = { genesis: NO_GENESIS, gateway: "127.0.0.1", timeServer: null, needs: [] };
    const nodes = await prepared.bind(SAMPLE.binding, { ...context, receiveMetrics: async () => null });
    const rendered = nodes.render(must(plan.topology.nodes[0], "a node"), undefined, program ? { program } : {});
    const [own = "", deployment = ""] = rendered.files.map(({ content }) => String(content));
    return { ...rendered, own, deployment };
  };
  return { kind, prepared, render, refusals: prepared.validationErrors?.map(({ message }) => message) };
}

function fromCheckout(t: TestContext, changes: Parameters<typeof standInCheckout>[1]): Plan {
  return { ...plannedForRealNodes(network().build()), nodeSource: standInCheckout(t, changes) };
}

test("each node program gets the same genesis in its own file format, with its patch, version and checksum", async (t) => {
  const HOME = scratch(t);
  const [file, path] = [release(HOME, "0.3.1"), release(HOME, "0.3.6")];
  const patch = { tracing: { level: "DEBUG" } };
  const plan = plannedForRealNodes(
    network().program("old", { file }).program("new", { release: "0.3.6", patch }).build(),
  );
  assert.deepEqual(plan.setup?.[0]?.options, { version: "0.3.6", dir: "~/.logos-blockchain-node-0.3.6" });
  const { refusals, render } = await prepare(plan, { HOME });
  const [before, after] = [await render(), await render("new")];
  assert.deepEqual(refusals, []);
  assert.match(after.deployment, /"slot_duration": "1s"/);
  assert.equal(after.deployment.replace('"1s"', '"1.000000000"'), before.deployment);
  assert.deepEqual([before.own.includes("DEBUG"), after.own.includes("DEBUG")], [false, true]);
  const sha256 = createHash("sha256").update(readFileSync(path)).digest("hex");
  assert.deepEqual(after.program, { path });
  assert.deepEqual(after.build, { name: "new", version: "0.3.6", sha256, scriptPath: path });
});

test("mixing releases with incompatible chains is refused, and the error names both versions", async (t) => {
  const file = (version: string) => ({ file: release(scratch(t), version) });
  const plan = plannedForRealNodes(network().program("old", file("0.2.2")).program("new", file("0.3.2")).build());
  assert.deepEqual((await prepare(plan)).refusals, [
    "old (0.2.2) and new (0.3.2) can't share a chain: they make different genesis blocks from the same stakes",
  ]);
});

test("a patch's duration in the oldest spelling is converted for a release that needs a unit", async (t) => {
  const patch = { time: { backend: { update_interval: "2.500000000" } } };
  const file = (version: string) => ({ file: release(scratch(t), version), patch });
  const { refusals, render } = await prepare(
    plannedForRealNodes(network().program("old", file("0.3.1")).program("new", file("0.3.6")).build()),
  );
  assert.deepEqual(refusals, []);
  assert.match((await render()).own, /"update_interval": "2.500000000"/);
  assert.match((await render("new")).own, /"update_interval": "2.5s"/);
});

test("operations are refused on a chain that changes from the rules of 0.3 to those of 0.4", async (t) => {
  const file = (version: string) => ({ file: release(scratch(t), version) });
  const upgrade = network()
    .program("old", file("0.3.7"))
    .program("new", file("0.4.4"))
    .chainWith({ eras: [{ epoch: 1 }] });
  const { refusals } = await prepare(
    plannedForRealNodes(
      upgrade
        .operationsWith((ops) => ops.rate(1))
        .withRunDuration("15m")
        .build(),
    ),
  );
  assert.deepEqual(refusals, ["operations can't work across the change to the rules of release 0.4"]);
});

test("a node checkout is refused if its keys are of an unknown kind, or if its genesis tool fails", async (t) => {
  await assert.rejects(prepare(fromCheckout(t, { publicKey: "ab".repeat(32) })), /writes no keys of a known kind/);
  await assert.rejects(prepare(fromCheckout(t, { parameters: "{}" })), /ceremony failed: .*`entropy_sources`/);
});

test("a user's deployment template replaces that of a node checkout, so the checkout needn't have one", async (t) => {
  const plan = fromCheckout(t, {});
  const usual = join(must(plan.nodeSource, "a checkout"), INPUTS, "deployment-template.yaml");
  const nodeTemplate = join(scratch(t), "mine.yaml");
  writeFileSync(nodeTemplate, readFileSync(usual, "utf8").replace(/(?<="pubsub_topic": ")[^"]+/, "/mine"));
  rmSync(usual);
  await assert.rejects(prepare(plan), { code: "NR-NODE-MISSING", hint: /--node-template/ });
  const { render } = await prepare({ ...plan, nodeTemplate });
  assert.match((await render()).deployment, /pubsub_topic"?: "?\/mine/);
});

function withLearningRate(checkout: string, rate: number): string {
  const path = join(checkout, INPUTS, "deployment-template.yaml");
  writeFileSync(path, readFileSync(path, "utf8").replace(/(?<="learning_rate": )[\d.]+/, String(rate)));
  return checkout;
}

test("a build whose limit of transactions nomos-run can't change refuses the setting blockTransactions", async (t) => {
  const roomy = network().chainWith({ settings: { blockTransactions: 2_048 } });
  const { refusals } = await prepare({ ...plannedForRealNodes(roomy.build()), nodeSource: standInCheckout(t) });
  assert.match(JSON.stringify(refusals), /sets blockTransactions, but nomos-run can't change that limit/);
});

test("a node checkout runs and is judged with the plan's chain settings, whether a flag or the scenario's program() names the checkout", async (t) => {
  const checkout = withLearningRate(standInCheckout(t), 0.9);
  const tuned = network().chainWith({ settings: { learningRate: 0, uncleWindow: 3 } });
  for (const [plan, rate, window] of [
    [{ ...plannedForRealNodes(tuned.build()), nodeSource: checkout }, 0, 3],
    [plannedForRealNodes(network().program("old", { checkout }).build()), 0.5, 1],
  ] as const) {
    const { render, refusals } = await prepare(plan);
    const file = parseYaml((await render()).deployment, "the deployment file");
    assert.deepEqual([refusals, settingsValidationErrors(plan)], [[], []]);
    assert.deepEqual(
      [valueAt(file, "learning_rate"), valueAt(file, "uncle_reference_window_in_block")],
      [rate, window],
    );
    assert.deepEqual([logosProtocol.isPlanned(plan), logosProtocol.epochs?.(plan).learningRate], [true, rate]);
  }
});

test("checkouts with the same node are different builds if their templates or tools differ", async (t) => {
  const tool = standInCheckout(t);
  appendFileSync(findCheckout(tool, {}).tool, "# changed\n");
  const plan = plannedForRealNodes(
    network()
      .program("old", { checkout: standInCheckout(t) })
      .program("twin", { checkout: standInCheckout(t) })
      .program("template", { checkout: withLearningRate(standInCheckout(t), 0.9) })
      .program("tool", { checkout: tool })
      .build(),
  );
  const { prepared } = await prepare(plan);
  // Remove the script paths to imitate real binaries. The stand-in is a script, so its path alone would tell these
  // checkouts apart.
  const binaries = prepared.programs?.map((one) => ({ ...one, build: { ...one.build, scriptPath: undefined } }));
  assert.deepEqual(checkBuilds(plan, prepared.programs), []);
  assert.deepEqual(
    checkBuilds(plan, binaries).map(({ path }) => path),
    ["programs.twin"],
  );
});
