import { type Rules, rule } from "../model/rule.ts";

export const NO_UNEXPECTED_EXIT_RULES = {
  silence: rule.wholeCheck({ explanation: "A running node didn't answer for longer than `maxSilence`." }),
} satisfies Rules;
