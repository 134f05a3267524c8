import { type Rules, rule } from "../model/rule.ts";
import { LEADERSHIP_RULES } from "./leadership.rules.ts";

export const PROMPTNESS_RULES = {
  "block-not-passed-on": rule.plain("a new block reaches a neighbour late", {
    explanation: "A node had a new block, but 1.4 s later one of its neighbours still had a worse chain.",
  }),
  "chain-not-fetched": rule.plain("a node is slow to fetch its neighbour's better chain", {
    explanation:
      "A node still had a worse chain than its neighbour 1.4 s after a start or after the end of a partition.",
  }),
  "transaction-not-passed-on": rule.plain("a new transaction reaches a neighbour late", {
    explanation:
      "A node accepted a transaction, but a neighbour still didn't know the transaction at the end of the slot.",
  }),
  "transaction-not-sent-again": rule.plain("a node doesn't send a pending transaction to a new neighbour", {
    explanation:
      "A node didn't send a pending transaction to a newly connected neighbour. This rule is skipped after a `byte-burst` operation, which may fill the neighbour's mempool.",
  }),
  "turn-missed": rule.plain("a node wins a slot but makes no block", {
    explanation: "An online node won the lottery for a slot, but the slot got no block.",
  }),
  "led-while-bootstrapping": {
    ...LEADERSHIP_RULES["led-while-bootstrapping"],
    explanation: "A node made a block before it was online.",
  },
  "peers-miscounted": rule.plain("a node reports a wrong number of peers", {
    explanation: "A node reported more or fewer peers than it could reach.",
  }),
  "rival-not-dropped": rule.plain("a transaction stays in a mempool although a final one has spent its note", {
    explanation:
      "At the end of the run, a node's mempool still held a transaction although a conflicting transaction was final.",
  }),
} satisfies Rules;
