import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { errorText, must } from "../../core/errors.ts";
import { optionError } from "../../core/refusals.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { isSummaryPage, removeOwnFile, replaceable } from "../../host/files/own-files.ts";
import { isRunFolder } from "../../host/run-folder/copied-runs.ts";
import { SEARCH_PAGE } from "../../host/run-folder/latest.ts";
import { eventLines } from "../../host/run-folder/log-lines.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { commandResult, countRuns, type Ended, labelled } from "../../report/command-result.ts";
import { REPORTER_TRAITS, REPORTERS } from "../../report/create.ts";
import { printable } from "../../report/printable.ts";
import { shortPath } from "../../report/result-lines.ts";
import { summaryHtml } from "../../report/suite/summary-page.ts";
import { highlightsOf, resultText } from "../../report/summary.ts";
import { WATCHED_EVENTS } from "../../report/watched-run.ts";
import { joinSearches, weighedRuns } from "../../search/store/shard-results.ts";
import { joinFolders, type Listed } from "../../suites/joined-folders.ts";
import { SUMMARY_FILE } from "../../suites/last-call.ts";
import { readRunDocuments } from "../../suites/recorded/recorded-run.ts";
import type { Arguments } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { verdictExit } from "../exit-codes.ts";
import { notesTo } from "../notes.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { forgetNamedReports, forgetReports, openReporting, type Reporting } from "../running/reporting.ts";
import { readReporters } from "../running/run-flags.ts";
import { publishComparison } from "../search/against.ts";
import { shardsOutput } from "../search/output.ts";
import { pageText } from "../search/page.ts";

/** Joins the results of shards, or of any folders with runs. */
export const summaryCommand: CommandDetail = {
  options: [
    {
      flags: "--reporter <name[=file]>",
      summary: "Also report all runs as junit or github. To write a file, add its name: junit=report.xml",
      repeatable: true,
    },
    { flags: "--no-report", summary: "Write neither summary.html nor search.html" },
    { flags: "--verbose", summary: "Also show what each search has covered, and its leads" },
    OUT_OPTION,
  ],
  examples: [
    ["summary results", "join the shards in this folder; exits with 0 if all are there and passed"],
    ["summary shard-1 shard-2 --reporter junit=all.xml", "also write one JUnit file for all runs"],
  ],
  onRefused: forgetNamedReports,
  async run(args, context) {
    const { output } = context;
    const written = args.positionals.length > 0 ? args.positionals : [outFolder(args, context)];
    const folders = written.map((folder) => resolve(context.folder, folder));
    const requests = buildServerReporters(args, context);
    const first = must(folders[0], "a folder");
    // Don't write the page into a run's own folder, because that is evidence and must stay unchanged.
    const pageFolder = folders.length === 1 && !isRunFolder(first) ? first : context.folder;
    const page = args.has("no-report") ? null : join(pageFolder, SUMMARY_FILE);
    // Remove earlier reports, so that an old success isn't taken for the result if the folders are refused.
    forgetReports(requests);
    if (page) removeOwnFile(page, isSummaryPage);
    const weighedBy = (record: string) => {
      // Remove a search's page only if shard records exist. A search without shards leaves no record to rebuild its
      // page from.
      if (page) removeOwnFile(join(pageFolder, SEARCH_PAGE), isSummaryPage);
      return weighedRuns(record);
    };
    const { listed, searched, ...work } = joinFolders(folders, weighedBy);
    const searches = [];
    for (const [i, search] of joinSearches(searched, pageFolder).entries()) {
      const file = i === 0 ? SEARCH_PAGE : `search-${i + 1}.html`;
      const isWritten = page && (await writePage(join(pageFolder, file), pageText(search.totals, pageFolder), context));
      searches.push({ ...search, link: isWritten ? file : undefined });
    }

    const comparison = searches.find((search) => search.page)?.page;
    const reporting = openReporting(requests, context);
    const ended = listed.map((run) => reported(run, reporting));
    const planned = ended.length + countRuns(work.unfinished);
    const leftOut = work.leftOut.map(({ path, why }) => ({ path: shortPath(path, context.folder), why }));
    const result = commandResult({ ...work, ended, planned, searches, leftOut });
    reporting.finish(result);
    reporting.close();

    const hasPage = page !== null && (await writePage(page, summaryHtml(result, pageFolder), context));
    if (comparison) publishComparison(comparison, pageFolder, context);
    if (!reporting.isDocument) {
      if (hasPage) output.write(`summary: ${printable(page)}\n`);
      for (const { link } of searches) if (link) output.write(`search: ${printable(join(pageFolder, link))}\n`);
      for (const { title } of result.unfinished) output.write(`no verdict: ${printable(title)}\n`);
      // Omit the list of runs if there are only searches and they kept no runs.
      const lists = searches.length === 0 || planned + result.absent.length > 0;
      output.write(
        resultText(result, output, { lists, searches: searches.map((search) => shardsOutput(search, output)) }),
      );
    }
    return verdictExit(result.verdict, null);
  },
};

/** Writes the summary page. On failure it only warns and returns false, because the page changes no verdict. */
async function writePage(path: string, html: string, { errors }: CliContext): Promise<boolean> {
  try {
    await writeFileAtomically(replaceable(path, isSummaryPage), html);
    return true;
  } catch (thrown) {
    notesTo(errors).warn(errorText(thrown));
    return false;
  }
}

function buildServerReporters(args: Arguments, context: CliContext) {
  const names = REPORTERS.filter((name) => REPORTER_TRAITS[name].isForBuildServers);
  const other = args.values("reporter").find((text) => !names.some((name) => name === text.split("=")[0]));
  if (other !== undefined) throw optionError(`summary has no reporter ${other}`, `Use ${names.join(" or ")}.`);
  return readReporters(args.values("reporter"), context).filter(({ name }) => names.includes(name));
}

/** Tells the reporters about a recorded run, and returns its line of the summary. */
function reported({ folder, title, fields = [], command }: Listed, reporting: Reporting): Ended {
  const { lock, report } = readRunDocuments(folder);
  const { runId, verdict } = report;
  const reporter = reporting.open({ runId, plan: lock.plan, folder, title });
  // These reporters need only a few types of event, and only from runs that didn't pass.
  const events = join(folder, "events.ndjson");
  for (const line of verdict !== "passed" && existsSync(events) ? eventLines(events) : []) {
    if (WATCHED_EVENTS.some((type) => line.includes(`"type":"${type}"`)) && line.trimEnd().endsWith("}"))
      reporter.event(JSON.parse(line) as RunEvent);
  }
  reporter.end({ ...report, name: labelled(report.title ?? report.name, fields) });
  const again = command ?? lock.environment.command ?? "";
  return { folder, fields, command: again, ...highlightsOf(report) };
}
