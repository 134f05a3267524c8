import { type Rules, rule } from "../model/rule.ts";

export const LIVENESS_RULES = {
  "too-few-blocks": rule.plain("the chain grows too slowly", {
    explanation: "The chain has fewer blocks than bad luck can explain.",
    fields: "`blocks`, `missing` (how many more blocks were needed)",
    metric: "blocks",
    causedBy: { "stopped-leading": "run" },
  }),
  "gap-too-long": rule.standstill("no block is made for too long", {
    explanation: "The chain went without a block for longer than bad luck can explain.",
    fields: "`slots` (the length of the gap), `fromSlot`",
    metric: "longestGap",
  }),
} satisfies Rules;
