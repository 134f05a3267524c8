import type { Exit, ProcessSignal, SpawnSpec } from "../../model/backend/spawner.ts";
import type { MarkedProcess } from "../processes/process-table.ts";
import type { SelfCommand } from "../runtime/self.ts";

/** A request from the runner: a line of JSON on the guardian's standard input. The reply has the same `id`. */
export type GuardianRequest = RequestBody & { readonly id: number };

export type RequestBody =
  | ({ readonly type: "spawn" } & SpawnSpec)
  | { readonly type: "signal"; readonly pid: number; readonly signal: ProcessSignal }
  | { readonly type: "write"; readonly pid: number; readonly text: string }
  /** Run this command during cleanup if the runner has died or the guardian was terminated. */
  | ({ readonly type: "at-end"; readonly env: Readonly<Record<string, string>> } & SelfCommand)
  /** Outlive the runner and keep the nodes running until SIGTERM. */
  | { readonly type: "keep" }
  /** Clean up everything and exit. */
  | { readonly type: "stop" };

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
  | ({ readonly type: "exited" } & GuardedExit);

export interface GuardedExit extends Exit {
  /** The time at which the guardian reaped the process, in ms since 1970. */
  readonly wallMs: number;
}

/** Splits a stream of text into lines. Drops an unterminated last line, which means that the writer died. */
export function lineSplitter(onLine: (line: string) => void): (chunk: string) => void {
  let rest = "";
  return (chunk) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) onLine(line);
  };
}
