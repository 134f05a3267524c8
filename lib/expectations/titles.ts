/**
 * The titles for the findings of built-in checks, and the ways in which one rule can be broken.
 *
 * A title is one short sentence in the present tense. It has nothing that differs from run to run, such as ids, names of
 * nodes, times and counts. It doesn't say what came before, because a search puts the trigger in front of it.
 */
import type { RunEvent } from "../model/events/events.ts";
import { failedStep } from "../model/evidence/folds/steps.ts";
import { fingerprint, ownFingerprint, wholeWords } from "../model/evidence/text.ts";
import type { Violation } from "../model/verdict.ts";

/** The title of a violation. Its wording is the same in every run. */
export interface Named {
  readonly title: string;
  /**
   * Distinguishes bugs that break the same rule. It is part of a bug's stored name, so never reword it. Each value
   * becomes a separate finding, so don't define values that a single bug often causes together.
   */
  readonly way?: string | undefined;
  /** Set if the rule is judged only at fixed moments, so that the time of a violation says nothing about its cause. */
  readonly isPeriodic?: true;
}

type Fields = Violation["fields"];

const MOST_QUOTED = 70;
/**
 * Matches a short word that ends with digits, such as `sha256`, which isn't an id. The parts of a UUID can look the
 * same, but follow a dash.
 */
const WORD = /^[a-z]+\d{1,3}$/i;

/** Quotes the start of a message for a bug's name, with placeholders for its numbers and ids. */
function quotedName(message: unknown): string {
  return `"${wholeWords(ownFingerprint(String(message)), MOST_QUOTED)}"`;
}

/** Quotes the start of a message for readers, with dots for its numbers and ids. */
export function quoted(message: unknown): string {
  const text = String(message)
    .slice(0, 10 * MOST_QUOTED)
    .replace(/\n.*/s, "")
    .replace(/\b(?:validator|executor)-\d+/g, "a node")
    .replace(/\b(?:NxN|N|[a-f]{8,})\b|#(?!\w)/g, "…")
    .replace(/(-?)([a-z]*\d(?:[a-z\d]|\.\d)*)/gi, (whole, dash: string, word: string) =>
      !dash && WORD.test(word) ? whole : `${dash}…${/^[\d.]+([a-z]{1,3})$/i.exec(word)?.[1] ?? ""}`,
    );
  return `"${wholeWords(text, MOST_QUOTED)}"`;
}

/** Shortens a long chain of errors to the first and the last error, because the last one is the root cause. */
function withCause(message: string): string {
  if (message.length <= MOST_QUOTED) return message;
  const [first = "", ...causes] = message.replace(/ \{.*/s, "").split(": ");
  const cause = causes.findLast((link) => /[a-z]{3}/i.test(link))?.replace(/\. .*/s, "");
  return cause ? `${first}: ${cause}` : message;
}

/** Returns the error message in a node's HTTP response; undefined if it has only a generic one or none. */
function messageIn({ status, said }: Fields): string | undefined {
  if (typeof status !== "number" || status < 400 || typeof said !== "string") return undefined;
  // Use a regular expression, because the recorded body may be truncated and so not valid JSON.
  const message = (/"message":\s*"((?:[^"\\]|\\.)*)/.exec(said)?.[1] ?? said).trim();
  return message === "" || /^internal server error$/i.test(message) ? undefined : message.replace(/0x[\da-f]+/gi, "N");
}

/** Returns a node's refusal message without its numbers and ids, so that repeated refusals compare equal. */
export function refusalIn(fields: Fields): string | undefined {
  const message = messageIn(fields);
  return message && fingerprint(message);
}

function answer(fields: Fields): string {
  const message = messageIn(fields);
  return `status ${fields["status"]}${message === undefined ? "" : ` ${quoted(message)}`}`;
}

export function panicTitle({ location, message }: Fields, when = ""): string {
  const place = location ? ` in ${String(location).split("/").slice(-4).join("/")}` : "";
  return `a node panics${when}${place}: ${quoted(message)}`;
}

/**
 * Says how a value differs from the expected one. Returns `wrong` if a run of an older version didn't record that
 * value.
 */
function offBy(said: unknown, due: unknown): "too high" | "too low" | "wrong" {
  return Number(said) > Number(due) ? "too high" : Number(said) < Number(due) ? "too low" : "wrong";
}

