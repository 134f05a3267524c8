import { truncateSync } from "node:fs";
import { relative } from "node:path";
import { unlessRefused, valueError } from "../../core/refusals.ts";
import { attempt } from "../../host/files/attempt.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import type { Verdict } from "../../model/verdict.ts";
import { type CommandResult, countRuns, type Unfinished } from "../../report/command-result.ts";
import { createReporter, REPORTER_TRAITS, type ReporterName, type RunReporterName } from "../../report/create.ts";
import { createGithubReporter } from "../../report/github.ts";
import { openJobSummary } from "../../report/job-summary.ts";
import { createJunitReporter } from "../../report/junit.ts";
import { printableJson } from "../../report/printable.ts";
import type { CallReporter, Reporter, RunHeader } from "../../report/reporter.ts";
import { isDumb, type Screen } from "../../report/screen.ts";
import { createListReporter } from "../../report/suite/list.ts";
import { checkTarget, isOwnTarget, isReplaced, openTarget, ownOutput } from "../../report/target.ts";
import type { Arguments } from "../arguments.ts";
import { isCi } from "../ci.ts";
import type { CliContext } from "../context.ts";
import { isQuiet, notesTo } from "../notes.ts";
import type { ReporterRequest } from "./run-flags.ts";
import { readReporters } from "./run-flags.ts";

/** The reporters that all runs of one command share. */
export interface Reporting extends CallReporter {
  /** True if standard output carries JSON or XML, which other text would corrupt. */
  readonly isDocument: boolean;
  /** True if standard output carries the list, which shows the end of the command by itself. */
  readonly isList: boolean;
}

/** Width of reports in files. */
const FILE_COLUMNS = 120;

/**
 * Opens the outputs of the reporters.
 * @throws CodedError NR-CLI-VALUE if a file exists that is not an earlier report, NR-HOST-WRITE if one can't be created
 */
export function openReporting(asked: readonly ReporterRequest[], context: CliContext): Reporting {
  const requests = withNamedOutput(asked);
  for (const { name, file } of requests) {
    if (file === null) continue;
    const shown = `--reporter ${name}=${relativeTo(context.folder, file)}`;
    checkTarget(file, name, shown);
    if (isOwnTarget(file) && requests.filter((other) => other.file === file).length > 1) {
      throw valueError(`${shown}: another reporter has the same file`, "Give each reporter a file of its own.");
    }
  }
  const channels = requests.map((request) => openChannel(request, context));
  const comesLast = requests.map(({ name }) => REPORTER_TRAITS[name].endsCommand);
  const listLast = [...channels.filter((_, i) => !comesLast[i]), ...channels.filter((_, i) => comesLast[i])];
  return {
    isDocument: requests.some(({ name, file }) => file === null && REPORTER_TRAITS[name].writes === "document"),
    open: (header) => together(channels.map((channel) => channel.open(header))),
    isList: requests.some(({ name, file }) => file === null && REPORTER_TRAITS[name].endsCommand),
    begin(title) {
      const ends = channels.map((channel) => channel.begin?.(title));
      return () => {
        for (const end of ends) end?.();
      };
    },
    finish(result, page) {
      // The list comes last, because it ends with the verdict.
      for (const channel of listLast) channel.finish(result, page);
    },
    progress(unfinished) {
      for (const channel of channels) channel.progress(unfinished);
    },
    close() {
      for (const channel of channels) channel.close();
    },
  };
}

/** Empties the reports of an earlier command, so that they aren't taken for the result if this command is refused. */
export function forgetReports(requests: readonly ReporterRequest[]): void {
  for (const { name, file } of requests) if (file !== null && isReplaced(file, name)) attempt(() => truncateSync(file));
}

/** Empties the reports that these arguments name. An invalid `--reporter` is skipped, and the others are emptied. */
export function forgetNamedReports(args: Arguments, context: CliContext): void {
  forgetReports(args.values("reporter").flatMap((text) => unlessRefused(() => readReporters([text], context)) ?? []));
}

/** Treats `json=/dev/stdout` as `json`, so that no other reporter writes to standard output. */
function withNamedOutput(asked: readonly ReporterRequest[]): readonly ReporterRequest[] {
  const named = asked.filter(({ file }) => file !== null && ownOutput(file) === "output");
  if (named.length === 0) return asked;
  const others = asked.filter(
    (request) =>
      !named.includes(request) && (request.file !== null || REPORTER_TRAITS[request.name].writes === "annotations"),
  );
  return [...named.map(({ name }) => ({ name, file: null })), ...others];
}

/** Makes a path relative to the folder if it is inside it. */
function relativeTo(folder: string, path: string): string {
  const written = relative(folder, path);
  return written === "" || written.startsWith("..") ? path : written;
}

