import type { RunEvent } from "../model/events/events.ts";
import { standingOf } from "../model/standing.ts";
import type { Judgement, Metric, Verdict } from "../model/verdict.ts";
import type { JudgedExpectation } from "../runner/record/judged.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { type MarkedEnd, markedText, stateOf } from "../scenario/suite/outcome.ts";
import { printable } from "./printable.ts";
import { ALL, failureLines, remarkLines, rowLines, type View } from "./result-lines.ts";
import { resultsOf } from "./results.ts";
import { wrap } from "./screen.ts";

/** A judgement of a run and the version that made it. */
export type Judged = Pick<RunReport, "verdict" | "why" | "build" | "expectations">;

/** The new judgement of a recorded run, together with the original one. */
export interface RecheckReport extends Judged, Pick<RunReport, "runId" | "name"> {
  /** Set if the test is marked as expected to fail. The run's result as a test then differs from its new verdict. */
  readonly marked?: MarkedEnd | undefined;
  readonly recorded: Omit<Judged, "expectations">;
  /** Reasons for outcomes that differ from the recorded ones. */
  readonly reasons: readonly Reason[];
  /** One line for each outcome, metric and limit that has changed since the run. */
  readonly changed: readonly string[];
  /**
   * The default checks of this version that can't be judged, because another version recorded the run without their
   * evidence.
   */
  readonly notJudged?: readonly string[];
}

/** Lines for the details of each failure. */
const ROOM = 8;

/** Formats the result of a recheck for the terminal. */
export function recheckText(written: RecheckReport, events: readonly RunEvent[], view: View): string {
  const report = printable(written);
  const { columns, verbose } = view;
  const { rows, failures, remarks } = resultsOf(written, events);
  const lines = [
    `${stateOf(report).toUpperCase()}  ${report.name}, run ${report.runId} judged again`,
    ...failures.flatMap((failure) => ["", ...failureLines(failure, verbose ? ALL : ROOM, view)]),
    "",
    ...rowLines(rows, view),
    ...(report.notJudged?.length
      ? [wrap(`- not judged, because the run has no evidence for them: ${report.notJudged.join(", ")}`, columns, "  ")]
      : []),
    ...remarkLines(remarks, ALL, view),
    "",
    report.verdict === report.recorded.verdict
      ? `  the verdict is unchanged: ${report.verdict}`
      : `  the verdict was ${report.recorded.verdict} and is now ${report.verdict}`,
    ...(report.marked ? [wrap(`  ${markedText(report.marked)}`, columns, "  ")] : []),
    ...report.changed.map((change) => wrap(`- ${change}`, columns, "    ")),
    ...(report.reasons.length > 0 ? ["  why it differs from the recording"] : []),
    ...report.reasons.map(({ text }) => wrap(`- ${text}`, columns, "    ")),
  ];
  return `${lines.join("\n")}\n`;
}

/**
 * Lists the differences between two judgements of a run: for each expectation its outcome, then its limits and metrics.
 */
export function judgementChanges(before: RunReport["expectations"], after: RunReport["expectations"]): string[] {
  const names = new Set([...after, ...before].map(({ expectation }) => expectation));
  return [...names].flatMap((name) => {
    const [then, now] = [before, after].map((judged) => judged.find(({ expectation }) => expectation === name));
    if (!now) return [`${name}: no longer judged`];
    if (!then) return [`${name}: not judged originally, now ${standingOf(now)}`];
    return [
      ...differences(`${name}:`, { "": standingOf(then) }, { "": standingOf(now) }),
      ...differences(`${name}: limit `, then.limits, now.limits),
      ...differences(`${name}: `, then.figures, now.figures),
    ];
  });
}

