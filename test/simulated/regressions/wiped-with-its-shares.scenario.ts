import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

/**
 * Regression test: no node holds some of the blobs' shares, because one holder was wiped and the other has not joined
 * yet. The wiped node could not sample the blobs of its latest blocks, but reported itself as online, and proposed
 * blocks on its own branch for half a minute.
 */
export const expected: Expected = { verdict: "passed", ledger: { join: "healed", wipe: "healed" } };

export default scenario("wiped-with-its-shares")
  .topologyWith((t) => t.networkChain().validators(3).executors(2).stake(0, 3_000))
  .daWith((da) => da.channelRate(3).blobRate(5))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos.join({ at: "28s", targets: "executor-1" }).wipe({ at: "40s", for: "3s", targets: "validator-0" }),
  )
  .expectConvergence({ within: "10s" })
  .withRunDuration("80s")
  .build();
