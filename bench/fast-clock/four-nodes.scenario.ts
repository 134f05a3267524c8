import { scenario } from "nomos-run";

export default scenario("four-nodes")
  .topologyWith((t) => t.validators(4))
  .wallets(20)
  .transactionsWith((txs) => txs.rate(2))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.kill({ at: "40s", for: "25s", targets: "validator-3" }))
  .expectConsensusLiveness()
  .withRunDuration("150s")
  .build();
