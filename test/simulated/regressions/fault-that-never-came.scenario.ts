import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// Regression test: the partition can't begin while a node's clock is offset, but the run passed as if the partition had
// been tested.
export const expected: Expected = {
  verdict: "inconclusive",
  ledger: { "clock-offset": "healed", partition: "skipped" },
};

export default scenario("fault-that-never-came")
  .topologyWith((t) => t.networkFull().validators(5))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos
      .clockOffset({ at: "10s", for: "6s", offset: "4s", targets: "validator-1" })
      .partition({ at: "12s", for: "6s" }),
  )
  .withRunDuration("50s")
  .build();
