import { culpritText } from "../diagnosis/culprit-text.ts";
import { CULPRITS, culpritsOf, findCulprits } from "../diagnosis/culprits.ts";
import type { Culprit, History } from "../diagnosis/history.ts";
import type { Life } from "../diagnosis/lives.ts";
import { marginText, tight } from "../diagnosis/margin.ts";
import { BUILT_IN_EXPECTATIONS } from "../expectations/built-in.ts";
import type { Margin } from "../model/verdict.ts";
import type { RunReport } from "../run/run-report.ts";
import type { JudgedExpectation } from "../run/stages/judge.ts";
import { isUnfinished } from "../run/unfinished.ts";
import { printable } from "./printable.ts";
import { wrap } from "./screen.ts";

/** One reason for a verdict, or a near miss. Its causes (`culprits`) are sorted worst first. */
export interface Reason {
  readonly title: string;
  readonly culprits: readonly string[];
}

/** Pairs the figures of a recorded judgement with their limits. */
export function marginsIn(judged: JudgedExpectation): readonly Margin[] {
  return BUILT_IN_EXPECTATIONS.get(judged.kind)?.margins?.(judged) ?? [];
}

/**
 * Explains a verdict. Lists errors, problems on the host, expectations that didn't pass, limits that were nearly
 * exceeded, and the run's extreme values.
 */
export function reasonsFor(
  report: Pick<RunReport, "errors" | "expectations"> & { readonly verdict?: string },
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
    ...(trouble.length > 0 ? [{ title: "the host machine had problems", culprits: trouble }] : []),
    ...judged.flatMap((one) => reasonOf(one, trouble, history)),
  ];
  const mentioned = new Set(reasons.flatMap(({ culprits }) => culprits));
  const extremes = Object.values(CULPRITS)
    .flatMap((find) => find(history).slice(0, 1))
    // In a run that ended early, whatever was in flight would count as lost.
    .filter(({ topic }) => !isUnfinished(report) || (topic !== "lost-transactions" && topic !== "lost-blobs"))
    .map((culprit) => culpritText(culprit, history))
    .filter((text) => !mentioned.has(text));
  if (extremes.length === 0) return reasons;
  return [...reasons, { title: "extremes of this run", culprits: [...new Set(extremes)] }];
}

/** Returns the culprits of the expectations that didn't pass, as values for other programs. */
export function culpritsIn(
  expectations: readonly JudgedExpectation[],
  history: History,
): readonly (Omit<Culprit, "of"> & { readonly expectation: string })[] {
  return expectations
    .filter(({ outcome }) => outcome !== "passed")
    .flatMap((judged) =>
      findCulprits(tight(marginsIn(judged)), () => history).map(({ topic, subject, node, faults }) => {
        return { expectation: judged.expectation, topic, subject, node, faults };
      }),
    );
}

function reasonOf(judged: JudgedExpectation, trouble: readonly string[], history: History): readonly Reason[] {
  const { expectation, outcome, summary, findings } = judged;
  const margins = tight(marginsIn(judged));
  if (outcome === "passed" && margins.length === 0) return [];
  const how = { passed: "nearly failed", failed: "failed", inconclusive: "is inconclusive" }[outcome];
  // Passed expectations, and runs recorded by older versions, have no culprits among their findings.
  const culprits = [...culpritsOf(margins, () => history), ...findings.filter((text) => !trouble.includes(text))];
  const detail = outcome === "passed" ? margins.map(marginText).join("; ") : summary;
  return [{ title: `${expectation} ${how}: ${detail}`, culprits: [...new Set(culprits)] }];
}

export function reasonsText(reasons: readonly Reason[], columns: number): string {
  const lines = printable(reasons).flatMap(({ title, culprits }) => [
    "",
    wrap(title, columns, "  "),
    ...culprits.map((text) => `    - ${wrap(text, columns, "      ").trimStart()}`),
  ]);
  return lines.map((line) => `${line}\n`).join("");
}

/** Renders the history of a transaction, blob, block, node or fault for a terminal. */
export function lifeText(life: Life, columns: number): string {
  const { kind, id, fate, steps } = printable(life);
  const lines = steps.map(({ t, text }) => `${(t / 1_000).toFixed(3).padStart(10)}s  ${text}`);
  return [`${kind} ${id}`, wrap(fate, columns, "  "), "", ...lines, ""].join("\n");
}
