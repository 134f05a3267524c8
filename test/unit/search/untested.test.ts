import assert from "node:assert/strict";
import { test } from "node:test";
import { scenario } from "../../../lib/index.ts";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import type { Violation } from "../../../lib/model/verdict.ts";
import { CoverageTotals, coverageOf } from "../../../lib/search/generate/coverage.ts";
import { plannerOf } from "./support.ts";

const written = scenario("calm")
  .topologyWith((t) => t.validators(3))
  .build();
const { plan, customs } = plannerOf(written).resolve(written.document);

/**
 * Returns the types of operation that stay untested after these trials. Each trial gives its warnings, and the outcome
 * of probing whether the node accepts a channel configuration.
 */
function untestedAfter(...trials: (readonly [outcome: string | null, warnings: readonly Violation[]])[]) {
  const totals = new CoverageTotals();
  for (const [outcome, warnings] of trials) {
    const events = outcome ? [{ v: 1, seq: 1, t: 1, type: "operation.probed", act: "configure", outcome }] : [];
    const judgement = {
      outcome: "inconclusive",
      summary: "",
      figures: {},
      limits: {},
      findings: [],
      warnings,
    } as const;
    const judged = [{ expectation: "operations", kind: "operations", ...judgement }];
    totals.add({ ...coverageOf(judged, { plan, events: events as RunEvent[] }, customs), refused: [], falseAlarm: 0 });
  }
  return [...totals.untested.keys()];
}

const refused = ["refused", [{ kind: "untested", text: "", fields: { act: "configure" } }]] as const;

test("a refused type of operation counts as tested only once a trial has seen it accepted", () => {
  // A trial that ends early loses its warnings.
  assert.deepEqual(untestedAfter(refused, ["refused", []]), ["configure"]);
  assert.deepEqual(untestedAfter(refused, ["taken", []]), []);
});

test("a type of operation that a node can't parse is reported as untested, even if no trial has probed whether the node accepts it", () => {
  const unread = { kind: "unknown-form", text: "", fields: { operation: "configuration" } };
  assert.deepEqual(untestedAfter([null, [unread]]), ["configuration"]);
});

test("a search theme doesn't count as covered if none of its faults took effect", () => {
  assert.deepEqual(coverageOf([], { plan, events: [] }, customs, ["blackout", "transfers"]).themes, ["transfers"]);
});
