import { type Rules, rule } from "../model/rule.ts";
import { answerText, offBy } from "./titles.ts";

const WRONG_SUM = { explanation: "A transaction creates or destroys money, or creates a note that already exists." };
const WRONG_ROOT = {
  explanation:
    "A transfer of private notes spends from a root that its chain lacks, that has expired, or that doesn't contain the note yet.",
};
const UNUSABLE_NOTE = {
  explanation: "A transaction uses a note that is already spent, doesn't exist, is locked or belongs to someone else.",
};
const WRONG_MESSAGE = {
  explanation: "A message doesn't follow its channel's previous message, or its signer may not write to the channel.",
};
const WRONG_OPERATION = {
  explanation:
    "An operation repeats a service provider's declaration, names an unknown declaration, or reuses a nonce.",
};
const WRONG_HOLDINGS = { explanation: "A node reports a wrong balance or wrong notes for a key." };
const NO_BALANCE = { explanation: "A node can't report a balance, or its answer is outdated or inconsistent." };
const WRONG_STATUS = {
  explanation: "A node reports a wrong status for a transaction, or lists an included transaction as pending.",
};
const WRONG_MEMPOOL = {
  explanation: "A node's list of pending transactions disagrees with the count or the statuses that the node reports.",
};
const WRONG_STATE = {
  explanation:
    "A node reports the wrong message as a channel's newest, or reports a service provider's declaration wrongly.",
};
const BAD_FUNDING = { explanation: "A node's wallet funds a transaction in such a way that no block includes it." };

export const LEDGER_RULES = {
  "value-created": rule.money("the chain has a transaction that creates value", WRONG_SUM),
  "value-destroyed": rule.plain("the chain has a transaction that destroys value", WRONG_SUM),
  "note-created-twice": rule.money("the chain creates the same note twice", WRONG_SUM),
  "wrong-note-changes": rule.money("a block changes other notes than its transactions and rewards do", {
    explanation: "The commitments or nullifiers that a node adds for a block are not those of the block's content.",
  }),
  "fee-too-low": rule.money("the chain has a transaction that pays too low a fee", {
    explanation: "A transaction in the chain pays less than the minimum fee.",
  }),
  "included-twice": rule.money("the chain has the same transaction twice", {
    explanation: "The same transaction is in the chain twice.",
  }),
  "unknown-root": rule.plain("the chain has a transfer that spends from a root which it never had", WRONG_ROOT),
  "root-too-old": rule.plain("the chain has a transfer that spends from an expired root", WRONG_ROOT),
  "note-too-young": rule.plain(
    "the chain has a transfer that spends a note which its root doesn't contain",
    WRONG_ROOT,
  ),
  "spent-twice": rule.money("the chain spends the same note twice", UNUSABLE_NOTE),
  "spent-unknown-note": rule.money("the chain has a transaction that spends a note which doesn't exist", UNUSABLE_NOTE),
  "spent-locked-note": rule.money("the chain has a transaction that spends a locked note", UNUSABLE_NOTE),
  "spent-foreign-note": rule.money("the chain has a transaction that spends another owner's note", UNUSABLE_NOTE),
  "locked-unknown-note": rule.plain("the chain has a declaration that locks a note which doesn't exist", UNUSABLE_NOTE),
  "channel-forked": rule.plain("the chain has a message that doesn't follow its channel's tip", WRONG_MESSAGE),
  "channel-of-another": rule.plain("the chain has a message from a key that doesn't own the channel", WRONG_MESSAGE),
  "declared-twice": rule.plain("the chain has the same declaration twice", WRONG_OPERATION),
  "unknown-declaration": rule.plain("the chain has an operation on a declaration that doesn't exist", WRONG_OPERATION),
  "nonce-reused": rule.plain("the chain has an operation that reuses a declaration's nonce", WRONG_OPERATION),
  "wrong-balance": rule.plain(({ said, model }) => `a node reports a balance that is ${offBy(said, model)}`, {
    ...WRONG_HOLDINGS,
    signature: ({ said, model }) => offBy(said, model),
  }),
  "spent-note-listed": rule.plain("a node's wallet still lists a spent note", WRONG_HOLDINGS),
  "unknown-note-listed": rule.plain("a node's wallet lists a note that its chain lacks", WRONG_HOLDINGS),
  "note-missing": rule.plain("a node's wallet lacks a note that its chain has", WRONG_HOLDINGS),
  "wrong-note-value": rule.plain("a node's wallet lists a note with a wrong value", WRONG_HOLDINGS),
  "wrong-older-holdings": rule.plain("a node reports a wrong balance or wrong notes for an older block", {
    explanation: "A node reports a key's current balance and notes correctly, but answers wrongly for an older block.",
  }),
  "balance-fails": rule.plain("a node can't report a balance at its tip", NO_BALANCE),
  "balance-outdated": rule.plain("a node reports the balance at an older block than its tip", NO_BALANCE),
  "balance-inconsistent": rule.plain("a node reports two different balances for the same block", NO_BALANCE),
  "wrong-status": rule.plain(
    ({ said }) =>
      said === "unknown"
        ? "a node doesn't know a transaction that its chain has"
        : "a node reports a transaction in a block where its chain doesn't have it",
    { ...WRONG_STATUS, signature: ({ said }) => (said === "unknown" ? "unknown" : "a wrong block") },
  ),
  "included-but-pending": rule.plain("a transaction stays in a node's mempool although its chain has it", WRONG_STATUS),
  "wrong-mempool-count": rule.plain("the size that a node reports for its mempool differs from its list", {
    ...WRONG_MEMPOOL,
    causedBy: { "included-but-pending": "moment" },
  }),
  "pending-but-unknown": rule.plain("a node reports a transaction of its mempool as unknown", WRONG_MEMPOOL),
  "server-error": rule.plain((fields) => `a node keeps answering ${fields["route"]} with ${answerText(fields)}`, {
    explanation: "A node keeps answering one of the check's requests with an HTTP status of 500 or more.",
    signature: ({ route }) => String(route),
  }),
  "wrong-channel-tip": rule.plain("a node reports a wrong tip for a channel", WRONG_STATE),
  "wrong-declaration": rule.plain(
    ({ said, model }) => {
      if (said === "absent") return "a node doesn't list a declaration that its chain has";
      if (model === "absent") return "a node lists a declaration that its chain lacks";
      return "a node reports a wrong state or nonce for a declaration";
    },
    {
      ...WRONG_STATE,
      signature: ({ said, model }) =>
        said === "absent" ? "missing" : model === "absent" ? "unknown" : "a wrong state",
    },
  ),
  "funded-with-unusable-note": rule.plain(
    ({ problem }) => `a node's wallet funds a transaction with a note that is ${problem}`,
    BAD_FUNDING,
  ),
  "funded-but-left-out": rule.plain("a node funds a transaction but leaves it out of its own block", BAD_FUNDING),
  "funded-twice": rule.plain("a node's wallet gives the same note to two payments", {
    explanation: "A node's wallet uses the same note for two payments within seven blocks, on any branch.",
  }),
  "not-compared": rule.warning({
    explanation: "A node didn't answer the check's requests at the end of the run.",
    lead: "warning",
  }),
  "unknown-operation": rule.warning({
    explanation: "A block has an operation that the check's model of the ledger doesn't know.",
    lead: "warning",
  }),
} satisfies Rules;

export type LedgerRuleId = keyof typeof LEDGER_RULES;
