import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { must } from "../../core/errors.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { isSummaryPage, replaceable } from "../../host/files/own-files.ts";
import { isRunFolder } from "../../host/run-folder/copied-runs.ts";
import { logLines } from "../../host/run-folder/log-lines.ts";
import type { RunEvent } from "../../model/events.ts";
import { worstVerdict } from "../../model/verdict.ts";
import { printable } from "../../report/printable.ts";
import { countRuns, type Unfinished } from "../../report/reporter.ts";
import { type Ended, headlinesOf, labelled, summaryHtml, summaryText } from "../../report/summary.ts";
import { WATCHED_EVENTS } from "../../report/watched-run.ts";
import { readReport } from "../../run/run-report.ts";
import type { Arguments } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import { verdictExit } from "../exit-codes.ts";
import { readRunDocuments } from "../recorded/recorded-run.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { storedIn } from "../recorded/stored-runs.ts";
import { optionError, unknownRunError } from "../refusals.ts";
import { SUMMARY_FILE } from "../running/last-call.ts";
import { openReporting, type Reporting } from "../running/reporting.ts";
import { readReporters } from "../running/run-flags.ts";
import { absentShards, readShardRecord } from "../running/shard-record.ts";
import { joinSearches } from "../search/shard-results.ts";
import type { World } from "../world.ts";

/** Joins the results of shards, or of any folders with runs. */
export const summaryCommand: CommandDetail = {
  options: [
    {
      flags: "--reporter <name[=file]>",
      summary: "Also report all runs as junit or github. To a file: junit=report.xml",
      repeatable: true,
    },
    { flags: "--no-report", summary: "Don't write summary.html" },
    OUT_OPTION,
  ],
  examples: [
    ["summary results", "join the shards in this folder; exits with 0 if all are there and passed"],
    ["summary shard-1 shard-2 --reporter junit=all.xml", "also write one JUnit file for all runs"],
  ],
  async run(args, world) {
    const { output } = world;
    const written = args.positionals.length > 0 ? args.positionals : [outFolder(args, world)];
    const folders = written.map((folder) => resolve(world.folder, folder));
    const requests = buildServerReporters(args, world);
    const { listed, unfinished: owed, absent, searched } = listedIn(folders);
    const searches = joinSearches(searched, output);
    const present = listed.filter(({ folder }) => readReport(folder) !== null);
    const lost = listed.filter((run) => !present.includes(run));
    const unfinished = [...owed, ...lost.map(({ title, folder }) => ({ title: title ?? basename(folder), runs: 1 }))];

    const reporting = openReporting(requests, world);
    const ended = present.map((run) => reported(run, reporting));
    const missing = [...unfinished, ...absent.map((title) => ({ title, runs: 1 }))];
    reporting.progress(missing);
    reporting.close();

    const planned = ended.length + countRuns(unfinished);
    const first = must(folders[0], "a folder");
    // A run folder is evidence, so nothing is added to it.
    const pageFolder = folders.length === 1 && !isRunFolder(first) ? first : world.folder;
    // A search that finds nothing keeps no runs.
    const hasOnlySearches = searches.length > 0 && planned + absent.length === 0;
    const page = args.has("no-report") || hasOnlySearches ? null : join(pageFolder, SUMMARY_FILE);
    if (page)
      await writeFileAtomically(
        replaceable(page, isSummaryPage),
        summaryHtml(ended, planned, { folder: pageFolder, absent }),
      );
    if (!reporting.isDocument) {
      if (page) output.write(`summary: ${printable(page)}\n`);
      for (const { title } of unfinished) output.write(`no verdict: ${printable(title)}\n`);
      if (!hasOnlySearches) output.write(summaryText(ended, planned, absent));
      for (const { text } of searches) output.write(text);
    }
    const verdicts = [...ended, ...searches].map(({ verdict }) => verdict);
    return verdictExit(worstVerdict(missing.length > 0 ? [...verdicts, "error"] : verdicts), null);
  },
};

function buildServerReporters(args: Arguments, world: World) {
  const other = args.values("reporter").find((text) => !/^(junit|github)(=|$)/.test(text));
  if (other !== undefined) throw optionError(`summary has no reporter ${other}`, "Use junit or github.");
  return readReporters(args.values("reporter"), world).filter(({ name }) => name === "junit" || name === "github");
}

/** A run to list. Only the record of a shard has more than its folder. */
interface Listed extends Partial<Pick<Ended, "fields" | "command">> {
  readonly folder: string;
  readonly title?: string;
}

/**
 * Returns the runs that the shards' records name, or all runs if there are no shards.
 * @throws CodedError NR-CLI-RUN-UNKNOWN, NR-CLI-VALUE
 */
function listedIn(folders: readonly string[]): {
  readonly listed: readonly Listed[];
  readonly unfinished: readonly Unfinished[];
  /** The names of the shards that left no record. */
  readonly absent: readonly string[];
  /** The paths of the results that shards of searches have stored. */
  readonly searched: readonly string[];
} {
  const stored = folders.map((folder) => {
    const found = storedIn(existsSync(folder) ? realpathSync(folder) : folder);
    if (found.runs.length + found.shards.length + found.searches.length > 0) return found;
    const hint = "Name the folder that --out named, or a folder that holds several of those.";
    throw unknownRunError(existsSync(folder) ? `${folder} has no runs` : `there is no folder ${folder}`, hint);
  });
  const shards = [...new Set(stored.flatMap((found) => found.shards))]
    .map((path) => ({ path, ...readShardRecord(path) }))
    .sort((a, b) => a.index - b.index);
  // A folder with shards may also hold runs of earlier commands.
  const others = new Set(stored.flatMap((found) => (found.shards.length === 0 ? found.runs : [])));
  return {
    listed: [
      ...shards.flatMap(({ path, runs }) =>
        runs.map((one) => ({ ...one, folder: join(dirname(path), "runs", one.run) })),
      ),
      ...[...others].map((folder) => ({ folder })),
    ],
    unfinished: shards.flatMap((shard) => shard.unfinished),
    absent: absentShards(shards),
    searched: [...new Set(stored.flatMap((found) => found.searches))],
  };
}

/** Tells the reporters about a recorded run, and returns its line of the summary. */
function reported({ folder, title, fields = [], command }: Listed, reporting: Reporting): Ended {
  const { lock, report } = readRunDocuments(folder);
  const { runId, name, verdict, why, seed } = report;
  const reporter = reporting.open({ runId, plan: lock.plan, folder, title });
  // Of all events, these reporters need only a few of a run that didn't pass.
  const events = join(folder, "events.ndjson");
  for (const line of verdict !== "passed" && existsSync(events) ? logLines(events) : []) {
    if (WATCHED_EVENTS.some((type) => line.includes(`"type":"${type}"`)) && line.trimEnd().endsWith("}"))
      reporter.event(JSON.parse(line) as RunEvent);
  }
  reporter.end({ ...report, name: labelled(name, fields) });
  const again = command ?? lock.environment.command ?? "";
  return { name, verdict, why, seed, folder, fields, command: again, headlines: headlinesOf(report) };
}
