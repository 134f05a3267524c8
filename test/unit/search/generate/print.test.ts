import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { test } from "node:test";
import { compileFunction } from "node:vm";
import { Secrets } from "../../../../lib/core/secrets.ts";
import { type Plan, type RunEvent, scenario, type WrittenPlan } from "../../../../lib/index.ts";
import type { Settings } from "../../../../lib/plan/inputs.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { chaosOf, documentOf, fixedSchedule, isChaos, withFaults } from "../../../../lib/search/generate/document.ts";
import { scenarioSource } from "../../../../lib/search/generate/print.ts";
import { chaosIn } from "../../../../lib/workloads/faults/foresee.ts";
import { SLOW } from "../../../support/marks.ts";
import { importScenario } from "../../../support/scenario-file.ts";
import { registry } from "../support.ts";

function evaluate(source: string, original?: WrittenPlan, env = {}): WrittenPlan {
  const body = source.replace(/^import .*$/gm, "").replace("export default", "return");
  return compileFunction(body, ["scenario", "original", "process"])(scenario, original, { env });
}

function scheduleOf(plan: Plan) {
  return chaosIn(plan, chaosOf(plan)).foreseen.filter(({ skipped }) => !skipped);
}

/** Returns everything in a plan that decides what a run does. */
function meaningOf(plan: Plan) {
  const { profile: _, timeScale: __, fitted: ___, workloads, expectations, ...rest } = plan;
  const faults = scheduleOf(plan).map(({ kind, at, targets, program }) => ({ kind, at, targets, program }));
  return { ...rest, faults, components: new Set([...workloads.filter((one) => !isChaos(one)), ...expectations]) };
}

function assertSurvives(written: WrittenPlan, settings: Partial<Settings>): void {
  const { plan } = resolve(written, { drawnSeed: "1", ...settings }, registry);
  const started = scheduleOf(plan).map(({ fault }) => ({ type: "fault.started", fault }) as RunEvent);
  const document = withFaults(documentOf(plan, written.document, registry), fixedSchedule(plan, started));
  const source = scenarioSource(document, [], {
    document: written.document,
    path: "./a.ts",
    exported: "default",
    taskPaths: [],
  });
  const plain = { drawnSeed: "other", deployer: settings.deployer, nodeKind: settings.nodeKind };
  const printed = resolve(evaluate(source, written), plain, registry);
  assert.deepEqual(meaningOf(printed.plan), meaningOf(plan));
  assert.deepEqual(printed.plan, resolve({ ...written, document }, plain, registry).plan);
  assert.deepEqual(printed.customs, written.customs);
}

for (const file of [
  ...globSync("scenarios/*.scenario.ts"),
  "scenarios/services/indexer.scenario.ts",
  "scenarios/steps/faults.scenario.ts",
  "scenarios/steps/late-joiner.scenario.ts",
]) {
  test(`${file} gives the same run after it was printed as source code, and needs no profile`, async () => {
    assertSurvives((await importScenario(file)).default, { profile: "fast" });
  });
}

test("a plan that was adjusted to real nodes gives the same run after it was printed as source code", async () => {
  for (const name of ["rolling-restart", "steps/blend-edge-nodes", "eras/eras"]) {
    assertSurvives((await importScenario(`scenarios/${name}.scenario.ts`)).default, { nodeKind: "logos" });
  }
});

test("rare options and the values of --set survive when a plan is printed as a scenario file", () => {
  const written = scenario("rare")
    .topologyWith((t) => t.networkFull().validators(4).stake(1, 7).limits({ memory: "1GiB" }))
    .initializeWallet(9_001, 30)
    .transactionsWith((txs) =>
      txs
        .ratePerSecond(0.5)
        .mix([{ users: 3, others: 100 }])
        .invalid({ percent: 5 }),
    )
    .inscriptionsWith((messages) => messages.ratePerSecond(1).size(7))
    .operationsWith((ops) => ops.rate(2).kinds(["wrong"]).flaws(["overspend"]).maxBytes(9).idle({ for: "3s" }))
    .oddRequestsWith((requests) => requests.ratePerSecond(3).routes(["GET /cryptarchia/info"]))
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos
        .bandwidth({ at: "1001ms", rate: "1.5mbit", links: [["validator-0", "validator-1"]] })
        .clockOffset({ at: "20s", for: "4s", offset: "-2500ms" }),
    )
    .expectLog({ mustNot: /a\/"b/i, nodes: ["validator-1"] })
    .expectThreshold("max(mempool_transactions_pending) >= 0.0000001")
    .expectThreshold("transaction-inclusion.inclusionP99Ms < 20001ms")
    .sometimes("forked", { fork: true })
    .without("keep-up")
    .build();
  assertSurvives(written, { deployer: "compose", sets: [{ path: "consensus.k", value: "12", at: "--set" }] });
});

test("lists of actions are unchanged after a scenario is printed and loaded again", () => {
  const written = scenario("lists")
    .topologyWith((t) => t.validators(2))
    .operationsWith((ops) =>
      ops
        .maxBytes(900)
        .send("payment")
        .send("message", { count: 3, bytes: 0, at: "1234ms", node: "validator-1", wallet: 7, seed: 0 })
        .send("wrong", { flaw: "no-notes", in: "deposit" }),
    )
    .oddRequestsWith((requests) =>
      requests.send("GET /cryptarchia/headers", { field: "from", oddity: "short", at: "3s" }),
    )
    .build();
  assertSurvives(written, { nodeKind: "logos" });
});

test("a printed scenario escapes the user's text, and reads a secret from its environment variable", () => {
  const env = { API_TOKEN: "k3v9-x7q2-m8w4-z1p6" };
  const text = '"`\\\n\u2028throw 1';
  const { document } = scenario("text")
    .topologyWith((t) => t.validators(1).nodeConfigPatch(0, { [text]: `key ${env.API_TOKEN}` }))
    .seed(text)
    .build();
  const source = scenarioSource(new Secrets(env).hide(document), [text], null);
  assert.ok(!source.includes(env.API_TOKEN));
  assert.deepEqual(evaluate(source, undefined, env).document, document);
  assert.throws(() => evaluate(source), /needs the environment variable API_TOKEN/);
});

test("a printed scenario with thousands of requests can be loaded", SLOW, () => {
  const { document } = scenario("many")
    .topologyWith((t) => t.validators(1))
    .oddRequestsWith((requests) => {
      for (let ms = 1; ms <= 5_000; ms++) requests.send("GET /time/info", { at: `${ms}ms` });
    })
    .build();
  assert.deepEqual(evaluate(scenarioSource(document, [], null)).document.workloads, document.workloads);
});
