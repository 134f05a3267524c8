import { type Rules, rule } from "../model/rule.ts";

export const FAIR_SHARE_RULES = {
  "unfair-share": rule.plain("a node's share of the blocks doesn't match its stake", {
    explanation: "A node made more or fewer blocks than its stake explains.",
    fields: "`node`, `blocks` (how many it made), `tooMany` (false if it made too few)",
  }),
} satisfies Rules;
