import { one, scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// A node that had not joined yet counted as down because of a fault, so no other node could be killed. It could also
// be drawn as a target itself.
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
