import { CULPRITS, culpritsOf } from "../diagnosis/culprits.ts";
import type { History } from "../diagnosis/history.ts";
import type { Life } from "../diagnosis/lives.ts";
import { marginText, tight } from "../diagnosis/margin.ts";
import { BUILT_IN_EXPECTATIONS } from "../expectations/built-in.ts";
import type { Margin } from "../model/verdict.ts";
import type { RunReport } from "../run/run-report.ts";
import type { JudgedExpectation } from "../run/stages/judge.ts";
import { printable } from "./printable.ts";
import { wrap } from "./screen.ts";

/** One reason for a verdict, or for worry, with its culprits, the worst first. */
export interface Reason {
  readonly title: string;
  readonly culprits: readonly string[];
}

/** Pairs the figures of a recorded judgement with their limits. */
export function marginsIn(judged: JudgedExpectation): readonly Margin[] {
  return BUILT_IN_EXPECTATIONS.get(judged.kind)?.margins?.(judged) ?? [];
}

/**
 * Explains a verdict: errors, trouble of the machine, outcomes that aren't `passed`, limits that were nearly missed,
 * and the run's extremes.
 */
export function reasonsFor(
  report: Pick<RunReport, "errors" | "expectations">,
  trouble: readonly string[],
  history: History,
): readonly Reason[] {
  const judged = (["failed", "inconclusive", "passed"] as const).flatMap((wanted) =>
    report.expectations.filter(({ outcome }) => outcome === wanted),
  );
  const reasons = [
    ...report.errors.map(({ code, stage, message, hint }) => ({
      title: `error ${code} in ${stage}`,
      culprits: [message, ...(hint === null ? [] : [hint])],
    })),
    ...(trouble.length > 0 ? [{ title: "the machine was in trouble", culprits: trouble }] : []),
    ...judged.flatMap((one) => reasonOf(one, trouble, history)),
  ];
  const told = new Set(reasons.flatMap(({ culprits }) => culprits));
  const extremes = Object.values(CULPRITS)
    .flatMap((find) => find(history).slice(0, 1))
    .filter((text) => !told.has(text));
  return extremes.length === 0
    ? reasons
    : [...reasons, { title: "extremes of this run", culprits: [...new Set(extremes)] }];
}

function reasonOf(judged: JudgedExpectation, trouble: readonly string[], history: History): readonly Reason[] {
  const { expectation, outcome, summary, findings } = judged;
  const margins = tight(marginsIn(judged));
  if (outcome === "passed" && margins.length === 0) return [];
  const how = { passed: "nearly failed", failed: "failed", inconclusive: "is inconclusive" }[outcome];
  // The findings of older runs, and those of a pass, lack the culprits.
  const culprits = new Set([
    ...culpritsOf(margins, () => history),
    ...findings.filter((text) => !trouble.includes(text)),
  ]);
  return [
    {
      title: `${expectation} ${how}: ${outcome === "passed" ? margins.map(marginText).join("; ") : summary}`,
      culprits: [...culprits],
    },
  ];
}

/** Renders reasons for a terminal. */
export function reasonsText(reasons: readonly Reason[], columns: number): string {
  const lines = printable(reasons).flatMap(({ title, culprits }) => [
    "",
    wrap(title, columns, "  "),
    ...culprits.map((text) => `    - ${wrap(text, columns, "      ").trimStart()}`),
  ]);
  return lines.map((line) => `${line}\n`).join("");
}

/** Renders a life for a terminal. */
export function lifeText(life: Life, columns: number): string {
  const { kind, id, fate, steps } = printable(life);
  const lines = steps.map(({ t, text }) => `${(t / 1_000).toFixed(3).padStart(10)}s  ${text}`);
  return [`${kind} ${id}`, wrap(fate, columns, "  "), "", ...lines, ""].join("\n");
}
