import { quotedText } from "../../core/errors.ts";
import type { Cluster } from "../backend/cluster.ts";
import { plainLine } from "../logs/log-text.ts";

/** Maximum number of quoted lines, and maximum length of each. */
const MOST_LINES = 5;
const MOST_CHARACTERS = 300;

/**
 * Returns the last lines of a node's log for an error message, or an empty string if no line matches.
 * @param intro text that introduces the lines: `; its log ends with`
 * @param matching selects the lines to quote; all by default
 */
export function quoteLog(cluster: Pick<Cluster, "log">, node: string, intro: string, matching = /\S/): string {
  return introduced(intro, lastLines(cluster, node, matching));
}

/** Returns quoted lines with their introduction, or an empty string if there are none. */
export function introduced(intro: string, quoted: readonly string[]): string {
  return quoted.length === 0 ? "" : `${intro}:${quotedText(quoted)}`;
}

/** Returns the last few matching lines of a node's log, shortened and without repeats. */
export function lastLines({ log }: Pick<Cluster, "log">, node: string, matching: RegExp): readonly string[] {
  const last: string[] = [];
  for (const written of log?.(node) ?? []) {
    const line = plainLine(written);
    if (!matching.test(line)) continue;
    const shown = line.length > MOST_CHARACTERS ? `${line.slice(0, MOST_CHARACTERS)}...` : line;
    // Keep only the last of identical lines. A real node without peers logs the same error for each of its blocks, and
    // those repeats would displace the line with the cause.
    const earlier = last.findIndex((other) => withoutTime(other) === withoutTime(shown));
    if (earlier >= 0) last.splice(earlier, 1);
    last.push(shown);
    if (last.length > MOST_LINES) last.shift();
  }
  return last;
}

function withoutTime(line: string): string {
  return line.replace(/^\d{4}-\d\d-\d\dT\S+/, "");
}
