import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { basename, join } from "node:path";
import test from "node:test";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import { repeats } from "../../support/repeats.ts";
import { importScenario } from "../../support/scenario-file.ts";
import { simulate } from "../../support/simulate.ts";

const SEEDS = repeats({ usual: 2, thorough: 50 });
/** Shipped scenarios that need Blend, fees, arguments or routes that only real nodes have. */
const REAL_ONLY: readonly string[] = [
  "blend-edge-nodes",
  "blend-providers-stay-active",
  "block-ranges",
  "exact-fee",
  "expired-root",
  "fee-market",
  "leader-rewards",
  "pending-over-restart",
  "restart-with-arguments",
];

for (const path of globSync(join(import.meta.dirname, "../../../scenarios/steps/*.scenario.ts")).toSorted()) {
  const name = basename(path, ".scenario.ts");
  if (REAL_ONLY.includes(name)) {
    test(`${name} is refused on embedded nodes, with the reason`, async () => {
      const { default: plan } = await importScenario(path);
      const why = await simulate(plan, { seed: "1" }).then(
        ({ report }) => (report.verdict === "error" ? report.why : report.verdict),
        (thrown: unknown) => (thrown instanceof RefusedPlan ? thrown.message : String(thrown)),
      );
      assert.match(why, /embedded/);
    });
    continue;
  }
  test(`${name} passes with ${SEEDS} seeds, and the same seed gives the same events byte for byte`, async () => {
    const { default: plan } = await importScenario(path);
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { report, stream } = await simulate(plan, { seed: String(seed) });
      assert.equal(report.verdict, "passed", `seed ${seed}: ${report.why}`);
      if ((SEEDS - seed) % 10 === 0)
        assert.ok(stream === (await simulate(plan, { seed: String(seed) })).stream, `seed ${seed}`);
    }
  });
}
