/**
 * The log lines that `doctor` looks for, each with what only that line can show. A build may reword them, which fails
 * nothing. docs/contributing/words.md lists every place that reads a node's words.
 */
export const LOG_LINES = {
  "the level in each log line": "errors in the log",
  "the log line for a node's own block": "transactions that a leader drops",
  "the log line for a loaded chain": "lost blocks that peers replace after a restart",
  "the log line for skipped epochs": "estimates of the stake",
} as const;
