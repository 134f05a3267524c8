import assert from "node:assert/strict";
import { test } from "node:test";
import { scenario } from "../../../lib/index.ts";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import { actionsOf, withActions } from "../../../lib/search/generate/actions.ts";
import { coverageOf } from "../../../lib/search/generate/coverage.ts";
import { documentOf, faultsOf, fixedFault, withFaults } from "../../../lib/search/generate/document.ts";
import { logSignals } from "../../../lib/search/generate/signals.ts";
import { avoiding, partText, Triggers } from "../../../lib/search/generate/triggers.ts";
import { withMoreBefore } from "../../../lib/search/generate/variations.ts";
import { plannerOf, registry } from "./support.ts";

const written = scenario("busy")
  .topologyWith((t) => t.networkFull().validators(4))
  .operationsWith((operations) => operations.rate(1))
  .withRunDuration("200s")
  .build();
const planner = plannerOf(written);
const { plan, customs } = planner.resolve(written.document);
const drawing = documentOf(plan, undefined, registry);

/** Returns a scenario with one fault of each kind, a minute apart, and two operations. */
function having(...kinds: readonly string[]) {
  const faults = kinds.map((kind, i) => fixedFault({ kind, targets: ["validator-1"] }, 20_000 + 60_000 * i));
  const actions = [10_000, 90_000].map((atMs, seed) => ({ kind: seed ? "split" : "payment", atMs, seed }));
  const listed = actions.map((action) => ({ workload: "operations", action }));
  return withFaults(withActions(drawing, listed), faults);
}

test("log lines that differ only in numbers, ids and structures give one coverage signal", () => {
  const logs = [["INFO chain: block 0xab1 at height 7 { a: 1 }"], ["INFO chain: block 0xcd2 at height 8 { b }", "odd"]];
  assert.deepEqual(logSignals(logs), ["log chain block # at height #"]);
});

test("an operation counts as covered only if a block has its transaction, and a rule only if it has judged a case", () => {
  const ended = (n: number, kind: string, outcome: string) => ({ type: "action.ended", n, action: { kind }, outcome });
  const events = [
    { type: "block.seen", block: "b", parent: "g", height: 1, slot: 1, txs: ["in"] },
    { type: "operation.made", n: 0, tx: "in", role: "valid" },
    { type: "operation.made", n: 1, tx: "out", role: "valid" },
    ...[
      ended(0, "payment", "done"),
      ended(1, "split", "done"),
      ended(2, "claim", "done"),
      ended(3, "payment", "refused"),
    ],
  ].map((event, seq) => ({ v: 1, seq, t: seq, ...event })) as unknown as RunEvent[];
  const passed = { outcome: "passed", summary: "", figures: {}, limits: {}, findings: [] } as const;
  const judged = [
    { ...passed, expectation: "chain-rules", kind: "chain-rules", cases: { "slots-rise": 3, "bootstraps-last": 0 } },
    { ...passed, expectation: "ledger", kind: "ledger", notJudged: true as const },
  ];
  const { operations, rules } = coverageOf(judged, { plan, events }, customs);
  assert.deepEqual(operations, { payment: true, split: false, claim: false });
  assert.deepEqual(rules, { "chain-rules": true, "slots-rise": true, "bootstraps-last": false, ledger: false });
});

test("to make an anomaly recur, a longer rerun repeats only the faults and actions that came just before the anomaly", () => {
  const more = withMoreBefore(having("restart", "pause"), [100_000], planner);
  assert.deepEqual(
    faultsOf(more).map(({ kind }) => kind),
    ["restart", "pause", "pause", "pause"],
  );
  assert.deepEqual(
    actionsOf(more).map(({ action }) => action["kind"]),
    ["payment", "split", "split", "split"],
  );
});

test("a search blames the faults and workloads of trials that keep ending early, until later trials with them run to the end", () => {
  const triggers = new Triggers();
  const suspects = () => triggers.suspects.map(partText);
  triggers.add(having("kill", "pause"), true);
  assert.deepEqual(suspects(), []);
  triggers.add(having("kill", "pause"), true);
  assert.deepEqual(suspects(), ["fault pause"]);
  triggers.add(having("restart"), false);
  triggers.add(having("kill"), true);
  assert.deepEqual(suspects(), ["fault kill"]);
  for (const kind of ["wipe", "wipe", "pause", "pause", "pause"]) triggers.add(having(kind), kind === "wipe");
  assert.deepEqual(suspects(), ["fault kill", "fault wipe"]);
});

test("a trial omits a suspected fault, unless the search's bounds require that many faults", () => {
  const kill = [{ type: "fault", name: "kill" }] as const;
  const kindsLeft = (least: number) =>
    faultsOf(avoiding(having("kill", "pause"), kill, planner, least)).map(({ kind }) => kind);
  assert.deepEqual([kindsLeft(1), kindsLeft(2)], [["pause"], ["kill", "pause"]]);
  const split = [{ type: "operation", name: "split" }] as const;
  assert.equal(actionsOf(avoiding(having(), split, planner, 0)).length, 1);
  const kinds = avoiding(drawing, split, planner, 0).workloads[0]?.options["kinds"] as readonly string[];
  assert.deepEqual([kinds.includes("payment"), kinds.includes("split")], [true, false]);
});
