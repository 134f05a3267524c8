import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// A partition with explicit groups was skipped when a node was down that belonged to its random default targets, which
// it doesn't use.
export const expected: Expected = { verdict: "passed", ledger: { stop: "healed", partition: "healed" } };

export default scenario("sides-without-drawn-targets")
  .topologyWith((t) => t.networkFull().validators(3))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos
      .stop({ at: "10s", for: "14s", targets: "validator-0" })
      .partition({ at: "12s", for: "8s", groups: [["validator-1"], ["validator-0", "validator-2"]] }),
  )
  .withRunDuration("50s")
  .build();
