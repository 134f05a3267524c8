import assert from "node:assert/strict";
import test from "node:test";
import { extraArgument } from "../../../lib/plan/arguments.ts";
import { task } from "../../../lib/plan/task.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { leaders } from "../../../lib/workloads/faults/targets.ts";

// oxlint-disable-next-line no-explicit-any -- these calls are what a type check would refuse
type Unchecked = any;

const begin = (): Unchecked => scenario("s").wallets(50).enableNodeControl().topology().validators(4).apply();
const start = async () => undefined;
const judge = () => ({ outcome: "passed", summary: "" });

const CASES: readonly (readonly [message: string, change: (s: Unchecked) => unknown])[] = [
  ...["status=500", "status='500'", 'status!="200"', 'path="/",status=~"5.."'].map(
    (filter) =>
      [
        "has a label filter that thresholds don't support",
        (s: Unchecked) => s.expectThreshold(`increase(http_responses_total{${filter}}) == 0`),
      ] as const,
  ),
  [
    "a node can join only once",
    (s) => s.chaosWith((c: Unchecked) => c.join({ at: "10s", every: "30s", targets: "validator-3" })),
  ],
  ['expect("keep-up") has both within and withinMs', (s) => s.expect("keep-up", { within: "5s", withinMs: 9_000 })],
  ["expectConsensusLiveness takes no arguments", (s) => s.expectConsensusLiveness({ within: "5s" })],
  ['without takes only one argument, so "liveness" would be ignored', (s) => s.without("agreement", "liveness")],
  ["expectThreshold takes only one argument", (s) => s.expectThreshold("a > 1", "b > 1")],
  ["wallet takes only 2 arguments", (s) => s.wallet("a", {}, { copies: 2 })],
  ["networkStar takes no arguments", (s) => s.topology().networkStar(5)],
  ["transactions takes no arguments", (s) => s.transactions((t: Unchecked) => t.rate(5))],
  ["rate takes only one argument", (s) => s.transactions().rate(5, "second")],
  ["uneven takes no arguments", (s) => s.operationsWith((o: Unchecked) => o.uneven(false))],
  ["restart takes only one argument", (s) => s.chaos().restart({ at: "5s" }, { at: "9s" })],
  ["p95 takes only one argument", (s) => s.benchWith((b: Unchecked) => b.p95("1s", "2s"))],
  ["scenario takes only one argument", () => (scenario as Unchecked)("s", { seed: "1" })],
  ["task takes only 2 arguments", () => (task as Unchecked)("t", { run: start }, { timeout: "1s" })],
  ["leaders takes no arguments", () => (leaders as Unchecked)("executor")],
  ["chainWith needs an options object, not a Promise", (s) => s.chainWith(Promise.resolve({}))],
  ["not a Map", (s) => s.expect("resources", new Map([["maxRssMiB", 1]]))],
  ["the function of transactionsWith returned an object", (s) => s.transactionsWith(() => ({ rate: 5 }))],
  ["the function of steps is a generator", (s) => s.steps(async function* () {})],
  ["run is a generator", () => task("t", { *run() {} } as Unchecked)],
  ["start is a generator", (s) => s.withWorkload({ name: "w", async *start() {} })],
  ["expectation would never run", (s) => s.withWorkload({ name: "w", start, expectation: () => [] })],
  ["need would be ignored", (s) => s.withWorkload({ name: "w", start, need: ["node.stop"] })],
  ["colect would never run", (s) => s.withExpectation({ name: "c", judge, colect: start })],
  [
    "delay has both targets and links",
    (s) => s.chaos().delay({ at: "5s", delay: "1s", targets: "validator-3", links: [["validator-0", "validator-1"]] }),
  ],
];

for (const [message, change] of CASES) {
  test(`a definition is refused instead of being ignored in part: ${message}`, () => {
    const build = () => {
      const builder = begin();
      change(builder);
      builder.build();
    };
    assert.throws(build, (thrown: Error & { at?: string }) => {
      assert.ok(thrown.message.includes(message), thrown.message);
      assert.match(`${thrown.at} ${thrown.message}`, /nothing-ignored\.test\.ts:\d+/);
      return true;
    });
  });
}

test("a custom workload or check may keep its own state and helpers", () => {
  begin()
    .withWorkload({ name: "w", start, seeds: [1], settled: () => true, stop: start })
    .withExpectation({ name: "c", judge, observed: [], collected: () => [], collectLogs: start })
    .build();
});

test("parameters count also if they have defaults, and a rest parameter takes any number", () => {
  const isExtra = (call: (...args: never[]) => unknown, ...args: unknown[]) => !!extraArgument("f", call, args);
  const withDefaults = (a: number, { b, c } = { b: [1, 2], c: Math.max(1, 2) }, d = 1) => [a, b, c, d];
  assert.deepEqual([isExtra(withDefaults, 1, 2, 3), isExtra(withDefaults, 1, 2, 3, 4)], [false, true]);
  assert.equal(isExtra(withDefaults, 1, 2, 3, undefined), false);
  assert.equal(
    isExtra((...all: number[]) => all, 1, 2, 3),
    false,
  );
});

test("a second patch, chainWith or withPartsOf keeps what the earlier calls have set", () => {
  const other = begin().service("theirs", { program: "b" }).allowFaults("delay").build();
  const { document } = begin()
    .topologyWith((t: Unchecked) => t.nodeConfigPatch(0, { log: { a: 1 } }).nodeConfigPatch(0, { log: { b: 2 } }))
    .chainWith({ blend: { providers: 3 }, settings: { uncleWindow: 4 }, deploymentPatch: { a: 1 } })
    .chainWith({ blend: { layers: 2 }, settings: { orphanLimit: 5 }, deploymentPatch: { b: 2 } })
    .service("ours", { program: "a" })
    .allowFaults("loss")
    .withPartsOf(other)
    .build();
  const { blend, settings, deploymentPatch } = document.chain;
  assert.deepEqual(document.topology.configPatches[0], { log: { a: 1, b: 2 } });
  assert.deepEqual([blend.providers, blend.layers], [3, 2]);
  assert.deepEqual({ ...settings, ...deploymentPatch }, { uncleWindow: 4, orphanLimit: 5, a: 1, b: 2 });
  assert.deepEqual(
    document.services.map(({ name }: Unchecked) => name),
    ["ours", "theirs"],
  );
  assert.deepEqual(document.allowed, ["link.loss", "link.delay"]);
});
