import assert from "node:assert/strict";
import { test } from "node:test";
import { scenario } from "../../../../lib/index.ts";
import { Timeline } from "../../../../lib/model/evidence/folds/timeline.ts";
import { Recording } from "../../../support/recording.ts";
import { plannerOf } from "../../search/support.ts";

const written = scenario("calm")
  .topologyWith((t) => t.validators(3))
  .build();
const { plan } = plannerOf(written).resolve(written.document);

/** Returns whether a fault excuses its node just after its last event, and an hour later. The events are a minute apart. */
function excusesAfter(...types: readonly ("fault.ended" | "fault.ineffective" | "fault.unhealed")[]) {
  const node = "validator-0";
  const run = new Recording(plan).at(0, "fault.started", { fault: "f", kind: "loss", target: node, targets: [node] });
  for (const [i, type] of types.entries()) run.at(60_000 * (i + 1), type, { fault: "f", seen: "" });
  const timeline = new Timeline({ plan, events: run.events });
  return [60_000 * types.length + 1_000, 3_600_000].map((t) =>
    timeline.explains("stale-state", { from: t, to: t }, node),
  );
}

test("a fault that had no effect stops excusing its node's failures soon after the fault ends", () => {
  assert.deepEqual(excusesAfter("fault.ineffective", "fault.ended"), [true, false]);
  assert.deepEqual(excusesAfter("fault.ended", "fault.ineffective"), [true, false]);
});

test("a fault that is never undone, or never heals, excuses its node's failures for the rest of the run", () => {
  assert.deepEqual(excusesAfter("fault.ineffective"), [true, true]);
  assert.deepEqual(excusesAfter("fault.ended", "fault.unhealed"), [true, true]);
});
