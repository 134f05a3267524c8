import { names } from "../../model/evidence/text.ts";

/**
 * The log lines that `doctor` looks for, each with the fact that a run can learn only from that line. A build that
 * rewords them doesn't fail. docs/contributing/words.md lists all code that depends on a node's wording.
 */
export const LOG_LINES = {
  "the level in each log line": "errors in the log",
  "the log line for a node's own block": "transactions that a leader drops",
  "the log line for a loaded chain": "lost blocks that peers replace after a restart",
  "the log line for skipped epochs": "estimates of the stake",
} as const;

/** Returns true if an assumption that `doctor` checks concerns only the wording of the node's log. */
export const isOfWording = (assumption: string): boolean => Object.hasOwn(LOG_LINES, assumption);

/** Says what a run can't test on a build that breaks these assumptions. Null if none of them is about its log. */
export function untestedForWording(broken: readonly string[]): string | null {
  const untested = Object.entries(LOG_LINES).flatMap(([name, what]) => (broken.includes(name) ? what : []));
  return untested.length > 0 ? `not tested, because the log has other words: ${names(untested)}` : null;
}
