import { type Rules, rule } from "../model/rule.ts";

const STEADY_GROWTH = { explanation: "A node's memory or disk use kept growing by more than the limit per block." };
const LEAKED_HANDLES = {
  explanation:
    "A node kept gaining more than one open file or thread for every 20 blocks, and gained more than 32 in total.",
};
const FASTER_GROWTH = { explanation: "A node's memory or disk use grew faster and faster." };

export const GROWTH_RULES = {
  "memory-keeps-growing": rule.plain("a node's memory use keeps growing with the chain", STEADY_GROWTH),
  "disk-keeps-growing": rule.plain("a node's disk use grows by too much with each block", STEADY_GROWTH),
  "files-keep-growing": rule.plain("a node keeps more and more files open", LEAKED_HANDLES),
  "threads-keep-growing": rule.plain("a node has more and more threads", LEAKED_HANDLES),
  "memory-grows-faster": rule.plain("a node's memory use grows faster and faster", FASTER_GROWTH),
  "disk-grows-faster": rule.plain("a node's disk use grows faster and faster", FASTER_GROWTH),
} satisfies Rules;
