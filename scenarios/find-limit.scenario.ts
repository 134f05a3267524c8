import { scenario } from "nomos-run";

/**
 * Finds how many transactions per block the network sustains with 90 % of them included within ten seconds. The result
 * is an interval. The run fails if the limit is below 5.
 */
export default scenario("find-limit")
  .skip("these nodes build the transactions themselves", { nodeKind: "logos" })
  .topologyWith((t) => t.networkStar().validators(3).executors(0))
  .wallets(150)
  .transactionsWith((txs) =>
    txs.findLimit({ percentile: 90, within: "10s", from: 2, to: 20, precision: 0.5, atLeast: 5 }),
  )
  .expectConsensusLiveness()
  .withRunDuration("25m")
  .build();
