import { resolve } from "node:path";
import { codedErrorOf } from "../../host/files/attempt.ts";
import { counted, few } from "../../model/evidence/text.ts";
import { countRuns } from "../../report/command-result.ts";
import { compareRuns, judgeComparisons } from "../../report/comparison.ts";
import { changeRows, comparisonTables, comparisonVerdict } from "../../report/comparison-text.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { samplesOf } from "../../suites/baseline.ts";
import { joinFolders } from "../../suites/joined-folders.ts";
import { detailsOf, detailsText } from "../../suites/recorded/run-differences.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import type { CliContext } from "../context.ts";
import { verdictExit } from "../exit-codes.ts";
import { notes, notesTo } from "../notes.ts";
import { OUT_OPTION } from "../recorded/run-places.ts";
import { findSide, readTolerances } from "../running/baseline-flags.ts";
import { TOLERANCE_OPTION } from "../running/batch.ts";

/** Compares two recorded runs, or two folders of runs. */
export const diffCommand: CommandDetail = {
  options: [TOLERANCE_OPTION, OUT_OPTION, JSON_OPTION],
  examples: [
    ["diff 20261123-151024186-sv0767 latest", "compare the plans and figures of two runs"],
    ["diff main branch --tolerance 10%", "compare two folders of runs; exits with 1 after a regression"],
    ["diff ./main/run ./branch/run --json", "compare two copied run folders, as JSON"],
  ],
  async run(args, context) {
    const { output } = context;
    const tolerances = readTolerances(args);
    const [first = "", second = ""] = args.positionals;
    const [before, after] = [await findSide(first, args, context), await findSide(second, args, context)];
    const details =
      before.isRun && after.isRun ? detailsOf(before.folders[0] ?? "", after.folders[0] ?? "") : undefined;
    const [old, judged] = [samplesOf(before, notes.warn), samplesOf(after, notes.warn)];
    const comparisons = compareRuns(old, judged, tolerances ?? {});
    // Unfinished runs prevent a pass, because the change that is being measured may have broken them.
    const broken = after.folders.length - judged.length;
    const mayPass = tolerances && broken === 0 && judgeComparisons(comparisons).verdict === "passed";
    const lacking = mayPass && !after.isRun ? lackingIn(second, first, context) : [];
    const unmet = [
      ...(broken > 0 ? [{ why: `${counted(broken, "run")} of ${second} broke off` }] : []),
      ...(lacking.length > 0 ? [{ why: `${second} lacks ${few(lacking)}` }] : []),
    ];
    const outcome = tolerances && judgeComparisons(comparisons, unmet).verdict;
    if (args.has("json")) {
      const { reports: _, ...documents } = details ?? {};
      output.write(`${printableJson({ v: 1, ...documents, comparisons, outcome }, 2)}\n`);
    } else {
      const rows = comparisons.flatMap(changeRows);
      output.write(details ? detailsText(details, rows) : comparisonTables(comparisons) || "no run was judged\n");
      if (tolerances) output.write(`\n${comparisonVerdict(comparisons, output, unmet)}`);
    }
    return verdictExit(outcome ?? "passed", null);
  },
};

/** Lists the shards and runs that a folder's records mention but that are missing. They may hide a regression. */
function lackingIn(written: string, baseline: string, context: CliContext): readonly string[] {
  const joined = (folder: string) => joinFolders([resolve(context.folder, folder)]);
  // Shards that the baseline lacks too don't count as missing, so that a single shard can be compared with its
  // baseline.
  let spared: readonly string[] = [];
  codedErrorOf(() => (spared = joined(baseline).absent));
  let lacking: readonly string[] = [];
  const refused = codedErrorOf(() => {
    const { absent, unfinished } = joined(written);
    const runs = countRuns(unfinished);
    lacking = [...absent.filter((shard) => !spared.includes(shard)), ...(runs > 0 ? [counted(runs, "run")] : [])];
  });
  // Only warn if the records don't fit together, because unlike `summary`, `diff` accepts the runs of several commands.
  if (refused) notesTo(context.errors).warn(printable(`${written} may lack runs: ${refused.message}`));
  return lacking;
}
