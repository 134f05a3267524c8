import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { largest } from "../core/statistics/extremes.ts";
import { awayTimes, NOTICE_MS, type Span } from "../evidence/folds/away.ts";
import { type FaultLife, foldFaults } from "../evidence/folds/faults.ts";
import { cutTimes } from "../evidence/folds/stake-alive.ts";
import type { Window } from "../evidence/folds/window.ts";
import type { RunEvent } from "../model/events.ts";
import type { PlannedNode } from "../model/plan.ts";
import { notNegative, percent } from "../plan/limits.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { atTime, counted, inWindow, listed } from "./findings.ts";
import { marginsOf } from "./margins.ts";

/** Faults happened, and the network was up. */
const schema = v.strictObject({
  /** Highest share of the planned faults that may be skipped. */
  maxSkippedPercent: v.optional(percent, 50),
  /** Longest time without a network. `maxOutageMs: null` means no limit. The default allows a restart of all nodes. */
  maxOutageMs: v.optional(v.nullable(notNegative), 3_000),
});

/** Most reasons for skipped faults in a summary. */
const TOLD_REASONS = 2;

/**
 * Checks that the run tested what it was planned to test: most planned faults happened, and there was always a network. If
 * not, the run is inconclusive, since nothing is wrong with the network.
 */
export const coverage: BuiltInExpectation<typeof schema> = {
  kind: "coverage",
  options: schema,
  comes: "with-control",
  isReplaceable: true,
  needsChain: false,
  // It never fails.
  dependsOnPace: false,
  isMachineTime: () => true,

  figures: () => ["planned", "skipped", "skippedPercent", "outages", "longestOutageMs"],

  margins: (judgement) =>
    marginsOf(judgement, [
      ["skippedPercent", "at most", "maxSkippedPercent"],
      ["longestOutageMs", "at most", "maxOutageMs"],
    ]),

  describe({ maxSkippedPercent, maxOutageMs }) {
    const up = maxOutageMs === null ? "" : ` and ${formatDuration(maxOutageMs)} without a node up`;
    return [`at most ${maxSkippedPercent} % of the faults skipped${up}; else inconclusive`];
  },

  judge: inWindow(({ events, plan }, window, { maxSkippedPercent, maxOutageMs }) => {
    const faults = foldFaults(events);
    const skipped = faults.filter(({ state }) => state === "skipped" || state === "planned");
    const skippedPercent = faults.length === 0 ? 0 : (100 * skipped.length) / faults.length;
    const outages = foldOutages(events, plan.topology.nodes, window);
    const lengths = outages.map(({ from, to }) => to - from);
    const longestOutageMs = Math.round(largest([0, ...lengths]));
    const tooMany = skippedPercent > maxSkippedPercent;
    const tooLong = maxOutageMs !== null && longestOutageMs > maxOutageMs;
    const percent = Math.ceil(skippedPercent);
    const facts = [
      ...(faults.length === 0 ? [] : [skippedText(faults, skipped)]),
      ...(tooMany
        ? [`at most ${maxSkippedPercent} % may be, unless ${asked("maxSkippedPercent", `${percent}`, percent)}`]
        : []),
      outagesText(outages),
      ...(tooLong ? [allowance(maxOutageMs, longestOutageMs)] : []),
    ];
    return {
      outcome: tooMany || tooLong ? "inconclusive" : "passed",
      summary: facts.join("; "),
      figures: {
        planned: faults.length,
        skipped: skipped.length,
        skippedPercent: Number(skippedPercent.toFixed(1)),
        outages: outages.length,
        longestOutageMs,
      },
      limits: { maxSkippedPercent, maxOutageMs },
      findings: listed([
        ...outages.toSorted((a, b) => b.to - b.from - (a.to - a.from)).map((one) => outageText(one, events)),
        ...skipped.map(
          ({ fault, kind, target, seen }) => `${fault} (${kind} of ${target}) was skipped: ${seen || NEVER}`,
        ),
      ]),
    };
  }),
};

/** The reason when the workload ended before the fault was due. */
const NEVER = "its time never came";

/** The setting that lets such a run pass. */
function asked(option: string, value: string, written: string | number): string {
  const short = option.replace(/Ms$/, "");
  return `the scenario asks for it: .expect("coverage", { ${short}: ${JSON.stringify(written)} }) or --set expectations.coverage.options.${option}=${value}`;
}

function allowance(maxOutageMs: number, longestMs: number): string {
  // With a margin, since the next run's outage may be a little longer.
  const enough = `${Math.ceil(longestMs / 1_000 + Math.max(1, longestMs / 20_000))}s`;
  return `at most ${formatDuration(maxOutageMs)} may be, unless ${asked("maxOutageMs", enough, enough)}`;
}

/** `3 of 9 planned faults were skipped (validator-3 is down ...; and 2 more)`. */
function skippedText(all: readonly FaultLife[], skipped: readonly FaultLife[]): string {
  const planned = counted(all.length, "planned fault");
  if (skipped.length === 0) return `${planned} happened`;
  const reasons = [...Map.groupBy(skipped, ({ seen }) => seen || NEVER)].toSorted(
    ([, a], [, b]) => b.length - a.length,
  );
  const told = reasons.slice(0, TOLD_REASONS);
  const more = skipped.length - told.reduce((sum, [, faults]) => sum + faults.length, 0);
  const why = [
    ...told.map(([reason, { length }]) => (length === 1 ? reason : `${length} times: ${reason}`)),
    ...(more > 0 ? [`and ${more} more`] : []),
  ].join("; ");
  return `${skipped.length} of ${planned} ${skipped.length === 1 ? "was" : "were"} skipped (${why})`;
}

