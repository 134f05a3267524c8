import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// A restart counted as failed when a partition lasted longer than the time that a node has to recover from a restart.
export const expected: Expected = { verdict: "passed", ledger: { partition: "healed", restart: "healed" } };

export default scenario("partition-covers-restart")
  .topologyWith((t) => t.networkFull().validators(9).securityParam(100))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos
      .restart({ at: "9900ms", targets: "validator-1" })
      .partition({ at: "10s", for: "180s", groups: [["validator-1"]] }),
  )
  .withRunDuration("230s")
  .build();
