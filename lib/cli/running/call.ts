import type { Outlet, Reporter } from "../../report/reporter.ts";
import type { Parts } from "../../runner/start.ts";
import type { CallRecord } from "../../suites/call-record.ts";
import type { CliContext } from "../context.ts";
import type { Interrupts } from "../interrupts.ts";
import type { Reporting } from "./reporting.ts";
import type { RunSettings } from "./run-flags.ts";

/** State that all runs of one command share. */
export interface Call {
  readonly settings: RunSettings;
  readonly parts: Parts;
  readonly context: CliContext;
  readonly interrupts: Interrupts;
  readonly reporting: Reporting;
  readonly outlets: readonly Outlet[];
  /** Null for commands that make a single run. */
  readonly record: CallRecord | null;
  /** The reporter of the run in progress in this process. */
  watched: Reporter | null;
}
