import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// Nodes may accept invalid transactions that no block may contain. These made conservation fail, because mempools never
// became empty.
export const expected: Expected = { verdict: "passed", ledger: {} };

export default scenario("invalid-stay-in-mempools")
  .topologyWith((t) => t.networkFull().validators(3))
  .wallets(20)
  .transactionsWith((txs) => txs.rate(3).invalid({ percent: 30 }))
  .expectConservation()
  .withRunDuration("60s")
  .build();
