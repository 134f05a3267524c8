import { type Difference, documentDifferences } from "../../report/differences.ts";
import { printableJson } from "../../report/printable.ts";
import { tableText } from "../../report/screen.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import { type RecordedRun, readRunDocuments } from "../recorded-run.ts";
import { findRunFolder, OUT_OPTION } from "../run-places.ts";

/** Compares two recorded runs. */
export const diffCommand: CommandDetail = {
  options: [OUT_OPTION, JSON_OPTION],
  examples: [
    ["diff 20261123-151024186-sv0767 latest", "compare the plans and figures of two runs"],
    ["diff ./main/run ./branch/run --json", "compare two copied run folders, as JSON"],
  ],
  async run(args, world) {
    const { output } = world;
    const runs = args.positionals.map((run) => readRunDocuments(findRunFolder(run, args, world)));
    const [first, second] = runs as [Documents, Documents];
    const ids = runs.map(({ report }) => report.runId);
    const plan = documentDifferences(first.lock.plan, second.lock.plan);
    const figures = documentDifferences(figuresOf(first), figuresOf(second));
    if (args.has("json")) return output.write(`${printableJson({ v: 1, runs: ids, plan, figures }, 2)}\n`);
    const section = (what: string, same: string, differences: readonly Difference[]) => {
      if (differences.length === 0) return `${same}\n`;
      const rows = differences.map(({ path, before, after }) => [path, cell(before), cell(after)]);
      return tableText([[what, ...ids], ...rows]);
    };
    output.write(section("PLAN", "the plans are the same", plan));
    output.write(`\n${section("FOUND", "the figures are the same", figures)}`);
  },
};

type Documents = Pick<RecordedRun, "lock" | "report">;

/** Extracts the results of a run in a shape that can be compared expectation by expectation. */
function figuresOf({ report }: Documents): object {
  const { verdict, build, expectations, stages, inventory } = report;
  return {
    verdict,
    build,
    expectations: expectations.map(({ expectation, outcome, limits, figures }) => ({
      name: expectation,
      outcome,
      limits,
      figures,
    })),
    stagesMs: Object.fromEntries(stages.map(({ stage, ms }) => [stage, Math.round(ms)])),
    inventory: { created: inventory.created, removed: inventory.removed },
  };
}

/** Formats a value for the table. Long values are cut; `--json` shows them in full. */
function cell(value: unknown): string {
  if (value === undefined) return "-";
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return text.length <= 48 ? text : `${text.slice(0, 47)}…`;
}
