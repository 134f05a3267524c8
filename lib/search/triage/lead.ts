/** Finds leads: suspicious behaviour in a run that fails none of its checks. */

import * as v from "valibot";
import { findRule, nameViolation } from "../../expectations/all-rules.ts";
import { hasTrait } from "../../expectations/built-in.ts";
import { CLOCK_SLACK_MS } from "../../expectations/log-errors/moments.ts";
import { FAILED_WRITE } from "../../expectations/log-errors/read.ts";
import { foldProposals, logsNoBlock } from "../../model/evidence/folds/leaders.ts";
import { foldMachineTrouble } from "../../model/evidence/folds/machine-trouble.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import { findWindow } from "../../model/evidence/folds/window.ts";
import { stemOf } from "../../model/evidence/log-groups.ts";
import { atTime, counted, seconds } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import { LEAD_KINDS } from "../../model/rule.ts";
import type { Verdict, Violation } from "../../model/verdict.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import { cutsShort, isExcused, reasonOf } from "../generate/coverage.ts";

/** An anomaly: suspicious behaviour in a run that fails no check. The output and the docs call it a lead. */
export interface Lead {
  /** A description without numbers, ids or node names, which identifies the anomaly across runs and builds. */
  readonly id: string;
  /** One short sentence for readers. Absent if the id is already such a sentence. */
  readonly title?: string | undefined;
  readonly kind: (typeof LEAD_KINDS)[number];
  /** The check that noticed it, if one did. */
  readonly expectation?: string | undefined;
  /** The full description from this run. */
  readonly text: string;
  /** How often the anomaly occurred in this run. For an error, it is the count of the node that logs it most. */
  readonly count: number;
  /** The time of the first occurrence, from the start of the drive. */
  readonly atMs?: number | undefined;
  /** The start of an error's message, as the option `failOn` of `log-errors` takes it. */
  readonly stem?: string | undefined;
  /** Set if an error was first logged during a fault, and stopped soon after a fault ended. */
  readonly isDuringFault?: true | undefined;
  /** Set for a logged error if the build's log wording is unknown. Healthy nodes may then log this error routinely. */
  readonly mayBeUsual?: true | undefined;
  /** Set if the machine had trouble in this run. */
  readonly wasBusy?: true | undefined;
}

export const LeadSchema: v.GenericSchema<unknown, Lead> = v.object({
  id: v.string(),
  title: v.optional(v.string()),
  kind: v.picklist(LEAD_KINDS),
  expectation: v.optional(v.string()),
  text: v.string(),
  count: v.number(),
  atMs: v.optional(v.number()),
  stem: v.optional(v.string()),
  isDuringFault: v.optional(v.literal(true)),
  mayBeUsual: v.optional(v.literal(true)),
  wasBusy: v.optional(v.literal(true)),
});

export const LEAD_STATES = ["open", "finding", "explained"] as const;

/** An anomaly in the results of a search. Its paths are for display. */
export interface LeadResult extends Pick<Lead, "id" | "title" | "kind" | "text"> {
  readonly state: (typeof LEAD_STATES)[number];
  readonly why: string;
  /** The number of this search's trials that showed the anomaly. */
  readonly trials: number;
  readonly file: string;
  readonly command: string;
  readonly folder: string | null;
}

/** Returns the number of unresolved anomalies as a suffix for the verdict's line. */
export function openLeadsText(leads: readonly Pick<LeadResult, "state">[]): string {
  const { length } = leads.filter(({ state }) => state === "open");
  return length === 0 ? "" : `; ${counted(length, "open lead")}`;
}

/** An error counts as frequent if one node logs it this often. A healthy node logs a few when a peer stops. */
const FREQUENT = 10;

export function isFrequentError({ kind, count }: Pick<Lead, "kind" | "count">): boolean {
  return kind === "error" && count >= FREQUENT;
}

/** Returns true for a delay or an undecided check. */
export function isHarm({ kind }: Lead): boolean {
  return kind === "undecided" || kind === "tolerance";
}

/** Returns true if a run had a delay or an inconclusive check that a busy machine doesn't explain. */
export function showHarm(leads: readonly Lead[] = []): boolean {
  return leads.some((lead) => isHarm(lead) && !lead.wasBusy);
}

type Recorded = Pick<Evidence, "plan" | "events">;

/** The fields that distinguish warnings of the same kind. */
const TELLING = ["route", "status", "usualError", "operation"];
/** A silence or lag of this many ms counts as an anomaly, even if its check allows more. */
const LONG = { silenceMs: 15_000, lagMs: 30_000 };
/** A fault can cause errors for this long after its nodes have recovered, in ms. */
const LINGERS_MS = 30_000;

type Doubt = Pick<JudgedExpectation, "expectation" | "summary" | "doubt" | "details">;

/** Returns a run's undecided checks. They are reported even if the run failed, unless the failure ended it early. */
export function doubtsOf(
  { verdict, why }: { readonly verdict: Verdict; readonly why: string },
  judged: readonly JudgedExpectation[],
  events: Recorded["events"],
): readonly Doubt[] {
  const open = judged.filter(({ outcome }) => outcome === "inconclusive");
  if (verdict === "failed") return events.some(cutsShort) ? [] : open;
  if (verdict !== "inconclusive") return [];
  return open.length > 0 ? open : [{ expectation: "the run", summary: why, doubt: why }];
}

