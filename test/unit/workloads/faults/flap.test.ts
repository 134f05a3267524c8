import assert from "node:assert/strict";
import test from "node:test";
import type { Flap } from "../../../../lib/index.ts";
import { CAPABILITIES } from "../../../../lib/model/backend/capability.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../../lib/plan/written.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { registry as limited } from "../../plan/registry.ts";

const local = { name: "local", capabilities: () => CAPABILITIES, needsNodes: [] };
const registry = { ...limited, deployers: new Map([["local", local]]) };

/** Returns `CODE message | hint` for each problem with a flap in a five-node mesh, with k = 10 and 2 s slots. */
function refusals(options: Partial<Flap>): string[] {
  const written = scenario("flapping")
    .topologyWith((t) => t.networkFull().validators(5))
    .enableNodeControl()
    .withRunDuration("300s");
  try {
    const flap = { at: "20s", for: "60s", cut: "2s", period: "10s" } as const;
    const whom = options.links ? {} : { targets: ["validator-0", "validator-1"] };
    resolve(written.chaosWith((c) => c.flap({ ...flap, ...whom, ...options })).build(), { drawnSeed: "7" }, registry);
    return [];
  } catch (thrown) {
    assert.ok(thrown instanceof RefusedPlan, String(thrown));
    return thrown.problems.map(({ code, message, hint }) => `${code} ${message} | ${hint}`);
  }
}

test("a flapping link may last longer than finality if the nodes can converge between cuts", () => {
  assert.deepEqual(refusals({}), []);
  assert.deepEqual(refusals({ for: "200s" }), []);
  assert.match(
    refusals({ cut: "30s", period: "60s", for: "120s" }).join(),
    /^NR-PLAN-PARTITION the flap splits the network into 1\/1\/3 nodes for 15 slots \(30s\), which outlasts finality/,
  );
  assert.match(
    refusals({ cut: "6s" }).join(),
    /for 30 slots \(60s, because 4s between cuts is too short for the nodes to converge\), which outlasts finality/,
  );
});

test("a link may flap for any duration if the nodes stay connected through other links", () => {
  const links = [["validator-0", "validator-1"]] as const;
  assert.deepEqual(refusals({ links, cut: "9s" }), []);
});

test("a flap fault is refused if its links would never be up, or if it is too short for two cuts", () => {
  assert.deepEqual(refusals({ cut: "10s" }), [
    "NR-PLAN-DELAYS flap cuts links for 10s every 10s, so they would never be up | Use a cut below 10s, or partition.",
  ]);
  assert.deepEqual(refusals({ for: "11s" }), [
    "NR-PLAN-DELAYS flap lasts 11s, which is too short for two cuts of 2s every 10s | Use a duration (for) of at least 12s.",
  ]);
});
