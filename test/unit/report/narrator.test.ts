import assert from "node:assert/strict";
import test from "node:test";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import { Narrator } from "../../../lib/report/narrator.ts";
import { faultHas, faultsThat } from "../../../lib/workloads/faults/kinds.ts";
import { event } from "./fixture.ts";

const NODE = "validator-1";
const silent = (node = NODE) => event(2, "node.reachable", { node, reachable: false, why: "ECONNREFUSED" });
const started = (start: number) => [
  event(4, "node.started", { node: NODE, start, handle: "pid 9", by: start === 1 ? "run" : "fault" }),
  event(5, "node.answered", { node: NODE, start }),
];
/** A node closes its port some time before its process ends. */
const OUTAGE = [silent(), event(3, "node.ended", { node: NODE, start: 1, expected: true, why: "" }), ...started(2)];
const begin = (kind: string) => event(1, "fault.started", { fault: "chaos 1", kind, target: NODE, targets: [NODE] });
const ENDED = event(6, "fault.ended", { fault: "chaos 1" });
const HEALED = event(7, "fault.healed", { fault: "chaos 1", seen: "" });
const SILENCE = `${NODE} doesn't answer: ECONNREFUSED`;

function linesOf(...events: readonly RunEvent[]): readonly string[] {
  const narrator = new Narrator("nodes", "screen");
  return [...started(1), ...events].flatMap((one) => narrator.line(one)?.text ?? []);
}

test("the progress log prints one line for a planned outage, although the node refuses connections before it ends", () => {
  assert.deepEqual(linesOf(begin("restart"), ...OUTAGE, ENDED, HEALED), [`restarting ${NODE} (chaos 1)`]);
  for (const kind of faultsThat(({ takesDown }) => takesDown !== false))
    assert.equal(linesOf(begin(kind), ...OUTAGE, ENDED, HEALED).length, 1, kind);
});

test("the progress log prints one line for an outage that a control call causes, or only the step's line if a step made the call", () => {
  const call = { by: "own", call: "restart", target: NODE } as const;
  assert.deepEqual(linesOf(event(1, "control.called", call), ...OUTAGE), [`restarting ${NODE} (called by own)`]);
  const inStep = [
    event(1, "step.started", { step: 1, title: `restart ${NODE}`, nodes: [NODE] }),
    event(1, "control.called", { ...call, inStep: true }),
    ...OUTAGE,
    event(6, "step.ended", { step: 1, outcome: "passed", ms: 5 }),
  ];
  assert.deepEqual(linesOf(...inStep), [`step 1: restart ${NODE} (5ms)`]);
});

test("the progress log reports an unresponsive node if no fault can have caused it", () => {
  assert.deepEqual(linesOf(silent()), [SILENCE]);
  assert.match(linesOf(begin("kill"), silent("validator-2"))[1] ?? "", /^validator-2 doesn't answer/);
  assert.equal(linesOf(begin("restart"), ...OUTAGE, ENDED, silent()).at(-1), SILENCE);
  for (const kind of faultsThat(() => true).filter((name) => faultHas(name, "sparesRequests")))
    assert.equal(linesOf(begin(kind), silent()).at(-1), SILENCE, kind);
});

test("the progress log reports a refused transaction unless a fault has hit its node", () => {
  const refused = (node: string) => event(2, "tx.refused", { tx: "ab", node, reason: "no", final: true });
  assert.deepEqual(linesOf(begin("kill"), refused(NODE)).slice(1), []);
  assert.deepEqual(linesOf(begin("kill"), refused("validator-2")).slice(1), ["transaction ab refused: no"]);
});
