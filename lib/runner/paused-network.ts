import type { Failure } from "../workloads/steps/failure.ts";
import type { Source } from "../workloads/steps/tools.ts";

/** A network that is left as it is after a failed step, so that the user can inspect it. */
export interface PausedNetwork {
  readonly failure: Failure;
  readonly source: Source | undefined;
  readonly folder: string;
  readonly isSimulated: boolean;
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
  /** Aborts when the run must end. */
  readonly signal: AbortSignal;
  /** Runs work that takes real time. In a simulation, virtual time stands still meanwhile. */
  outside<T>(work: () => Promise<T>): Promise<T>;
  /**
   * Runs a command that the user typed, with the names of `byHand` in scope. A failure doesn't block later commands.
   * @param onWait receives the current observation while the command waits
   */
  command<T>(run: (scope: Record<string, unknown>) => Promise<T>, onWait: (seen: string) => void): Promise<T>;
}
