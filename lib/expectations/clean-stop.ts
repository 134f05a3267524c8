import { noOptions } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { notJudged } from "./findings.ts";

export const cleanStop: BuiltInExpectation<typeof noOptions> = {
  kind: "clean-stop",
  options: noOptions,
  comes: "always",
  isReplaceable: true,
  needsChain: true,
  dependsOnPace: false,
  figures: () => [],
  describe: () => ["each node stops cleanly and in time when it is asked to"],
  judge: () => notJudged("the run recorded no evidence for it"),
};
