import { counted } from "../model/evidence/text.ts";
import { standingOf } from "../model/standing.ts";
import { isSteps } from "../model/steps.ts";
import type { Verdict } from "../model/verdict.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { markedEnd, markedText } from "../scenario/suite/outcome.ts";
import { type CommandResult, countRuns, type Unfinished } from "./command-result.ts";
import { type Comparison, isOneSided } from "./comparison.ts";
import { changeRows, doubtsOf, oneSidedText, regressionsOf } from "./comparison-text.ts";
import { printable, printableLines } from "./printable.ts";
import { remarksOf, remarkText } from "./remarks.ts";
import { type CallReporter, type Reporter, type RunHeader, SILENT } from "./reporter.ts";
import { type Site, type WatchedRun, watchRun } from "./watched-run.ts";

/** Maximum number of findings in an annotation; the rest are in run.json. */
const FINDINGS_SHOWN = 5;
const UNFINISHED_SHOWN = 5;
/** GitHub shows ten errors and ten warnings per step. The tenth is reserved for a note on what was left out. */
const MOST_ANNOTATIONS = 9;
/**
 * GitHub discards a summary that is larger than 1 MiB. Passed runs get a lower limit, to leave room for runs that
 * didn't pass.
 */
const MOST_BYTES = 960 * 1_024;
const MOST_BYTES_FOR_PASSED = 512 * 1_024;

/** The Markdown file that GitHub shows as the summary of a step. */
export interface JobSummary {
  /** Returns the file's size in bytes. */
  size(): number;
  append(markdown: string): void;
  /** Writes a notice at the end of the summary, and removes the previous notice. */
  setNotice(markdown: string, isLast: boolean): void;
}

interface Annotation {
  readonly kind: "error" | "warning" | "notice";
  readonly line: string;
}

/**
 * Creates a reporter that writes workflow commands, which GitHub Actions shows as annotations. Errors and failed
 * expectations become errors, and inconclusive ones become warnings. Each points to the line that declared it.
 * @param write takes the commands, one per line
 */
export function createGithubReporter(
  write: (text: string) => void,
  summary: JobSummary | null,
): Omit<CallReporter, "open"> & { open(header: Pick<RunHeader, "siteOf" | "pathOf">): Reporter } {
  const annotated = { error: 0, warning: 0, notice: 0 };
  const leftOut = new Map<Verdict, number>();
  let unfinished: readonly Unfinished[] = [];
  const summarise = (report: WatchedRun, to: JobSummary) => {
    const { verdict } = report;
    const [text, most] =
      verdict === "passed" && !report.expectedFailure
        ? [lineOf(report), MOST_BYTES_FOR_PASSED]
        : [sectionOf(report), MOST_BYTES];
    if (to.size() + Buffer.byteLength(text) <= most) to.append(text);
    else leftOut.set(verdict, (leftOut.get(verdict) ?? 0) + 1);
  };
  const annotate = (all: readonly Annotation[]) => {
    for (const { kind, line } of all) if (++annotated[kind] <= MOST_ANNOTATIONS) write(line);
  };
  return {
    open(header) {
      const { event, completed } = watchRun(header);
      const end = (report: RunReport) => {
        const run = completed(report);
        annotate(annotations(run, header));
        if (summary) summarise(run, summary);
      };
      return { ...SILENT, event, end };
    },
    finish(result) {
      unfinished = result.unfinished;
      const findings = commandFindings(result);
      annotate(findings.flatMap(({ kind, title, text }) => (kind ? command(kind, title, undefined, text) : [])));
      const sections = [
        ...findings.map(({ title, text }) => `\n### ${cell(title)}\n\n${cell(text)}\n`),
        ...result.comparisons.filter(({ changes }) => changes.length > 0).map(comparisonSection),
      ];
      for (const text of sections)
        if (summary && summary.size() + Buffer.byteLength(text) <= MOST_BYTES) summary.append(text);
    },
    progress(runs) {
      unfinished = runs;
      summary?.setNotice(noticeOf(unfinished, leftOut), false);
    },
    close() {
      summary?.setNotice(noticeOf(unfinished, leftOut), true);
      for (const kind of ["error", "warning", "notice"] as const) {
        const more = annotated[kind] - MOST_ANNOTATIONS;
        const texts = [
          ...(kind === "error" && unfinished.length > 0 ? [unfinishedText(unfinished)] : []),
          ...(more > 0 ? [`The log has ${counted(more, `more ${kind}`)}; GitHub shows only ten.`] : []),
        ];
        if (texts.length > 0) write(command(kind, "nomos-run", undefined, texts.join("\n")).line);
      }
    },
  };
}

