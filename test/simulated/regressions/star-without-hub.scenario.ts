import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// Regression test: a star falls apart while its hub is down. The leaves finalised different blocks, so the agreement
// check failed.
export const expected: Expected = {
  refused: /NR-PLAN-PARTITION stopping validator-0 splits the star into 1\/1\/1\/1 nodes/,
};

export default scenario("star-without-hub")
  .topologyWith((t) => t.networkStar().validators(5))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.stop({ at: "10s", for: "40s", targets: "validator-0" }))
  .withRunDuration("90s")
  .build();
