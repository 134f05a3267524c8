import { formatDuration } from "../core/duration.ts";
import { largest } from "../core/statistics/extremes.ts";
import type { RunEvent } from "../model/events/events.ts";
import type { Start } from "../model/evidence/folds/start.ts";
import { percentOf, percentText } from "./judging/judgements.ts";

/** The machine is named as a possible cause once its processor load or steal time reaches these percentages. */
const BUSY_PERCENT = 90;
const STOLEN_PERCENT = 5;

/** Returns a finding for each load generator that missed or delayed more than `maxPercent` of its sends. */
export function unhealthyGenerators(
  starts: readonly Start[],
  slotMs: number,
  maxPercent: number,
  events: readonly RunEvent[],
): readonly string[] {
  return [...Map.groupBy(starts, ({ workload }) => workload)].flatMap(([workload, own]) => {
    const reasons = own.map(({ missed }) => missed).filter((why) => why !== null);
    // Don't blame the generator for a send that waited for a free wallet. That wait counts as the transaction's
    // latency.
    const delays = own
      .filter(({ wasBlocked }) => !wasBlocked)
      .map(({ intended, startedAt }) => (startedAt ?? intended) - intended);
    const late = delays.filter((delay) => delay > slotMs).length;
    const percent = percentOf(reasons.length + late, own.length);
    if (percent <= maxPercent) return [];
    const [commonest] = [...Map.groupBy(reasons, (reason) => reason)].sort(([, a], [, b]) => b.length - a.length);
    const why = commonest ? `; mostly: ${commonest[0]}` : "";
    return (
      `workload ${workload} could not sustain its rate: of ${own.length} scheduled sends, ${reasons.length} were missed and ${late} were over a slot late ` +
      `(worst ${formatDuration(largest(delays, 0))}), which is ${percentText(percent)} (at most ${maxPercent} % allowed)${why}${machineText(events)}`
    );
  });
}

/** Describes the machine's load if that may be the cause. Otherwise returns an empty string. */
function machineText(events: readonly RunEvent[]): string {
  const load = events.find((event) => event.type === "machine.load");
  if (!load) return "";
  const { cores, busyPercent, stolenPercent } = load;
  const stolen = stolenPercent >= STOLEN_PERCENT ? ` and steal time was ${stolenPercent} %` : "";
  if (busyPercent + stolenPercent < BUSY_PERCENT && stolen === "") return "";
  return `; during the drive this machine's CPUs (${cores}) were ${busyPercent} % busy${stolen}`;
}
