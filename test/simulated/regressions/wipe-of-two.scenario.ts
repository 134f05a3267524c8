import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// When one fault wiped several nodes, these nodes were blamed for their lost shares.
export const expected: Expected = { verdict: "passed", ledger: { wipe: "healed" } };

export default scenario("wipe-of-two")
  .topologyWith((t) => t.networkFull().validators(6).executors(1))
  .daWith((da) => da.channelRate(2))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.maxUnavailable(2).wipe({ at: "30s", for: "3s", targets: ["validator-0", "validator-1"] }))
  .withRunDuration("60s")
  .build();
