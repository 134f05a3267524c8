import { scenario } from "nomos-run";

// An epoch lasts ten hours. The run continues for an hour after its duration, until its last block is final.
export default scenario("epoch")
  .topologyWith((t) => t.networkFull().validators(3))
  .chainWith({ publicNetwork: true })
  .wallets(6)
  .transactionsWith((txs) => txs.rate(1))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.kill({ at: "2h", for: "10m", targets: "validator-2" }))
  .expectConsensusLiveness()
  .withRunDuration("560m")
  .build();
