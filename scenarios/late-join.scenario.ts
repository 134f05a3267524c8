import { scenario } from "nomos-run";

/** One of five validators joins late, and another restarts with an empty disk. Both must sync the chain. */
export default scenario("late-join")
  .topologyWith((t) => t.networkStar().validators(5))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos.join({ targets: "validator-4", at: "30s" }).wipe({ targets: "validator-1", at: "60s", for: "4s" }),
  )
  .expectConsensusLiveness()
  .withRunDuration("100s")
  .build();
