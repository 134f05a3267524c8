import { type Rules, rule } from "../model/rule.ts";

const TOO_MANY = { explanation: "More transactions were lost, refused or slow than the options allow." };

export const TRANSACTION_INCLUSION_RULES = {
  "transactions-not-included": rule.plain("accepted transactions never get into the chain", {
    ...TOO_MANY,
    fields: "`percent` (how many are in the chain)",
    metric: "includedPercent",
  }),
  "transactions-refused": rule.plain("nodes refuse too many valid transactions", {
    ...TOO_MANY,
    fields: "`percent` (how many were refused)",
    metric: "refusedPercent",
  }),
  "transactions-slow": rule.plain("transactions take too long to get into the chain", {
    ...TOO_MANY,
    fields: "`limit` (the option that was broken, such as `p95Ms`)",
  }),
  "transactions-dropped": rule.plain("a node's blocks lack transactions that it has accepted", {
    explanation: "A node left too many of the transactions that it had accepted out of its own blocks.",
    causedBy: { "transaction-forgotten": "run" },
    fields: "`node`",
  }),
  "transaction-forgotten": rule.plain("a running node forgets a transaction that it has accepted", {
    explanation: "A running node no longer knew a transaction that it had accepted.",
    signature: () => "forgotten",
  }),
  "unexplained-resend": rule.plain("leaders leave out a valid transaction until it is sent again", {
    explanation: "A transaction had to be sent again, because nodes left it out of blocks that had room for it.",
  }),
  "transaction-lost-in-reorganisation": rule.plain("a node forgets the transactions of an abandoned block", {
    explanation: "After switching branches, a node no longer knew a transaction from the abandoned branch.",
    signature: () => "abandoned",
  }),
  "transactions-not-passed-on": rule.plain("a node doesn't pass on its transactions", {
    explanation:
      "A node didn't send its transactions to its neighbours. In a run without traffic, the `ledger` check gives a warning of this name.",
  }),
  "mute-after-restart": rule.plain("a node no longer passes on its transactions", {
    explanation:
      "After a restart, a node didn't send its transactions to its neighbours. In a run without traffic, the `ledger` check gives a warning of this name.",
  }),
  "transactions-not-received": rule.plain("a node doesn't get the transactions that its neighbours have", {
    explanation: "A node didn't get the transactions that its neighbours had.",
  }),
  "invalid-transaction-accepted": rule.plain("a node accepts an invalid transaction", {
    explanation: "A node accepted a deliberately invalid transaction, or a block included one.",
    signature: () => "invalid",
    causedBy: { "spent-twice": "run" },
  }),
} satisfies Rules;
