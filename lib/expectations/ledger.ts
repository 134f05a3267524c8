import { noOptions } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { notJudged } from "./findings.ts";

export const ledger: BuiltInExpectation<typeof noOptions> = {
  kind: "ledger",
  options: noOptions,
  comes: "with-wallets",
  isReplaceable: true,
  needsChain: true,
  dependsOnPace: false,
  figures: () => [],
  describe: () => ["each node's notes, balances and transactions follow from its chain"],
  judge: () => notJudged("the run recorded no evidence for it"),
};
