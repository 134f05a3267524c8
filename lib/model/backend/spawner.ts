/** A process to start. */
export interface SpawnSpec {
  /** The node's name. The process gets it as `NOMOS_RUN_NODE`. */
  readonly name: string;
  /** Its role in the run; `node` by default. */
  readonly role?: "node" | "runner";
  readonly command: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** The complete environment; nothing is inherited. The spawner adds variables that tag the run's processes. */
  readonly env: Readonly<Record<string, string>>;
  /** Standard output and error are appended here. */
  readonly logFile: string;
  /** Set if the spawner writes the process's log, so that logging continues when the process can't write files. */
  readonly pipesLog?: true;
  /** Set if the standard input stays open for `write`. By default it is empty. */
  readonly takesInput?: true;
}

/** How a process ended. */
export interface Exit {
  readonly pid: number;
  readonly code: number | null;
  readonly signal: string | null;
}

export interface SpawnedProcess {
  readonly pid: number;
  /** Start time in the units of `lib/host`'s process table. Distinguishes it from a later process with the same pid. */
  readonly startTicks: number;
  /** Resolves when the process has ended and was reaped. Never rejects. */
  readonly exited: Promise<Exit>;
}

/** Receives events about a process, even after the caller of `spawn` has stopped waiting. */
export interface SpawnListener {
  /** The process was started; it may have ended since. */
  started(process: Pick<SpawnedProcess, "pid" | "startTicks">): void;
  /** The log became too long and lost its oldest lines. Called once for each log. */
  logCut?(): void;
}

export type ProcessSignal = "SIGTERM" | "SIGINT" | "SIGKILL" | "SIGSTOP" | "SIGCONT";

/** Starts and signals processes. They are removed with the run, even if the runner dies. */
export interface Spawner {
  /** @throws CodedError NR-HOST-SPAWN when the program can't be started. */
  spawn(spec: SpawnSpec, listener?: SpawnListener): Promise<SpawnedProcess>;
  /**
   * Registers a cleanup command of this program. It runs if the runner dies before the run is removed, to remove things
   * that aren't processes.
   * @param env the command's whole environment
   */
  atEnd(args: readonly string[], env: Readonly<Record<string, string>>): Promise<void>;
  /** Sends a signal. Returns whether the process existed. */
  signal(pid: number, signal: ProcessSignal): Promise<boolean>;
  /** Appends text to the standard input of a process that takes input. Returns whether the process existed. */
  write(pid: number, text: string): Promise<boolean>;
}
