import assert from "node:assert/strict";
import test from "node:test";
import { BUILT_IN_EXPECTATIONS, type ExpectationName } from "../../lib/expectations/built-in.ts";
import { classify } from "../../lib/expectations/judging/classify.ts";
import type { Evidence } from "../../lib/model/expectation.ts";
import type { KnownFault } from "../../lib/model/node/known-fault.ts";
import type { Json, Plan } from "../../lib/model/plan.ts";
import type { Violation } from "../../lib/model/verdict.ts";
import { evidenceOf } from "../../lib/runner/record/recheck.ts";
import { eventsToJudge } from "../../lib/runner/stages/judge.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import { failuresOf } from "../../lib/search/triage/failure.ts";
import { optionsOf, planOf, Recording } from "../support/recording.ts";
import { registryOf, type SimulatedRun, simulate } from "../support/simulate.ts";
import { mesh } from "../support/steps.ts";
import { benched, searched } from "./recorded-runs.ts";

const NODES = ["validator-0", "validator-1", "validator-2"];
const MIB = 1024 ** 2;

function misbehaving(misbehave: Json, nodes: readonly number[]): ScenarioBuilder {
  return scenario("known-bugs")
    .topologyWith((t) => {
      t.networkFull().validators(4).executors(1);
      for (const index of nodes) t.nodeConfigPatch(index, { misbehave });
      return t;
    })
    .withRunDuration("60s");
}

/** Returns a function that makes the run when it is first called. */
function simulated(builder: ScenarioBuilder): () => Promise<Evidence> {
  let run: Promise<SimulatedRun> | undefined;
  return evidenceFrom(() => (run ??= simulate(builder.build(), { seed: "known-bugs" })));
}

function evidenceFrom(run: () => Promise<Pick<Evidence, "plan" | "events">>): () => Promise<Evidence> {
  return async () => {
    const { plan, events } = await run();
    return { ...evidenceOf(plan, eventsToJudge(events), registryOf([])), judgementOf: () => undefined };
  };
}

/** Records a chain of 150 slots. `add` records further events in a slot, and `has` names the nodes that get its block. */
function recorded(add: (it: Recording, slot: number) => unknown, has = (_slot: number): readonly string[] => NODES) {
  return async () => {
    const it = new Recording(planOf({ validators: 3, executors: 0 })).boot().block(1).opened(2, 1);
    let height = 1;
    for (let slot = 2; slot <= 150; slot++) {
      if (has(slot).length > 0) it.block(++height, { slot, on: has(slot) });
      add(it, slot);
    }
    return it.closed(150, height).evidence();
  };
}

const at = (slot: number) => slot * 2_000 + 600;
const within = (slot: number, ...spans: [number, number][]) => spans.some(([from, to]) => from <= slot && slot < to);
const nothing = () => undefined;

const exit = (it: Recording, slot: number, node: string, start: number, code: number) =>
  it.at(at(slot), "node.ended", { node, start, expected: false, why: `exit code ${code}`, code, signal: null });
const exits = recorded((it, slot) => slot >= 149 && exit(it, slot, NODES[slot - 148] ?? "", 1, slot - 148));

const twoLags = recorded(nothing, (slot) => NODES.slice(0, within(slot, [10, 60], [80, 120]) ? 2 : 3));

function recordUsage(it: Recording, slot: number): void {
  for (const [i, node] of NODES.entries()) {
    const bytes = (i + 1) * 100 * MIB;
    const memory = { residentBytes: bytes, privateBytes: bytes, peakBytes: bytes };
    it.at(at(slot), "node.usage", { node, start: 1, cpuSeconds: 0, ...memory });
  }
}
const usage = recorded(recordUsage);

const searchedLogs = recorded((it, slot) => {
  for (const [matches, node] of slot === 150 ? NODES.entries() : [])
    it.at(at(slot), "log.searched", { node, rule: 0, lines: 9, matches, first: [] });
});

const lies = recorded((it, slot) => {
  const lie = { node: "validator-1", tip: "b9", said: "1", seen: "2" };
  if (slot >= 149) it.at(at(slot), "node.contradiction", { ...lie, about: slot === 149 ? "height" : "slot" });
});

const withPayments = (it: ScenarioBuilder) => it.wallets(120).transactionsWith((txs) => txs.rate(3).users(120));
const dropping = simulated(withPayments(misbehaving({ kind: "drop-transactions", fromSlot: 20 }, [0, 1, 2, 3, 4])));

const unhealed = recorded((it, slot) => {
  if (slot !== 10 && slot !== 20) return;
  const fault = { fault: `chaos ${slot}`, kind: "pause", target: `validator-${slot / 10}` };
  it.at(at(slot), "fault.planned", { ...fault, at: at(slot) }).at(at(slot), "fault.started", fault);
  it.at(at(slot), "fault.effective", { fault: fault.fault, seen: "it doesn't answer" });
  it.at(at(slot), "fault.unhealed", { fault: fault.fault, seen: "it is at height 3" });
});

