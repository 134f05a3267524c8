import { scenario } from "nomos-run";

/**
 * The upgrade that the public network made from 0.3.7 to 0.4. Four nodes change their program one by one, and the same
 * chain then enters the new release's era after 300 s. Name the builds with `--node-bin old=FILE --node-bin new=FILE`.
 */
export default scenario("upgrade-to-era")
  .needs("eras")
  .topologyWith((t) => t.networkFull().validators(4))
  .program("old")
  .program("new")
  .chainWith({ epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 }, eras: [{ epoch: 2 }] })
  .wallets(20)
  .transactionsWith((txs) => txs.rate(1).users(20)) // per block
  .enableNodeControl()
  .chaosWith((chaos) => chaos.upgrade({ at: "30s", to: "new" }))
  .expectConsensusLiveness()
  .withRunDuration("420s")
  .build();
