import { type Rules, rule } from "../model/rule.ts";

export const PROPAGATION_RULES = {
  unheard: rule.plain("a node's blocks don't reach the other nodes", {
    isWholeCheck: true,
    explanation: "Too many of a node's blocks didn't become part of the chain.",
    fields:
      "`node`, `downMs` (how long the node was down in its last restart before its blocks got lost), `heardBefore` (how many of the node's blocks reached other nodes by gossip between its restart and its first lost block), `usualError` (the name of a normally harmless error that this node logged more often than any other node), `peersDownMs` (the longest downtime among the node's peers, if all of them have restarted since the node started), `receivedPercent` (the percentage of other nodes' blocks that the node received by gossip between its peers' restart and its first lost block)",
  }),
  "dead-link": rule.plain("a node's blocks don't reach one of its neighbours", {
    isWholeCheck: true,
    explanation: "A node's blocks don't reach one of its neighbours.",
    fields:
      "`node` (the sender), `peer` (the receiver), `downMs` (how long the node was down in its last restart before its blocks got lost)",
  }),
} satisfies Rules;
