import { type Rules, rule } from "../model/rule.ts";

export const CONVERGENCE_RULES = {
  "not-converged": rule.plain("the nodes take too long to agree on one chain again", {
    explanation: "The nodes didn't share one chain soon enough after a fault.",
    fields:
      "`fault` (its kind, such as `pause`), `target`, `ms` (how long the nodes took), `untilEnd` (true if they never converged)",
    metric: "slowestMs",
  }),
  "node-fell-behind": rule.plain("a node that no fault has hit falls behind", {
    explanation: "A node fell behind the others, although no fault affected it.",
    causedBy: { "moved-to-worse-chain": "moment" },
    fields: "`node`",
    metric: "longestLagMs",
  }),
} satisfies Rules;
