import { join } from "node:path";
import { LineCounts } from "../../host/line-counts/line-counts.ts";
import { LINES_NAME } from "../../host/line-counts/lines-report.ts";
import { COUNTS_FOLDER } from "../../host/line-counts/run-counts.ts";
import { linesRows } from "../../report/lines-rows.ts";
import { shortPath } from "../../report/result-lines.ts";
import type { Screen } from "../../report/screen.ts";
import { rowsText } from "../../search/explore/results.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";

/** Writes the lcov file of these runs into `out`, and prints the lines that never ran. */
export async function reportLines(
  runs: readonly string[],
  out: string,
  screen: Screen,
  context: CliContext,
): Promise<void> {
  const counts = new LineCounts();
  for (const folder of runs) counts.add(join(folder, COUNTS_FOLDER));
  const { builds, problems } = await counts.store(join(out, LINES_NAME), false, { env: context.env });
  const rows = linesRows({ builds, problems: [] }, (path) => shortPath(path, context.folder));
  screen.write(rowsText(rows, screen));
  for (const problem of problems) notesTo(context.errors).warn(problem);
}
