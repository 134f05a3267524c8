import { names } from "../evidence/text.ts";
import type { BlockHistory, FaultHistory, Scheduled } from "./history.ts";

/** Length of an abbreviated id: enough to be unique within a run. `why` accepts abbreviated ids too. */
const SHORT_ID = 10;
/** Maximum number of names to list in a sentence. */
const MAX_NAMES = 4;

export function shortId(id: string): string {
  return id.slice(0, SHORT_ID);
}

/** Abbreviates the ids of transactions, blobs and blocks in a text. */
export function shortIds(text: string): string {
  return text.replaceAll(/(?<=\b|\b0x)[\da-f]{64}\b/g, shortId);
}

/** Lists the first few names, and counts the others. */
export function few(list: readonly string[]): string {
  const all = [...new Set(list)];
  return names(all.length <= MAX_NAMES + 1 ? all : [...all.slice(0, MAX_NAMES), `${all.length - MAX_NAMES} more`]);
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

/** Returns ` during ...` with the names of the faults, or an empty string without faults. */
export function during(faults: readonly FaultHistory[]): string {
  return faults.length === 0 ? "" : ` during ${few(faults.map(faultName))}`;
}
