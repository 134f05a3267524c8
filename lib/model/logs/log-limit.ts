const MIB = 2 ** 20;

/** The maximum size of a node's log in the run folder, on every backend. Beyond it, the oldest lines are dropped. */
export const MOST_LOG_BYTES = 256 * MIB;

/** Don't change these words. They also identify the truncated logs that other versions wrote. */
const CUT_NOTE_START = "[nomos-run] older lines of this log were removed";

/** Returns the notice that starts a truncated log, without a newline. */
export function cutNote(mostBytes = MOST_LOG_BYTES): string {
  return `${CUT_NOTE_START}: a node's log is limited to ${mebibytes(mostBytes)}`;
}

/** Returns true if a line is that notice, which may be padded with spaces. */
export function isCutNote(line: string): boolean {
  return line.startsWith(CUT_NOTE_START);
}

/** Returns the warning to record the first time that a node's log is truncated. */
export function cutWarning(node: string, mostBytes = MOST_LOG_BYTES): string {
  return `the log of ${node} has reached its limit of ${mebibytes(mostBytes)}: its oldest lines are removed`;
}

function mebibytes(bytes: number): string {
  return `${Number((bytes / MIB).toFixed(1))} MiB`;
}
