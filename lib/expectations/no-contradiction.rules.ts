import { type Rules, rule } from "../model/rule.ts";

export const NO_CONTRADICTION_RULES = {
  equivocation: rule.wholeCheck({
    explanation: "A leader signed two blocks for one slot.",
    fields: "`node`, `slot`, `blocks` (how many it signed)",
  }),
  "false-statement": rule.wholeCheck({
    explanation: "A node's own blocks contradict what it reported about its chain.",
    fields: "`node`, `about` (`height`, `slot`, `lib` or `block`), `said`, `seen` (what its blocks show)",
    signature: ({ about }) => String(about),
    route: "GET /cryptarchia/info",
    loss: ({ about }) => (about === "block" ? "uncounted" : undefined),
  }),
} satisfies Rules;