/** Each node named here finalises a branch of its own. */
const forked = (...apart: readonly string[]) =>
  recorded(
    (it, slot) => {
      for (const node of apart) {
        const branch = `x${node.at(-1)}-`;
        it.block(slot, { slot, branch, parent: slot === 2 ? "b1" : `${branch}${slot - 1}`, on: [node] });
      }
    },
    () => NODES.filter((node) => !apart.includes(node)),
  );

const lagging = recorded((it, slot) => {
  const values = { "lag{a}": slot === 20 ? 5 : 0, "lag{b}": slot === 90 ? 7 : 0 };
  it.at(at(slot), "promql.answered", { query: "lag", values, error: null });
});

/** The new program names an unknown peer, so it exits at its start. */
const upgradedInVain = simulated(
  mesh()
    .program("old")
    .program("new", { patch: { peers: { neighbours: ["nobody"] } } })
    .enableNodeControl()
    .chaosWith((chaos) => chaos.maxUnavailable(3).upgrade({ at: "30s", to: "new", atOnce: true }))
    .withRunDuration("100s"),
);

/** Each run breaks its check in two or more ways, unless the check has only one violation. */
const CASES: readonly [ExpectationName, () => Promise<Evidence>, options?: object][] = [
  ["no-unexpected-exit", exits],
  ["agreement", forked("validator-2")],
  ["promql", lagging, { rules: [{ query: "lag", op: "<", limit: 1, forMs: 0 }] }],
  ["compatibility", upgradedInVain, { minAccepted: 0 }],
  ["keep-up", twoLags],
  ["liveness", recorded(nothing, (slot) => (within(slot, [10, 30], [80, 110]) ? [] : NODES))],
  ["no-contradiction", lies],
  ["resources", usage, { maxResidentMiB: 150 }],
  ["thresholds", usage, { limits: [{ subject: "max(resources.residentMiB)", op: "<=", limit: 150 }] }],
  ["logs", searchedLogs, { rules: [{ pattern: "oops", flags: "", must: false, nodes: null }] }],
  ["convergence", simulated(misbehaving({ kind: "stall", fromSlot: 20 }, [1, 2]))],
  ["fault-recovery", unhealed],
  ["fair-share", simulated(misbehaving({ kind: "stop-leading" }, [1, 2]).withRunDuration("200s"))],
  ["conservation", simulated(misbehaving({ kind: "miscount-pending" }, [1, 2]).wallets(2).expectConservation())],
  [
    "bench",
    evidenceFrom(benched),
    { endpoints: ["info", "block"], nodes: ["validator-1"], samples: 100, p95Ms: 0.001 },
  ],
  ["transaction-limit", evidenceFrom(searched), { withinMs: 1, atLeast: 3 }],
  ["transaction-inclusion", dropping],
  ["transaction-throughput", dropping, { atLeast: 3 }],
  [
    "data-availability",
    simulated(
      misbehaving({ kind: "lose-shares", fromSlot: 20 }, [0, 1, 2, 3]).daWith((da) => da.channelRate(2).blobRate(1)),
    ),
  ],
];

const HAVE_ONE_VIOLATION: readonly ExpectationName[] = ["agreement", "transaction-throughput", "transaction-limit"];

function judge(
  name: string,
  evidence: Evidence,
  knownFaults: readonly KnownFault[],
  options = {},
  plan: Partial<Plan> = {},
) {
  const check = BUILT_IN_EXPECTATIONS.get(name) ?? assert.fail(name);
  return check.judge({ ...evidence, plan: { ...evidence.plan, ...plan }, knownFaults }, optionsOf(check, options));
}

/** Describes a violation as a known bug, as narrowly as its fields allow. */
function bugOf(expectation: string, { kind, node, fields }: Violation, i = 0): KnownFault {
  const where = { ...(node !== undefined && { node }), ...fields };
  assert.notDeepEqual(where, {}, `${kind} has nothing to match`);
  return { id: `bug-${i}`, title: kind, expectation, kind, where };
}

for (const [name, run, options] of CASES) {
  test(`known bugs excuse the violations of ${name} that they match, and no others`, async () => {
    const evidence = await run();
    const { outcome, summary, violations = [] } = judge(name, evidence, [], options);
    assert.equal(outcome, "failed", summary);
    assert.ok(violations.length >= (HAVE_ONE_VIOLATION.includes(name) ? 1 : 2), summary);
    const bugs = violations.map((one, i) => bugOf(name, one, i));
    for (const { id, title, kind } of bugs)
      mesh()
        .knownBug(id, { title, expectation: name, kind, where: { node: "validator-1" } })
        .build();

    const excused = judge(name, evidence, bugs, options);
    assert.deepEqual([excused.outcome, excused.violations], ["passed", undefined], excused.summary);
    assert.match(excused.summary, /^only known bugs broke the rule: /);
    assert.equal(excused.known?.length, bugs.length);

    for (const [i, violation] of violations.entries()) {
      const oneLeft = judge(name, evidence, bugs.toSpliced(i, 1), options);
      assert.deepEqual([oneLeft.outcome, oneLeft.violations], ["failed", [violation]]);
    }

    assert.equal(judge(name, evidence, bugs, options, { failOnKnownFaults: true }).outcome, "failed");
    const retired = judge(name, evidence, bugs, options, { retiredFaults: ["bug-0"] });
    assert.equal(retired.outcome, "failed");
    assert.match(retired.violations?.[0]?.text ?? "", /^retired bug bug-0 is back: /);
  });
}

