import { noOptions } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { notJudged } from "./findings.ts";

export const logErrors: BuiltInExpectation<typeof noOptions> = {
  kind: "log-errors",
  options: noOptions,
  comes: "always",
  isReplaceable: true,
  needsChain: true,
  dependsOnPace: false,
  figures: () => [],
  describe: () => ["no node panics, and errors in the logs are shown"],
  judge: () => notJudged("the run recorded no evidence for it"),
};
