import { type Rules, rule } from "../model/rule.ts";

export const PROMQL_RULES = {
  "series-beyond-limit": rule.wholeCheck({
    explanation: "A series of a query stayed beyond the scenario's limit for too long.",
    fields: "`query`, `series` (its name with its labels), `value` (its worst)",
  }),
} satisfies Rules;
