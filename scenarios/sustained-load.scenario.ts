import { scenario } from "nomos-run";

/** Keeps the same load for ten minutes. Wallets are reused many times, and none may run out of funds. */
export default scenario("sustained-load")
  .topologyWith((t) => t.networkStar().validators(3).executors(1))
  .wallets(90)
  .transactionsWith((txs) => txs.rate(15)) // per block
  .expectConsensusLiveness()
  .withRunDuration("10m")
  .build();
