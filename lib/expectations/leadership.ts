import { noOptions } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { notJudged } from "./findings.ts";

export const leadership: BuiltInExpectation<typeof noOptions> = {
  kind: "leadership",
  options: noOptions,
  comes: "always",
  isReplaceable: true,
  needsChain: true,
  dependsOnPace: false,
  figures: () => [],
  describe: () => ["every node with stake makes blocks"],
  judge: () => notJudged("the run recorded no evidence for it"),
};
