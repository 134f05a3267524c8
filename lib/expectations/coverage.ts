/**
 * Decides whether a run tested enough. The check never fails, and is inconclusive in these cases:
 *
 * 1. More than `maxSkippedPercent` of the planned faults were skipped or never started.
 * 2. No node was up, or no node could reach another, for longer than `maxOutageMs`. Planned outages don't count.
 * 3. A planned upgrade or rollback is unfinished.
 */

import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { largest } from "../core/statistics/extremes.ts";
import { sumBy } from "../core/statistics/sum.ts";
import type { RunEvent } from "../model/events/events.ts";
import { holdsProcess } from "../model/evidence/folds/control-faults.ts";
import { type FaultLife, foldFaults } from "../model/evidence/folds/faults.ts";
import { connectedPeers } from "../model/evidence/folds/peering.ts";
import { cutLinks, type Obstacle } from "../model/evidence/folds/reach.ts";
import { Timeline } from "../model/evidence/folds/timeline.ts";
import { foldUnfinishedUpgrades, type PlannedChange } from "../model/evidence/folds/upgrades.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { exactly, untilPolled } from "../model/evidence/measured.ts";
import type { Span } from "../model/evidence/span.ts";
import { counted, seconds } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import type { PlannedNode } from "../model/plan.ts";
import { hasSteps } from "../model/steps.ts";
import { notNegative, percent } from "../plan/bounds.ts";
import { calledFaults, faultTimes } from "./judging/fault-times.ts";
import { inWindow, listed, summarise } from "./judging/judgements.ts";
import { marginsOf } from "./judging/margins.ts";
import type { BuiltInExpectation } from "./kind.ts";

/** Limits on skipped faults and on outages of the whole network. */
const schema = v.strictObject({
  /** Maximum percentage of planned faults that may be skipped. */
  maxSkippedPercent: v.optional(percent, 50),
  /**
   * Longest allowed outage of all nodes. `maxOutageMs: null` means no limit. The default allows restarting all nodes.
   */
  maxOutageMs: v.optional(v.nullable(notNegative), 3_000),
});

/** Maximum number of reasons for skipped faults to list in the summary. */
const MAX_REASONS = 2;

/**
 * Checks that the run tested what it was meant to: most planned faults were injected, and the network was never
 * completely down. Otherwise the run is inconclusive rather than failed, since that isn't the nodes' fault.
 */
