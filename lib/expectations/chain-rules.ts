import { noOptions } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { notJudged } from "./findings.ts";

export const chainRules: BuiltInExpectation<typeof noOptions> = {
  kind: "chain-rules",
  options: noOptions,
  comes: "always",
  isReplaceable: true,
  needsChain: true,
  dependsOnPace: false,
  figures: () => [],
  describe: () => ["each node keeps the rules of consensus, and its routes agree with its chain"],
  judge: () => notJudged("the run recorded no evidence for it"),
};
