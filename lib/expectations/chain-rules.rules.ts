import { type Rules, rule } from "../model/rule.ts";
import { LEDGER_RULES } from "./ledger.rules.ts";
import { offBy } from "./titles.ts";

const FINALITY = {
  explanation: "A final block must stay final, even when the node restarts.",
  partOf: ["final-blocks-stay"],
};
const DEPTH = {
  explanation:
    "A node's last final block must be k blocks below its tip, where k is the security parameter. The last final block may be deeper while the node bootstraps.",
  partOf: ["final-blocks-are-deep"],
};
const WRONG_DEPTH = { ...DEPTH, movesFinalBlock: true } as const;
const BEST_CHAIN = {
  explanation:
    "A node must follow the longest chain that it knows, and choose between equally long chains by the tie-break rule.",
  partOf: ["chains-improve"],
};
const LISTS = {
  explanation:
    "The list of headers that a node returns must match its chain, including the first and the last block. A `logos` node's list of final blocks must match its chain too.",
  partOf: ["routes-agree"],
};
const OLD_BLOCKS = {
  explanation: "A node must keep returning each block of its chain, with unchanged content and events.",
  partOf: ["routes-agree"],
};
const FINAL_STREAM = {
  explanation: "A node's stream of final blocks must deliver each final block once, in order and within 3 s.",
  route: "GET /cryptarchia/lib-stream",
  partOf: ["streams-are-whole"],
};
const BLOCK_STREAM = {
  explanation:
    "A node's stream of new blocks must stay open, and deliver each block that the node applies: once, after its parent, and with the node's tip and last final block. The stream may skip blocks while the node catches up by 12 blocks or more.",
  route: "GET /cryptarchia/events/blocks/stream",
  partOf: ["streams-are-whole"],
};
const PRICES = {
  explanation:
    "On `logos` nodes, gas prices must follow demand: the price of execution with each block, and the price of storage with each epoch.",
  partOf: ["prices-follow-use"],
  isPeriodic: true,
} as const;
const ESTIMATES = {
  explanation:
    "A `logos` node must estimate the total stake from the number of slots that had a block, and use that estimate for the whole epoch.",
  partOf: ["estimates-carry-over", "estimates-follow-blocks"],
  isPeriodic: true,
} as const;
const ACTIVITY = {
  explanation: "Each Blend provider must get its proofs of activity into the chain.",
  partOf: ["providers-stay-active"],
};
const FAILED_REQUEST = {
  explanation:
    "A node answered a valid request about the chain or Blend with a 5xx status, or closed its stream of final blocks.",
  lead: "warning",
} as const;

