import { scenario } from "nomos-run";

/**
 * Restarts every node, one after another, as in an upgrade. The chain must keep growing. Release 0.4.4 fails this,
 * because gossip stays dead on some links after quick restarts.
 */
export default scenario("rolling-restart")
  .topologyWith((t) => t.networkFull().validators(4).executors(1))
  .wallets(20)
  .transactionsWith((txs) => txs.rate(1).users(20)) // per block
  .enableNodeControl()
  .chaosWith((chaos) => chaos.rollingRestart({ at: "10s", pause: "5s" }))
  .expectConsensusLiveness()
  .withRunDuration("150s")
  .build();
