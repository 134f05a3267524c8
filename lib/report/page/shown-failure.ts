import { causeText, tallyText } from "../../diagnosis/culprit-text.ts";
import { talliesOf } from "../../diagnosis/culprits.ts";
import { stepText } from "../../diagnosis/failed-step.ts";
import type { History } from "../../diagnosis/history.ts";
import type { Topic } from "../../model/verdict.ts";
import type { RunRecord } from "../../run/start.ts";
import type { Failure } from "../results.ts";
import type { RunData, ShownFailure } from "./data.ts";
import { worstFirst } from "./shown-figures.ts";
import { keptLines } from "./shown-steps.ts";

/** What the causes of these topics have harmed. The causes of other topics are told in sentences. */
const COUNTED: Readonly<Partial<Record<Topic, string>>> = {
  "slow-transactions": "Slow transactions",
  "lost-transactions": "Lost transactions",
  refusals: "Refused transactions",
  "slow-blobs": "Slow blobs",
  "lost-blobs": "Lost blobs",
  gaps: "Empty slots",
};

/** Returns the verdict's reason in one sentence. @param failures the most important first */
export function sentenceOf({ report }: RunRecord, failures: readonly Failure[]): string {
  const [first, ...others] = failures;
  if (!report || !first || !["failed", "error", "inconclusive"].includes(report.verdict)) return report?.why ?? "";
  const more = others.filter(({ outcome }) => outcome === "failed").length;
  return first.title + (more === 0 ? "" : ` (and ${more} more ${more === 1 ? "failure" : "failures"})`);
}

/** Returns what the first screen says about the most important failure. */
export function shownFailure(
  record: RunRecord,
  [first]: readonly Failure[],
  reasons: RunData["reasons"],
  history: History,
): ShownFailure | null {
  if (!first) return null;
  const { facts = [], quoted = [], source } = first;
  const step = stepText(history);
  const [worst] = worstFirst(record);
  const tally = (!step && worst?.outcome === "failed" ? talliesOf(worst, () => history) : []).find(
    ({ topic, healthyMs }) => COUNTED[topic] !== undefined && healthyMs === null,
  );
  // The facts have a step's first two lines, and the bars have the first line of a tally.
  const told = [
    ...(step && history.failedStep?.failure ? step.lines.slice(0, 2) : []),
    tally && tallyText(tally, history)[0],
  ];
  const isJudged = step !== null || source === undefined;
  const lines = isJudged ? reasons.flatMap(({ culprits }) => culprits) : [];
  return {
    title: tally ? `${COUNTED[tally.topic]}, by cause` : step ? "The step that failed" : "What went wrong",
    counts: tally?.culprits.map((culprit) => [causeText(culprit, history), culprit.count] as const) ?? [],
    facts,
    quoted,
    source: source ? { ...source, code: keptLines(record.folder, source.file)?.[source.line - 1]?.trim() ?? "" } : null,
    lines: [...new Set(lines)].filter((line) => !told.includes(line)).slice(0, MOST_LINES),
  };
}

/** The section Why has all of them. */
const MOST_LINES = 4;
