/** The role of a process in its run. */
export type RunRole =
  /** A process that the runner started for itself, such as a tool or a task's command. */
  | "runner"
  | "guardian"
  /** A standby process that starts a new guardian if the guardian is killed. */
  | "deputy"
  | "node";

/** Identifies a process, even if a later one gets the same pid. */
export interface ProcessIdentity {
  readonly pid: number;
  /**
   * Start time, in ticks since boot on Linux or seconds since 1970 on other systems. Compare it only with that of the
   * same pid.
   */
  readonly startTicks: number;
}

/** Environment markers that identify a process as part of a run. */
export interface RunMarks {
  readonly runId: string;
  readonly role: RunRole;
  /** The node's name, if the process is a node. */
  readonly node?: string;
  /** The process that controls the run. Once it has ended, the run is a leftover. */
  readonly runner?: ProcessIdentity;
  /** Set on the guardian process if the runner stays in the background to keep a network running. */
  readonly isHeld?: true;
}

const RUN_ID = "NOMOS_RUN_ID";
const ROLE = "NOMOS_RUN_ROLE";
const NODE = "NOMOS_RUN_NODE";
const RUNNER = "NOMOS_RUN_RUNNER";
const HELD = "NOMOS_RUN_HELD";
/**
 * The variable with the run id of a deputy, the guardian's standby process. A deputy isn't listed among the run's
 * processes.
 */
const DEPUTY_OF = "NOMOS_RUN_DEPUTY_OF";

/** Returns the environment variables that mark a process. */
export function markVariables(marks: RunMarks): Record<string, string> {
  if (marks.role === "deputy") return { [DEPUTY_OF]: marks.runId };
  return {
    [RUN_ID]: marks.runId,
    [ROLE]: marks.role,
    ...(marks.isHeld && { [HELD]: "1" }),
    ...(marks.node === undefined ? {} : { [NODE]: marks.node }),
    ...(marks.runner === undefined ? {} : { [RUNNER]: `${marks.runner.pid}@${marks.runner.startTicks}` }),
  };
}

/** Returns true for the guardian and its standby process, which clean up the nodes and so must outlive them. */
export function isKeeper({ role }: Pick<RunMarks, "role">): boolean {
  return role === "guardian" || role === "deputy";
}

/** Parses a run's markers from `NAME=value` strings; null if there is no run id among them. */
export function readMarks(variables: Iterable<string>): RunMarks | null {
  const found = new Map<string, string>();
  for (const variable of variables) {
    if (!variable.startsWith("NOMOS_RUN_")) continue;
    const equals = variable.indexOf("=");
    found.set(variable.slice(0, equals), variable.slice(equals + 1));
  }
  const runId = found.get(RUN_ID);
  const guarded = found.get(DEPUTY_OF);
  if (!runId) return guarded ? { runId: guarded, role: "deputy" } : null;
  const role = found.get(ROLE);
  const node = found.get(NODE);
  const runner = /^(\d+)@(\d+)$/.exec(found.get(RUNNER) ?? "");
  return {
    runId,
    role: role === "guardian" || role === "node" ? role : "runner",
    ...(node ? { node } : {}),
    ...(found.has(HELD) && { isHeld: true }),
    ...(runner ? { runner: { pid: Number(runner[1]), startTicks: Number(runner[2]) } } : {}),
  };
}
