import { type Rules, rule } from "../model/rule.ts";

export const STEPS_RULES = {
  "step-failed": { impact: "plain", explanation: "A step threw an error or timed out." },
  "empty-group": rule.warning({ explanation: "A group of steps ended without running any step.", lead: null }),
} satisfies Rules;
