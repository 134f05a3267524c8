import { type Rules, rule } from "../model/rule.ts";

export const LOGS_RULES = {
  "log-rule-broken": rule.wholeCheck({
    explanation: "A node's log has a line that the scenario forbids, or lacks one that it requires.",
    fields: "`node`, `pattern` (the source of the regular expression), `matches` (how many lines match)",
  }),
} satisfies Rules;
