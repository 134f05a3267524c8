import { type Rules, rule } from "../model/rule.ts";

export const THRESHOLDS_RULES = {
  "threshold-broken": rule.wholeCheck({
    explanation: "A metric broke a limit that the scenario sets.",
    fields:
      "`metric` (as the threshold names it), `op` (its comparison, such as `<=`), `limit`, `value`, `node` (if the metric is measured on each node)",
  }),
} satisfies Rules;