export const CHAIN_RULES = {
  "final-block-fell-back": rule.plain("a node's last final block moves back", {
    ...FINALITY,
    causedBy: { "moved-to-worse-chain": "moment" },
    loss: ({ from, to }) => ({ of: "final", from: Number(from), to: Number(to) }),
  }),
  "final-block-changed-branch": rule.plain("a node leaves its last final block for another branch", FINALITY),
  "final-too-early": rule.plain("a node finalises a block with fewer than k blocks on top", WRONG_DEPTH),
  "final-too-late": rule.plain("a node doesn't finalise a block with k blocks on top", WRONG_DEPTH),
  "final-block-unknown": rule.plain("a node reports a last final block that isn't in its chain", DEPTH),
  "height-fell-over-restart": rule.plain("a node loses blocks that it had stored", {
    explanation:
      "A restarted node must load all its blocks, and a restored node must load all blocks of its snapshot. A real node may lose the blocks of the last 2 s before it stopped.",
    partOf: ["restarts-keep-blocks", "restored-states-load"],
    loss: ({ from, to }) => ({ of: "tip", from: Number(from), to: Number(to) }),
  }),
  "moved-to-worse-chain": rule.plain(
    ({ from, to }) =>
      from === to
        ? "a node breaks the rule for ties between chains of equal length"
        : "a node switches to a shorter chain",
    { ...BEST_CHAIN, signature: ({ from, to }) => (from === to ? "a tie" : "a shorter chain") },
  ),
  "better-branch-ignored": rule.plain("a node stays on its branch although it knows a better one", BEST_CHAIN),
  "built-on-old-block": rule.plain("a leader builds on an older block than its tip", {
    explanation: "A node's new block must be higher than the tip that the node had before that slot.",
    partOf: ["leaders-build-on-their-tips"],
  }),
  "slot-did-not-rise": rule.plain("a node accepts a block whose slot isn't later than its parent's", {
    explanation: "A block must have a later slot than its parent.",
    partOf: ["slots-rise"],
  }),
  "tip-ahead-of-clock": rule.plain("a node accepts a block from a future slot", {
    explanation:
      "A node must not accept a block before its own clock has reached the block's slot. On an overloaded machine, a block may be accepted up to 2.5 s early.",
    partOf: ["tips-are-not-ahead"],
  }),
  "headers-differ": rule.plain("a node's list of headers differs from its chain", {
    ...LISTS,
    route: "GET /cryptarchia/headers",
  }),
  "final-blocks-differ": rule.plain("a node's list of final blocks by slot differs from its chain", {
    ...LISTS,
    route: "GET /cryptarchia/blocks",
  }),
  "block-vanished": rule.plain("a node doesn't serve a block of its own chain", OLD_BLOCKS),
  "block-changed": rule.plain(
    ({ part }) => `a node serves a block with ${part ? `a change in its ${part}` : "other content than before"}`,
    { ...OLD_BLOCKS, signature: ({ part }) => (part ? `its ${part}` : undefined) },
  ),
  "final-stream-gap": rule.plain("a node's stream of final blocks skips blocks", FINAL_STREAM),
  "final-stream-repeat": rule.plain("a node's stream of final blocks repeats a height", FINAL_STREAM),
  "final-stream-wrong": rule.plain("a node's stream of final blocks gives a wrong block or height", FINAL_STREAM),
  "final-stream-early": rule.plain("a node streams a block as final before it is final", FINAL_STREAM),
  "block-stream-gap": rule.plain(
    "a node's stream of new blocks leaves out blocks that the node has applied",
    BLOCK_STREAM,
  ),
  "block-stream-order": rule.plain("a node's stream of new blocks gives a block before its parent", BLOCK_STREAM),
  "block-stream-repeat": rule.plain("a node's stream of new blocks repeats a block", BLOCK_STREAM),
  "block-stream-wrong": rule.plain(({ part }) => `a node's stream of new blocks has a wrong value for the ${part}`, {
    ...BLOCK_STREAM,
    signature: ({ part }) => String(part),
  }),
  "block-stream-ended": rule.plain("a node ends its stream of new blocks while it runs on", BLOCK_STREAM),
  "chain-stood-still": rule.standstill("the chain stands still for a time", {
    explanation: "While nodes with stake are running, the chain of at least one node must grow.",
    partOf: ["chain-moves"],
  }),
  "price-fell-to-zero": rule.plain(({ price }) => `the price of ${price} falls to zero`, {
    ...PRICES,
    signature: ({ price }) => String(price),
  }),
  "price-off-rule": rule.plain(
    ({ price, said, due }) => `the price of ${price} is ${offBy(said, due)} for the chain's use`,
    { ...PRICES, signature: ({ price, said, due }) => `${price} ${offBy(said, due)}` },
  ),
  "prices-differ": rule.plain(
    ({ price, afterRestart }) =>
      afterRestart
        ? `a node that has restarted from its saved ledger has another price of ${price} than the others`
        : `nodes have different prices of ${price} after the same block`,
    { ...PRICES, signature: ({ price }) => String(price) },
  ),
  "estimate-not-used": rule.plain(
    "a node doesn't use its new estimate of the total stake in the next epoch",
    ESTIMATES,
  ),
  "estimate-off-rule": rule.plain(
    ({ said, due }) => `the estimate of the total stake is ${offBy(said, due)} for the epoch's blocks`,
    { ...ESTIMATES, signature: ({ said, due }) => offBy(said, due) },
  ),
  "online-too-early": rule.plain("a node goes online before its bootstrap period has ended", {
    explanation: "A new node must not go online before the scenario's `bootstrapPeriod` has passed.",
    partOf: ["bootstraps-last"],
  }),
  "online-without-download": rule.plain("a node goes online although no peer has answered its initial download", {
    explanation:
      "With `initialDownload`, a node that starts while it is cut off must make no block until it can reach a peer. A cut-off node without final blocks must not go online either.",
    partOf: ["downloads-come-first"],
  }),
  "held-transaction-left-out": rule.plain("a leader leaves a valid transaction of its mempool out of its block", {
    explanation:
      "A real node that accepted a valid transaction of the `operations` workload must put it into its next block, provided that the block has room and the transaction's inputs exist.",
    partOf: ["leaders-take-what-they-hold"],
  }),
  "abandoned-transaction-lost": rule.plain("a leader doesn't include the transactions of its abandoned branch again", {
    explanation:
      "After a real node switches branches, its next block must include the transactions that only the old branch had. Transactions may be missing if the block is full, or if the node logged their removal.",
    partOf: ["abandoned-transactions-return"],
  }),
  "blend-role-off-ledger": rule.plain(
    ({ isCore }) =>
      isCore
        ? "a node works as a core node of Blend although it is no member"
        : "a member of Blend doesn't work as a core node",
    {
      explanation:
        "A node must work as a core node of the Blend mix network in exactly those epochs in which its ledger lists it as a member. The rule skips the epoch in which a node goes online with an outdated chain.",
      partOf: ["members-match-ledger"],
      signature: ({ isCore }) => (isCore ? "core without membership" : "member but no core"),
    },
  ),
  "provider-inactive": rule.plain("a Blend provider gets no proof of activity into the chain", {
    ...ACTIVITY,
    lead: "chance",
  }),
  "providers-never-active": rule.plain("no Blend provider gets a proof of activity into the chain", ACTIVITY),
  "blend-without-peers": rule.plain("a core node has no peer in Blend for a whole epoch", {
    explanation:
      "A core node of Blend must have a Blend peer at some time in each epoch, unless there was a fault in that epoch or the previous one.",
    partOf: ["cores-have-peers"],
  }),
  "provider-request-lost": rule.plain(({ request }) => `a provider's request to ${request} never reaches the ledger`, {
    explanation:
      "When a node accepts a request to withdraw as a provider, the withdrawal must be in its ledger within ten blocks, unless a fault or a burst of traffic delays it.",
    partOf: ["requests-take-effect"],
  }),
  "server-error": { ...LEDGER_RULES["server-error"], explanation: FAILED_REQUEST.explanation, isWarning: true },
  "final-stream-broke": rule.warning(FAILED_REQUEST),
  "connection-lost": rule.warning({
    explanation:
      "nomos-run had to reconnect two nodes although no fault had separated them. The metric `dials` counts how often nomos-run asked a node to connect to a peer.",
    lead: "repair",
  }),
  "unknown-value": rule.warning({
    explanation: "An answer has a value that nomos-run doesn't know, so the checks that need it weren't judged.",
    lead: "warning",
  }),
  "wallet-behind": rule.warning({ explanation: "nomos-run had to ask a node twice to get a balance.", lead: "repair" }),
} satisfies Rules;
