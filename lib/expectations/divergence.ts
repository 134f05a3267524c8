import { largest } from "../core/statistics/extremes.ts";
import { finalHeights, findDivergence, foldFinality } from "../model/evidence/folds/finality.ts";
import { names } from "../model/evidence/text.ts";
import { noOptions } from "../plan/bounds.ts";
import { inWindow, resultWith } from "./judging/judgements.ts";
import type { BuiltInExpectation } from "./kind.ts";

/**
 * Expects that two nodes disagree at their LIB, as a partition that outlasts finality should cause. Replaces agreement.
 * If no disagreement is seen, the run is inconclusive, because chance decides whether both branches become long enough.
 */
export const divergence: BuiltInExpectation<typeof noOptions> = {
  kind: "divergence",
  rule: "two nodes disagree about a final block",
  options: noOptions,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: true,

  planning: {
    describe: () => ["two nodes differ at or below their LIB; otherwise the run is inconclusive"],
  },

  judge: inWindow((evidence, window) => {
    const { chains } = foldFinality(evidence.events, window.closedSeq);
    const found = findDivergence(chains);
    const highestFinal = largest(finalHeights(chains), 0);
    const result = resultWith({
      figures: { highestFinal, firstConflict: found?.height ?? null },
      limits: { conflicts: 1 },
      findings:
        found?.blocks.map(({ id, nodes }) => `block ${id} is final at height ${found.height} for ${names(nodes)}`) ??
        [],
    });
    return found
      ? result("passed", `nodes differ at or below their LIB, first at height ${found.height}`)
      : result("inconclusive", `no two nodes were seen to differ at or below their LIB, up to height ${highestFinal}`);
  }),

  results: {
    figures: () => ["highestFinal", "firstConflict"],
  },
};
