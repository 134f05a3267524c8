import assert from "node:assert/strict";
import test from "node:test";
import { readEnvironment } from "../../../lib/plan/environment.ts";
import type { Settings } from "../../../lib/plan/inputs.ts";
import { refusedForAll, resolve } from "../../../lib/plan/resolve.ts";
import { allRefused, RefusedPlan } from "../../../lib/plan/written.ts";
import { registry } from "./registry.ts";
import { problemsOf, scenarioFolder } from "./scenario-files.ts";

/** A scenario that `build()` refuses, and that has further problems besides those that `build()` finds. */
interface Case {
  readonly what: string;
  readonly calls: readonly string[];
  readonly settings?: Partial<Settings>;
  /** Returns `place CODE` for each problem, starting with those from `build()`. */
  readonly problems: readonly string[];
}

const NODES = ".topologyWith((t) => t.validators(3).executors(1))";
const SET = { path: "walets.count", value: "4", at: "--set walets.count=4" };

const cases: readonly Case[] = [
  {
    what: "a rate of 0, missing node control, and problems of flags and backend",
    calls: [
      NODES,
      ".wallets(10)",
      ".transactionsWith((txs) => txs.rate(0))",
      ".daWith((da) => da.channelRate(1).blobRate(80))",
      ".chaosWith((chaos) => chaos.restart())",
      ".expectFairShare()",
      ".withRunDuration('1s')",
    ],
    settings: { deployer: "lokal", sets: [SET] },
    problems: [
      ":5 NR-PLAN-VALUE",
      ":7 NR-PLAN-NODE-CONTROL",
      "--backend NR-PLAN-UNKNOWN",
      "--set walets.count=4 NR-PLAN-SET-PATH",
      ":9 NR-PLAN-RUN-SHORT",
      ":6 NR-PLAN-BLOB-RATE",
      ":7 NR-PLAN-IMPOSSIBLE",
    ],
  },
  {
    what: "an invalid name, and a limit that this plan can't meet",
    calls: [
      NODES,
      ".withWorkload({ name: 'no name', start: async () => {} })",
      ".enableNodeControl()",
      ".withRunDuration('60s')",
    ],
    settings: { deployer: "rigid" },
    problems: [":4 NR-PLAN-NAME", ":5 NR-PLAN-CAPABILITY"],
  },
  {
    what: "a wrong percentage of blobs that hides no problem of the transactions",
    calls: [
      NODES,
      ".wallets(60)",
      ".transactionsWith((txs) => txs.ratePerSecond(1000))",
      ".expect('data-availability', { minReadPercent: 101 })",
      ".seed('')",
    ],
    problems: [":6 NR-PLAN-VALUE", ":7 NR-PLAN-VALUE", ":6 NR-PLAN-EXPECTATION", ":5 NR-PLAN-TX-RATE"],
  },
  {
    what: "refused counts, which cause no further problems",
    calls: [
      ".topologyWith((t) => t.validators(-1))",
      ".wallets(10)",
      ".transactionsWith((txs) => txs.rate(1))",
      ".daWith((da) => da.blobRate(1))",
      ".enableNodeControl()",
      ".chaosWith((chaos) => chaos.restart())",
      ".expectConvergence({ within: '1s' })",
      ".withRunDuration('90s')",
    ],
    problems: [":3 NR-PLAN-COUNT", ":6 NR-PLAN-NO-EXECUTOR"],
  },
  {
    what: "too few wallets, and a slot length from the environment that makes the run too short",
    calls: [NODES, ".wallets(0)", ".transactionsWith((txs) => txs.rate(1))", ".withRunDuration('10s')"],
    settings: { environment: readEnvironment({ CONSENSUS_SLOT_TIME: "8" }) },
    problems: [":4 NR-PLAN-COUNT", ":6 NR-PLAN-RUN-SHORT"],
  },
];

test("builder errors and backend errors are reported together", async (t) => {
  const write = await scenarioFolder(t);
  for (const { what, calls, settings, problems } of cases) {
    await t.test(what, async () => {
      const file = await write(calls);
      const all = { drawnSeed: "drawn", strict: true, ...settings };
      const found = await problemsOf(file.path, async () => {
        try {
          resolve(await file.load(), all, registry);
        } catch (thrown) {
          throw thrown instanceof RefusedPlan ? refusedForAll(thrown, all, registry) : thrown;
        }
      });
      assert.deepEqual(
        found.map((problem) => problem.split(" NR-")[0] + " NR-" + /NR-([A-Z-]+)/.exec(problem)?.[1]),
        problems,
        found.join("\n"),
      );
    });
  }
});

test("an unknown backend doesn't hide the plan's other problems", async (t) => {
  const file = await (await scenarioFolder(t))([NODES, ".withRunDuration('1s')"]);
  const written = await file.load();
  const settings = { drawnSeed: "drawn", deployer: "lokal", sets: [SET] };
  assert.deepEqual(
    (await problemsOf(file.path, () => resolve(written, settings, registry))).map((each) => each.slice(0, 12)),
    ["--backend NR", "--set walets", ":4 NR-PLAN-R"],
  );
});

test("planning reports the problems of several plans together, each only once", () => {
  const problem = { code: "NR-PLAN-VALUE", message: "a is 1", hint: "Use 2." } as const;
  const other = { ...problem, message: "b is 1" };
  const refused = allRefused([
    new RefusedPlan('the plan "a"', [problem]),
    new RefusedPlan('the plan "b"', [problem, other]),
  ]);
  assert.match(refused.message, /^each of 2 plans was refused: 2 problems\n/);
  assert.equal(allRefused([new RefusedPlan("x", [problem]), new RefusedPlan("x", [other])]).what, "x");
});
