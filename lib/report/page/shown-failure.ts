import { causeText } from "../../expectations/diagnosis/cause-text.ts";
import { tallyText } from "../../expectations/diagnosis/culprit-text.ts";
import { runCulprits, type Tally, talliesOf } from "../../expectations/diagnosis/culprits.ts";
import { stepText } from "../../expectations/diagnosis/failed-step.ts";
import type { History } from "../../expectations/diagnosis/history.ts";
import { commonestWarnings } from "../../expectations/diagnosis/warnings.ts";
import { counted } from "../../model/evidence/text.ts";
import type { RunRecord } from "../../runner/start.ts";
import { warningReasons } from "../explanation.ts";
import { headlineLimits, limitSentence } from "../metrics.ts";
import type { Failure } from "../results.ts";
import { firstClauses, shortIds } from "../shorten.ts";
import type { RunData, ShownFailure } from "./data.ts";
import { worstFirst } from "./shown-metrics.ts";
import { keptLines } from "./shown-steps.ts";

/** The title for each topic whose causes are counted. The causes of other topics are described in sentences. */
const COUNTED: Readonly<Partial<Record<Tally["topic"], string>>> = {
  "slow-transactions": "Slow transactions",
  "lost-transactions": "Lost transactions",
  refusals: "Refused transactions",
  "slow-blobs": "Slow blobs",
  "lost-blobs": "Lost blobs",
  gaps: "Empty slots",
  samples: "Bad samples",
};

/** The length of a sentence that fits on one line of the first screen. */
const SENTENCE = 130;
/** The first screen shows at most this many lines. The page's section "Why" has them all. */
const MOST_LINES = 4;

/** Returns the verdict's reason in one sentence. @param failures the most important first */
export function sentenceOf(record: RunRecord, failures: readonly Failure[], trouble: readonly string[]): string {
  const { report } = record;
  const [first, ...others] = failures;
  if (!report || !first || !["failed", "error", "inconclusive"].includes(report.verdict)) return report?.why ?? "";
  const [worst] = worstFirst(record);
  const broken = worst && first.expectation === worst.expectation ? headlineLimits(worst) : [];
  const machine = report.verdict === "inconclusive" ? trouble[0] : undefined;
  const text = machine ?? (broken.map(limitSentence).join("; ") || first.title);
  const more = others.filter(({ outcome }) => outcome === "failed").length;
  return firstClauses(shortIds(text), SENTENCE) + (more === 0 ? "" : ` (and ${counted(more, "more failure")})`);
}

/** Returns what the first screen says about the most important failure. */
export function shownFailure(
  record: RunRecord,
  failures: readonly Failure[],
  reasons: RunData["reasons"],
  warnings: RunData["reasons"],
  history: History,
): ShownFailure | null {
  const [worstFailure] = failures;
  // Prefer the next failure if a check has nothing but its summary, because the verdict's sentence already shows that
  // summary.
  const first = failures.find((one) => one.outcome === worstFailure?.outcome && !isBare(one)) ?? worstFailure;
  if (!first) return null;
  const { facts = [], quoted = [], source } = first;
  const step = stepText(history);
  const judged = worstFirst(record).find(({ expectation }) => expectation === first.expectation);
  const tally = (judged?.outcome === "failed" ? talliesOf(judged, () => history) : []).find(
    ({ topic, healthyMs }) => COUNTED[topic] !== undefined && healthyMs === null,
  );
  // Leave out what the page shows elsewhere: the first two lines of a failed step, and the counts in the bar chart.
  const told = [
    ...(step && history.failedStep?.failure ? step.lines.slice(0, 2) : []),
    tally && tallyText(tally, history)[0],
  ];
  // Use only the failure's own messages, because the run's general statistics don't explain a workload's error.
  const explained = first === worstFailure ? reasons[0]?.culprits : first.findings;
  const causes = step || first.findings ? (explained ?? []) : first.hint ? [first.hint] : [];
  // Repeat a long title in full, because the sentence beside the verdict shows only its first clauses.
  const lines = causes.length === 0 && first.title.length > SENTENCE ? [shortIds(first.title)] : causes;
  return {
    title: tally
      ? `${COUNTED[tally.topic]}${tally.broken ? ` of ${tally.broken.metric.name}` : ""}, by cause`
      : step
        ? "The step that failed"
        : "What went wrong",
    counts: tally?.culprits.map((culprit) => [causeText(culprit, history), culprit.count] as const) ?? [],
    facts,
    quoted,
    source: source ? { ...source, code: keptLines(record.folder, source.file)?.[source.line - 1]?.trim() ?? "" } : null,
    lines: [
      // Keep these lines short, because the bar chart already shows the causes.
      ...lines
        .filter((line) => !told.includes(line))
        .slice(0, MOST_LINES)
        .map((line) => (tally ? firstClauses(line, SENTENCE) : line)),
      ...warnings.flatMap(({ title, culprits }) => culprits.map((quote) => `${title}: ${quote}`)),
    ],
  };
}

function isBare({ expectation, title, findings = [], quoted = [], source }: Failure): boolean {
  return expectation !== undefined && title.length <= SENTENCE && findings.length + quoted.length === 0 && !source;
}

/** Quotes the most frequent warning about the node that is most to blame, unless a fault explains its trouble. */
export function warningsAbout(
  record: RunRecord,
  history: History,
  { logs, shortenedLogs }: Pick<RunData, "logs" | "shortenedLogs">,
): RunData["reasons"] {
  const [first] = runCulprits(
    worstFirst(record).filter(({ outcome }) => outcome === "failed"),
    history,
  );
  // Quote nothing if the logs were truncated, because the count of the warning would be wrong.
  if (!first?.node || first.fault !== null || shortenedLogs.length > 0) return [];
  const lines = logs.map(([t, node, text]) => ({ t, node, text }));
  return warningReasons(
    commonestWarnings(lines, [{ node: first.node, aliases: [], during: null }], history.nodes.length),
  );
}
