/**
 * The log lines that `doctor` looks for, each with the fact that a run can learn only from that line. A build that
 * rewords them doesn't fail. docs/contributing/words.md lists all code that depends on a node's wording.
 */
export const LOG_LINES = {
  "the level in each log line": "errors in the log",
  "the log line for a node's own block": "transactions that a mempool loses",
  "the log line for a loaded chain": "lost blocks that peers replace after a restart",
  "the log line for skipped epochs": "estimates of the stake",
} as const;

/** Returns true if an assumption that `doctor` checks concerns only the wording of the node's log. */
export const isOfWording = (assumption: string): boolean => Object.hasOwn(LOG_LINES, assumption);

/**
 * Returns what a run can't test on a build that breaks these assumptions. Only assumptions about the node's log count.
 */
export function untestedWithout(broken: readonly string[]): string[] {
  return Object.entries(LOG_LINES).flatMap(([name, what]) => (broken.includes(name) ? what : []));
}
