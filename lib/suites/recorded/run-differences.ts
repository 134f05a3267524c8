import { standingOf } from "../../model/standing.ts";
import { percentText } from "../../report/comparison-text.ts";
import { cellOf, type Difference, documentDifferences } from "../../report/differences.ts";
import { showMetric } from "../../report/metrics.ts";
import { tableText } from "../../report/screen.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { readRunDocuments } from "./recorded-run.ts";

/** The differences between two single runs. */
interface Details {
  readonly runs: readonly string[];
  readonly plan: readonly Difference[];
  readonly figures: readonly Difference[];
  readonly reports: readonly [RunReport, RunReport];
}

export function detailsOf(before: string, after: string): Details {
  const [a, b] = [readRunDocuments(before), readRunDocuments(after)];
  return {
    runs: [a.report.runId, b.report.runId],
    plan: documentDifferences(a.lock.plan, b.lock.plan),
    figures: documentDifferences(metricsOf(a.report), metricsOf(b.report)),
    reports: [a.report, b.report],
  };
}

/** Extracts the results of a run in a shape that can be compared expectation by expectation. */
function metricsOf({ verdict, build, expectations, stages, inventory }: RunReport): object {
  return {
    verdict,
    build,
    expectations: expectations.map((judged) => ({
      name: judged.expectation,
      outcome: standingOf(judged),
      limits: judged.limits,
      figures: judged.figures,
    })),
    stagesMs: Object.fromEntries(stages.map(({ stage, ms }) => [stage, Math.round(ms)])),
    inventory: { created: inventory.created, removed: inventory.removed },
  };
}

/** Renders the plans, all metrics that differ, and last the key metrics. */
export function detailsText({ runs, plan, figures, reports }: Details, keyRows: readonly string[][]): string {
  const planRows = plan.map(({ path, before, after }) => [path, cellOf(before), cellOf(after)]);
  const sections = [
    plan.length === 0 ? "the plans are the same\n" : tableText([["PLAN", ...runs], ...planRows]),
    figures.length === 0
      ? "the figures are the same\n"
      : tableText([["FOUND", ...runs, "CHANGE"], ...figures.map((metric) => foundRow(metric, reports))]),
  ];
  if (figures.length > 0 && keyRows.length > 0)
    sections.push(tableText([["KEY FIGURES", ...runs, "CHANGE"], ...keyRows]));
  return sections.join("\n");
}

/** Formats one difference. Metrics, limits and stages get a name and unit; anything else is shown by its path. */
function foundRow({ path, before, after }: Difference, reports: Details["reports"]): string[] {
  const isNumeric = typeof before === "number" && typeof after === "number" && before !== 0;
  const change = percentText(isNumeric ? (100 * (after - before)) / Math.abs(before) : null);
  const row = (name: string, text: (value: number) => string) => [
    name,
    ...[before, after].map((value) => (typeof value === "number" ? text(value) : cellOf(value))),
    change,
  ];
  for (const judged of reports.flatMap(({ expectations }) => expectations)) {
    for (const part of ["figures", "limits"] as const) {
      const prefix = `expectations.${judged.expectation}.${part}.`;
      if (!path.startsWith(prefix)) continue;
      const shown = (value: number | null) => showMetric(path.slice(prefix.length), value, judged);
      const name = `${judged.expectation}: ${shown(null).name}${part === "limits" ? " (limit)" : ""}`;
      return row(name, (value) => shown(value).text);
    }
  }
  const [, stage] = /^stagesMs\.(.+)$/.exec(path) ?? [];
  return stage === undefined ? row(path, String) : row(`stage ${stage}`, (ms) => showMetric("stageMs", ms).text);
}
