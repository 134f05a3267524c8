/** The messages between `--watch` and the process of one round. Scenario files are named by their absolute paths. */

import type { PreparedRun } from "./prepared-run.ts";

/** Starts a round. */
export interface Order {
  /** The command line of the watch. */
  readonly argv: readonly string[];
  /** The seed for plans without one. It is the same in every round, so only an edit can turn a failure into a pass. */
  readonly seed: string;
  /** The files to run; null for all. */
  readonly only: readonly string[] | null;
}

export type News =
  /** The scenario files of the whole command, and the files and folders that it names. */
  | { readonly type: "found"; readonly files: readonly string[]; readonly places: readonly string[] }
  /** Files that a scenario file depends on. If `file` is absent, all scenario files depend on them. */
  | { readonly type: "uses"; readonly file?: string; readonly paths: readonly string[] }
  /** Like `uses`, but for programs, which a linker takes a while to write. */
  | { readonly type: "runs"; readonly file?: string; readonly paths: readonly string[] }
  | ({ readonly type: "ended" } & RoundResult);

export interface RoundResult {
  /** The files that had runs to make. */
  readonly ran: readonly string[];
  readonly notPassed: readonly string[];
}

/** The interface between the command `run` and the watch during one round. Files are named as on the command line. */
export interface Round {
  readonly seed: string;
  /** True if the round runs only some of the command's files. Those may contain no selected test. */
  readonly isPartial: boolean;
  /** @param programs the nodes' programs that flags and variables name */
  begin(places: readonly string[], programs: readonly string[]): void;
  leavesOut(file: string): boolean;
  /** Records the imports of a file. Recording stops when the result is disposed of. */
  loading(file: string): Disposable;
  /** @param program the nodes' program, if it is a known file */
  started(run: PreparedRun, program: string | undefined): void;
  /** Notes what the steps of a run have imported. @param imported the files, if another process made the run */
  ran(run: PreparedRun, imported?: readonly string[]): void;
  ended(all: readonly PreparedRun[], notPassed: readonly PreparedRun[]): void;
}
