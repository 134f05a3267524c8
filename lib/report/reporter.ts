import type { RunEvent } from "../model/events/events.ts";
import type { FoundProgram } from "../model/node/node-program.ts";
import type { Plan } from "../model/plan.ts";
import type { Forecast } from "../model/workload.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import type { CommandResult, Unfinished } from "./command-result.ts";

/** File name of the HTML report in a run folder. */
export const PAGE_FILE = "report.html";

/** What a reporter knows about a run before its first event. */
export interface RunHeader {
  readonly runId: string;
  readonly plan: Plan;
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** The nodes' program, if it is known already. */
  readonly program?: FoundProgram | undefined;
  /** A name that tells the run from the command's other runs, and has no random seed in it. */
  readonly title?: string | undefined;
  /** `title` is the same for all repeats of a test, and `place` is its `FILE:LINE`. */
  readonly test?: { readonly title: string; readonly place: string; readonly isRepeated: boolean } | undefined;
  /** The real time at which the command began the run, in ms since 1970. */
  readonly begunAt?: number | undefined;
  readonly forecast?: Forecast | undefined;
  /** The folder that the command runs in. Paths within it are shown relative to it. */
  readonly cwd?: string | undefined;
  /** True if every event, finding and raw metric is to be shown. */
  readonly verbose?: boolean | undefined;
  /** The command line that repeats the run. */
  readonly command?: string | undefined;
  /** Returns where an expectation was declared: `file:line`, a flag or a variable; undefined if unknown. */
  siteOf?(expectation: string): string | undefined;
  /** Returns the path of a user's file as build servers need it: relative to the checkout. */
  readonly pathOf?: (file: string) => string;
}

/** A consumer of a run's event stream. */
export interface Reporter {
  /** Called for each event, in order. Must not throw. */
  event(event: RunEvent): void;
  /** Shows an urgent notice that isn't an event, such as that Ctrl-C was received. */
  note(text: string): void;
  /** Stops showing progress until the returned function is called, so that a person can type. */
  hold?(): () => void;
  /**
   * Called once, after the last event, with the contents of `run.json`. `isRepeated` means that a retry replaces this
   * run.
   */
  end(report: RunReport & { readonly isRepeated?: true }): void;
  /** Called instead of `end` when there will be no report. */
  abandon(): void;
}

/**
 * Reports all runs of one command. The command can be killed at any time, so the output must always show which runs are
 * missing.
 */
export interface CallReporter {
  open(header: RunHeader): Reporter;
  /**
   * Announces a run in another process. `open` is called for such a run only after it ends. The returned function
   * withdraws the announcement.
   */
  begin?(title: string): () => void;
  /** Called before the first run and after the end of each. */
  progress(unfinished: readonly Unfinished[]): void;
  /** Called after the last run, with the result that the exit code comes from, and the path of its page. */
  finish(result: CommandResult, page?: string): void;
  /** Called once, last. @throws CodedError if the output couldn't be written */
  close(): void;
}

/** Publishes the runs of one command to other programs, for example as metrics, traces or a live page. */
export interface Outlet {
  open(header: RunHeader): Reporter;
  /** Must not reject. */
  close(): Promise<void> | void;
}

/** A reporter that does nothing. Others spread it to fill in the methods that they don't need. */
export const SILENT: Reporter = {
  event: () => undefined,
  note: () => undefined,
  end: () => undefined,
  abandon: () => undefined,
};
