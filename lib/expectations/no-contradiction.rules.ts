import { type Rules, rule } from "../model/rule.ts";

const STATEMENTS: Readonly<Record<string, string>> = {
  height: "a node reports a wrong height for its tip",
  slot: "a node reports a wrong slot for its tip",
  lib: "a node reports a last final block that doesn't fit its tip",
  block: "a node reports a tip whose blocks it doesn't have",
};

export const NO_CONTRADICTION_RULES = {
  equivocation: rule.wholeCheck({
    explanation: "A leader signed two blocks for one slot.",
    fields: "`node`, `slot`, `blocks` (how many it signed)",
  }),
  "false-statement": rule.plain(({ about }) => STATEMENTS[String(about)] ?? "a node contradicts its own blocks", {
    isWholeCheck: true,
    metric: "contradictions",
    explanation: "A node's own blocks contradict what it reported about its chain.",
    fields: "`node`, `about` (`height`, `slot`, `lib` or `block`), `said`, `seen` (what its blocks show)",
    signature: ({ about }) => String(about),
    // A node's later false statements tend to follow from its first.
    causedBy: { "false-statement": "run" },
    route: "GET /cryptarchia/info",
    loss: ({ about }) => (about === "block" ? "uncounted" : undefined),
  }),
} satisfies Rules;
