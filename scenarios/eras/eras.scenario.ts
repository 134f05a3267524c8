import { scenario } from "nomos-run";

/**
 * The chain changes its era twice under traffic, while nodes restart. An epoch lasts 150 s here. This needs release
 * 0.4.0 or later: run it with `--node-bin`.
 */
export default scenario("eras")
  .needs("eras")
  .topologyWith((t) => t.networkFull().validators(4))
  .chainWith({
    epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 },
    eras: [
      { epoch: 1, blockTransactions: 128 },
      { epoch: 2, uncleWindow: 3 },
    ],
  })
  .wallets(20)
  .transactionsWith((txs) => txs.rate(1).users(20)) // per block
  .enableNodeControl()
  .chaosWith((chaos) => chaos.restart({ minDelay: "40s", maxDelay: "80s" }))
  .expectConsensusLiveness()
  .withRunDuration("400s")
  .build();
