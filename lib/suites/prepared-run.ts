/** The values that the parts of a command pass to each other. */

import type { Plan } from "../model/plan.ts";
import type { Fields } from "../report/command-result.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import type { StartOptions } from "../runner/start.ts";
import type { Test } from "../scenario/suite/test.ts";
import type { OwedRun } from "./last-call.ts";

/** What the code of a scenario file has changed in the environment. A deleted variable has no value. */
export interface FileVariables {
  changes: Readonly<Record<string, string | undefined>>;
}

/** A plan that is ready to run. */
export interface PreparedRun
  extends Pick<StartOptions, "resolved" | "scenarioDigest" | "scenario" | "secrets" | "sources">,
    Pick<OwedRun, "again" | "title" | "rounds" | "origin"> {
  /** The time of a wallet's proof in ms, if it was timed to decide how many runs fit the machine. */
  readonly proofMs?: number | undefined;
  /** Absent if the plan doesn't come from a scenario file. */
  readonly test?: Test;
  /** Present if the command may have loaded other scenario files too. */
  readonly variables?: FileVariables;
  /** Set if this run is one of several rounds of its plan. */
  readonly isRound?: true;
  readonly fields?: Fields;
  /** Resolves the same plan with another seed, for repeats. */
  withSeed?(seed: string): Pick<PreparedRun, "resolved" | "again">;
  /** Returns the plan as it would be if the command had drawn this seed. A seed that the user gave stays. */
  withDrawnSeed?(seed: string): Plan;
}

/** The report of a run that has ended, and the folder with its evidence. */
export interface Outcome {
  readonly report: RunReport;
  readonly folder: string;
}
