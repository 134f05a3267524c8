import { type Rules, rule } from "../model/rule.ts";

const OF_CHANGE = "`node`, `from` and `to` (the names of its programs)";
const OF_EXCHANGE = "`maker` and `taker` (the names of the programs that made and missed the blocks)";

export const COMPATIBILITY_RULES = {
  "start-failed": rule.wholeCheck({
    explanation: "A node ended, or never showed its chain, after its program had changed.",
    fields: `${OF_CHANGE}, \`why\` (how it ended, or null)`,
  }),
  "chain-discarded": rule.wholeCheck({
    explanation: "A node started its new program without the chain that it had stored.",
    fields: OF_CHANGE,
  }),
  "final-block-lost": rule.wholeCheck({
    explanation: "A node's chain under its new program lacks a block that was final before the change.",
    fields: OF_CHANGE,
  }),
  "blocks-missed": rule.wholeCheck({
    explanation: "The nodes of one program missed too many consecutive blocks of another program.",
    fields: `${OF_EXCHANGE}, \`missed\`, \`accepted\``,
  }),
  "blocks-late": rule.wholeCheck({
    explanation: "The nodes of one program got most of another program's blocks with transactions late, or never.",
    fields: OF_EXCHANGE,
  }),
} satisfies Rules;
