import { formatDuration } from "../core/duration.ts";
import { names } from "../expectations/findings.ts";
import type { BlockHistory, FaultHistory, Scheduled } from "./history.ts";

/** Digits of an id that tell it from the others of a run. `why` takes them too. */
const SHORT_ID = 10;
/** Most names that a sentence lists. */
const MOST_NAMES = 4;

export function shortId(id: string): string {
  return id.slice(0, SHORT_ID);
}

export function duration(ms: number): string {
  return formatDuration(Math.round(ms));
}

/** Lists the first few names, and counts the others. */
export function few(list: readonly string[]): string {
  const all = [...new Set(list)];
  return names(all.length <= MOST_NAMES + 1 ? all : [...all.slice(0, MOST_NAMES), `${all.length - MOST_NAMES} more`]);
}

export function scheduledName(noun: string, { id, name }: Scheduled): string {
  return id === null ? `${noun} "${name}"` : `${noun} ${shortId(id)} (${name})`;
}

export function blockName({ id, slot, leader }: BlockHistory): string {
  return `block ${shortId(id)} (slot ${slot}${leader === null ? "" : `, by ${leader}`})`;
}

export function faultName({ name, kind, target }: FaultHistory): string {
  return `${name} (${kind} of ${target})`;
}

/** Returns ` during ...` with the names of faults; nothing if there are none. */
export function during(faults: readonly FaultHistory[]): string {
  return faults.length === 0 ? "" : ` during ${few(faults.map(faultName))}`;
}
