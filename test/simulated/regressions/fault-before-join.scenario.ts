import { one, scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// Regression test: a node that had not joined yet was counted as taken down by a fault, so no other node could be
// killed. That node could also be drawn as a fault's target.
export const expected: Expected = { verdict: "passed", ledger: { kill: "healed", restart: "healed", join: "healed" } };

export default scenario("fault-before-join")
  .topologyWith((t) => t.networkFull().validators(4).executors(2))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos
      .kill({ at: "8s", for: "4s", targets: "validator-1" })
      .restart({ at: "25s", every: "20s", targets: one("executor") })
      .join({ at: "70s", targets: "executor-1" }),
  )
  .withRunDuration("100s")
  .build();
