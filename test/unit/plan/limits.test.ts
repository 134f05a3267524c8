import assert from "node:assert/strict";
import test from "node:test";
import { readBatch } from "../../../lib/cli/running/batch.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import { Glossary } from "../../../lib/scenario/gherkin/glossary.ts";
import { featurePlans } from "../../../lib/scenario/gherkin/plans.ts";
import { ends } from "../../support/absurd.ts";
import { registry } from "./registry.ts";

type Change = (builder: ScenarioBuilder) => unknown;

const repeat = (count: number, call: (index: number) => unknown) => {
  for (let index = 0; index < count; index++) call(index);
};
const asIs: Change = () => undefined;
const withRestarts: Change = (s) => s.chaosWith((c) => c.restart());
const withWork: Change = (s) => s.transactionsWith((t) => t.rate(1)).chaosWith((c) => c.restart());
const TOO_MANY_FAULTS = /faults, but at most 20000 are allowed/;
const TOO_MANY_NOTES = /notes, but the limit is 20000/;

/** Each input is about 100 times a limit, or far more. The fourth column has the values of `--set`. */
const CASES: readonly (readonly [string, RegExp, Change, Readonly<Record<string, string | number>>?])[] = [
  ["nodes", /from 0 to 65000/, (s) => s.topology().validators(6_500_000)],
  ["nodes by --set", /can't be "6500000"/, asIs, { nodes: 6_500_000 }],
  ["links", /at most 500000 are allowed/, (s) => withWork(s.topology().networkFull().validators(10_000).apply())],
  ["links by --set", /at most 500000 are allowed/, withRestarts, { nodes: 10_000, "topology.layout": "full" }],
  ["wallets", /from 1 to 1000000/, (s) => s.wallets(1e8)],
  ["wallets by --set", /at most 1000000 are allowed/, asIs, { "wallets.count": 1e8, "wallets.totalFunds": 1e12 }],
  ["copies of a wallet", /from 1 to 1000/, (s) => s.wallet("a", { copies: 100_000 })],
  ["notes of copies", TOO_MANY_NOTES, (s) => s.wallet("a", { copies: 1_000, notes: { count: 20_000, value: 1 } })],
  ["notes in a list", TOO_MANY_NOTES, (s) => s.wallet("a", { notes: new Array<number>(2e6).fill(1) })],
  [
    "notes of many wallets",
    TOO_MANY_NOTES,
    (s) => repeat(2e5, (i) => s.wallet(`a${i}`, { notes: { count: 100, value: 1 } })),
  ],
  ["slots", /at most 100000 can be judged/, (s) => withWork(s.withRunDuration("5500h"))],
  ["slots until finality", /at most 100000 can be judged/, withWork, { "consensus.k": 1e15 }],
  ["empty slots", /of the slots would have a block/, withWork, { "consensus.f": 1e-5 }],
  ["repeats of a fault", TOO_MANY_FAULTS, (s) => s.withRunDuration("55h").chaosWith((c) => c.restart({ every: 100 }))],
  [
    "random restarts",
    TOO_MANY_FAULTS,
    (s) => s.withRunDuration("55h").chaosWith((c) => c.restart({ minDelay: 100, maxDelay: 100, targetCooldown: 100 })),
  ],
  ["the pace of a fault", /every 1ms, but it needs at least 100ms/, (s) => s.chaosWith((c) => c.restart({ every: 1 }))],
  ["spare channels", /channels, but at most 200000/, (s) => s.daWith((d) => d.headroomPercent(2e9))],
  ["the size of a blob", /doesn't fit into a request/, (s) => s.daWith((d) => d.blobSize(3e8))],
  ["the size of a message", /from 1 to 1000000/, (s) => s.inscriptionsWith((i) => i.size(1e8))],
  ["odd requests", /at most 1000/, (s) => s.oddRequestsWith((r) => r.ratePerSecond(100_000))],
  ["mistakes", /more than 1000 problems/, (s) => repeat(1e7, () => s.seed(""))],
];

for (const [name, message, change, sets = {}] of CASES) {
  test(`a plan far beyond the limit on ${name} is refused without the work that it would take`, () => {
    const plan = () => {
      const builder = scenario("large").wallets(50).enableNodeControl().topology().validators(3).executors(1).apply();
      change(builder);
      const fields = Object.entries(sets).map(([path, value]) => ({ path, value: String(value), at: "--set" }));
      return resolve(builder.build(), { drawnSeed: "1", sets: fields }, registry);
    };
    ends(name, () => assert.throws(plan, { name: RefusedPlan.name, message }));
  });
}

for (const sentence of [
  "the cluster uses era schedule from era 999999998 to era 999999999 starting at epoch 999999999",
  "I perform 1 stress continuous cycles with 999999999 transactions of 1 LGO to the next user wallet with 0 epochs headroom",
  "I perform continuous transactions on user wallets with 999999999 coin split outputs of 1 LOGOS, 1 transactions of 1 LOGOS each for 1 cycles with 0 epochs headroom",
  "I have a cluster with capacity of 999999999 nodes",
]) {
  test(`a feature is refused at once if it says: ${sentence}`, () => {
    const text = `Feature: f\nScenario: s\nGiven ${sentence}\n`;
    const plan = () => {
      for (const one of featurePlans("f", text, new Glossary({}, "")).values())
        resolve(one, { drawnSeed: "1" }, registry);
    };
    ends(sentence, () => assert.throws(plan, /a sentence makes at most \d+ \w+, not 999999999/));
  });
}

test("a matrix far beyond its limit is refused before its values are compared", () => {
  const values = Array.from({ length: 1e6 }, (_, index) => index).join();
  const flags = { positionals: [], others: [], has: () => false, value: () => undefined };
  const read = () => readBatch({ ...flags, values: () => [`seed=${values}`, "nodes=1,2,3,4,5,6,7,8,9,10"] });
  ends("matrix", () => assert.throws(read, /the matrix has 10000000 combinations/));
});
