import * as v from "valibot";
import { observeBlend } from "./chain-rules/blend.ts";
import { auditBeforeStop, collectAnswers, observeAnswers } from "./chain-rules/observe.ts";
import { judgeRules } from "./chain-rules/rules.ts";
import { CHAIN_RULES } from "./chain-rules.rules.ts";
import { keepUp } from "./keep-up.ts";
import { standingCheck } from "./kind.ts";
import { liveness } from "./liveness.ts";

const schema = v.strictObject({
  /** Highest probability that a healthy network breaks each statistical rule; 1e-6 if it is left out. */
  falseAlarm: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1))),
});
const FALSE_ALARM = 1e-6;

/** Expects that each node keeps the rules of consensus, and that its routes and streams agree with its chain. */
export const chainRules = standingCheck<typeof schema>({
  kind: "chain-rules",
  rule: "each node keeps the rules of consensus, and its routes agree with its chain",
  rules: CHAIN_RULES,
  options: schema,
  // Most of this check's violations don't depend on timing. The others record when their delay began, so that a busy
  // machine can excuse them.
  dependsOnPace: false,

  planning: {
    // There is one statistical rule for a standstill. With Blend, two more look for providers' missing proofs.
    falseAlarm: ({ falseAlarm = FALSE_ALARM }, { chain }) => (chain?.blend ? 3 : 1) * falseAlarm,
  },

  observing: {
    observe: async (ctx) => void (await Promise.all([observeAnswers(ctx), observeBlend(ctx)])),
    lookBeforeStop: (ctx, node) => auditBeforeStop(ctx, node),
    collect: (ctx) => collectAnswers(ctx),
  },

  judge(evidence, { falseAlarm = FALSE_ALARM }) {
    const objects = ({ kind }: { readonly kind: string }) => evidence.judgementOf(kind)?.outcome === "failed";
    return judgeRules(evidence, falseAlarm, () => [keepUp, liveness].some(objects));
  },

  results: {
    toJudge: "let a node run until it reports its chain",
    figures: () => ["reports", "answers", "streamed", "prices", "estimates", "dials"],
  },
});
