import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { createSimulationDeployer } from "../../lib/deployers/simulation/simulation.ts";
import { runCulprits } from "../../lib/expectations/diagnosis/culprits.ts";
import { foldHistory } from "../../lib/expectations/diagnosis/fold-history.ts";
import { latencyOf } from "../../lib/expectations/diagnosis/history.ts";
import { leaders, minority, scenario } from "../../lib/index.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { resolve } from "../../lib/plan/resolve.ts";
import { reasonsFor, reasonsText, warningReasons } from "../../lib/report/explanation.ts";
import { evidenceOf } from "../../lib/runner/record/recheck.ts";
import { culpritWarnings } from "../../lib/suites/recorded/culprit-warnings.ts";
import { SLOW } from "../support/marks.ts";
import { plant } from "../support/planted-causes.ts";
import { scratch } from "../support/program.ts";
import { registryOf, simulate } from "../support/simulate.ts";

type Builder = ReturnType<typeof scenario>;

/** Simulates a scenario that must fail, and explains it as `why` does. */
async function explain(t: TestContext, builder: Builder, seed = "s1") {
  const folder = scratch(t);
  const { plan, report, events } = await simulate(builder.build(), { seed, folder });
  assert.equal(report.verdict, "failed", report.why);
  const historyWith = (more: readonly RunEvent[]) =>
    foldHistory(evidenceOf(plan, [...events, ...more], registryOf([])));
  const history = historyWith([]);
  const culprits = runCulprits(report.expectations, history);
  const warnings = culpritWarnings(folder, culprits, history, events);
  const reasons = [...reasonsFor(report, [], history), ...warningReasons(warnings)];
  const findings = report.expectations.flatMap((one) => (one.outcome === "failed" ? one.findings : []));
  return { report, history, historyWith, culprits, warnings, reasons, findings, text: reasonsText(reasons, 1_000) };
}

function fiveWith(index: number, patch: Readonly<Record<string, number | Readonly<Record<string, string | number>>>>) {
  return scenario("planted")
    .topologyWith((t) => t.networkFull().validators(5).nodeConfigPatch(index, patch))
    .enableNodeControl();
}

/** Returns the events of a step that waits for nodes in vain. Times are in seconds. */
function failingStep(nodes: readonly string[], from: number, to: number): readonly RunEvent[] {
  const shared = { v: 1, seq: Number.MAX_SAFE_INTEGER, step: 3 } as const;
  const source = { file: "a.scenario.ts", line: 12, column: 5 };
  const failure = { nodes: [...nodes], expected: "height 30", seen: "height 12" };
  return [
    { ...shared, type: "step.started", t: 1_000 * from, title: "wait for height 30", source, nodes: [] },
    { ...shared, type: "step.ended", t: 1_000 * to, outcome: "failed", ms: 1_000 * (to - from), failure },
  ];
}