/** Returns the anomalies of a run, each once. */
export function leadsIn(
  judged: readonly JudgedExpectation[],
  undecided: readonly Doubt[],
  recorded: Recorded,
): readonly Lead[] {
  const { events } = recorded;
  const passed = judged.filter(({ outcome }) => outcome === "passed");
  const all: Lead[] = [
    ...judged.flatMap(({ expectation, warnings = [] }) =>
      warnings.filter((one) => !isOfFullDisk(one, events)).flatMap((one) => ofWarning(expectation, one, recorded)),
    ),
    ...undecided.map(ofDoubt),
    ...passed.filter(hasTrait("limitsLag")).flatMap(longLag),
    ...(passed.some(hasTrait("forbidsExits")) ? longSilences(recorded) : []),
    ...givenUp(recorded),
  ];
  if (all.length === 0) return all;
  const driveAt = events.find((event) => event.type === "window.opened")?.t ?? 0;
  const wasBusy = foldMachineTrouble(events, events.at(-1)).length > 0;
  return [...Map.groupBy(all, ({ id }) => id).values()].map((same) => {
    const first = same.reduce((a, b) => ((b.atMs ?? Infinity) < (a.atMs ?? Infinity) ? b : a));
    return {
      ...first,
      count: same.reduce((sum, { count }) => sum + count, 0),
      ...(first.atMs !== undefined && { atMs: Math.round(first.atMs - driveAt) }),
      ...(wasBusy && { wasBusy }),
    };
  });
}

/** Returns true for a write error that is expected, because a fault has filled the node's disk. */
function isOfFullDisk({ node, atMs = 0, fields }: Violation, events: Recorded["events"]): boolean {
  if (!FAILED_WRITE.test(String(fields["message"] ?? ""))) return false;
  const disks = events.filter((event) => event.type === "node.disk").filter(({ t }) => t <= atMs + CLOCK_SLACK_MS);
  const isFull = (one: (typeof disks)[number]) =>
    one.condition === "full" &&
    !disks.some((later) => later.node === one.node && later.seq > one.seq && later.t < atMs - CLOCK_SLACK_MS);
  return disks.some((one) => (node ?? one.node) === one.node && isFull(one));
}

function ofWarning(expectation: string, finding: Violation, recorded: Recorded): Lead[] {
  const { kind: warning, text, atMs, count = 1, fields } = finding;
  const kind = findRule(warning)?.lead;
  // A test peer case that stayed untested only for lack of a log line isn't an anomaly of the node.
  if (kind === null || fields["isFromLog"]) return [];
  const title = nameViolation(finding)?.title;
  if (kind === "error") {
    const stem = stemOf(String(fields["template"]));
    const course = { ...courseOf(finding, recorded), ...(hasOtherWords(recorded) && { mayBeUsual: true as const }) };
    return [{ id: `${expectation}: ${stem}`, title, kind, expectation, text, atMs, stem, ...course }];
  }
  const id = [`${expectation}:`, warning, ...TELLING.flatMap((field) => fields[field] ?? [])].join(" ");
  return [{ id, title, kind: kind ?? "warning", expectation, text, count, atMs }];
}

/**
 * Returns true if the real nodes seem to word their logs differently than nomos-run expects: headers show that they
 * made blocks, but no log has a known message about a proposal.
 */
function hasOtherWords({ events }: Recorded): boolean {
  const leaders = [...foldProposals(events).keys()];
  const isReal = events.some(({ type }) => type === "build.found");
  return isReal && leaders.length > 0 && leaders.every((node) => logsNoBlock(events, node));
}

/** Turns an undecided check into an anomaly. Its id omits the summary, whose metrics differ from run to run. */
function ofDoubt(one: Doubt): Lead {
  const doubt = isExcused(one) ? "it fails, but the machine had trouble" : (one.doubt ?? "it can't decide");
  return {
    id: reasonOf({ ...one, doubt }),
    kind: "undecided",
    expectation: one.expectation,
    text: one.summary,
    count: 1,
  };
}

function longLag({ figures, summary }: JudgedExpectation): Lead[] {
  if (Number(figures["longestLagMs"] ?? 0) < LONG.lagMs) return [];
  return [{ id: "a node stays behind for long", kind: "tolerance", text: summary, count: 1 }];
}

function longSilences({ events, plan }: Recorded): Lead[] {
  const search = findWindow(events);
  if (!("window" in search)) return [];
  return new Timeline({ events, plan }, search.window.closedSeq)
    .silences(search.window)
    .filter(({ from, to }) => to - from >= LONG.silenceMs)
    .map(({ node, from, to }) => ({
      id: "a node is silent for long",
      kind: "tolerance",
      text: `${node} didn't answer for ${seconds(to - from)}, beginning ${atTime(from)}`,
      count: 1,
      atMs: from,
    }));
}

/**
 * Returns an anomaly for each warning that the run skipped part of its work. A check may then pass for lack of
 * evidence.
 */
function givenUp({ events }: Recorded): Lead[] {
  if (events.some(cutsShort)) return [];
  return events.flatMap((event): Lead[] => {
    if (event.type !== "warning" || !event.gaveUp) return [];
    const { text } = event;
    return [{ id: reasonOf({ expectation: "the run gave up", summary: text }), kind: "warning", text, count: 1 }];
  });
}

/** Returns how often the node that logged an error most did so, and whether the error ended with its fault. */
function courseOf({ count = 1, fields }: Violation, recorded: Recorded): Pick<Lead, "count" | "isDuringFault"> {
  const groups = recorded.events
    .flatMap((event) => (event.type === "log.read" ? event.groups : []))
    .filter(({ module, template }) => module === fields["module"] && template === fields["template"]);
  if (groups.length === 0) return { count };
  const lastAt = Math.max(...groups.map(({ at, lastAt = at }) => lastAt));
  const endedInTime = () => new Timeline(recorded).explains("stale-state", { from: lastAt - LINGERS_MS, to: lastAt });
  return {
    count: Math.max(...groups.flatMap(({ counts }) => Object.values(counts))),
    ...(fields["fault"] && endedInTime() && { isDuringFault: true as const }),
  };
}
