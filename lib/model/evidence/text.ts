import { formatDuration } from "../../core/duration.ts";

/** Formats a number with its noun: `1 blob`, `2 blobs`. */
export function counted(count: number, noun: string): string {
  return `${count} ${count === 1 ? noun : `${noun}s`}`;
}

/** Formats a duration to the nearest tenth of a second. */
export function seconds(ms: number): string {
  return formatDuration(Math.round(ms / 100) * 100);
}

/** Formats a duration that may be long, in its two largest units: `10h12m`, `12m40s`, `74.5s`. */
export function longDuration(ms: number): string {
  if (ms < 120_000) return seconds(ms);
  const [count, large, small] =
    ms < 3_600_000 ? [Math.floor(ms / 1_000), "m", "s"] : [Math.floor(ms / 60_000), "h", "m"];
  return `${Math.floor(count / 60)}${large}${count % 60 === 0 ? "" : `${count % 60}${small}`}`;
}

/** Formats a duration to the nearest millisecond. */
export function duration(ms: number): string {
  return formatDuration(Math.round(ms));
}

/** Formats a time on the run's clock: `at 12.3s`. */
export function atTime(ms: number): string {
  return `at ${seconds(ms)}`;
}

/** Lists names for a sentence, without duplicates: `a`, `a and b`, `a, b and c`. */
export function names(list: readonly string[]): string {
  const each = [...new Set(list)];
  return each.length < 2 ? each.join("") : `${each.slice(0, -1).join(", ")} and ${each.at(-1)}`;
}

/** Maximum number of names to list in a sentence. */
const MAX_NAMES = 4;

/** Lists the first few names, and counts the others. */
export function few(list: readonly string[]): string {
  const all = [...new Set(list)];
  return names(all.length <= MAX_NAMES + 1 ? all : [...all.slice(0, MAX_NAMES), `${all.length - MAX_NAMES} more`]);
}

/**
 * Returns the first line of another program's message without its numbers and ids, so that repeats of the message
 * compare as equal.
 */
export function fingerprint(message: string): string {
  return message
    .replace(/\n.*/s, "")
    .replace(/\b(?:validator|executor)-\d+/g, "a node")
    .replace(/\b[\da-f]{8,}\b|\d+(?:\.\d+)?/g, "N")
    .slice(0, 100);
}

/**
 * Like `fingerprint`, but for a message from a scenario's own code. It also masks ids that start with `0x`, which such
 * code often writes.
 */
export function ownFingerprint(message: string): string {
  return fingerprint(message.replace(/\b0x[\da-f]{8,}\b/gi, "0x0"));
}

/** Cuts a text to at most this length, and if possible between two words. */
export function wholeWords(text: string, most: number): string {
  if (text.length <= most) return text;
  const blank = text.lastIndexOf(" ", most - 2);
  return `${text.slice(0, blank > most / 2 ? blank : most - 2)} …`;
}
