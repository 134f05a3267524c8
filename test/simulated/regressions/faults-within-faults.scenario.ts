import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// A node that was restarted or paused while its clock was off counted as healthy afterwards, and then seemed to lag
// without a fault.
export const expected: Expected = {
  verdict: "passed",
  ledger: { "clock-offset": "healed", restart: "healed", pause: "healed" },
};

export default scenario("faults-within-faults")
  .topologyWith((t) => t.networkFull().validators(5).securityParam(60))
  .enableNodeControl()
  .expectConvergence({ within: "10s" })
  .chaosWith((chaos) =>
    chaos
      .clockOffset({ at: "10s", for: "60s", offset: "-20s", targets: "validator-1" })
      .restart({ at: "15s", targets: "validator-1" })
      .pause({ at: "45s", for: "4s", targets: "validator-1" }),
  )
  .withRunDuration("110s")
  .build();
