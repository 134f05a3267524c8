import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// Regression test: nodes may accept invalid transactions that no block can include. The mempools then never became
// empty, so the conservation check failed.
export const expected: Expected = { verdict: "passed", ledger: {} };

export default scenario("invalid-stay-in-mempools")
  .topologyWith((t) => t.networkFull().validators(3))
  .wallets(20)
  .transactionsWith((txs) => txs.rate(3).invalid({ percent: 30 }))
  .expectConservation()
  .withRunDuration("60s")
  .build();
