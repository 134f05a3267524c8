import { scenario } from "nomos-run";
import type { Expected } from "./regressions.test.ts";

// A malformed judgement ended the run with a generic stage error that didn't name the expectation.
export const expected: Expected = { verdict: "inconclusive", ledger: {} };

export default scenario("judgement-without-summary")
  .topologyWith((t) => t.validators(2))
  .withExpectation({ name: "mine", judge: () => JSON.parse('{"outcome":"passed"}') })
  .withRunDuration("20s")
  .build();
