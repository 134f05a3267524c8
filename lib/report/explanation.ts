import { faultsOf } from "../expectations/diagnosis/blame.ts";
import { tallyText } from "../expectations/diagnosis/culprit-text.ts";
import { marginsIn, talliesOf } from "../expectations/diagnosis/culprits.ts";
import { extremesOf } from "../expectations/diagnosis/extremes.ts";
import { stepText } from "../expectations/diagnosis/failed-step.ts";
import type { Blame, History } from "../expectations/diagnosis/history.ts";
import type { Life } from "../expectations/diagnosis/lives.ts";
import { marginText, tight } from "../expectations/diagnosis/margin.ts";
import { versionsIn } from "../expectations/diagnosis/versions.ts";
import type { Warning } from "../expectations/diagnosis/warnings.ts";
import { faultName, few, shortIds } from "../expectations/diagnosis/words.ts";
import { findingsOf } from "../model/details.ts";
import { atTime } from "../model/evidence/text.ts";
import { isSteps } from "../model/steps.ts";
import type { JudgedExpectation } from "../runner/record/judged.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { isUnfinished } from "../runner/record/unfinished.ts";
import { printable } from "./printable.ts";
import { wrap } from "./screen.ts";

/** One reason for a verdict, or a near miss. Its causes (`culprits`) are sorted worst first. */
export interface Reason {
  readonly title: string;
  readonly culprits: readonly string[];
}

export { marginsIn };

/**
 * Explains a verdict. Lists the failed step, errors, problems on the host and expectations that didn't pass. If nothing
 * failed, it adds limits that were nearly exceeded, and the run's extreme values.
 */
export function reasonsFor(
  report: Pick<RunReport, "errors" | "expectations"> & { readonly verdict?: string },
  trouble: readonly string[],
  history: History,
): readonly Reason[] {
  const step = stepText(history);
  const hasFailed = step !== null || report.expectations.some(({ outcome }) => outcome === "failed");
  const judged = ["failed", "inconclusive", ...(hasFailed ? [] : ["passed"])]
    .flatMap((wanted) => report.expectations.filter(({ outcome }) => outcome === wanted))
    .filter(({ kind }) => step === null || !isSteps({ kind }));
  const versions = hasFailed || report.errors.length > 0 ? versionsIn(history) : [];
  const reasons = [
    ...(step ? [{ title: step.title, culprits: step.lines }] : []),
    ...report.errors.map(({ code, stage, message, hint }) => ({
      title: `error ${code} in ${stage}`,
      culprits: [message, ...(hint === null ? [] : [hint])],
    })),
    ...(trouble.length > 0 ? [{ title: "the host machine had problems", culprits: trouble }] : []),
    ...judged.flatMap((one) => reasonOf(one, trouble, history)),
    ...(versions.length > 0 ? [{ title: "the nodes' versions at the end", culprits: versions }] : []),
  ];
  const mentioned = new Set(reasons.flatMap(({ culprits }) => culprits));
  const extremes = hasFailed
    ? []
    : [...new Set(extremesOf(history, !isUnfinished(report)))].filter((text) => !mentioned.has(text));
  return extremes.length === 0 ? reasons : [...reasons, { title: "extremes of this run", culprits: extremes }];
}

/** If a check's causes are counted, only this many of its individual messages are shown as examples. */
const EXAMPLES = 2;
const MOST_FAULTS = 4;

function reasonOf(judged: JudgedExpectation, trouble: readonly string[], history: History): readonly Reason[] {
  const { expectation, outcome, summary } = judged;
  const margins = tight(marginsIn(judged));
  if (outcome === "passed" && margins.length === 0) return [];
  const how = { passed: "nearly failed", failed: "failed", inconclusive: "is inconclusive" }[outcome];
  const detail = outcome === "passed" ? margins.map(marginText).join("; ") : summary;
  // Count the causes anew, because passed checks and runs of older versions haven't stored them.
  const tallies = talliesOf(judged, () => history);
  const causes = tallies.flatMap((tally) => tallyText(tally, history));
  const own = findingsOf(judged, { machine: trouble, cause: causes })
    // For a near miss, keep the findings that the summary quotes, because the reason's title shows the margins instead
    // of that summary.
    .filter(({ kind }) => kind === "samples" || kind === "own" || (kind === "summarised" && outcome === "passed"));
  // Counted causes replace the check's own messages, except the worst samples. For lost blocks, keep a few messages,
  // because the causes say why nodes disagree but not what they disagree about.
  const most = causes.length === 0 ? own.length : tallies.some(({ topic }) => topic === "lost-blocks") ? EXAMPLES : 0;
  const shown = own.filter(({ kind }, i) => i < most || kind === "samples").map(({ text }) => shortIds(text));
  return [{ title: `${expectation} ${how}: ${detail}`, culprits: [...causes, ...shown] }];
}

/** Says when each harmful fault was active, and which other nodes it affected, because the verdict omits both. */
export function faultReasons(culprits: readonly Pick<Blame, "fault">[], history: History): readonly Reason[] {
  const faults = [...new Set(culprits.flatMap((one) => faultsOf(one, history)))];
  const lines = faults.slice(0, MOST_FAULTS).map((fault) => {
    const { inForce, harm, state, targets } = fault;
    const undone = harm.until < history.end ? `was undone ${atTime(harm.until)}` : "lasted until the end";
    const healed = state === "healed" && inForce ? `; the nodes had recovered ${atTime(inForce.to)}` : "";
    const others = harm.nodes.filter((node) => !targets.includes(node));
    const beyond = others.length > 0 ? `, also hit ${few(others)},` : "";
    return `${faultName(fault)} began ${atTime(inForce?.from ?? fault.intended)}${beyond} and ${undone}${healed}`;
  });
  return lines.length === 0 ? [] : [{ title: "the faults that did the harm", culprits: lines }];
}

/** Quotes the logged warnings about the nodes that are blamed for a failure. */
export function warningReasons(warnings: readonly Warning[]): readonly Reason[] {
  return warnings.map(({ about, text, count, by, firstAt }) => ({
    title:
      firstAt === undefined
        ? `the most frequent warning about ${about}`
        : `the first unusual warning of ${about}, ${atTime(firstAt)}`,
    culprits: [
      `"${text}", ${count === 1 ? "once" : `${count} times`} in the ${by.length === 1 ? "log" : "logs"} of ${few(by)}`,
    ],
  }));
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
