import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { offerToNodes } from "../../../../lib/workloads/traffic/offer.ts";
import { runVirtually } from "../../../support/virtual-run.ts";

test("in a network of five nodes, a transaction that every node refuses is offered three times to each node", async () => {
  const tried: string[] = [];
  const offer = { submitting: (node: string) => void tried.push(node), refused: () => undefined };
  const plan = scenario("refused")
    .topologyWith((t) => t.validators(5))
    .withWorkload({
      name: "refused",
      start: async (ctx) =>
        void (await offerToNodes(ctx, ctx.random("offer"), offer, ctx.signal, async () => ({ refused: "full" }))),
    })
    .withRunDuration("10s")
    .build();
  await runVirtually(plan, { seed: "refused" });
  assert.deepEqual(
    [...Map.groupBy(tried, (node) => node).values()].map(({ length }) => length),
    [3, 3, 3, 3, 3],
  );
});
