/** The parts from which rules build their titles, and the titles of failures that have no violation. */

import type { RunEvent } from "../model/events/events.ts";
import { failedStep } from "../model/evidence/folds/steps.ts";
import { fingerprint, ownFingerprint, wholeWords } from "../model/evidence/text.ts";
import type { Violation } from "../model/verdict.ts";

/** The title of a violation. Its wording is the same in every run. */
export interface Named {
  readonly title: string;
  /** The signature of the violation, which is part of a bug's stored name. */
  readonly way?: string | undefined;
  readonly isPeriodic?: true | undefined;
}

type Fields = Violation["fields"];

const MOST_QUOTED = 70;
/**
 * Matches a short word that ends with digits, such as `sha256`, which isn't an id. The parts of a UUID can look the
 * same, but follow a dash.
 */
const WORD = /^[a-z]+\d{1,3}$/i;

/** Quotes the start of a message for a bug's name, with placeholders for its numbers and ids. */
export function quotedName(message: unknown): string {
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
export function withCause(message: string): string {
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

export function answerText(fields: Fields): string {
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
export function offBy(said: unknown, due: unknown): "too high" | "too low" | "wrong" {
  return Number(said) > Number(due) ? "too high" : Number(said) < Number(due) ? "too low" : "wrong";
}

const CONSERVATION: Readonly<Record<string, string>> = {
  wrongBalances: "a node reports a balance that doesn't follow from its chain",
  violations: "the chain has an invalid transfer",
  pending: "transactions stay in a mempool at the end",
};

/** Title functions for the checks that can fail without a violation. Each function gets the kind of the finding. */
const OF_CHECKS: Readonly<Record<string, (finding: string, events: readonly RunEvent[]) => string | undefined>> = {
  "no-contradiction": (finding) => (finding === "equivocations" ? "a leader signs two blocks for one slot" : undefined),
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
 * Returns the title of a built-in check's failure that has no violation. A finding without a title of its own is taken as a metric
 * that broke its limit.
 */
export function describeFailure(check: string, finding: string, events: readonly RunEvent[]): string {
  const title = finding === "" ? `the check ${check} fails` : `the figure "${finding}" breaks its limit`;
  return OF_CHECKS[check]?.(finding, events) ?? title;
}
