import { one, scenario } from "nomos-run";

/**
 * Three plans written for the pace of real nodes: `--node-bin FILE` names their program. Choose one with
 * `scenarios/real-nodes.scenario.ts#chaos`. Only one slot in five has a block, so judging liveness takes minutes.
 */
const network = (name: string, nodes: number) =>
  scenario(name)
    .topologyWith((t) => t.networkFull().validators(nodes))
    .expectConsensusLiveness()
    .withRunDuration("8m");

/** Runs the smallest useful network. It must produce blocks at the expected rate. */
export default network("smoke", 3).build();

/** Sends transfers, and writes messages to channels. Every accepted one must be in the chain at the end. */
export const transactions = network("transactions", 3)
  .wallets(30)
  .transactionsWith((txs) => txs.rate(2)) // per block
  .inscriptionsWith((messages) => messages.rate(1).size(500))
  .build();

/** Sends the same traffic while nodes restart, get killed and freeze. */
export const chaos = network("chaos", 5)
  .wallets(30)
  .transactionsWith((txs) => txs.rate(2))
  .inscriptionsWith((messages) => messages.rate(1).size(500))
  .enableNodeControl()
  .chaosWith((faults) =>
    faults
      .restart({ at: "60s", targets: one() })
      .kill({ at: "150s", for: "15s", targets: one() })
      .pause({ at: "270s", for: "8s", targets: one() }),
  )
  .build();
