import { leaders, scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// Faults whose targets are known only during the run were refused, because they seemed to cut no links.
export const expected: Expected = { verdict: "passed", ledger: { partition: "healed", "clock-offset": "healed" } };

export default scenario("partition-of-leaders")
  .topologyWith((t) => t.networkFull().validators(5))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos
      .partition({ at: "8s", for: "8s", targets: leaders() })
      .clockOffset({ at: "30s", for: "4s", offset: "6s", targets: leaders() }),
  )
  .withRunDuration("65s")
  .build();
