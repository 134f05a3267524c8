import type { RunEvent } from "../model/events.ts";
import type { Plan } from "../model/plan.ts";
import type { RunReport } from "../run/run-report.ts";

/** Name of the report's page in a run folder. */
export const PAGE_FILE = "report.html";

/** Facts that a reporter has before the first event. */
export interface RunHeader {
  readonly runId: string;
  readonly plan: Plan;
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** The command line that repeats the run. */
  readonly command?: string | undefined;
  /** Returns what asked for an expectation: `file:line` of the scenario, a flag or a variable; undefined if unknown. */
  siteOf?(expectation: string): string | undefined;
}

/** A consumer of a run's event stream. */
export interface Reporter {
  /** Called for each event, in order. Must not throw. */
  event(event: RunEvent): void;
  /**
   * Shows something that is not an event but that people who watch should know at once, such as that Ctrl-C was
   * received.
   */
  note(text: string): void;
  /** Called once, after the last event, with what `run.json` holds. */
  end(report: RunReport): void;
  /** Called instead of `end` when there will be no report. */
  abandon(): void;
}

/** Something that shows all runs of a call to other programs. */
export interface Outlet {
  open(header: RunHeader): Reporter;
  /** Never rejects. */
  close(): Promise<void> | void;
}

/** The parts of a reporter that doesn't need them. */
export const SILENT: Reporter = {
  event: () => undefined,
  note: () => undefined,
  end: () => undefined,
  abandon: () => undefined,
};