/**
 * Gives a kind of violation a fixed title and a `way`, so that it counts as a separate bug from the check's other
 * kinds.
 */
const apart = (way: string, title: string) => (): Named => ({ title, way });

const CONSENSUS = {
  "final-blocks-conflict": "nodes disagree about a final block",
  "final-block-reverted": "a node replaces a final block",
  "final-block-fell-back": "a node's last final block moves back",
  "final-block-changed-branch": "a node leaves its last final block for another branch",
  "final-too-early": "a node finalises a block with fewer than k blocks on top",
  "final-too-late": "a node doesn't finalise a block with k blocks on top",
  "final-block-unknown": "a node reports a last final block that isn't in its chain",
  "height-fell-over-restart": "a node loses blocks that it had stored",
  "moved-to-worse-chain": ({ from, to }) =>
    from === to
      ? { title: "a node breaks the rule for ties between chains of equal length", way: "a tie" }
      : { title: "a node switches to a shorter chain", way: "a shorter chain" },
  "better-branch-ignored": "a node stays on its branch although it knows a better one",
  "built-on-old-block": "a leader builds on an older block than its tip",
  "slot-did-not-rise": "a node accepts a block whose slot isn't later than its parent's",
  "tip-ahead-of-clock": "a node accepts a block from a future slot",
  "headers-differ": "a node's list of headers differs from its chain",
  "final-blocks-differ": "a node's list of final blocks by slot differs from its chain",
  "block-vanished": "a node doesn't serve a block of its own chain",
  "block-changed": ({ part }) => ({
    title: `a node serves a block with ${part ? `a change in its ${part}` : "other content than before"}`,
    way: part ? `its ${part}` : undefined,
  }),
  "final-stream-gap": "a node's stream of final blocks skips blocks",
  "final-stream-repeat": "a node's stream of final blocks repeats a height",
  "final-stream-wrong": "a node's stream of final blocks gives a wrong block or height",
  "final-stream-early": "a node streams a block as final before it is final",
  "block-stream-gap": "a node's stream of new blocks leaves out blocks that the node has applied",
  "block-stream-order": "a node's stream of new blocks gives a block before its parent",
  "block-stream-repeat": "a node's stream of new blocks repeats a block",
  "block-stream-wrong": ({ part }) => ({
    title: `a node's stream of new blocks has a wrong value for the ${part}`,
    way: String(part),
  }),
  "block-stream-ended": "a node ends its stream of new blocks while it runs on",
  "price-fell-to-zero": ({ price }) => ({
    title: `the price of ${price} falls to zero`,
    way: String(price),
    isPeriodic: true,
  }),
  "price-off-rule": ({ price, said, due }) => ({
    title: `the price of ${price} is ${offBy(said, due)} for the chain's use`,
    way: `${price} ${offBy(said, due)}`,
    isPeriodic: true,
  }),
  "prices-differ": ({ price, afterRestart }) => ({
    title: afterRestart
      ? `a node that has restarted from its saved ledger has another price of ${price} than the others`
      : `nodes have different prices of ${price} after the same block`,
    way: String(price),
    isPeriodic: true,
  }),
  "estimate-not-used": () => ({
    title: "a node doesn't use its new estimate of the total stake in the next epoch",
    isPeriodic: true,
  }),
  "estimate-off-rule": ({ said, due }) => ({
    title: `the estimate of the total stake is ${offBy(said, due)} for the epoch's blocks`,
    way: offBy(said, due),
    isPeriodic: true,
  }),
  "online-too-early": "a node goes online before its bootstrap period has ended",
  "online-without-download": "a node goes online although no peer has answered its initial download",
  "held-transaction-left-out": "a leader leaves a valid transaction of its mempool out of its block",
  "abandoned-transaction-lost": "a leader doesn't include the transactions of its abandoned branch again",
  "blend-role-off-ledger": ({ isCore }) =>
    isCore
      ? { title: "a node works as a core node of Blend although it is no member", way: "core without membership" }
      : { title: "a member of Blend doesn't work as a core node", way: "member but no core" },
  "provider-inactive": "a Blend provider gets no proof of activity into the chain",
  "providers-never-active": "no Blend provider gets a proof of activity into the chain",
  "blend-without-peers": "a core node has no peer in Blend for a whole epoch",
  "provider-request-lost": ({ request }) => `a provider's request to ${request} never reaches the ledger`,
} satisfies Titles;