test(
  "a failure's explanation gives the violated limit, then counts slow transactions by the fault that delayed them",
  SLOW,
  async (t) => {
    const builder = scenario("red-chaos")
      .topologyWith((net) => net.networkStar().validators(5).securityParam(20))
      .wallets(60)
      .transactionsWith((txs) => txs.rate(5))
      .enableNodeControl()
      .chaosWith((c) =>
        c
          .kill({ at: "15s", for: "12s", targets: "validator-0" })
          .partition({ at: "55s", for: "16s", targets: minority() })
          .pause({ at: "95s", for: "6s", targets: leaders() }),
      )
      .expectConsensusLiveness()
      .expectConvergence()
      .expect("transaction-inclusion", { p95: "6s" })
      .withRunDuration("130s");
    const { report, reasons, culprits, findings, historyWith } = await explain(t, builder, "g");
    assert.deepEqual(
      culprits.map(({ fault, node, count }) => [fault, node, count]),
      [
        ["chaos 1", "validator-0", 12],
        ["chaos 2", "validator-1", 9],
        ["chaos 3", "validator-0", 1],
      ],
    );
    assert.equal(reasons[0]?.title, "transaction-inclusion failed: p95 until inclusion 7.32s (at most 6s allowed)");
    assert.deepEqual(reasons[0].culprits, findings);
    assert.equal(
      findings[0],
      "22 transactions took longer than 6s: 12 while validator-0 was down (kill, chaos 1), 9 while validator-1 and validator-3 were cut off (partition, chaos 2), 1 while validator-0 was paused (pause, chaos 3)",
    );
    assert.doesNotMatch(findings.join(), /[a-z][A-Z]|[\da-f]{13}/);

    await t.test("a failure's explanation names an unachievable limit first, and still lists the faults", () => {
      const expectations = report.expectations.map((one) => ({ ...one, limits: { ...one.limits, p95Ms: 1_000 } }));
      const [first] = reasonsFor({ ...report, expectations }, [], historyWith([]));
      assert.match(first?.culprits[0] ?? "", /^slots of 2s can't give a p95 of 1s/);
      assert.deepEqual(first?.culprits.slice(1), findings.slice(0, 1));
    });

    await t.test("a failure's explanation starts with the failed step and the fault that cut its node off", () => {
      const history = historyWith(failingStep(["validator-2"], 22, 28));
      const [first] = reasonsFor(report, [], history);
      assert.equal(first?.title, "step 3 failed at 28s, after 6s: wait for height 30 (a.scenario.ts:12)");
      assert.deepEqual(first.culprits.slice(0, 2), ["expected: height 30", "seen: height 12"]);
      assert.match(
        first.culprits[2] ?? "",
        /^it ran while validator-0 was down \(kill, chaos 1\), .* on the path of validator-2$/,
      );
      assert.equal(runCulprits(report.expectations, history)[0]?.topic, "step");
    });

    await t.test("a failed step blames no fault that hit only other nodes", () => {
      const [first] = reasonsFor(report, [], historyWith(failingStep(["validator-2"], 62, 70)));
      assert.deepEqual(first?.culprits.slice(2), ["no fault affected validator-2 at that time"]);
    });
  },
);

test("a failure is blamed on heavy packet loss, and not on a slight delay on the same links", SLOW, async (t) => {
  const builder = scenario("lossy")
    .topologyWith((net) => net.networkStar().validators(4).securityParam(20))
    .wallets(40)
    .transactionsWith((txs) => txs.rate(4))
    .enableNodeControl()
    .chaosWith((c) =>
      c
        .delay({ at: "5s", for: "40s", delay: "50ms", targets: "validator-2" })
        .loss({ at: "10s", for: "30s", loss: 0.9, targets: "validator-2" }),
    )
    .expect("transaction-inclusion", { p95: "5s" })
    .withRunDuration("60s");
  const { culprits, text } = await explain(t, builder);
  assert.equal(culprits[0]?.fault, "chaos 2");
  assert.doesNotMatch(text, /chaos 1|delay/);
});

for (const target of ["validator-4", "validator-0"]) {
  const layout = target === "validator-0" ? "networkStar" : "networkFull";
  test(`the blame goes to a stalled node, not to the later restart of ${target} in a ${layout}()`, SLOW, async (t) => {
    const builder = fiveWith(1, { misbehave: { kind: "stall", fromSlot: 15 } })
      .topologyWith((net) => net[layout]())
      .chaosWith((c) => c.restart({ at: "60s", targets: target }))
      .expectConsensusLiveness()
      .expectConvergence()
      .withRunDuration("90s");
    const { report, culprits, findings, text, historyWith } = await explain(t, builder);
    assert.deepEqual(new Set(culprits.map(({ node, fault }) => `${node} ${fault}`)), new Set(["validator-1 null"]));
    assert.match(
      findings[0] ?? "",
      /^validator-1 stopped following the chain at 3[\d.]+s, and no fault explains that$/,
    );
    assert.doesNotMatch(text + findings.join(), /chaos|restart|validator-[0234]/);
    const [step] = reasonsFor(report, [], historyWith(failingStep(["validator-1"], 55, 70)));
    assert.match(
      step?.culprits[2] ?? "",
      /^validator-1 still hadn't reached height \d+ \S+ after the other nodes had it at \S+$/,
    );
  });
}

test(
  "a failure is blamed on the limit itself if no healthy network could reach that median latency",
  SLOW,
  async (t) => {
    const builder = scenario("tight")
      .topologyWith((net) => net.networkFull().validators(4))
      .wallets(60)
      .transactionsWith((txs) => txs.rate(5))
      .expectThreshold("transaction-inclusion.inclusionP50Ms < 500ms")
      .withRunDuration("60s");
    const { reasons, culprits } = await explain(t, builder);
    assert.deepEqual(
      culprits.map(({ cause }) => cause),
      ["limit"],
    );
    assert.deepEqual(
      reasons.flatMap((reason) => reason.culprits),
      ["slots of 2s can't give a median of 500ms until inclusion: even a healthy network needs about 1.1s"],
    );
  },
);

test("the plan warns only about latency limits that no healthy network can meet", SLOW, () => {
  const registry = registryOf([createSimulationDeployer({})]);
  const warnings = (limit: (builder: Builder) => Builder) => {
    const builder = scenario("tight")
      .topologyWith((net) => net.networkFull().validators(4))
      .wallets(60)
      .transactionsWith((txs) => txs.rate(5))
      .withRunDuration("120s");
    const resolved = resolve(limit(builder).build(), { seed: "s", drawnSeed: "", deployer: "sim" }, registry);
    return resolved.warnings.map(({ message }) => message.replace(/ until inclusion.* about/, ":"));
  };
  const threshold = (text: string) => warnings((b) => b.expectThreshold(`transaction-inclusion.${text}`));
  assert.deepEqual(threshold("inclusionP50Ms < 500ms"), ["slots of 2s can't give a median of 500ms: 1.1s"]);
  assert.deepEqual(
    warnings((b) => b.expect("transaction-inclusion", { p50: "2s", p95: "2s", max: "1s" })),
    ["slots of 2s can't give a p95 of 2s: 3.1s", "slots of 2s can't give a maximum of 1s: 3.1s"],
  );
  for (const fine of ["inclusionP50Ms < 1.5s", "inclusionP50Ms > 500ms", "inclusionP99Ms < 4s", "refused < 1"])
    assert.deepEqual(threshold(fine), [], fine);
});

test("a failure's explanation quotes the logs of the peers of a node with a wrong clock", SLOW, async (t) => {
  const builder = fiveWith(2, { clockOffsetMs: 6_000 })
    .wallets(60)
    .transactionsWith((txs) => txs.rate(5))
    .chaosWith((c) => c.restart({ at: "60s", targets: "validator-4" }))
    .expectConsensusLiveness()
    .expectFairShare()
    .expectConvergence()
    .withRunDuration("240s");
  const { culprits, reasons, findings } = await explain(t, builder);
  assert.deepEqual(new Set(culprits.map(({ node }) => node)), new Set(["validator-2"]));
  assert.doesNotMatch(findings.join(), /chaos|validator-[0134]/);
  assert.deepEqual(reasons.at(-1), {
    title: "the most frequent warning about validator-2",
    culprits: [
      '"refused block from validator-2: its slot is in the future", 216 times in the logs of validator-0, validator-1, validator-3 and validator-4',
    ],
  });
});

for (const [cause, seed] of [
  ["pause", "gate-1"],
  ["drop-transactions", "gate-2"],
  ["withhold-blocks", "gate-3"],
] as const) {
  test(
    `a failure's explanation names a planted ${cause} before the harmless faults of the same run`,
    SLOW,
    async () => {
      const result = await plant(cause, seed);
      assert.ok(result?.isRight, result?.named ?? "the run didn't fail");
    },
  );
}

test("no node is blamed for refusals while the runner can't reach the cluster", SLOW, async (t) => {
  const builder = scenario("refusing")
    .topologyWith((net) => net.validators(1).nodeConfigPatch(0, { mempoolCapacity: 1 }))
    .wallets(100)
    .transactionsWith((txs) => txs.rate(4))
    .withRunDuration("20s");
  const { report, history, historyWith, culprits } = await explain(t, builder);
  assert.equal(culprits[0]?.cause, "refused");
  const away = { v: 1, seq: Number.MAX_SAFE_INTEGER, t: history.end, type: "backend.away", ms: history.end } as const;
  const blamed = runCulprits(report.expectations, historyWith([away]));
  assert.deepEqual(
    blamed.map(({ cause, node }) => [cause, node]),
    [["cluster", null]],
  );
});

test(
  "a failure's explanation gives the time at which a fork began, and lists the first unusual log warning before the most frequent one",
  SLOW,
  async (t) => {
    const builder = fiveWith(1, { misbehave: { kind: "ban-peers-after-pause" } })
      .chaosWith((c) => c.pause({ at: "20s", for: "8s", targets: "validator-1" }))
      .withRunDuration("90s");
    const { text, warnings, history } = await explain(t, builder);
    const resumed = history.faults[0]?.harm.until ?? 0;
    const forkAt = history.nodes[1]?.fork?.t ?? 0;
    assert.ok(forkAt >= resumed - history.slotMs && forkAt < resumed + 20_000, `${forkAt} after ${resumed}`);
    assert.match(text, /validator-1 left the chain at height \d+ at \S+, after chaos 1 .*, and never returned/);
    assert.match(text, /because validator-1 had left the chain/);
    assert.doesNotMatch(text, /while validator-1 was paused/);
    assert.match(warnings[0]?.text ?? "", /^bans all its peers/);
    assert.ok(Math.abs((warnings[0]?.firstAt ?? 0) - resumed) < history.slotMs);
    assert.ok((warnings[1]?.count ?? 0) > 10);
  },
);

test(
  "when the maximum latency is exceeded, the explanation shows the slowest transaction, even if another fault delayed more transactions",
  SLOW,
  async (t) => {
    const builder = fiveWith(0, {})
      .topologyWith((net) => net.networkStar().securityParam(20))
      .wallets(60)
      .transactionsWith((txs) => txs.rate(3))
      .chaosWith((c) =>
        c
          .flap({ at: "10s", for: "90s", cut: "6s", period: "14s", targets: "validator-0" })
          .kill({ at: "130s", for: "24s", targets: "validator-0" }),
      )
      .expect("transaction-inclusion", { max: "4s" })
      .withRunDuration("190s");
    const { text, history, culprits } = await explain(t, builder);
    const [slowest] = history.transactions.toSorted(
      (a, b) => (latencyOf(b, history) ?? 0) - (latencyOf(a, history) ?? 0),
    );
    assert.notEqual(culprits[0]?.subject, slowest?.name);
    assert.ok(text.includes(`(${slowest?.name}) took`), text);
  },
);
