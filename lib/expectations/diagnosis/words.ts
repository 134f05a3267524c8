import { duration, few } from "../../model/evidence/text.ts";
import type { BlockHistory, FaultHistory, MetricHistory, Scheduled } from "./history.ts";

export { few };

/** Length of an abbreviated id: enough to be unique within a run. `why` accepts abbreviated ids too. */
const SHORT_ID = 10;

export function shortId(id: string): string {
  return id.slice(0, SHORT_ID);
}

/** Abbreviates the ids of transactions, blobs and blocks in a text. */
export function shortIds(text: string): string {
  return text.replaceAll(/(?<=\b|\b0x)[\da-f]{64}\b/g, shortId);
}

export function scheduledName(noun: string, { id, name }: Scheduled): string {
  return id === null ? `${noun} "${name}"` : `${noun} ${shortId(id)} (${name})`;
}

export function blockName({ id, slot, leader }: BlockHistory): string {
  return `block ${shortId(id)} (slot ${slot}${leader === null ? "" : `, by ${leader}`})`;
}

export function sampleText(value: number, { isTime }: MetricHistory): string {
  return isTime && value >= 1_000 ? duration(value) : `${Number(value.toPrecision(6))}${isTime ? "ms" : ""}`;
}

export function faultName({ name, kind, target }: FaultHistory): string {
  return `${name} (${kind} of ${target})`;
}

/** Returns ` during ...` with the names of the faults, or an empty string without faults. */
export function during(faults: readonly FaultHistory[]): string {
  return faults.length === 0 ? "" : ` during ${few(faults.map(faultName))}`;
}