function outagesText(outages: readonly Outage[]): string {
  if (outages.length === 0) return "a node was up all the time";
  const longest = outages.reduce((a, b) => (b.to - b.from > a.to - a.from ? b : a));
  const more = outages.length === 1 ? "" : `, the longest of ${outages.length} such periods`;
  return `${whatText(longest)}${more}`;
}

function whatText({ what, from, to }: Outage): string {
  const who = what === "nobody" ? "no node was up" : "every node was cut off from all others";
  return `${who} for ${formatDuration(Math.round((to - from) / 100) * 100)}, from ${atTime(from).slice("at ".length)} on`;
}

/** An outage with its cause. */
function outageText(outage: Outage, events: readonly RunEvent[]): string {
  const cause = events.findLast((event) => event.t <= outage.from && causeText(event, outage) !== null);
  const why = cause && causeText(cause, outage);
  return `${whatText(outage)}${why ? `: ${why}` : ""}`;
}

function causeText(event: RunEvent, { what }: Outage): string | null {
  if (event.type === "links.set" && what === "apart") return "the links between them were cut";
  if (event.type === "node.ended") return `${event.node}, the last, ended: ${event.why}`;
  if (event.type === "node.paused" && event.paused) return `${event.node}, the last, was paused`;
  if (event.type === "node.reachable" && !event.reachable)
    return `${event.node}, the last, stopped answering: ${event.why}`;
  return null;
}

/** A period of the judged window in which there was no network to judge. */
interface Outage extends Span {
  /** `nobody`: no node was up and answered. `apart`: there were several, all cut off from each other. */
  readonly what: "nobody" | "apart";
}

/**
 * Finds the periods without a network, whatever caused them: no node was up, or all nodes were cut off from each other. The
 * latter doesn't count while a planned fault causes it, as in a star without its hub. A silence counts from when it was
 * noticed.
 */
function foldOutages(events: readonly RunEvent[], nodes: readonly PlannedNode[], window: Window): readonly Outage[] {
  const away = new Map(nodes.map(({ name }) => [name, 0]));
  let cut: ReadonlySet<string> = new Set();
  let planned = 0;
  const isUp = (name: string) => away.get(name) === 0;
  const now = (): Outage["what"] | null => {
    const up = nodes.filter(({ name }) => isUp(name));
    if (up.length === 0) return "nobody";
    if (up.length === 1 || planned > 0) return null;
    const hears = ({ name, neighbours }: PlannedNode) =>
      neighbours.some((peer) => isUp(peer) && !cut.has(`${name}>${peer}`) && !cut.has(`${peer}>${name}`));
    return up.some(hears) ? null : "apart";
  };

  const changes: { readonly t: number; readonly make: () => void }[] = [];
  const during = ({ from, to }: Span, begin: () => void, end: () => void) => {
    if (from < to) changes.push({ t: from, make: begin }, { t: to, make: end });
  };
  for (const [name, absences] of awayTimes(events, nodes, window.closedSeq)) {
    const count = (by: number) => () => void away.set(name, (away.get(name) ?? 0) + by);
    for (const { cause, from, to } of absences) {
      if (cause !== "clock") during({ from: cause === "silent" ? from + NOTICE_MS : from, to }, count(1), count(-1));
    }
  }
  for (const span of cutTimes(events, window.closedSeq)) {
    const links = new Set(span.cut);
    during(
      span,
      () => {
        cut = links;
      },
      () => {
        if (cut === links) cut = new Set();
      },
    );
  }
  for (const span of faultTimes(events))
    during(
      span,
      () => planned++,
      () => planned--,
    );

  const outages: Outage[] = [];
  let open = null as { readonly what: Outage["what"]; readonly from: number } | null;
  for (const [t, at] of Map.groupBy(
    changes.toSorted((a, b) => a.t - b.t),
    ({ t }) => Math.max(t, window.openedAt),
  )) {
    if (t >= window.closedAt) break;
    for (const { make } of at) make();
    const what = now();
    if (open?.what === what) continue;
    if (open) outages.push({ ...open, to: t });
    open = what && { what, from: t };
  }
  if (open) outages.push({ ...open, to: window.closedAt });
  return outages.filter(({ from, to }) => to - from > LOOK_MS);
}

/** Shorter outages may just be the time until an observer asked a node that was up. */
const LOOK_MS = 500;

/** The periods from the start of each planned fault until the network had recovered. */
function faultTimes(events: readonly RunEvent[]): readonly Span[] {
  const begun = new Map<string, number>();
  const spans: Span[] = [];
  for (const event of events) {
    if (event.type === "fault.started") begun.set(event.fault, event.t);
    if (event.type !== "fault.healed" && event.type !== "fault.unhealed" && event.type !== "fault.ineffective")
      continue;
    const from = begun.get(event.fault);
    if (from !== undefined) spans.push({ from, to: event.t });
    begun.delete(event.fault);
  }
  return [...spans, ...[...begun.values()].map((from) => ({ from, to: Number.POSITIVE_INFINITY }))];
}