const known = (expectation: string, kind: string, where: KnownFault["where"]) => [
  { id: "bug", title: kind, expectation, kind, where },
];

test("a new exit fails the check, even after more known exits than a list of violations holds", async () => {
  const evidence = await recorded(
    (it, slot) => slot > 100 && exit(it, slot, "validator-1", slot, slot < 150 ? 1 : 2),
  )();
  const judged = judge("no-unexpected-exit", evidence, known("no-unexpected-exit", "unexpected-exit", { code: 1 }));
  assert.deepEqual([judged.outcome, judged.violations?.length, judged.known?.[0]?.count], ["failed", 1, 49]);
  const expectations = [{ ...judged, kind: "no-unexpected-exit", expectation: "no-unexpected-exit" }];
  const findings = failuresOf({ verdict: "failed", expectations }, evidence).map(({ finding }) => finding);
  assert.deepEqual(findings, ["exit code 2"], "a search reports only the new exit");
});

test("a known fork of one node doesn't excuse a fork of two", async () => {
  const bug = known("agreement", "final-blocks-conflict", { nodes: "validator-2" });
  assert.equal(judge("agreement", await forked("validator-2")(), bug).outcome, "passed");
  assert.equal(judge("agreement", await forked("validator-1", "validator-2")(), bug).outcome, "failed");
});

test("a known lag doesn't excuse a chain that stops later", async () => {
  const evidence = await recorded(nothing, (slot) => NODES.slice(0, slot > 80 ? 0 : within(slot, [10, 60]) ? 2 : 3))();
  const judged = judge("keep-up", evidence, known("keep-up", "node-behind", { node: "validator-2" }));
  assert.deepEqual([judged.outcome, judged.violations?.map(({ kind }) => kind)], ["failed", ["chain-stalled"]]);
});

test("a known exit doesn't excuse another node's silence", async () => {
  const evidence = await recorded(
    (it, slot) => {
      if (slot === 50) it.at(at(slot), "node.reachable", { node: "validator-2", reachable: false, why: "timed out" });
      if (slot === 150) exit(it, slot, "validator-1", 1, 1);
    },
    (slot) => NODES.slice(0, slot < 50 ? 3 : 2),
  )();
  const judged = judge("no-unexpected-exit", evidence, known("no-unexpected-exit", "unexpected-exit", { code: 1 }));
  assert.deepEqual([judged.outcome, judged.violations?.map(({ kind }) => kind)], ["failed", ["silence"]]);
});

test("a stalled machine makes a broken threshold inconclusive, but not a node's use of memory", async () => {
  const evidence = await recorded((it, slot) => {
    recordUsage(it, slot);
    if (slot === 100) it.at(at(slot), "machine.stalled", { ms: 20_000, asleep: false });
  })();
  const outcomes = CASES.filter(([, run]) => run === usage).map(([name, , options]) => {
    const check = { ...(BUILT_IN_EXPECTATIONS.get(name) ?? assert.fail(name)), name };
    return `${name} ${classify(judge(name, evidence, [], options), check, evidence).outcome}`;
  });
  assert.deepEqual(outcomes, ["resources failed", "thresholds inconclusive"]);
});

test("a known bug doesn't turn a check's doubt into a pass", async () => {
  const rule = { pattern: "oops", flags: "", must: false, nodes: null };
  const rules = [rule, { ...rule, pattern: "never searched" }];
  const judged = judge("logs", await searchedLogs(), known("logs", "log-rule-broken", { pattern: "oops" }), { rules });
  assert.deepEqual([judged.outcome, judged.known?.length], ["inconclusive", 1]);
});

test("a whole run passes with a known violation, which doesn't end it early", async () => {
  const written = misbehaving({ kind: "equivocate" }, [2]).knownBug("signs-twice", {
    title: "a leader signs twice",
    expectation: "no-contradiction",
    kind: "equivocation",
    where: { node: "validator-2" },
  });
  const { report, events } = await simulate(written.build(), { seed: "known-bugs" });
  assert.equal(report.verdict, "passed", report.why);
  assert.match(report.why, /1 known bug/);
  assert.ok(!events.some(({ type }) => type === "window.cut"));
});
