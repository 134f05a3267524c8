import { join } from "node:path";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { isReportPage, replaceable } from "../../host/files/own-files.ts";
import type { Registry } from "../../model/registry.ts";
import type { RunRecord } from "../../runner/start.ts";
import { documentDifferences } from "../differences.ts";
import { printable } from "../printable.ts";
import { PAGE_FILE } from "../reporter.ts";
import { pageHtml } from "./html.ts";
import { runData } from "./run-data.ts";
import { changesOf } from "./shown-metrics.ts";

/**
 * Writes the HTML report of one run, or a comparison of two, and resolves with its path.
 * @param to the file to write; by default it goes into the folder of the last run
 * @throws CodedError NR-HOST-PAGE, NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function writePage(records: readonly RunRecord[], registry: Registry, to?: string): Promise<string> {
  const [first, second] = records as [RunRecord, RunRecord?];
  const fields = second ? documentDifferences(first.plan, second.plan) : [];
  const cell = (value: unknown) => JSON.stringify(value) ?? "-";
  const differences = fields.map(({ path, before, after }) => [path, cell(before), cell(after)]);
  const file =
    to ?? replaceable(second ? join(second.folder, "comparison.html") : join(first.folder, PAGE_FILE), isReportPage);
  const runs = records.map((record) => runData(record, registry));
  const changes = second ? printable(changesOf(first, second)) : [];
  await writeFileAtomically(file, pageHtml({ runs, differences, changes }));
  return file;
}