function differences(title: string, before: Judgement["figures"], after: Judgement["figures"]): string[] {
  // Metrics aren't rounded here, because two different ones could then look the same.
  const text = (value: Metric | undefined) => String(value ?? "none");
  return [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .filter((name) => before[name] !== after[name])
    .map((name) => `${title}${name} was ${text(before[name])}, now ${text(after[name])}`);
}

/** Explains why a recorded run now gets a different verdict. */
interface Reason {
  /** The expectation whose outcome differs; null when only the verdict of the whole run does. */
  readonly expectation: string | null;
  /** The recorded outcome; null if the expectation wasn't judged then. */
  readonly was: Verdict | null;
  readonly is: Verdict | null;
  /**
   * The cause: a limit from `--set` (`set`), a limit that the recording lacks or has a different value for (`limit`),
   * or a changed rule with the same limits (`rule`).
   */
  readonly by: "set" | "limit" | "rule";
  /** The explanation, in one sentence. */
  readonly text: string;
}

/** The limits that `--set` changed, or can change. */
export interface Given {
  /** Limits given with `--set`, as written, each with its expectation. */
  readonly sets: readonly { readonly expectation: string; readonly written: string }[];
  /** The custom expectations, if their file differs from the one that ran. */
  readonly otherCode?: { readonly file: string; readonly expectations: readonly string[] } | undefined;
  /** Returns true if `--set` can replace this limit of an expectation. */
  isSettable(expectation: JudgedExpectation, limit: string): boolean;
}

/** Returns the reasons for outcomes that differ from the recorded ones; empty if none does. */
export function recheckReasons(then: Judged, now: Judged, given: Given): Reason[] {
  const names = new Set([...now.expectations, ...then.expectations].map(({ expectation }) => expectation));
  const reasons = [...names].flatMap((name): Reason[] => {
    const [before, after] = [then, now].map(({ expectations }) => expectations.find((one) => one.expectation === name));
    if (before?.outcome === after?.outcome) return [];
    const outcomes = { expectation: name, was: before?.outcome ?? null, is: after?.outcome ?? null };
    if (before && after) return [{ ...outcomes, ...causeOf(before, after, given, versions(then, now)) }];
    const text = after
      ? `${name} was not judged when the run was recorded, and is now ${after.outcome}: ${after.summary}`
      : `${name} was ${before?.outcome} when the run was recorded, and is not judged now`;
    return [{ ...outcomes, by: "rule", text }];
  });
  const isExplained = reasons.some(({ was, is }) => was === then.verdict || is === now.verdict);
  if (then.verdict === now.verdict || isExplained) return reasons;
  const text = `the run changed from ${then.verdict} to ${now.verdict} ${versions(then, now)}: ${now.why}; recorded: ${then.why}`;
  return [...reasons, { expectation: null, was: then.verdict, is: now.verdict, by: "rule", text }];
}

function causeOf(
  before: JudgedExpectation,
  after: JudgedExpectation,
  given: Given,
  by: string,
): Pick<Reason, "by" | "text"> {
  const { expectation, summary } = after;
  const found = `${expectation} changed from ${before.outcome} to ${after.outcome}`;
  const sets = given.sets.filter((set) => set.expectation === expectation).map(({ written }) => written);
  if (sets.length > 0) return { by: "set", text: `${found} because of ${sets.join(" ")}: ${summary}` };
  if (given.otherCode?.expectations.includes(expectation)) {
    const text = `${found} with the code of ${given.otherCode.file}: ${summary}; recorded: ${before.summary}`;
    return { by: "rule", text };
  }
  const limits = Object.entries(after.limits).filter(([name, value]) => before.limits[name] !== value);
  if (limits.length > 0) {
    const each = limits.map(([name, value]) => {
      const recorded = Object.hasOwn(before.limits, name) ? `it was ${before.limits[name]}` : "there was none";
      const set = given.isSettable(after, name) ? `; --set expectations.${expectation}.${name}=VALUE replaces it` : "";
      return `${name} ${value} (${recorded}${set})`;
    });
    return { by: "limit", text: `${found} because of the limit ${each.join(" and ")}: ${summary}` };
  }
  return { by: "rule", text: `${found} ${by}: ${summary}; recorded: ${before.summary}` };
}

/**
 * Names the versions whose judgements differ. Even a single version can disagree with itself, because an expectation
 * may depend on another one's result.
 */
function versions(then: Judged, now: Judged): string {
  return then.build === now.build
    ? "with the same limits"
    : `because of a rule of ${now.build} that ${then.build} did not have`;
}
