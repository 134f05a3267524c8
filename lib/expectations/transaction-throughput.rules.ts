import { type Rules, rule } from "../model/rule.ts";

export const TRANSACTION_THROUGHPUT_RULES = {
  "rate-too-low": rule.plain("the chain includes transactions at too low a rate", {
    explanation: "The chain included transactions at a lower rate than `atLeast`.",
    fields: "`rate` (in the unit of `atLeast`)",
  }),
} satisfies Rules;
