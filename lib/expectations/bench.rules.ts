import { type Rules, rule } from "../model/rule.ts";

export const BENCH_RULES = {
  "endpoint-too-slow": rule.wholeCheck({
    explanation: "The 95th percentile of an endpoint's response times was above its limit.",
    fields: "`node`, `endpoint`, `phase` (`load` or `idle`), `ms` (the percentile)",
  }),
} satisfies Rules;
