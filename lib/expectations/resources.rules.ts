import { type Rules, rule } from "../model/rule.ts";

export const RESOURCES_RULES = {
  "usage-too-high": rule.wholeCheck({
    explanation: "A node used more memory or CPU time than the scenario allows.",
    fields: "`node`, `metric` (`cpuPercent`, `residentMiB` or `privateMiB`), `value`",
  }),
} satisfies Rules;
