import { scenario } from "nomos-run";

export default scenario("healthy")
  .topologyWith((t) => t.networkFull().validators(3).activeSlotCoeff(0.5).securityParam(24))
  .wallets(20)
  .transactionsWith((txs) => txs.rate(1))
  .expectConsensusLiveness()
  .withRunDuration("150s")
  .build();
