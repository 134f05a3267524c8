import assert from "node:assert/strict";
import test from "node:test";
import type { RunEvent } from "../../../../lib/model/events/events.ts";
import { foldStakeAlive } from "../../../../lib/model/evidence/folds/reach.ts";
import { planOf } from "../../../support/recording.ts";

test("no blocks are expected from a node while it runs on state that was restored from another node, because it has that node's wallet", () => {
  const nodes = [30, 70].map((stake, index) => ({
    name: `validator-${index}`,
    role: "validator" as const,
    index,
    stake,
    neighbours: [`validator-${1 - index}`],
  }));
  const restored = { type: "node.restored", node: "validator-1", snapshot: "saved", height: 3 } as const;
  const events = [
    ...nodes.flatMap(({ name: node }) => [
      { t: 0, type: "node.started", node, start: 1, handle: "", by: "run" } as const,
      { t: 0, type: "node.answered", node, start: 1 } as const,
    ]),
    { t: 10_000, ...restored, of: "validator-0", walletOf: "validator-0" },
    { t: 20_000, ...restored, of: "validator-1" },
  ].map((event, seq): RunEvent => ({ v: 1, seq, ...event }));
  const slots = { fromSlot: 1, toSlot: 30, chainStart: 0, slotMs: 1_000 };
  const window = { ...slots, fromHeight: 0, openedAt: 0, openedSeq: 0, closedAt: 31_000, closedSeq: events.length };
  const plan = planOf({ validators: 2, executors: 0 }, { topology: { layout: "full", nodes } });
  const { stakes } = foldStakeAlive({ events, plan }, window);
  assert.deepEqual([5, 15, 25].map(stakes), [[30, 70], [30], [30, 70]]);
});
