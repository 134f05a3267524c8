import { join } from "node:path";
import { argumentError, optionError } from "../../core/refusals.ts";
import { foldHistory } from "../../expectations/diagnosis/fold-history.ts";
import { writeExports } from "../../host/run-folder/written-files.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { csvOf, recordsOf, TABLES } from "../../report/tables.ts";
import { evidenceOf } from "../../runner/record/recheck.ts";
import { isUnfinished } from "../../runner/record/unfinished.ts";
import { readRunSoFar } from "../../suites/recorded/recorded-run.ts";
import { type CommandDetail, JSON_OPTION, without } from "../command.ts";
import { notesTo } from "../notes.ts";
import { PLAN_OPTIONS } from "../planning/plan-flags.ts";
import { NODE_KEYS, PROJECT_OPTIONS, SCENARIO_KEYS } from "../project/find.ts";
import { findRunFolder, namesScenario, OUT_OPTION } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";

/** Exports a recorded run's tables, or a network definition, for use in other tools. */
export const exportCommand: CommandDetail = {
  options: [
    { flags: "--csv", summary: "Print the named table; without a name, write all tables into the run folder" },
    JSON_OPTION,
    { flags: "--helm <folder>", summary: "Write the network of a run or a scenario file as a Helm chart" },
    { flags: "--k8s <folder>", summary: "Write the network as Kubernetes manifests" },
    { flags: "--compose <folder>", summary: "Write the network as a Compose project that builds its own images" },
    ...without(
      PLAN_OPTIONS,
      "clock",
      "duration",
      "backend",
      "snapshot",
      "fail-on-known-bugs",
      "retire-bug",
      "tolerate-bug",
    ),
    OUT_OPTION,
    ...PROJECT_OPTIONS,
  ],
  fromProject: (args) =>
    !["csv", "json"].some(args.has) && namesScenario(args.positionals[0] ?? "")
      ? [...NODE_KEYS, ...SCENARIO_KEYS, "profile", "seed", "strict"]
      : [],
  examples: [
    ["export latest --csv", "write one file each for blocks, transactions, blobs, faults and samples"],
    ["export latest transactions --csv", "print one table"],
    ["export latest --json", "print all tables"],
    ["export chaos.scenario.ts --helm chart", "write a chart that boots the scenario's network"],
  ],
  async run(args, context) {
    const [run = "", wanted] = args.positionals;
    const [format, other] = (["csv", "json", "helm", "k8s", "compose"] as const).filter(args.has);
    if (format === undefined || other !== undefined) {
      throw optionError(
        "export needs exactly one format",
        "Use --csv or --json for tables, and --helm, --k8s or --compose for the network.",
      );
    }
    const isTable = format === "csv" || format === "json";
    const conflict = isTable
      ? [
          "--seed",
          "--profile",
          "--node-kind",
          "--node-bin",
          "--node-image",
          "--node-release",
          "--node-source",
          "--node-template",
          "--node-files",
          "--set",
        ].find((flag) => args.has(flag.slice(2)))
      : wanted;
    if (conflict !== undefined) throw optionError(`--${format} can't be used with ${conflict}`, "Leave it out.");
    if (!isTable) return await (await import("../planning/export-network.ts")).exportNetwork(format, args, context);
    if (wanted !== undefined && !Object.hasOwn(TABLES, wanted)) {
      throw argumentError(`there is no table ${JSON.stringify(wanted)}`, nearestOrAll(wanted, Object.keys(TABLES)));
    }
    const folder = await findRunFolder(run, args, context);
    const { lock, report, events, runId } = readRunSoFar(folder);
    const state = isUnfinished(report) ? { verdict: report.verdict, why: report.why } : undefined;
    if (state) notesTo(context.errors).warn(printable(`the tables are incomplete: ${state.why}`));
    const history = foldHistory(evidenceOf(lock.plan, events, builtIn().registry));
    const tables = Object.entries(TABLES)
      .filter(([name]) => name === (wanted ?? name))
      .map(([name, make]) => [name, make(history, events)] as const);
    if (args.has("json")) {
      const records = Object.fromEntries(tables.map(([name, table]) => [name, recordsOf(table)]));
      return context.output.write(`${printableJson({ v: 1, runId, ...state, ...records })}\n`);
    }
    const files = new Map(tables.map(([name, table]) => [`${name}.csv`, csvOf(table)]));
    if (wanted !== undefined) return context.output.write([...files.values()].join(""));
    writeExports(folder, files);
    for (const name of files.keys()) context.output.write(`${printable(join(folder, name))}\n`);
  },
};
