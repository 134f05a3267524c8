import type { Failure } from "../steps/failure.ts";
import type { Source } from "../steps/tools.ts";

/** A network whose steps have failed, and which stays as it is until the pause ends. */
export interface PausedNetwork {
  readonly failure: Failure;
  readonly source: Source | undefined;
  readonly folder: string;
  readonly isSimulated: boolean;
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
  /** Aborts when the run must end. */
  readonly signal: AbortSignal;
  /** Waits for the real world. In a simulation, no time passes meanwhile. */
  outside<T>(work: () => Promise<T>): Promise<T>;
  /**
   * Runs a person's command with the names of `byHand`. If it fails, the next one can still run.
   * @param onWait is told what a wait of the command sees
   */
  command<T>(run: (scope: Record<string, unknown>) => Promise<T>, onWait: (seen: string) => void): Promise<T>;
}
