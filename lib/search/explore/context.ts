/** The interfaces through which a search uses the command that starts it. */

import type { Hide } from "../../core/secrets.ts";
import type { Plan } from "../../model/plan.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { LoadedScenario } from "../../scenario/loader/loader.ts";
import type { Planner } from "../generate/planner.ts";
import type { Workers } from "../workers/workers.ts";

/** Runs trials, keeps the time and reports progress. */
export interface SearchSession {
  readonly workers: Workers;
  /** Waits until the machine has room for a run. It resolves with null if the signal aborts. */
  readonly admit?: ((signal: AbortSignal) => Promise<Disposable | null>) | undefined;
  /** True if the workers are in other pods, with disks of their own. */
  readonly isInJob: boolean;
  /** Aborts when the user interrupts the command. */
  readonly interrupted: AbortSignal;
  /** The time since the command began. */
  readonly seconds: number;
  /** The folder that shown paths are relative to. */
  readonly folder: string;
  readonly hide: Hide;
  /** Puts the secrets back into a stored scenario. If a variable isn't set, it warns once and returns null. */
  reveal(stored: WrittenDocument): WrittenDocument | null;
  /** Says what the search is doing now. */
  status: () => string;
  /** Returns a signal that aborts after this time, or when the user interrupts the command. */
  within(ms: number): AbortSignal;
  note(text: string): void;
  /** Prints a progress line if the output isn't a terminal. A terminal shows the live status instead. */
  log(text: string): void;
  /** Returns a path as the user would type it. */
  shown(path: string): string;
  /** Returns the shell command that calls nomos-run with these arguments. */
  commandLine(words: readonly string[]): string;
}

/** Turns the scenarios of a search into plans. */
export interface SearchSetting {
  /** The flags that make a saved scenario run as its trial did. */
  readonly flags: readonly string[];
  /** The scenario that the search varies, if there is one. */
  readonly original: LoadedScenario | null;
  readonly planner: Planner;
  isSimulated(plan: Plan): boolean;
}

export interface Means {
  readonly session: SearchSession;
  readonly setting: SearchSetting;
}
