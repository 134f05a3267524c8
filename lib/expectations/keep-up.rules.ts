import { type Rules, rule } from "../model/rule.ts";

const BEHIND = { explanation: "A node stayed behind the other nodes without catching up." };
const NO_GROWTH = { explanation: "The chain stopped growing on all nodes." };

export const KEEP_UP_RULES = {
  // A search has this name for the failure, but `knownBug` takes no kind with a space.
  "node behind": rule.wholeCheck(BEHIND),
  "node-behind": rule.wholeCheck({
    ...BEHIND,
    fields:
      "`node`, `ms` (how long it was behind), `height` (its height at the end of that time), `stuck` (true if its chain didn't grow meanwhile), `untilEnd` (true if it never caught up)",
  }),
  "not-ready": rule.wholeCheck({
    explanation: "A node without a chain wasn't ready after the drive.",
  }),
  "chain-stalled": rule.standstill("the chain stops growing", {
    ...NO_GROWTH,
    fields: "`ms` (how long no chain grew), `height` (the greatest height of a running node)",
  }),
  standstill: rule.wholeCheck(NO_GROWTH),
} satisfies Rules;
