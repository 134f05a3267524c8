import assert from "node:assert/strict";
import test from "node:test";
import type { Judgement } from "../../../lib/model/verdict.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { runVirtually } from "../../support/virtual-run.ts";

test("nomos-run reports the file and line of an error in custom code", async () => {
  const plan = scenario("broken")
    .topologyWith((t) => t.networkFull().validators(2))
    .withWorkload({
      name: "misspelt",
      async start(ctx) {
        (ctx.cluster as unknown as { stopp(): void }).stopp();
      },
    })
    .withExpectation({
      name: "broken",
      judge(): Judgement {
        throw new Error("no figures");
      },
    })
    .withRunDuration("20s")
    .build();
  const { why, events } = await runVirtually(plan, { seed: "1" });
  assert.match(why, /workload misspelt failed: .*stopp is not a function \(.*own-error-place\.test\.ts:13\)/);
  const judged = events.find((event) => event.type === "expectation.judged" && event.expectation === "broken");
  assert.match(JSON.stringify(judged), /the judgement itself failed: no figures \(.*own-error-place\.test\.ts:19\)/);
});
