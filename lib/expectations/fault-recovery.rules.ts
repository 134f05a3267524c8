import { type Rules, rule } from "../model/rule.ts";

export const FAULT_RECOVERY_RULES = {
  "not-recovered": rule.plain("a node doesn't follow the chain again", {
    explanation: "A fault took effect, but the affected nodes didn't recover after it ended.",
    fields: "`fault` (its kind, such as `pause`), `target`",
  }),
} satisfies Rules;
