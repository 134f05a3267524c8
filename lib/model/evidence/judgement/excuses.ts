import type { RunEvent } from "../../events/events.ts";
import type { Finding, Judgement } from "../../verdict.ts";
import { NOTICE_MS, type Span } from "../folds/away.ts";
import { foldFinalConflict } from "../folds/final-conflict.ts";
import { excused, foldMachineTrouble, STARVED_PERCENT } from "../folds/machine-trouble.ts";
import { foldProverTrouble } from "../folds/proving.ts";

/** After trouble, nodes work off their backlog for as long as it lasted, and then need this long to reconnect. */
const AFTERMATH_MS = 5_000;
/** An API server that is back may need this long to reach every pod again. */
const BACKEND_AFTERMATH_MS = 60_000;
/** Limits leave healthy nodes ample time, so trouble must take at least this share of a wait to explain its end. */
const LEAST_SHARE = 0.25;

/** The part of a finding that says when something was late. */
export type Lateness = Pick<Finding, "lateSinceMs" | "atMs" | "lateByMs">;

/** The machine's trouble in a run, and the lateness that it explains. */
export class Excuses {
  readonly #events: readonly RunEvent[];
  #trouble: readonly string[] | undefined;
  #spans: readonly Span[] | undefined;

  constructor(events: readonly RunEvent[]) {
    this.#events = events;
  }

  /** Nodes can be late after the window too, such as when they are told to stop. */
  get #sentences(): readonly string[] {
    if (this.#trouble) return this.#trouble;
    const inWindow = foldMachineTrouble(this.#events);
    this.#trouble = inWindow.length > 0 ? inWindow : foldMachineTrouble(this.#events, this.#events.at(-1));
    return this.#trouble;
  }

  /** Returns true if trouble and its after-effects cover enough of the time in which something was late. */
  explains(late: Lateness): boolean {
    if (late.lateSinceMs === undefined || this.#sentences.length === 0) return false;
    this.#spans ??= troubledTimes(this.#events);
    const span = { from: late.lateSinceMs, to: late.atMs ?? this.#events.at(-1)?.t ?? late.lateSinceMs };
    return covers(this.#spans, span, late.lateByMs);
  }

  /**
   * Makes a failed judgement inconclusive if the machine explains all its violations. Without violations, nothing says
   * when it failed, so any trouble in the window counts if the expectation depends on the machine's pace.
   */
  weigh(judgement: Judgement, dependsOnPace: boolean): Judgement {
    if (judgement.outcome !== "failed") return judgement;
    const { violations = [] } = judgement;
    if (violations.length === 0)
      return dependsOnPace ? excused(judgement, foldMachineTrouble(this.#events)) : judgement;
    return violations.every((one) => this.explains(one)) ? excused(judgement, this.#sentences) : judgement;
  }

  /**
   * Returns the case that breaks a limit which allows for some. The machine explains that case exactly if the limit
   * holds without the cases that it explains.
   */
  decisive<Case extends Lateness>(cases: readonly Case[], allowed: number): Case | undefined {
    const unexplained = cases.filter((one) => !this.explains(one));
    return unexplained.length > allowed ? unexplained[0] : (cases.find((one) => this.explains(one)) ?? cases[0]);
  }
}

function covers(spans: readonly Span[], { from, to }: Span, lateByMs = Number.POSITIVE_INFINITY): boolean {
  const touching = spans.filter((span) => span.from <= to && span.to >= from);
  const coveredMs = touching.reduce((sum, span) => sum + Math.min(to, span.to) - Math.max(from, span.from), 0);
  return touching.length > 0 && coveredMs >= Math.min(lateByMs, LEAST_SHARE * (to - from));
}

/** Returns the periods in which the machine's trouble or its after-effects could slow the network. */
function troubledTimes(events: readonly RunEvent[]): readonly Span[] {
  const slowed = events.flatMap((event) =>
    event.type === "machine.stalled" || (event.type === "machine.waits" && event.percent >= STARVED_PERCENT)
      ? [{ from: event.t - event.ms, to: event.t }]
      : [],
  );
  const spans = merged([
    ...merged(slowed).map(({ from, to }) => ({ from, to: to + (to - from) + AFTERMATH_MS })),
    ...events.flatMap(lastingTrouble),
    ...(foldProverTrouble(events)?.spans ?? []),
  ]);
  // Nodes that trouble has split below their final blocks never meet again.
  const conflict = foldFinalConflict(events);
  if (!conflict || !covers(spans, conflict)) return spans;
  return merged([...spans, { from: conflict.from, to: Number.POSITIVE_INFINITY }]);
}

function lastingTrouble(event: RunEvent): Span[] {
  if (event.type === "backend.away")
    return [{ from: event.t - event.ms - 2 * NOTICE_MS, to: event.t + event.ms + BACKEND_AFTERMATH_MS }];
  // A clock that was set shifts every later slot.
  if (event.type === "machine.clock") return [{ from: event.t - NOTICE_MS, to: Number.POSITIVE_INFINITY }];
  // Older builds recorded only the load of the whole drive.
  const isUndated = event.type === "machine.load" && event.waitedPercent === undefined;
  return isUndated ? [{ from: Number.NEGATIVE_INFINITY, to: Number.POSITIVE_INFINITY }] : [];
}

function merged(spans: readonly Span[]): readonly Span[] {
  const all: { from: number; to: number }[] = [];
  for (const span of spans.toSorted((a, b) => a.from - b.from)) {
    const last = all.at(-1);
    if (last && span.from <= last.to) last.to = Math.max(last.to, span.to);
    else all.push({ ...span });
  }
  return all;
}
