/** Finds what looks odd in a run, but fails none of its checks. */

import { foldMachineTrouble } from "../evidence/folds/machine-trouble.ts";
import { foldSilences } from "../evidence/folds/silence.ts";
import { Timeline } from "../evidence/folds/timeline.ts";
import { findWindow } from "../evidence/folds/window.ts";
import { stemOf } from "../evidence/log-groups.ts";
import { atTime, seconds } from "../evidence/text.ts";
import { hasTrait } from "../expectations/built-in.ts";
import { CLOCK_SLACK_MS } from "../expectations/log-errors/moments.ts";
import { FAILED_WRITE } from "../expectations/log-errors/read.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Finding, Verdict } from "../model/verdict.ts";
import type { JudgedExpectation } from "../run/judged.ts";
import { cutsShort, isExcused, reasonOf } from "./coverage.ts";

/**
 * `error`: a line that healthy nodes don't log. `undecided`: a check couldn't decide. `tolerance`: a check passed only
 * because it is patient. `repair`: the runner helped a node. `chance`: the lottery may explain it. `warning`: any other.
 */
export const LEAD_KINDS = ["error", "undecided", "tolerance", "repair", "chance", "warning"] as const;

/** Something odd that a run has shown. */
export interface Lead {
  /** Its identity, in words. It has no numbers, ids or names of nodes, so it is equal in other runs and builds. */
  readonly id: string;
  readonly kind: (typeof LEAD_KINDS)[number];
  /** What this run has shown. */
  readonly text: string;
  /** How often this run has shown it. For an error, that is the average of the nodes that log it. */
  readonly count: number;
  /** When it first showed, counted from the start of the drive. */
  readonly atMs?: number | undefined;
  /** The start of an error's message, as the option `failOn` of `log-errors` takes it. */
  readonly stem?: string | undefined;
  /** Set if an error first came while a fault was in force. */
  readonly isDuringFault?: true | undefined;
  /** Set if the machine had trouble in this run. */
  readonly wasBusy?: true | undefined;
}

type Recorded = Pick<Evidence, "plan" | "events">;

/** The kind of lead that each kind of warning is. Null if it says nothing about the nodes, or if the verdict has it. */
const OF_WARNING: Readonly<Record<string, Lead["kind"] | null>> = {
  "log-error": "error",
  "connection-lost": "repair",
  "wallet-behind": "repair",
  "stopped-leading": "chance",
  "leads-too-rarely": "chance",
  "provider-inactive": "chance",
  "known-fault-absent": null,
  "empty-group": null,
  "unsent-actions": null,
  "unknown-form": null,
  unsupported: null,
  untested: null,
};
/** These fields tell the warnings of one kind apart. */
const TELLING = ["route", "status", "usualError", "operation"];
/** A silence or a lag of this length is odd, however much its check allows. In ms. */
const LONG = { silenceMs: 15_000, lagMs: 30_000 };

type Doubt = Pick<JudgedExpectation, "expectation" | "summary" | "doubt" | "details">;

/** Returns what a run has left undecided. One failure must not hide that, unless it has ended the run early. */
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

/** Returns the leads of a run, each once. */
export function leadsIn(
  judged: readonly JudgedExpectation[],
  undecided: readonly Doubt[],
  recorded: Recorded,
): readonly Lead[] {
  const { events } = recorded;
  const passed = judged.filter(({ outcome }) => outcome === "passed");
  const all: Lead[] = [
    ...judged.flatMap(({ expectation, warnings = [] }) =>
      warnings.filter((one) => !isOfFullDisk(one, events)).flatMap((one) => ofWarning(expectation, one)),
    ),
    ...undecided.map(ofDoubt),
    ...passed.filter(hasTrait("limitsLag")).flatMap(longLag),
    ...(passed.some(hasTrait("forbidsExits")) ? longSilences(recorded) : []),
    ...handOvers(recorded),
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

/** A node must report a write that fails because the run has filled its disk. */
function isOfFullDisk({ node, atMs = 0, fields }: Finding, events: Recorded["events"]): boolean {
  if (!FAILED_WRITE.test(String(fields["message"] ?? ""))) return false;
  const disks = events.filter((event) => event.type === "node.disk").filter(({ t }) => t <= atMs + CLOCK_SLACK_MS);
  const isFull = (one: (typeof disks)[number]) =>
    one.condition === "full" &&
    !disks.some((later) => later.node === one.node && later.seq > one.seq && later.t < atMs - CLOCK_SLACK_MS);
  return disks.some((one) => (node ?? one.node) === one.node && isFull(one));
}

function ofWarning(expectation: string, { kind: warning, text, atMs, count = 1, fields }: Finding): Lead[] {
  const kind = OF_WARNING[warning];
  if (kind === null) return [];
  if (kind === "error") {
    const stem = stemOf(String(fields["template"]));
    const ofNode = Math.round(count / Number(fields["nodes"] ?? 1));
    const during = fields["fault"] ? { isDuringFault: true as const } : {};
    return [{ id: `${expectation}: ${stem}`, kind, text, count: ofNode, atMs, stem, ...during }];
  }
  const id = [`${expectation}:`, warning, ...TELLING.flatMap((field) => fields[field] ?? [])].join(" ");
  return [{ id, kind: kind ?? "warning", text, count, atMs }];
}

/** A summary has facts that differ from run to run, so it is no part of the identity. */
function ofDoubt(one: Doubt): Lead {
  const doubt = isExcused(one) ? "it fails, but the machine had trouble" : (one.doubt ?? "it can't decide");
  return { id: reasonOf({ ...one, doubt }), kind: "undecided", text: one.summary, count: 1 };
}

function longLag({ figures, summary }: JudgedExpectation): Lead[] {
  if (Number(figures["longestLagMs"] ?? 0) < LONG.lagMs) return [];
  return [{ id: "a node stays behind for long", kind: "tolerance", text: summary, count: 1 }];
}

function longSilences({ events, plan }: Recorded): Lead[] {
  const search = findWindow(events);
  if (!("window" in search)) return [];
  return foldSilences(events, plan.topology.nodes, search.window)
    .filter(({ from, to }) => to - from >= LONG.silenceMs)
    .map(({ node, from, to }) => ({
      id: "a node is silent for long",
      kind: "tolerance",
      text: `${node} didn't answer for ${seconds(to - from)}, beginning ${atTime(from)}`,
      count: 1,
      atMs: from,
    }));
}

/** A fault may keep a node's transactions from the leaders, so only those count that none has met. */
function handOvers(recorded: Recorded): Lead[] {
  const offers = recorded.events.filter((event) => event.type === "operation.offered");
  const handed = offers.filter(({ handedOver }) => handedOver);
  if (handed.length === 0) return [];
  const timeline = new Timeline(recorded);
  return [...Map.groupBy(handed, ({ tx }) => tx)].flatMap(([tx, [later]]): Lead[] => {
    const first = offers.find((one) => one.tx === tx);
    if (!first || !later || timeline.explains("lost-message", { from: first.t, to: later.t })) return [];
    const text = `${first.node} didn't get transaction ${tx} into the chain, so ${later.node} got it ${atTime(later.t)}`;
    return [{ id: "a transaction needs another node", kind: "tolerance", text, count: 1, atMs: first.t }];
  });
}
