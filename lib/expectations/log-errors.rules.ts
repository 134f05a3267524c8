import { type Rules, rule } from "../model/rule.ts";
import { panicTitle, quoted, withCause } from "./titles.ts";

export const LOG_ERRORS_RULES = {
  panic: rule.plain(panicTitle, {
    explanation: "A node logged a panic.",
    fields: "`node`, `location`, `message`, `fault`",
    class: "panic",
  }),
  "log-error": rule.plain(
    ({ template, endsService }) =>
      `a node ${endsService ? "runs on without a service that ended with" : "logs the error"} ${quoted(withCause(String(template)))}`,
    {
      explanation: "Nodes logged an error that healthy nodes don't log.",
      fields:
        "`module`, `message`, `template` (the message with `#` for numbers and ids), `count`, `nodes`, `node` (if only one node logged the error), `fault`, `endsService`, `lacksOwnTx` (true if the error is about a missing transaction that the node's own newest blocks contain)",
      lead: "error",
      class: "logged error",
    },
  ),
  "frequent-error": rule.warning({
    title: ({ usualError }) => `one node logs the usual error "${usualError}" far more often than the others`,
    explanation:
      "One node logged a normally harmless error at least 20 times, and ten times as often as the other nodes.",
    lead: "warning",
  }),
  "log-unread": rule.plain("a node's log can't be read", {
    explanation: "A node's log couldn't be read. The check is then inconclusive, unless another log fails it.",
  }),
  // This is no lead: it only counts errors, and two builds with different wording seem to log twice as many.
  "more-log-errors": rule.warning({
    explanation: "The logs have more kinds of error than the result can list.",
    lead: null,
  }),
} satisfies Rules;