const PROGRESS = {
  "chain-stood-still": "the chain stands still for a time",
  "chain-stalled": "the chain stops growing",
  "too-few-blocks": "the chain grows too slowly",
  "gap-too-long": "no block is made for too long",
  "not-converged": "the nodes take too long to agree on one chain again",
  "node-fell-behind": "a node that no fault has hit falls behind",
  "not-recovered": "a node doesn't follow the chain again",
  unheard: "a node's blocks don't reach the other nodes",
  "log-unread": "a node's log can't be read",
  "dead-link": "a node's blocks don't reach one of its neighbours",
  "unfair-share": "a node's share of the blocks doesn't match its stake",
  "stopped-leading": "a node with stake follows the chain but makes no blocks",
  "leads-too-rarely": "a node makes far fewer blocks than its stake should win",
  "led-while-bootstrapping": "a node makes a block while it is still bootstrapping",
  "turn-missed": "a node wins a slot but makes no block",
  "block-not-passed-on": "a new block reaches a neighbour late",
  "chain-not-fetched": "a node is slow to fetch its neighbour's better chain",
  "peers-miscounted": "a node reports a wrong number of peers",
} satisfies Titles;

const LEDGER = {
  "value-created": "the chain has a transaction that creates value",
  "value-destroyed": "the chain has a transaction that destroys value",
  "fee-too-low": "the chain has a transaction that pays too low a fee",
  "note-created-twice": "the chain creates the same note twice",
  "included-twice": "the chain has the same transaction twice",
  "spent-twice": "the chain spends the same note twice",
  "unknown-root": "the chain has a transfer that spends from a root which it never had",
  "root-too-old": "the chain has a transfer that spends from an expired root",
  "note-too-young": "the chain has a transfer that spends a note which its root doesn't contain",
  "spent-unknown-note": "the chain has a transaction that spends a note which doesn't exist",
  "spent-locked-note": "the chain has a transaction that spends a locked note",
  "spent-foreign-note": "the chain has a transaction that spends another owner's note",
  "locked-unknown-note": "the chain has a declaration that locks a note which doesn't exist",
  "channel-forked": "the chain has a message that doesn't follow its channel's tip",
  "channel-of-another": "the chain has a message from a key that doesn't own the channel",
  "declared-twice": "the chain has the same declaration twice",
  "unknown-declaration": "the chain has an operation on a declaration that doesn't exist",
  "nonce-reused": "the chain has an operation that reuses a declaration's nonce",
  "wrong-balance": ({ said, model }) => ({
    title: `a node reports a balance that is ${offBy(said, model)}`,
    way: offBy(said, model),
  }),
  "spent-note-listed": "a node's wallet still lists a spent note",
  "unknown-note-listed": "a node's wallet lists a note that its chain lacks",
  "note-missing": "a node's wallet lacks a note that its chain has",
  "wrong-note-value": "a node's wallet lists a note with a wrong value",
  "wrong-older-holdings": "a node reports a wrong balance or wrong notes for an older block",
  "balance-fails": "a node can't report a balance at its tip",
  "balance-outdated": "a node reports the balance at an older block than its tip",
  "balance-inconsistent": "a node reports two different balances for the same block",
  "wrong-status": ({ said }) =>
    said === "unknown"
      ? { title: "a node doesn't know a transaction that its chain has", way: "unknown" }
      : { title: "a node reports a transaction in a block where its chain doesn't have it", way: "a wrong block" },
  "included-but-pending": "a transaction stays in a node's mempool although its chain has it",
  "wrong-mempool-count": "the size that a node reports for its mempool differs from its list",
  "pending-but-unknown": "a node reports a transaction of its mempool as unknown",
  "server-error": (fields) => ({
    title: `a node keeps answering ${fields["route"]} with ${answer(fields)}`,
    way: String(fields["route"]),
  }),
  "wrong-channel-tip": "a node reports a wrong tip for a channel",
  "wrong-declaration": ({ said, model }) => {
    if (said === "absent") return { title: "a node doesn't list a declaration that its chain has", way: "missing" };
    if (model === "absent") return { title: "a node lists a declaration that its chain lacks", way: "unknown" };
    return { title: "a node reports a wrong state or nonce for a declaration", way: "a wrong state" };
  },
  "funded-with-unusable-note": ({ problem }) => `a node's wallet funds a transaction with a note that is ${problem}`,
  "funded-but-left-out": "a node funds a transaction but leaves it out of its own block",
  "funded-twice": "a node's wallet gives the same note to two payments",
  "unlocked-note-unusable": "a node's wallet doesn't pay with a note whose lock has ended",
  "mempool-lost": "a node's mempool loses its transactions in a restart",
  "reward-lost": "a node has no reward to claim for its blocks of an earlier epoch",
  "claim-left-out": "no block takes a node's claims of a reward",
} satisfies Titles;

