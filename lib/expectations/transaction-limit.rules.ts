import { type Rules, rule } from "../model/rule.ts";

export const TRANSACTION_LIMIT_RULES = {
  "limit-too-low": rule.wholeCheck({
    explanation: "The network didn't sustain the rate of transactions that `atLeast` requires.",
    fields: "`rate` (the lowest rate that it didn't sustain)",
  }),
} satisfies Rules;
