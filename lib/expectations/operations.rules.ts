import { type Rules, rule } from "../model/rule.ts";
import { LEDGER_RULES } from "./ledger.rules.ts";
import { ODD_REQUESTS_RULES } from "./odd-requests.rules.ts";
import { answerText } from "./titles.ts";
import { TRANSACTION_INCLUSION_RULES } from "./transaction-inclusion.rules.ts";

const REFUSED = {
  explanation:
    "A node with room in its mempool refused a valid transaction, either at first or when the transaction was sent again.",
};
const UNTESTED = {
  explanation: "A type of operation couldn't be tested, for example because the node expects it in a different format.",
  isUntested: true,
  lead: null,
} as const;

export const OPERATIONS_RULES = {
  "valid-refused": rule.plain((fields) => `a node refuses a valid transaction with ${answerText(fields)}`, REFUSED),
  "resend-refused": rule.plain(
    (fields) => `a node refuses a transaction that it had accepted, with ${answerText(fields)}`,
    REFUSED,
  ),
  "valid-left-out": rule.plain("nodes accept a valid transaction, but no block takes it", {
    explanation: "Nodes accepted a valid transaction five times, but the transaction never reached the chain.",
  }),
  "unexplained-resend": {
    ...TRANSACTION_INCLUSION_RULES["unexplained-resend"],
    explanation: "A valid transaction had to be sent again, because three blocks with room for it left it out.",
  },
  "handed-over": rule.plain("a valid transaction gets into the chain only through another node", {
    explanation:
      "A valid transaction reached the chain only after it was sent to a different node. The check only warns if normal behaviour of the protocol may explain the delay.",
    lead: "tolerance",
  }),
  "wrong-included": rule.money(({ what }) => `a block has an invalid transaction with ${what}`, {
    explanation: "A block on any branch contains an invalid transaction.",
  }),
  "wrong-accepted": rule.plain(({ what }) => `a node accepts an invalid transaction with ${what}`, {
    explanation: "A node accepted a transaction that can never be valid.",
    causedBy: { "wrong-included": "flaw" },
  }),
  "both-rivals-included": rule.money("the chain has two transactions that spend the same note", {
    explanation: "The chain contains two transactions that spend the same note.",
  }),
  "funded-twice": {
    ...LEDGER_RULES["funded-twice"],
    explanation: "A node's wallet used the same note for two payments that were pending at the same time.",
  },
  "unlocked-note-unusable": rule.plain("a node's wallet doesn't pay with a note whose lock has ended", {
    explanation:
      "A node's wallet paid with another note, but kept refusing to pay with one whose lock had ended. A block then spent that note.",
  }),
  "mempool-lost": rule.plain("a node's mempool loses its transactions in a restart", {
    explanation: "After a restart, a node's mempool lacked a pending transaction that it had held before.",
  }),
  "reward-lost": rule.plain("a node has no reward to claim for its blocks of an earlier epoch", {
    explanation: "A node said that it had no reward, although it had made blocks in an earlier epoch and claimed none.",
  }),
  "claim-left-out": rule.plain("no block takes a node's claims of a reward", {
    explanation: "A node made three claims of a reward, but not even its own blocks included one.",
  }),
  "status-5xx": {
    ...ODD_REQUESTS_RULES["status-5xx"],
    explanation: "A real node answered a transaction with a 5xx status.",
  },
  "never-done": rule.warning({
    explanation: "One kind of operation never succeeded on one of the nodes.",
    lead: "warning",
  }),
  "unknown-form": rule.warning(UNTESTED),
  untested: rule.warning(UNTESTED),
  unsupported: rule.warning({
    explanation: "Your build of the node doesn't support a kind of operation, so the run didn't send that kind.",
    lead: null,
  }),
  "unsent-actions": rule.warning({
    explanation: "Some of the actions that the scenario lists didn't start or didn't finish.",
    lead: null,
  }),
} satisfies Rules;
