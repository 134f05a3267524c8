import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { foldHistory } from "../../diagnosis/fold-history.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { csvOf, recordsOf, TABLES } from "../../report/tables.ts";
import { evidenceOf } from "../../run/recheck.ts";
import type { CommandDetail } from "../command.ts";
import { PLAN_OPTIONS } from "../plan-flags.ts";
import { readRecordedRun } from "../recorded-run.ts";
import { builtIn } from "../registry.ts";
import { findRunFolder, OUT_OPTION, outFolder } from "../run-places.ts";

/** Gives the tables of a recorded run, or a network, to other programs. */
export const exportCommand: CommandDetail = {
  options: [
    { flags: "--csv", summary: "Print the named table; without a name, write all tables into the run folder" },
    { flags: "--json", summary: "Print one JSON document" },
    { flags: "--helm <folder>", summary: "Write the network of a run or a scenario file as a Helm chart" },
    { flags: "--k8s <folder>", summary: "Write it as Kubernetes manifests" },
    { flags: "--compose <folder>", summary: "Write it as a compose project" },
    ...PLAN_OPTIONS.filter(({ flags }) => !/--(duration|deployer)/.test(flags)),
    OUT_OPTION,
  ],
  examples: [
    ["export latest --csv", "a file each for blocks, transactions, blobs, faults and samples"],
    ["export latest transactions --csv", "print one table"],
    ["export latest --json", "print all tables"],
    ["export chaos.scenario.ts --helm chart", "write a chart that boots its network"],
  ],
  async run(args, world) {
    const [run = "", wanted] = args.positionals;
    const [format, other] = (["csv", "json", "helm", "k8s", "compose"] as const).filter(args.has);
    if (format === undefined || other !== undefined) {
      throw new CodedError("NR-CLI-OPTION", "export needs exactly one format", {
        hint: "Use --csv or --json for tables, and --helm, --k8s or --compose for the network.",
      });
    }
    const isTable = format === "csv" || format === "json";
    const odd = isTable
      ? ["--seed", "--profile", "--node-kind", "--node-bin", "--set"].find((flag) => args.has(flag.slice(2)))
      : wanted;
    if (odd !== undefined)
      throw new CodedError("NR-CLI-OPTION", `--${format} can't be used with ${odd}`, { hint: "Leave it out." });
    if (!isTable) return await (await import("../export-network.ts")).exportNetwork(format, args, world);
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
