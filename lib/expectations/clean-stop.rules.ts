import { type Rules, rule } from "../model/rule.ts";
import type { Violation } from "../model/verdict.ts";
import { panicTitle, quotedName } from "./titles.ts";

const describeEnd = ({ signal, code }: Violation["fields"]) => String(signal ?? `exit code ${code}`);

export const CLEAN_STOP_RULES = {
  "no-stop": rule.plain("a node doesn't stop when it is asked to", {
    explanation: "The node didn't stop, and had to be killed.",
    fields: "`node`, `atEnd`",
  }),
  "slow-stop": rule.plain("a node takes too long to stop", {
    explanation: "The node took longer to stop than the option `within` allows.",
    fields: "`node`, `atEnd`, `ms`",
  }),
  "crash-at-stop": rule.plain((fields) => `a node ends with ${describeEnd(fields)} when it is asked to stop`, {
    explanation:
      "The node died of a different signal, or exited with a code other than 0. A `logos` node may also exit with code 1.",
    fields: "`node`, `atEnd`, `code`, `signal`",
    signature: describeEnd,
    class: "exit at stop",
    causedBy: { "panic-at-stop": "moment" },
  }),
  "panic-at-stop": rule.plain(
    (fields) => panicTitle(fields, fields["location"] ? " while it stops," : " while it stops"),
    {
      explanation: "The node logged a panic while it was stopping.",
      fields: "`node`, `atEnd`, `location`, `message`",
      signature: ({ location, message }) => String(location ?? quotedName(message)),
      class: "panic at stop",
    },
  ),
} satisfies Rules;
