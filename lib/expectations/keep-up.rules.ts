import { type Rules, rule } from "../model/rule.ts";

const NO_GROWTH = { explanation: "The chain stopped growing on all nodes." };

export const KEEP_UP_RULES = {
  "node behind": rule.wholeCheck({ explanation: "A node stayed behind the other nodes without catching up." }),
  "chain-stalled": rule.standstill("the chain stops growing", NO_GROWTH),
  standstill: rule.wholeCheck(NO_GROWTH),
} satisfies Rules;
