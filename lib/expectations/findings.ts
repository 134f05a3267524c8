import { formatDuration } from "../core/duration.ts";
import type { GeneratorHealth } from "../evidence/folds/generator-health.ts";
import { findWindow, type Window } from "../evidence/folds/window.ts";
import type { RunEvent } from "../model/events.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Judgement } from "../model/verdict.ts";

/** Maximum number of findings in a judgement. */
const MOST_FINDINGS = 20;

/** Returns at most 20 findings. If there are more, the last line says how many. */
export function listed(findings: readonly string[]): readonly string[] {
  if (findings.length <= MOST_FINDINGS) return findings;
  const shown = findings.slice(0, MOST_FINDINGS - 1);
  // A list that was already cut ends with a line that stands for several.
  const last = Number(/^and (\d+) more$/.exec(findings.at(-1) ?? "")?.[1] ?? 1);
  return [...shown, `and ${findings.length - shown.length - 1 + last} more`];
}

/** Returns an inconclusive judgement with a reason. */
export function undecided(why: string): Judgement {
  return { outcome: "inconclusive", summary: why, figures: {}, limits: {}, findings: [] };
}

/** Makes a judgement of the window. Without one, it says why. */
export function inWindow<Options>(
  judge: (evidence: Evidence, window: Window, options: Options) => Judgement,
): (evidence: Evidence, options: Options) => Judgement {
  return (evidence, options) => {
    const search = findWindow(evidence.events);
    return "window" in search
      ? judge(evidence, search.window, options)
      : undecided(`nothing to judge: ${search.missing}`);
  };
}

/** Returns `part` of `whole` in percent. 100 when `whole` is 0, because nothing is missing then. */
export function percentOf(part: number, whole: number): number {
  return whole === 0 ? 100 : (100 * part) / whole;
}

/** Formats a percentage: `98.5 %`. Rounds down, so that 99.999 never becomes 100. */
export function percentText(percent: number): string {
  return `${Math.floor(percent * 100) / 100} %`;
}

/** Formats a number with its noun: `1 blob`, `2 blobs`. */
export function counted(count: number, noun: string): string {
  return `${count} ${count === 1 ? noun : `${noun}s`}`;
}

/** Formats a time on the run's clock: `at 12.3s`. */
export function atTime(ms: number): string {
  return `at ${formatDuration(Math.round(ms / 100) * 100)}`;
}

/** Lists names for a sentence, each once: `a`, `a and b`, `a, b and c`. */
export function names(list: readonly string[]): string {
  const each = [...new Set(list)];
  return each.length < 2 ? each.join("") : `${each.slice(0, -1).join(", ")} and ${each.at(-1)}`;
}

/**
 * The machine is named as a cause from these percentages of its processor time on: its own work, and the time that its
 * host took.
 */
const BUSY_PERCENT = 90;
const STOLEN_PERCENT = 5;

/** Returns a finding for each generator that didn't keep its schedule. */
export function healthFindings(all: readonly GeneratorHealth[], events: readonly RunEvent[]): readonly string[] {
  const machine = machineText(events);
  return all
    .filter(({ healthy }) => !healthy)
    .map(({ workload, planned, missed, late, worstLateMs, unhealthyPercent, maxUnhealthyPercent, why }) => {
      const reason = why === null ? "" : `; mostly: ${why}`;
      return (
        `workload ${workload} did not keep its rate: of ${planned} starts ${missed} were missed and ${late} were over a slot late ` +
        `(worst ${formatDuration(worstLateMs)}), ${percentText(unhealthyPercent)} where ${maxUnhealthyPercent} % are allowed${reason}${machine}`
      );
    });
}

/**
 * Describes the machine's load, if it may be the cause. Empty when the machine had processor time to spare or wasn't
 * observed.
 */
function machineText(events: readonly RunEvent[]): string {
  const load = events.find((event) => event.type === "machine.load");
  if (!load) return "";
  const { cores, busyPercent, stolenPercent } = load;
  const stolen = stolenPercent >= STOLEN_PERCENT ? ` and its host took ${stolenPercent} % away` : "";
  if (busyPercent + stolenPercent < BUSY_PERCENT && stolen === "") return "";
  return `; during the drive this machine's processors (${cores}) were ${busyPercent} % busy${stolen}`;
}
