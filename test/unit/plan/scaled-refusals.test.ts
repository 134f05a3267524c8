import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../lib/cli/registry.ts";
import { scenario } from "../../../lib/index.ts";
import { resolve } from "../../../lib/plan/resolve.ts";

test("a refusal under the fast profile quotes the unscaled durations, and suggests a duration that is accepted", () => {
  const planned = (seconds: number) => {
    const written = scenario("scaled")
      .topologyWith((t) => t.validators(3).securityParam(12))
      .enableNodeControl()
      .chaosWith((chaos) => chaos.kill({ at: "15s", for: "12s", targets: "validator-0" }))
      .withRunDuration(`${seconds}s`)
      .build();
    return resolve(written, { drawnSeed: "1", profile: "fast" }, builtIn().registry);
  };
  assert.throws(() => planned(60), /at least 61s .*the scenario's 15s to 1\.88s, 60s to 7\.5s\./);
  planned(61);
});
