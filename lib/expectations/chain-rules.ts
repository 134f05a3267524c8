import { noOptions } from "../plan/bounds.ts";
import { observeBlend } from "./chain-rules/blend.ts";
import { auditBeforeStop, collectAnswers, observeAnswers } from "./chain-rules/observe.ts";
import { judgeRules } from "./chain-rules/rules.ts";
import { keepUp } from "./keep-up.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { liveness } from "./liveness.ts";

/** Expects that each node keeps the rules of consensus, and that its routes and streams agree with its chain. */
export const chainRules: BuiltInExpectation<typeof noOptions> = {
  kind: "chain-rules",
  options: noOptions,
  comes: "always",
  hasKnownFaults: true,
  isReplaceable: true,
  needsChain: true,
  // Most findings are proofs. The others say since when something was late.
  dependsOnPace: false,
  figures: () => ["reports", "answers", "streamed", "prices", "estimates"],
  kindsOfFinding: ({ violations = [] }) => [...new Set(violations.map(({ kind }) => kind))],
  describe: () => ["each node keeps the rules of consensus, and its routes agree with its chain"],
  observe: async (ctx) => void (await Promise.all([observeAnswers(ctx), observeBlend(ctx)])),
  lookBeforeStop: (ctx, node) => auditBeforeStop(ctx, node),
  collect: (ctx) => collectAnswers(ctx),

  judge(evidence) {
    const objects = ({ kind }: { readonly kind: string }) => evidence.judgementOf(kind)?.outcome === "failed";
    return judgeRules(evidence, () => [keepUp, liveness].some(objects));
  },
};
