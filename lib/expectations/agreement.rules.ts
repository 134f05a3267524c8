import { type Rules, rule } from "../model/rule.ts";

export const AGREEMENT_RULES = {
  "final-blocks-conflict": rule.plain("nodes disagree about a final block", {
    explanation: "Two nodes have different final blocks at the same height.",
    fields: "`height`, `nodes` (those outside the largest side, separated by spaces)",
  }),
  "final-block-reverted": rule.plain("a node replaces a final block", {
    explanation: "A node replaced a block that it had reported as final.",
    fields: "`node`, `height`",
  }),
} satisfies Rules;
