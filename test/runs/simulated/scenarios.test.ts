import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import test from "node:test";
import type { WrittenPlan } from "../../../lib/plan/written.ts";
import { importScenario, shippedPlan } from "../../support/scenario-file.ts";
import { simulate } from "../../support/simulate.ts";

/** Scenarios with custom nodes, which can run only as real processes. */
const OWN_NODES = ["custom-node-kind"];

/** These are slow. find-limit.test.ts tests the search, and the last test here keeps the load for a shorter time. */
const LONG = ["find-limit.scenario.ts", "sustained-load.scenario.ts"];

const scenarios = globSync(join(resolve(import.meta.dirname, "../../.."), "scenarios/*.scenario.ts"))
  .toSorted()
  .filter((path) => !OWN_NODES.some((name) => basename(path).startsWith(name)));

for (const path of scenarios) {
  const name = basename(path);
  test(`${name} passes unchanged in a simulation${LONG.includes(name) ? " (thorough)" : ""}`, async () => {
    await assertPasses((await importScenario(path)).default);
  });
}

test("sustained-load.scenario.ts passes for 90 seconds, in which each wallet pays several times", async () => {
  const plan = await shippedPlan("sustained-load");
  await assertPasses({ ...plan, document: { ...plan.document, durationMs: 90_000 } });
});

async function assertPasses(plan: WrittenPlan): Promise<void> {
  const { report } = await simulate(plan, { seed: "scenarios" });
  assert.equal(report.verdict, "passed", `${report.why} ${JSON.stringify(report.errors)}`);
}
