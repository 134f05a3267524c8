import { observeBlend } from "./chain-rules/blend.ts";
import { auditBeforeStop, collectAnswers, observeAnswers } from "./chain-rules/observe.ts";
import { judgeRules } from "./chain-rules/rules.ts";
import { keepUp } from "./keep-up.ts";
import { standingCheck } from "./kind.ts";
import { liveness } from "./liveness.ts";

/** Expects that each node keeps the rules of consensus, and that its routes and streams agree with its chain. */
export const chainRules = standingCheck({
  kind: "chain-rules",
  rule: "each node keeps the rules of consensus, and its routes agree with its chain",
  // Most findings are proofs. The others say since when something was late.
  dependsOnPace: false,

  observing: {
    observe: async (ctx) => void (await Promise.all([observeAnswers(ctx), observeBlend(ctx)])),
    lookBeforeStop: (ctx, node) => auditBeforeStop(ctx, node),
    collect: (ctx) => collectAnswers(ctx),
  },

  judge(evidence) {
    const objects = ({ kind }: { readonly kind: string }) => evidence.judgementOf(kind)?.outcome === "failed";
    return judgeRules(evidence, () => [keepUp, liveness].some(objects));
  },

  results: {
    figures: () => ["reports", "answers", "streamed", "prices", "estimates"],
  },
});