export const coverage: BuiltInExpectation<typeof schema> = {
  kind: "coverage",
  rule: "most planned faults happened, and the network was up",
  options: schema,
  comes: "with-control",
  needsChain: false,
  // This expectation never fails; at worst it is inconclusive.
  dependsOnPace: false,
  traits: ["seesSymptoms"],

  planning: {
    describe({ maxSkippedPercent, maxOutageMs }) {
      const up = maxOutageMs === null ? "" : ` and ${formatDuration(maxOutageMs)} without a node up`;
      return [`at most ${maxSkippedPercent} % of the faults skipped${up}; otherwise inconclusive`];
    },

    isMachineTime: () => true,
  },

  judge: inWindow(({ events, plan }, window, { maxSkippedPercent, maxOutageMs }) => {
    const unfinished = foldUnfinishedUpgrades(events);
    const isOwed = ({ fault }: FaultLife) => unfinished.some((change) => change.fault === fault);
    // With steps, a fault that never started doesn't count as skipped, because steps may end the run at any time.
    const faults = foldFaults(events).filter((life) => life.state !== "planned" || !hasSteps(plan) || isOwed(life));
    const skipped = faults.filter(({ state }) => state === "skipped" || state === "planned");
    const skippedPercent = faults.length === 0 ? 0 : (100 * skipped.length) / faults.length;
    const found = foldOutages({ events, plan }, window);
    const all = hasSteps(plan) ? found.map((outage) => ({ ...outage, what: "planned" as const })) : found;
    const outages = all.filter(({ what }) => what !== "planned");
    const lengths = outages.map(({ from, to }) => to - from);
    const longestOutageMs = Math.round(largest([0, ...lengths]));
    const tooMany = skippedPercent > maxSkippedPercent;
    const tooLong = maxOutageMs !== null && longestOutageMs > maxOutageMs;
    const percent = Math.ceil(skippedPercent);
    const facts = [
      ...unfinishedText(unfinished),
      ...(faults.length === 0 ? [] : [skippedText(faults, skipped)]),
      ...(tooMany
        ? [`at most ${maxSkippedPercent} % may be skipped, unless ${optIn("maxSkippedPercent", percent)}`]
        : []),
      outagesText(outages.length > 0 ? outages : all),
      ...(tooLong ? [allowance(maxOutageMs, longestOutageMs)] : []),
    ];
    return {
      ...summarise(tooMany || tooLong || unfinished.length > 0 ? "inconclusive" : "passed", facts),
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

  results: {
    figures: () => ["planned", "skipped", "skippedPercent", "outages", "longestOutageMs"],
    measure({ plan, judgementOf }) {
      const { planned, skipped, longestOutageMs } = judgementOf("coverage")?.figures ?? {};
      return {
        skippedPercent: exactly((100 * Number(skipped)) / (Number(planned) || 1)),
        longestOutageMs: untilPolled(Number(longestOutageMs), plan),
      };
    },
    margins: marginsOf([
      ["skippedPercent", "at most", "maxSkippedPercent"],
      ["longestOutageMs", "at most", "maxOutageMs"],
    ]),
  },
};

/** The reason to report for a fault that was still pending when the workload ended. */
const NEVER = "the run ended before it was due";

/** Explains which setting would let such a run pass. */
function optIn(option: string, value: string | number): string {
  const short = option.replace(/Ms$/, "");
  return `you raise the limit: .expect("coverage", { ${short}: ${JSON.stringify(value)} }) or --set expectations.coverage.options.${option}=${value}`;
}

function allowance(maxOutageMs: number, longestMs: number): string {
  // Add a margin, since the next run's outage may be a little longer.
  const enough = `${Math.ceil(longestMs / 1_000 + Math.max(1, longestMs / 20_000))}s`;
  return `at most ${formatDuration(maxOutageMs)} is allowed, unless ${optIn("maxOutageMs", enough)}`;
}

/** Returns text such as `3 of 9 planned faults were skipped (validator-3 is down ...; and 2 more)`. */
function skippedText(all: readonly FaultLife[], skipped: readonly FaultLife[]): string {
  const planned = counted(all.length, "planned fault");
  if (skipped.length === 0) return `${planned} happened`;
  const reasons = [...Map.groupBy(skipped, ({ seen }) => seen || NEVER)].toSorted(
    ([, a], [, b]) => b.length - a.length,
  );
  const listedReasons = reasons.slice(0, MAX_REASONS);
  const more = skipped.length - sumBy(listedReasons, ([, faults]) => faults.length);
  const why = [
    ...listedReasons.map(([reason, { length }]) => (length === 1 ? reason : `${length} times: ${reason}`)),
    ...(more > 0 ? [`and ${more} more`] : []),
  ].join("; ");
  return `${skipped.length} of ${planned} ${skipped.length === 1 ? "was" : "were"} skipped (${why})`;
}

function unfinishedText([first, ...others]: readonly PlannedChange[]): readonly string[] {
  if (!first) return [];
  const more = others.length > 0 ? ` (and ${counted(others.length, "more change")})` : "";
  return [`an upgrade or rollback is unfinished: ${first.target} never changed to ${first.program}${more}`];
}

function outagesText(outages: readonly Outage[]): string {
  if (outages.length === 0) return "at least one node was always up";
  const longest = outages.reduce((a, b) => (b.to - b.from > a.to - a.from ? b : a));
  const more = outages.length === 1 ? "" : `, the longest of ${outages.length} such periods`;
  return `${whatText(longest)}${more}`;
}

function whatText({ what, from, to }: Outage): string {
  const who = what === "apart" ? "every node was cut off from all others" : "no node was up";
  return `${what === "planned" ? "as planned, " : ""}${who} for ${seconds(to - from)}, from ${seconds(from)} on`;
}

/** Describes an outage and the event that started it. */
function outageText(outage: Outage, events: readonly RunEvent[]): string {
  const cause = events.findLast((event) => event.t <= outage.from && causeText(event, outage) !== null);
  const why = cause && causeText(cause, outage);
  return `${whatText(outage)}${why ? `: ${why}` : ""}`;
}

function causeText(event: RunEvent, { what }: Outage): string | null {
  if (event.type === "links.set" && what === "apart") return "the links between them were cut";
  if (event.type === "node.ended") return `the last node, ${event.node}, ended: ${event.why}`;
  if (event.type === "node.paused" && event.paused) return `the last node, ${event.node}, was paused`;
  if (event.type === "node.reachable" && !event.reachable)
    return `the last node, ${event.node}, stopped answering: ${event.why}`;
  return null;
}

/** A period of the judged window in which the whole network was down. */
interface Outage extends Span {
  /**
   * `nobody`: no node was responsive. `planned`: the same, during a fault that stops all nodes. `apart`: several nodes
   * were up, but none could reach another.
   */
  readonly what: "nobody" | "planned" | "apart";
}

/**
 * Finds the periods in which no node was up, or no node could reach another. The latter doesn't count during a planned
 * fault, such as restarting the hub of a star. An unresponsive node counts as down from the time that it was noticed.
 */
function foldOutages(evidence: Pick<Evidence, "events" | "plan">, window: Window): readonly Outage[] {
  const { nodes } = evidence.plan.topology;
  const timeline = new Timeline(evidence, window.closedSeq);
  const heal = evidence.events.find((event) => event.type === "stage.started" && event.stage === "heal");
  const healSeq = heal?.seq ?? window.closedSeq;
  const disruptions: Disruption[] = [
    ...timeline.of("links").map(cutLinks),
    ...faultTimes(evidence).map((fault) => ({ ...fault, isPlanned: true as const })),
    // A control call may take the hub of a star down for a while. That is excused only if the hub comes back before the
    // faults end.
    ...calledFaults(evidence)
      .filter((fault) => holdsProcess(fault) && fault.toSeq < healSeq)
      .map(({ from, to }) => ({ from, to, isCalled: true as const })),
    ...nodes
      .flatMap(({ name }) => timeline.absencesOf(name))
      .filter(({ cause }) => cause !== "clock")
      .map((one) => (one.cause === "silent" ? { ...one, from: one.noticedAt } : one)),
  ];
  const edges = disruptions
    .filter(({ from, to }) => from < to)
    .flatMap((disruption) => [disruption.from, disruption.to].map((t) => ({ t, disruption })))
    .sort((a, b) => a.t - b.t);

  const active = new Set<Disruption>();
  const outages: Outage[] = [];
  let open = null as Omit<Outage, "to"> | null;
  for (const [t, changes] of Map.groupBy(edges, ({ t }) => Math.max(t, window.openedAt))) {
    if (t >= window.closedAt) break;
    // Each disruption occurs twice among the changes: first when it begins, and then when it ends.
    for (const { disruption } of changes) if (!active.delete(disruption)) active.add(disruption);
    const what = outageDuring([...active], nodes);
    if (open?.what === what) continue;
    if (open) outages.push({ ...open, to: t });
    open = what && { what, from: t };
  }
  if (open) outages.push({ ...open, to: window.closedAt });
  return outages.filter(({ from, to }) => to - from > POLL_MS);
}

/** A period in which a node was down, links were cut, or a planned fault was active. */
type Disruption = Obstacle & {
  readonly isPlanned?: true;
  /** Set if a control call stopped or paused a node. That excuses nodes that are down, but not cut links. */
  readonly isCalled?: true;
  readonly stopsAll?: boolean;
};

function outageDuring(active: readonly Disruption[], nodes: readonly PlannedNode[]): Outage["what"] | null {
  const down = new Set(active.map((one) => one.node));
  const up = nodes.filter(({ name }) => !down.has(name));
  if (up.length === 0) return active.some(({ stopsAll }) => stopsAll) ? "planned" : "nobody";
  if (up.length === 1 || active.some(({ isPlanned }) => isPlanned)) return null;
  const cut = new Set(active.flatMap((one) => one.cut ?? []));
  const isApart = (links: ReadonlySet<string>) =>
    up.every((node) => connectedPeers(node, links).every((peer) => down.has(peer)));
  if (active.some(({ isCalled }) => isCalled) && isApart(new Set())) return null;
  return isApart(cut) ? "apart" : null;
}

/** Shorter outages are ignored: a node may have been up, but not polled yet. */
const POLL_MS = 500;
