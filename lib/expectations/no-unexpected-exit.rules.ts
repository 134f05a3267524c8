import { type Rules, rule } from "../model/rule.ts";

export const NO_UNEXPECTED_EXIT_RULES = {
  "unexpected-exit": rule.wholeCheck({
    explanation: "A node or a service ended, although the run neither caused nor allowed that.",
    fields:
      "`node`, `code` (the exit code), `signal`, `cause` (`memory` or `backend`), `why` (the reason in words), `start` (1 unless the node was restarted)",
  }),
  silence: rule.wholeCheck({
    explanation: "A running node didn't answer for longer than `maxSilence`.",
    fields:
      "`node`, `ms` (how long it was silent), `untilEnd` (true if it never answered again), `why` (the error of the request)",
  }),
} satisfies Rules;