/** The output of one reporter. */
interface Destination extends Pick<ReturnType<typeof openTarget>, "append" | "replace"> {
  readonly screen: Screen;
  readonly isTerminal: boolean;
}

type Channel = Omit<CallReporter, "close"> & Partial<Pick<CallReporter, "close">>;

const CHANNELS: Readonly<Record<ReporterName, (to: Destination, context: CliContext) => Channel>> = {
  list({ screen, isTerminal }, { env }) {
    const isLive = isTerminal && !isQuiet() && !isCi(env) && !isDumb(env);
    return createListReporter({ screen, isLive, clock: systemClock, now: wallNow });
  },
  // The panel needs a terminal that can move its cursor.
  tty: ({ screen }, { env }) => runChannel(isQuiet() ? "quiet" : isDumb(env) ? "plain" : "tty", screen),
  plain: ({ screen }, { output }) => runChannel(isQuiet() && screen === output ? "quiet" : "plain", screen),
  json: ({ screen }) => jsonChannel(runChannel("json", screen).open, (text) => screen.write(text)),
  junit: ({ replace }, context) => forBuildServer(createJunitReporter(replace, wallNow), context),
  github({ append }, context) {
    const summary = openJobSummary(context.env["GITHUB_STEP_SUMMARY"], notesTo(context.errors).warn);
    return forBuildServer(createGithubReporter(append, summary), context);
  },
};

function openChannel({ name, file }: ReporterRequest, context: CliContext): CallReporter {
  const { append, replace, close } = openTarget(file, context);
  const screen = file === null ? context.output : { write: append, columns: () => FILE_COLUMNS, color: false };
  const isTerminal = file === null && context.output.isTerminal;
  const channel = CHANNELS[name]({ append, replace, screen, isTerminal }, context);
  return {
    ...channel,
    close() {
      channel.close?.();
      close();
    },
  };
}

function runChannel(name: RunReporterName, screen: Screen): Channel {
  const open = (header: RunHeader) => createReporter(name, header, screen, systemClock);
  return { open, progress: () => undefined, finish: () => undefined };
}

function forBuildServer(channel: Channel, context: CliContext): Channel {
  return { ...channel, open: (header) => channel.open(withRelativeSites(header, context)) };
}

/**
 * Creates the JSON output. Programs read its last line as the command's outcome, so that line must agree with the exit
 * code.
 */
function jsonChannel(open: CallReporter["open"], write: (text: string) => void): Channel {
  let hasBegun = false;
  let last: Verdict | undefined;
  const progress = (unfinished: readonly Unfinished[]) => {
    if (hasBegun && unfinished.length > 0)
      write(`${JSON.stringify({ type: "unfinished", runs: countRuns(unfinished) })}\n`);
  };
  return {
    open(header) {
      hasBegun = true;
      const reporter = open(header);
      return {
        ...reporter,
        end(report) {
          last = report.verdict;
          reporter.end(report);
        },
      };
    },
    progress,
    finish({ verdict, ended, unfinished, error, comparisons, skipped }: CommandResult) {
      if (skipped.length === 0 && (last === undefined || last === verdict)) return;
      const runs = ended.map((run) => ({
        name: run.name,
        seed: run.seed,
        verdict: run.verdict,
        marked: run.marked,
        folder: run.folder,
      }));
      const more = skipped.length > 0 && { skipped };
      write(`${printableJson({ type: "command", verdict, runs, unfinished, error, comparisons, ...more })}\n`);
      progress(unfinished);
    },
  };
}

/** Makes source paths relative to the checkout, as build servers need them. */
function withRelativeSites(header: RunHeader, { env, folder }: CliContext): RunHeader {
  const root = env["GITHUB_WORKSPACE"] || folder;
  const pathOf = (file: string) => (file.startsWith("/") ? relative(root, file) : file);
  return {
    ...header,
    pathOf,
    siteOf(expectation) {
      const site = header.siteOf?.(expectation);
      return site && pathOf(site);
    },
  };
}

/** Combines several reporters into one. */
export function together(reporters: readonly Reporter[]): Reporter {
  const each = (act: (reporter: Reporter) => void) => {
    for (const reporter of reporters) act(reporter);
  };
  return {
    event: (event) => each((reporter) => reporter.event(event)),
    note: (text) => each((reporter) => reporter.note(text)),
    hold() {
      const releases = reporters.map((reporter) => reporter.hold?.());
      return () => {
        for (const release of releases) release?.();
      };
    },
    end: (report) => each((reporter) => reporter.end(report)),
    abandon: () => each((reporter) => reporter.abandon()),
  };
}