const TRAFFIC = {
  "transactions-not-included": "accepted transactions never get into the chain",
  "transactions-refused": "nodes refuse too many valid transactions",
  "transactions-slow": "transactions take too long to get into the chain",
  "transactions-dropped": "a node's blocks lack transactions that it has accepted",
  "transaction-forgotten": apart("forgotten", "a running node forgets a transaction that it has accepted"),
  "transaction-lost-in-reorganisation": apart("abandoned", "a node forgets the transactions of an abandoned block"),
  "invalid-transaction-accepted": apart("invalid", "a node accepts an invalid transaction"),
  "transactions-not-passed-on": "a node doesn't pass on its transactions",
  "mute-after-restart": "a node no longer passes on its transactions",
  "transactions-not-received": "a node doesn't get the transactions that its neighbours have",
  "transaction-not-passed-on": "a new transaction reaches a neighbour late",
  "transaction-not-sent-again": "a node doesn't send a pending transaction to a new neighbour",
  "rival-not-dropped": "a transaction stays in a mempool although a final one has spent its note",
  "rate-too-low": "the chain includes transactions at too low a rate",
  "valid-refused": (fields) => `a node refuses a valid transaction with ${answer(fields)}`,
  "resend-refused": (fields) => `a node refuses a transaction that it had accepted, with ${answer(fields)}`,
  "valid-left-out": "nodes accept a valid transaction, but no block takes it",
  "unexplained-resend": "leaders leave out a valid transaction until it is sent again",
  "handed-over": "a valid transaction gets into the chain only through another node",
  "wrong-included": ({ what }) => `a block has an invalid transaction with ${what}`,
  "wrong-accepted": ({ what }) => `a node accepts an invalid transaction with ${what}`,
  "both-rivals-included": "the chain has two transactions that spend the same note",
  "status-5xx": (fields) => `a node answers ${fields["route"] ?? "a transaction"} with ${answer(fields)}`,
  "exit-on-request": ({ route }) => `a request to ${route} ends a node`,
  "no-answer": ({ route }) => `a node doesn't answer a request to ${route}`,
  "connection-dropped": ({ route }) => `a node drops the connection on a request to ${route}`,
  "silent-after-request": ({ route }) => `a request to ${route} leaves a node running but silent`,
  "malformed-accepted": ({ route }) => `a node accepts a malformed request to ${route}`,
  "inscriptions-not-included": "the first messages of channels don't get into the chain",
  "blobs-not-included": "blobs don't get into the chain",
  "blobs-not-read": "blobs of the chain can't be read back at the end",
  "blobs-not-returned": "nodes don't return a blob although they hold enough shares",
  "bad-shares": "nodes serve corrupt shares of blobs, or lack them",
} satisfies Titles;

const PROCESSES = {
  panic: (fields) => panicTitle(fields),
  "log-error": ({ template, endsService }) =>
    `a node ${endsService ? "runs on without a service that ended with" : "logs the error"} ${quoted(withCause(String(template)))}`,
  "frequent-error": ({ usualError }) => `one node logs the usual error "${usualError}" far more often than the others`,
  "no-stop": "a node doesn't stop when it is asked to",
  "slow-stop": "a node takes too long to stop",
  "crash-at-stop": ({ signal, code }) => {
    const way = String(signal ?? `exit code ${code}`);
    return { title: `a node ends with ${way} when it is asked to stop`, way };
  },
  "panic-at-stop": (fields) => ({
    title: panicTitle(fields, " while it stops,"),
    way: String(fields["location"] ?? quotedName(fields["message"])),
  }),
  "memory-keeps-growing": "a node's memory use keeps growing with the chain",
  "memory-grows-faster": "a node's memory use grows faster and faster",
  "disk-keeps-growing": "a node's disk use grows by too much with each block",
  "files-keep-growing": "a node keeps more and more files open",
  "threads-keep-growing": "a node has more and more threads",
  "disk-grows-faster": "a node's disk use grows faster and faster",
} satisfies Titles;

