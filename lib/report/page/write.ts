import { join } from "node:path";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import type { Registry } from "../../model/registry.ts";
import type { RunRecord } from "../../run/start.ts";
import { PAGE_FILE } from "../reporter.ts";
import { pageHtml } from "./html.ts";
import { runData } from "./run-data.ts";

/** Writes a run's page into its folder. @throws CodedError NR-HOST-PAGE, NR-HOST-DISK-FULL, NR-HOST-WRITE */
export async function writePage(record: RunRecord, registry: Registry): Promise<void> {
  const html = pageHtml({ runs: [runData(record, registry)], differences: [] });
  await writeFileAtomically(join(record.folder, PAGE_FILE), html);
}
