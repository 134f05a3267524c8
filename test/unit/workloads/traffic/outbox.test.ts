import assert from "node:assert/strict";
import test from "node:test";
import type { ChainOperations } from "../../../../lib/model/operations.ts";
import type { RunContext } from "../../../../lib/model/run-context.ts";
import { nodeOfRound, Outbox } from "../../../../lib/workloads/traffic/operations/outbox.ts";
import type { WorkloadStage } from "../../../../lib/workloads/traffic/stage.ts";

test("a missing transaction is resent to the node with the most stake before the run concludes that leaders left it out", () => {
  for (let leader = 0; leader < 7; leader++) {
    const nodes = Array.from({ length: 7 }, (_, index) => ({ planned: { stake: index === leader ? 100 : 1 } }));
    assert.ok(
      [3, 4, 5].some((round) => nodeOfRound(nodes, round) === nodes[leader]),
      `leader ${leader}`,
    );
  }
});

test("a wallet's transactions no longer count as missing once the chain has included one of that wallet's invalid transactions", () => {
  const chain = new Map<string, number>();
  const ctx = { feed: { txDepth: (tx: string) => chain.get(tx), head: () => ({ height: 1 }) } } as RunContext;
  const outbox = new Outbox({} as ChainOperations, 20);
  const twin = { id: "twin", body: null, noteOf: () => assert.fail() };
  outbox.addWrong("wrong");
  outbox.add([{ tx: twin, node: "validator-0", takers: new Set() }]);
  assert.deepEqual([outbox.missing(ctx).length, outbox.isSpoilt(ctx)], [1, false]);
  chain.set("wrong", 0);
  assert.deepEqual([outbox.missing(ctx).length, outbox.isSpoilt(ctx)], [0, true]);
});

test("a transaction is resent to another node if the first keeps putting it into blocks that are abandoned", async () => {
  const nodes = [1, 9].map((stake, i) => ({ planned: { name: `validator-${i}`, stake } }));
  const asked: unknown[] = [];
  const at = (node: unknown) => ({ submit: async () => asked.push(node) && { type: "accepted" } });
  const outbox = new Outbox({ at } as unknown as ChainOperations, 20);
  outbox.add([{ tx: { id: "tx", body: null, noteOf: () => assert.fail() }, node: "validator-1", takers: new Set() }]);
  for (let height = 1; height <= 20; height++) {
    const ctx = {
      // At every third height, the first node's own block with the transaction is briefly the head.
      feed: { txDepth: () => (height % 3 === 0 ? 0 : undefined), head: () => ({ height }) },
      clock: { now: () => height },
      events: { emit: (type: string) => assert.notEqual(type, "operation.stuck") },
      cluster: { running: () => nodes },
    };
    await outbox.repair({ ctx } as unknown as WorkloadStage);
  }
  assert.ok(asked.includes(nodes[0]));
});
