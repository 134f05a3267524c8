import assert from "node:assert/strict";
import test from "node:test";
import { Migration } from "../../../lib/model/evidence/stream/migration.ts";
import type { Expectation } from "../../../lib/model/expectation.ts";
import { recheck } from "../../../lib/runner/record/recheck.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { registryOf, simulate } from "../../support/simulate.ts";

const fail = () => Promise.reject(new Error("no answer"));
const WAYS: Record<string, Partial<Expectation>> = {
  "observe throws": { observe: fail },
  "collect throws": { collect: fail },
  "collect never ends": { collect: (ctx) => ctx.clock.sleep(36_000_000, ctx.signal) },
  "listener throws": { observe: async (ctx) => void ctx.feed.subscribe(() => assert.fail("no answer")) },
  "async listener throws": { observe: async (ctx) => void ctx.feed.subscribe(fail as () => unknown) },
};

async function runWith(way: Partial<Expectation>) {
  const written = scenario("blind")
    .topologyWith((t) => t.validators(2))
    .withRunDuration("16s")
    .withExpectation({
      name: "blind",
      ...way,
      judge: () => ({ outcome: "passed", summary: "fine", figures: { n: 0 } }),
    })
    .withExpectation({ name: "red", ...way, judge: () => ({ outcome: "failed", summary: "bad" }) })
    .expectThreshold("blind.n <= 5")
    .build();
  const { plan, events, report } = await simulate(written, { seed: "blind" });
  const again = (stored = events) =>
    recheck({ plan, events: stored, registry: registryOf([]), customs: written.customs });
  return { events, report, again };
}

for (const [name, way] of Object.entries(WAYS)) {
  test(`a check whose ${name} can fail but can't pass, and neither can a threshold on it`, async () => {
    const { report, again } = await runWith(way);
    for (const { expectations } of [report, again()]) {
      const open = expectations.filter(({ outcome }) => outcome === "failed" || outcome === "inconclusive");
      assert.deepEqual(Object.fromEntries(open.map(({ expectation, outcome }) => [expectation, outcome])), {
        blind: "inconclusive",
        red: "failed",
        thresholds: "inconclusive",
      });
    }
  });
}

test("recheck withdraws the pass in a stored run that names the observer only in a sentence", async () => {
  const { events, again } = await runWith({ observe: fail });
  const migration = new Migration();
  const stored = events.map((event) =>
    migration.of(event.type === "warning" ? { ...event, observer: undefined } : event),
  );
  assert.equal(again(stored).expectations.find(({ expectation }) => expectation === "blind")?.outcome, "inconclusive");
});