/** Returns what a command found besides its runs. A finding without a `kind` gets no annotation. */
function commandFindings({ absent, error, comparisons, searches, leftOut, skipped }: CommandResult) {
  const finding = (kind: Annotation["kind"] | null, title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [{ kind, title, text: lines.join("\n") }];
  return [
    ...finding(
      "error",
      "Missing shards",
      absent.map((shard) => `${shard} is missing`),
    ),
    ...finding("error", "The command broke off", error ? [`${error.code}: ${error.message}`] : []),
    ...finding("warning", "baseline", doubtsOf(comparisons)),
    ...comparisons.flatMap((one) => finding("error", `${one.title}: regressed`, regressionsOf(one))),
    ...searches.flatMap(({ name, verdict, why, failures }) => {
      const kind = verdict === "passed" ? null : verdict === "inconclusive" ? "warning" : "error";
      return finding(kind, `search ${name}: ${verdict}`, [why, ...failures]);
    }),
    ...finding(
      "notice",
      "Skipped",
      skipped.map(({ title, reason }) => `${title}: ${reason}`),
    ),
    ...finding("notice", "Not compared", comparisons.filter(isOneSided).map(oneSidedText)),
    ...finding(
      "notice",
      "Left out",
      leftOut.map(({ path, why }) => `${path}: ${why}`),
    ),
  ];
}

/** Returns a notice about the runs that the job summary omits or that haven't finished; empty if there are none. */
function noticeOf(unfinished: readonly Unfinished[], leftOut: ReadonlyMap<Verdict, number>): string {
  const counts = [...leftOut].map(([verdict, count]) => `${count} ${verdict}`).join(", ");
  return [
    counts === "" ? "" : `\n### Not listed: ${counts}\n\nThe summary has no room for these runs; the log has them.\n`,
    unfinished.length === 0 ? "" : `\n### Unfinished\n\n${cell(unfinishedText(unfinished))}\n`,
  ].join("");
}

function unfinishedText(unfinished: readonly Unfinished[]): string {
  const titles = unfinished.slice(0, UNFINISHED_SHOWN).map(({ title }) => title);
  const list = [...titles, ...(unfinished.length > titles.length ? ["..."] : [])].join(", ");
  return `The command ended before ${counted(countRuns(unfinished), "run")} had a verdict: ${list}`;
}

function annotations(report: WatchedRun, { siteOf }: Pick<RunHeader, "siteOf">): Annotation[] {
  const { step, workloads = [] } = report;
  const marked = markedEnd(report);
  if (marked) {
    const kind = marked.state === "passed unexpectedly" ? "error" : "notice";
    return [command(kind, `${report.name}: ${marked.state}`, undefined, `${markedText(marked)}\n${report.why}`)];
  }
  const lineAt = (site: Site | undefined) => site && `${site.file}:${site.line}`;
  const judged = report.expectations
    .filter(({ outcome }) => outcome !== "passed")
    .map(({ expectation, kind, outcome, summary, findings }) => {
      const level = outcome === "failed" ? "error" : "warning";
      if (step && isSteps({ kind })) {
        const site = lineAt(step.source) ?? siteOf?.(expectation);
        return command(level, `${report.name}: ${step.title}`, site, step.lines.join("\n"));
      }
      const text = [summary, ...findings.slice(0, FINDINGS_SHOWN).map((finding) => `- ${finding}`)].join("\n");
      const title = `${report.name}: ${expectation} ${outcome}`;
      return command(level, title, siteOf?.(expectation), text);
    });
  const errors = report.errors.map(({ code, stage, message, hint }) =>
    command("error", `${report.name}: ${code} in ${stage}`, undefined, hint === null ? message : `${message}\n${hint}`),
  );
  const broken = workloads.map(({ workload, outcome, what, why, source }) =>
    command(
      outcome === "failed" ? "error" : "warning",
      `${report.name}: workload ${workload} ${what}`,
      lineAt(source),
      why,
    ),
  );
  const causes = [...broken, ...judged, ...errors];
  const level = report.verdict === "inconclusive" ? "warning" : "error";
  const unexplained = report.verdict !== "passed" && !causes.some(({ kind }) => kind === "error" || kind === level);
  const verdict = unexplained ? [command("error", `${report.name}: ${report.verdict}`, undefined, report.why)] : [];
  // GitHub shows few annotations, so all remarks of a run share one notice, which doesn't count as a warning.
  const remarks = remarksOf(report.expectations).map(remarkText).join("\n");
  const notice = remarks === "" ? [] : [command("notice", `${report.name}: remarks`, undefined, remarks)];
  return [...causes, ...verdict, ...notice];
}

function command(kind: Annotation["kind"], title: string, site: string | undefined, text: string): Annotation {
  const [, file, line] = /^(.+):(\d+)$/.exec(site ?? "") ?? [];
  const place = file === undefined || line === undefined ? [] : [`file=${escapeProperty(file)}`, `line=${line}`];
  return { kind, line: `::${kind} ${[...place, `title=${escapeProperty(title)}`].join(",")}::${escapeData(text)}\n` };
}

/** Escapes text as @actions/core does. */
function escapeData(text: string): string {
  return printableLines(text).replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A");
}

function escapeProperty(text: string): string {
  return escapeData(text).replaceAll(":", "%3A").replaceAll(",", "%2C");
}

function lineOf(report: RunReport): string {
  const empty = report.expectations.filter((one) => standingOf(one) === "not judged").map((one) => one.expectation);
  const unjudged = empty.length === 0 ? "" : ` Not judged: ${cell(empty.join(", "))}.`;
  const line = `**${cell(report.name)}: passed.** ${cell(report.why)}.${unjudged} ${runText(report)}`;
  return ["", line, ...remarkItems(report), ""].join("\n");
}

function remarkItems({ expectations }: RunReport): string[] {
  return remarksOf(expectations).map((remark) => `- ${cell(`${remark.expectation}: ${remarkText(remark)}`)}`);
}

function runText({ runId, seed }: RunReport): string {
  return `Run ${runId}, seed \`${printable(seed).replaceAll("`", "'")}\``;
}

function comparisonSection(comparison: Comparison): string {
  const rows = changeRows(comparison).map((row) => `| ${row.map(cell).join(" | ")} |`);
  const head = ["| Figure | Baseline | Now | Change | Outcome |", "|---|---|---|---|---|"];
  return ["", `### ${cell(comparison.title)} against the baseline`, "", ...head, ...rows, ""].join("\n");
}

function sectionOf(report: WatchedRun): string {
  const { step, workloads = [] } = report;
  const rows = [
    ...report.expectations.map((one) => `| ${cell(one.expectation)} | ${standingOf(one)} | ${cell(one.summary)} |`),
    ...workloads.map(
      ({ workload, outcome, what, why }) => `| workload ${cell(workload)} | ${outcome} | ${what}: ${cell(why)} |`,
    ),
  ];
  const table = rows.length === 0 ? [] : ["| Expectation | Outcome | Found |", "|---|---|---|", ...rows, ""];
  const errors = report.errors.map(({ code, stage, message }) => `- ${code} in ${stage}: ${cell(message)}`);
  const marked = markedEnd(report);
  const heading = `### ${cell(report.name)}: ${marked ? cell(markedText(marked)) : report.verdict}`;
  const failed = step ? [cell(step.lines.join("; ")), ""] : [];
  const items = [...errors, ...remarkItems(report)];
  return ["", heading, "", cell(report.why), "", ...failed, ...table, ...items, "", runText(report), ""].join("\n");
}

/** Escapes text for a cell of a Markdown table. */
function cell(text: string): string {
  return printable(text)
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replace(/[\\|`*_[\]]/g, "\\$&");
}
