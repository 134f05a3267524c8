import { scenario } from "nomos-run";

// `nomos-run explore` varies this network and adds faults. An ordinary run takes it as it is.
export default scenario("explore")
  .topologyWith((t) => t.validators(5))
  .wallets(20)
  .transactionsWith((txs) => txs.rate(1))
  .expectConsensusLiveness()
  .expectConvergence()
  .exploreWith({ nodes: [3, 7], faultCount: [1, 12] })
  .build();
