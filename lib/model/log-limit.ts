const MIB = 2 ** 20;

/** The maximum size of a node's log in the run folder, on every backend. Beyond it, the oldest lines are dropped. */
export const MOST_LOG_BYTES = 256 * MIB;

/** Returns the notice that starts a truncated log, without a newline. */
export function cutNote(mostBytes = MOST_LOG_BYTES): string {
  return `[nomos-run] older lines of this log were removed: a node's log is limited to ${mebibytes(mostBytes)}`;
}

/** Returns the warning to record the first time that a node's log is truncated. */
export function cutWarning(node: string, mostBytes = MOST_LOG_BYTES): string {
  return `the log of ${node} has reached its limit of ${mebibytes(mostBytes)}: its oldest lines are removed`;
}

function mebibytes(bytes: number): string {
  return `${Number((bytes / MIB).toFixed(1))} MiB`;
}
