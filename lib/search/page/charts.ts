/**
 * Charts of a search's trials and coverage, on one time axis. The charts' size doesn't grow with the number of trials.
 */
import { counted, longDuration } from "../../model/evidence/text.ts";
import { type Content, html } from "../../report/page/markup.ts";
import { nameInRuns } from "../triage/stored-names.ts";
import { badge, type Finding } from "./findings.ts";
import type { History } from "./history.ts";

type Trials = History["trials"];

/** Trials that end in the same part of the axis share a bar. */
const PARTS = 200;
const MAX_TICKS = 8;
const TICK_SECONDS = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_200, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400];

const timeText = (seconds: number) => longDuration(1_000 * seconds).replace(".0s", "s");

export function charts({ trials, bugs }: History, findings: readonly Finding[], seconds: number): Content {
  const whole = Math.max(1, seconds, trials.at(-1)?.[1] ?? 0);
  const percent = (at: number) => ((100 * at) / whole).toFixed(2);
  const lane = (name: Content, colour: string, own: Trials, mark?: Content) => {
    const parts = [...Map.groupBy(own, ([, at]) => Math.min(PARTS - 1, Math.floor((PARTS * at) / whole)))];
    const bars = parts.map(([part, same]) => {
      const which = same.length === 1 ? `trial ${same[0]?.[0]}` : counted(same.length, "trial");
      return html`<i style="left:${(100 * part) / PARTS}%;height:${Math.min(90, Math.round(50 + 7 * Math.log2(same.length)))}%" title="${which} after ${timeText(same[0]?.[1] ?? 0)}"></i>`;
    });
    return html`<div class="lane"><span class="name">${name}: <b>${own.length}</b></span><div class="track ${colour}">${bars}${mark}</div></div>`;
  };
  const explained = new Set<number>();
  const ofFindings = findings.map(({ bug, number, title, seconds: first }) => {
    const numbers = new Set(bugs.flatMap(([name, own]) => (name === nameInRuns(bug) ? own : [])));
    for (const one of numbers) explained.add(one);
    const own = trials.filter(([one]) => numbers.has(one));
    const mark = html`<span class="first" style="left:${percent(first)}%" title="first after ${timeText(first)}: ${title}">${badge(number)}</span>`;
    return lane(`finding ${number}`, "failed", own, mark);
  });
  const others = Map.groupBy(
    trials.filter(([number]) => !explained.has(number)),
    ([, , verdict]) => verdict,
  );
  const ofVerdicts = (["passed", "inconclusive", "error", "failed"] as const).map((verdict) => {
    const own = others.get(verdict);
    // The remaining failed trials are those whose network didn't start, and that belong to no finding yet.
    return own && (verdict === "failed" ? lane("other failures", "dim", own) : lane(verdict, verdict, own));
  });
  const step = TICK_SECONDS.find((one) => whole / one < MAX_TICKS) ?? whole;
  const ticks = Array.from({ length: Math.floor(whole / step) + 1 }, (_, i) => i * step).map(
    (at) => html`<span style="left:${percent(at)}%">${at && timeText(at)}</span>`,
  );
  return html`<div class="course">${ofVerdicts}${ofFindings}${coverageCurve(trials, whole)}<div class="lane"><span class="name"></span><div class="track axis">${ticks}</div></div></div>`;
}

function coverageCurve(trials: Trials, whole: number): Content {
  const heights = new Map<number, number>();
  let total = 0;
  for (const [, at, , signals] of trials.filter(([, , , signals]) => signals.length > 0)) {
    total += signals.length;
    heights.set(Math.round((1_000 * at) / whole), total);
  }
  if (total === 0) return null;
  const line = `M0 100${[...heights].map(([x, y]) => `H${x}V${(100 - (96 * y) / total).toFixed(1)}`).join("")}H1000`;
  const label = "Coverage that no earlier trial had reached: states, answers, log messages and lines";
  return html`<div class="lane curve" title="${label}"><span class="name">new coverage: <b>${total}</b></span><svg class="track" viewBox="0 0 1000 100" preserveAspectRatio="none" role="img" aria-label="${label}"><path d="${line}V100Z" class="area"/><path d="${line}"/></svg></div>`;
}

/** The minimum number of passed trials that can show that coverage has stopped growing. */
const MIN_FOR_TREND = 20;

/**
 * Says whether the last quarter of the passed trials still reached new coverage. Only trials without any bug record
 * their coverage.
 */
export function trendOf({ trials, bugs }: History): {
  readonly is: "unknown" | "rising" | "flat";
  readonly text: string;
} {
  const withBugs = new Set(bugs.flatMap(([, numbers]) => numbers));
  const passed = trials.filter(([number, , verdict]) => verdict === "passed" && !withBugs.has(number));
  if (passed.length < MIN_FOR_TREND)
    return {
      is: "unknown",
      text: `${counted(passed.length, "trial")} showed no bug, which is too few to judge the coverage.`,
    };
  const last = passed.slice(-Math.ceil(passed.length / 4));
  const { length } = last.filter(([, , , signals]) => signals.length > 0);
  const idle = passed.length - 1 - passed.findLastIndex(([, , , signals]) => signals.length > 0);
  return length > 0
    ? { is: "rising", text: `${length} of the last ${last.length} trials that passed still reached new coverage.` }
    : { is: "flat", text: `The last ${idle} trials that passed reached no new coverage.` };
}
