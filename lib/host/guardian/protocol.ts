import type { ProcessSignal, SpawnSpec } from "../../model/spawner.ts";
import type { MarkedProcess } from "../processes/process-table.ts";

/** A request from the runner: a line of JSON on the guardian's standard input. */
export type GuardianRequest =
  | ({ readonly type: "spawn"; readonly id: number } & SpawnSpec)
  | { readonly type: "signal"; readonly id: number; readonly pid: number; readonly signal: ProcessSignal }
  /** Delete this path (a socket, a file, a folder) when the run is removed. */
  | { readonly type: "remove-at-end"; readonly id: number; readonly path: string }
  /** Run this command when the run is removed after the runner has died or the guardian was terminated. */
  | {
      readonly type: "at-end";
      readonly id: number;
      readonly command: string;
      readonly args: readonly string[];
      readonly env: Readonly<Record<string, string>>;
    }
  /** Outlive the runner and keep the nodes running until SIGTERM. */
  | { readonly type: "keep"; readonly id: number }
  /** Clean up everything and exit. */
  | { readonly type: "stop"; readonly id: number };

/** A process as listed in a {@link GuardianReport}. */
export interface NamedProcess {
  readonly pid: number;
  readonly name: string;
}

export function named({ pid, node, command }: MarkedProcess): NamedProcess {
  return { pid, name: node ?? command };
}

/** The processes that a guardian removed with its run, and those that it couldn't. */
export interface GuardianReport {
  readonly removed: readonly NamedProcess[];
  readonly left: readonly NamedProcess[];
}

/** A message to the runner: a line of JSON on the guardian's standard output. */
export type GuardianMessage =
  | { readonly type: "ready"; readonly pid: number; readonly startTicks: number }
  | { readonly type: "spawned"; readonly id: number; readonly pid: number; readonly startTicks: number }
  | { readonly type: "refused"; readonly id: number; readonly errno: string; readonly message: string }
  | { readonly type: "done"; readonly id: number; readonly delivered?: boolean; readonly report?: GuardianReport }
  /** This node's log was truncated for the first time, which dropped its oldest lines. */
  | { readonly type: "log-cut"; readonly name: string }
  /** `wallMs` is when the guardian reaped the process, in ms since 1970. */
  | {
      readonly type: "exited";
      readonly pid: number;
      readonly code: number | null;
      readonly signal: string | null;
      readonly wallMs: number;
    };

/** Splits a stream of text into lines. Drops an unfinished last line, whose writer has died. */
export function lineSplitter(onLine: (line: string) => void): (chunk: string) => void {
  let rest = "";
  return (chunk) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) onLine(line);
  };
}
