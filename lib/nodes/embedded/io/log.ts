import type { LogLevel } from "../machine/types.ts";

/** Severities, from least to most severe. */
const LEVELS: readonly LogLevel[] = ["DEBUG", "INFO", "WARN", "ERROR"];

/** Writes one line of the node's log. */
export type Log = (level: LogLevel, target: string, text: string) => void;

/**
 * Creates a logger that imitates tracing-subscriber's default format, without colours:
 * `2025-12-12T14:37:20.123456Z  INFO cryptarchia::service: proposed block ...`
 * @param now returns the wall-clock time in ms since 1970
 */
export function createLog(minimum: LogLevel, now: () => number, print: (line: string) => void): Log {
  return (level, target, text) => {
    if (LEVELS.indexOf(level) < LEVELS.indexOf(minimum)) return;
    const time = new Date(now()).toISOString().replace("Z", "000Z");
    print(`${time} ${level.padStart(5)} ${target}: ${text.replaceAll("\n", "\\n")}\n`);
  };
}
