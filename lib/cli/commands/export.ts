import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { foldHistory } from "../../diagnosis/fold-history.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { csvOf, recordsOf, TABLES } from "../../report/tables.ts";
import { evidenceOf } from "../../run/recheck.ts";
import type { CommandDetail } from "../command.ts";
import { readRecordedRun } from "../recorded-run.ts";
import { builtIn } from "../registry.ts";
import { findRunFolder, OUT_OPTION, outFolder } from "../run-places.ts";

/** Gives the tables of a recorded run to other programs. */
export const exportCommand: CommandDetail = {
  options: [
    { flags: "--csv", summary: "Print the named table; without a name, write all tables into the run folder" },
    { flags: "--json", summary: "Print one JSON document" },
    OUT_OPTION,
  ],
  examples: [
    ["export latest --csv", "a file each for blocks, transactions, blobs, faults and samples"],
    ["export latest transactions --csv", "print one table"],
    ["export latest --json", "print all tables"],
  ],
  async run(args, world) {
    const [run = "", wanted] = args.positionals;
    if (args.has("csv") === args.has("json")) {
      throw new CodedError("NR-CLI-OPTION", "export needs exactly one format", { hint: "Use --csv or --json." });
    }
    if (wanted !== undefined && !TABLES.has(wanted)) {
      throw new CodedError("NR-CLI-ARGUMENT", `there is no table ${JSON.stringify(wanted)}`, {
        hint: nearestOrAll(wanted, [...TABLES.keys()]),
      });
    }
    const folder = findRunFolder(outFolder(args, world), run, world.folder);
    const { lock, report, events } = readRecordedRun(folder);
    const history = foldHistory(evidenceOf(lock.plan, events, builtIn().registry));
    const tables = [...TABLES]
      .filter(([name]) => name === (wanted ?? name))
      .map(([name, make]) => [name, make(history, events)] as const);
    if (args.has("json")) {
      const records = Object.fromEntries(tables.map(([name, table]) => [name, recordsOf(table)]));
      return world.output.write(`${printableJson({ v: 1, runId: report.runId, ...records })}\n`);
    }
    for (const [name, table] of tables) {
      if (wanted !== undefined) return world.output.write(csvOf(table));
      const path = join(folder, `${name}.csv`);
      await writeFileAtomically(path, csvOf(table));
      world.output.write(`${printable(path)}\n`);
    }
  },
};