const OF_PEER = {
  "invalid-block-taken": (fields) => `a node takes an invalid block (${fields["case"]})`,
  "true-block-refused": (fields) => `a node doesn't take a true block (${fields["case"] ?? "after invalid ones"})`,
  "rule-skipped": (fields) => `a node overlooks the flaw of a block (${fields["case"]})`,
  "limit-ignored": (fields) => `a node ignores a limit of downloads (${fields["case"]})`,
  "download-wrong": (fields) => `a node serves a download of blocks wrongly (${fields["case"]})`,
  "foreign-block": "a node has a block that no node of the run made",
  "memory-grew": "a node's memory use grows with invalid blocks",
} satisfies Titles;

type Titles = Readonly<Record<string, string | ((fields: Fields) => string | Named)>>;

const OF_VIOLATIONS = new Map<string, Titles[string]>(
  [CONSENSUS, PROGRESS, LEDGER, TRAFFIC, PROCESSES, OF_PEER].flatMap((titles) => Object.entries(titles)),
);

/**
 * Names a violation of a built-in check. Returns undefined if the check names only its whole failure, not single
 * violations.
 */
export function nameViolation({ kind, fields }: Pick<Violation, "kind" | "fields">): Named | undefined {
  const entry = OF_VIOLATIONS.get(kind);
  return asNamed(typeof entry === "function" ? entry(fields) : entry);
}

function asNamed(named: string | Named | undefined): Named | undefined {
  return typeof named === "string" ? { title: named } : named;
}

const CONTRADICTIONS = {
  height: "a node reports a wrong height for its tip",
  slot: "a node reports a wrong slot for its tip",
  lib: "a node reports a last final block that doesn't fit its tip",
  block: "a node reports a tip whose blocks it doesn't have",
};

const CONSERVATION: Readonly<Record<string, string>> = {
  wrongBalances: "a node reports a balance that doesn't follow from its chain",
  violations: "the chain has an invalid transfer",
  pending: "transactions stay in a mempool at the end",
};

/** Title functions for the checks that can fail without a violation. Each function gets the kind of the finding. */
const OF_CHECKS: Readonly<
  Record<string, (finding: string, events: readonly RunEvent[]) => string | Named | undefined>
> = {
  "no-contradiction"(finding, events) {
    if (finding === "equivocations") return "a leader signs two blocks for one slot";
    // Name the failure after the first contradiction, because later ones tend to follow from it.
    const first = events.find((event) => event.type === "node.contradiction");
    return first && { title: CONTRADICTIONS[first.about], way: first.about };
  },
  "no-unexpected-exit"(finding, events) {
    // Keep only whole words, because `finding` may have been cut off at 100 characters.
    if (finding !== "silence") return `a node ends by itself (${wholeWords(finding, 99)})`;
    const hasEnded = events.some((event) => event.type === "service.ended" && !event.expected);
    return hasEnded ? "a service ends by itself" : "a running node stops answering";
  },
  "keep-up": (finding) => (finding === "" ? "a node isn't ready at the end" : "a node stays behind the others"),
  propagation: (finding) => (finding === "" ? "a node loses too many of its blocks" : undefined),
  conservation: (finding) => CONSERVATION[finding],
  compatibility: () => "a build doesn't work with the state or the blocks of another",
  logs: (pattern) => `a node's log breaks the scenario's rule for ${pattern}`,
  "transaction-limit": () => "the network doesn't sustain the required rate of transactions",
  steps(_, events) {
    const failed = failedStep(events);
    return failed && `the step ${quoted(failed.title)} fails`;
  },
};

/**
 * Names a built-in check's failure that has no violation. A finding without a title of its own is taken as a metric
 * that broke its limit.
 */
export function nameFailure(check: string, finding: string, events: readonly RunEvent[]): Named {
  const title = finding === "" ? `the check ${check} fails` : `the figure "${finding}" breaks its limit`;
  return asNamed(OF_CHECKS[check]?.(finding, events)) ?? { title };
}
