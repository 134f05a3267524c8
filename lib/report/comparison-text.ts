import { few } from "../expectations/diagnosis/words.ts";
import { counted } from "../model/evidence/text.ts";
import type { Unmet } from "../model/request.ts";
import {
  type Change,
  type Comparison,
  FEWEST_RUNS,
  hasOtherClock,
  isOneSided,
  judgeComparisons,
  newlyFails,
} from "./comparison.ts";
import { cellOf } from "./differences.ts";
import { valueText } from "./metrics.ts";
import { printable } from "./printable.ts";
import { paintFor, type Screen, tableText, wrap } from "./screen.ts";

const PLAN_FIELDS_SHOWN = 3;

/** Formats a change: `+22 %`, `-0.4 %`. Keeps the decimal if rounding could hide an exceeded tolerance. */
export function percentText(percent: number | null, tolerance: number | null = null): string {
  if (percent === null) return "";
  const size = Math.abs(percent);
  const shown = size < 10 || Math.abs(size - (tolerance ?? 0)) < 1 ? Number(size.toFixed(1)) : Math.round(size);
  return `${shown === 0 ? "" : percent > 0 ? "+" : "-"}${shown} %`;
}

function noteOf({ outcome, tolerance }: Change, comparison: Comparison): string {
  if (outcome === "regressed") return `regressed: tolerance ${tolerance} %`;
  if (outcome === "tolerated") return `within ${tolerance} %`;
  if (outcome === "noise") return "may be noise";
  if (outcome === "neutral") return hasOtherClock(comparison) ? "another clock" : "follows the run's length";
  return outcome === "same" ? "" : outcome;
}

/** Returns a row for each metric: its name, both values, the change, and what the change means. */
export function changeRows(comparison: Comparison): string[][] {
  return comparison.changes.map((change) => {
    const { name, before, after, unit, percent, tolerance } = change;
    return [
      name,
      valueText(before, unit),
      valueText(after, unit),
      percentText(percent, tolerance),
      noteOf(change, comparison),
    ];
  });
}

/** Describes a change: `p50 latency went from 1.36s to 1.67s (+23 %, tolerance 10 %)`. */
export function changeSentence({ name, before, after, unit, percent, tolerance, outcome }: Change): string {
  const details = [
    percentText(percent, tolerance),
    tolerance === null ? "" : `tolerance ${tolerance} %`,
    outcome === "noise" ? "may be noise" : "",
  ].filter((detail) => detail !== "");
  const values = `${name} went from ${valueText(before, unit)} to ${valueText(after, unit)}`;
  return details.length === 0 ? values : `${values} (${details.join(", ")})`;
}

/** Describes each regression of a plan. */
export function regressionsOf(comparison: Comparison): string[] {
  const { changes, failed, runs } = comparison;
  const failures = `${failed.after} of ${counted(runs.after.length, "run")} failed, and none in the baseline`;
  const regressed = changes.filter(({ outcome }) => outcome === "regressed");
  // List a regression of the median latency first, because users feel it most and it is the least noisy.
  const weight = ({ id, percent }: Change) => (id === "p50" ? Number.MAX_VALUE : Math.abs(percent ?? 100));
  const ordered = regressed.toSorted((a, b) => weight(b) - weight(a));
  return [...(newlyFails(comparison) ? [failures] : []), ...ordered.map(changeSentence)];
}

/** Says whether a plan is missing from the baseline, or is only in the baseline. */
export function oneSidedText({ title, runs, isUnread }: Comparison): string {
  if (isUnread) return `a run of ${title} can't be read`;
  return `${title} is ${runs.before.length === 0 ? "not" : "only"} in the baseline`;
}

/** Renders the table of each plan. */
export function comparisonTables(comparisons: readonly Comparison[]): string {
  const tables = comparisons.map((comparison) => {
    const { title, runs, plan } = comparison;
    if (isOneSided(comparison)) return `${printable(oneSidedText(comparison))}\n`;
    const side = (word: string, { length }: readonly string[]) => (length > 1 ? `${word} (mean of ${length})` : word);
    const head = [title, side("baseline", runs.before), side("now", runs.after), "change"];
    const fields = plan.map(({ path, before, after }) => `${path} from ${cellOf(before)} to ${cellOf(after)}`);
    const more = fields.length > PLAN_FIELDS_SHOWN ? [counted(fields.length - PLAN_FIELDS_SHOWN, "more field")] : [];
    const changed = printable([...fields.slice(0, PLAN_FIELDS_SHOWN), ...more].join(", "));
    return tableText([head, ...changeRows(comparison)]) + (changed && `the plan changed: ${changed}\n`);
  });
  return tables.join("\n");
}

/** Returns why comparisons are inconclusive. The list is empty if they aren't. */
export function doubtsOf(comparisons: readonly Comparison[]): string[] {
  const { verdict, why } = judgeComparisons(comparisons);
  return comparisons.length > 0 && verdict === "inconclusive" ? [why] : [];
}

/** Renders the verdict of comparisons that have a tolerance. */
export function comparisonVerdict(
  comparisons: readonly Comparison[],
  screen: Omit<Screen, "write">,
  others: readonly Unmet[] = [],
): string {
  const paint = paintFor(screen);
  const line = (style: "red" | "green" | "yellow", word: string, text: string) =>
    `${wrap(`${word} ${printable(text)}`, screen.columns(), "").replace(word, paint(["bold", style], word))}\n`;
  const { verdict, why } = judgeComparisons(comparisons, others);
  if (verdict === "inconclusive") return line("yellow", "INCONCLUSIVE", `because ${why}`);
  const changes = comparisons.flatMap((comparison) => comparison.changes);
  if (verdict === "passed") {
    const open = comparisons.filter(isOneSided).map(({ title }) => title);
    return line(
      "green",
      "NO REGRESSION",
      `beyond the tolerance${open.length === 0 ? "" : `; not compared: ${few(open)}`}`,
    );
  }
  const isUntested = changes.some((one) => one.outcome === "regressed" && one.chance === null && one.after !== null);
  const advice = `Fewer than ${FEWEST_RUNS} runs can't tell a regression from noise; use --repeat 5 on both sides.\n`;
  const lines = comparisons.flatMap((comparison) => {
    const [first, ...others] = regressionsOf(comparison);
    const more = others.length > 0 ? `, and ${counted(others.length, "more figure")}` : "";
    return first === undefined ? [] : [line("red", "REGRESSED", `${comparison.title}: ${first}${more}`)];
  });
  return (isUntested ? advice : "") + lines.join("");
}
