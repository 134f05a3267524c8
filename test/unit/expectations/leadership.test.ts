import assert from "node:assert/strict";
import test from "node:test";
import { leadership } from "../../../lib/expectations/leadership.ts";
import { planOf, Recording } from "../../support/recording.ts";

/** Returns the violation of a node with nearly all stake, which makes no block in the last slots of 2 s. */
function afterLastSlots(idle: number, fault?: string) {
  const { topology, ...plan } = planOf({ validators: 2, executors: 0 });
  const nodes = topology.nodes.map((node, index) => ({ ...node, stake: index === 0 ? 50_000 : 1_000 }));
  const run = new Recording({ ...plan, topology: { ...topology, nodes } }).boot();
  for (const { name } of nodes) run.at(150, "node.online", { node: name, start: 1 });
  run.opened(1, 0);
  for (let slot = 1; slot <= 80; slot++) {
    run.block(slot, { leader: `validator-${slot > 80 - idle ? 1 : 0}` });
    if (!fault || slot !== 80 - idle) continue;
    const [node, t] = ["validator-0", (run.events.at(-1)?.t ?? 0) + 1];
    run
      .at(t, "fault.started", { fault: "1", kind: fault, target: node, targets: [node] })
      .at(t, "node.started", { node, start: 2, handle: "", by: "fault" })
      .at(t, "node.online", { node, start: 2 })
      .at(t, "fault.ended", { fault: "1" });
  }
  return leadership.judge(run.closed(80, 80).evidence(), {}).violations?.[0];
}

test("CPU starvation can excuse a node that makes no blocks for a short time at the end of a run, but not for a long time", () => {
  const [short, long] = [12, 40].map((idle) => afterLastSlots(idle));
  assert.deepEqual([short?.kind, long?.kind], ["stopped-leading", "stopped-leading"]);
  assert.deepEqual([typeof short?.lateSinceMs, typeof long?.lateSinceMs], ["number", "undefined"]);
});

test("a node has an empty disk after a wipe, but not after a power cut", () => {
  assert.deepEqual(
    ["wipe", "power-cut"].map((fault) => afterLastSlots(40, fault)?.fields["after"]),
    ["wipe", "restart"],
  );
});
