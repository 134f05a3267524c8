import type { Clock } from "../core/clock.ts";
import type { Shell } from "./shell.ts";

/** An option of a task, written as `name=value`. */
export interface TaskOption {
  /** A one-line description, shown in listings. */
  readonly summary: string;
  /** The value to use if the option isn't set. Without a default, an omitted option is undefined. */
  readonly default?: string;
  /** The environment variable that sets the option if the caller leaves it out. */
  readonly variable?: string;
  /**
   * Keeps the option's value out of every plan, record, report and message. An option with `secret: true` is required,
   * and must come from its environment variable or from `.setup`, never from a command line. By default, the values of
   * options with names such as token or password are hidden too.
   */
  readonly secret?: boolean;
  /** Validates a value, and returns undefined if it is valid, or else a phrase such as "must be a number". */
  check?(value: string): string | undefined;
}

/** Options of a task and its working folder. */
export interface TaskGiven<Option extends string = string> {
  /** The value of each option; undefined if it has none. */
  readonly options: Readonly<Record<Option, string | undefined>>;
  /** Absolute path of the folder that relative paths start from. */
  readonly folder: string;
}

/** Everything besides options that a task's result depends on. */
export interface TaskInputs {
  /** Files and folders whose content affects the result. */
  readonly files: readonly string[];
  /** Other values that affect the result, such as versions. */
  readonly values: Readonly<Record<string, string>>;
}

/** Context of a running task. */
export interface TaskContext<Option extends string = string, Output extends string = string> extends TaskGiven<Option> {
  /**
   * Runs a command in `folder`, like zx's `$`, and resolves with its output. Commands that are still running when the
   * task ends are ended, together with everything that they started.
   */
  readonly $: Shell;
  /**
   * Path where the task must create each output, by name. Nothing exists there yet. When the task succeeds, all outputs
   * are moved into place, so nobody sees an incomplete one.
   */
  readonly out: Readonly<Record<Output, string>>;
  /** An empty folder on the outputs' disk, removed when the task ends. */
  readonly scratch: string;
  /** The environment variables. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** True if the task must run even if its outputs exist. */
  readonly forced: boolean;
  /** The clock for waits and deadlines. */
  readonly clock: Clock;
  /** Aborts on interrupt and at the task's deadline. */
  readonly signal: AbortSignal;
  /**
   * Reports progress. `done` and `total` must have the same unit.
   * @example context.progress("copying", 3, 10);
   */
  progress(text: string, done?: number, total?: number | null): void;
  /**
   * Logs a message that stays visible, unlike progress updates.
   * @example context.note("using the cached archive");
   */
  note(text: string): void;
  /**
   * Downloads a file, retrying temporary failures and resuming partial downloads. Resolves with its SHA-256 in
   * hexadecimal.
   * @param options.sha256 expected SHA-256
   * @example await context.download("https://example.org/keys.tgz", `${context.scratch}/keys.tgz`);
   */
  download(
    url: string,
    path: string,
    options?: { readonly sha256?: string | undefined; readonly headers?: Readonly<Record<string, string>> },
  ): Promise<string>;
  /**
   * Unpacks a tar archive, gzipped or not, into a new folder. Refuses file names and links that point outside that
   * folder.
   * @example await context.unpack("keys.tgz", context.out.keys, { strip: 1 });
   */
  unpack(tar: string, folder: string, options?: { readonly strip?: number }): Promise<void>;
  /**
   * Packs files of a folder into a gzipped tar archive. The same files give the same bytes.
   * @example await context.pack(context.out.archive, "build", ["node", "genesis"]);
   */
  pack(tar: string, folder: string, names: readonly string[]): Promise<void>;
}

/** A build step that creates outputs. It is skipped if they exist and none of its inputs has changed. */
export interface Task {
  /** Its name for `nomos-run task` and `setup`. */
  readonly name: string;
  /** A one-line description, shown in listings. */
  readonly description: string;
  /** The options that it takes, by name. */
  readonly options: Readonly<Record<string, TaskOption>>;
  /**
   * The secret values that a scenario passed to the task. Each key consists of the option's name and the placeholder
   * that replaces the secret in the plan.
   */
  readonly handed: Map<string, string>;
  /** Names of tasks that must run first. */
  readonly needs: readonly string[];
  /** A version tag for the task's implementation. Change it when the same inputs give different outputs. */
  readonly recipe: string;
  /** The files whose code defined the task, innermost call first. Empty if the task has its own `recipe`. */
  readonly definedIn: readonly string[];
  /** Time limit in ms. */
  readonly timeoutMs: number;
  /** Set if the task's notes are its output, so that `nomos-run task` prints them and nothing else. */
  readonly prints?: true;
  /** Returns the programs that the task needs on the PATH. */
  tools(given: TaskGiven): readonly string[];
  /** Returns what its outputs depend on. */
  inputs(given: TaskGiven): TaskInputs;
  /** Returns the paths of its outputs by name. A task without outputs runs every time. */
  outputs(given: TaskGiven): Readonly<Record<string, string>>;
  /** Returns a line for each step, for `--dry-run`. */
  steps(given: TaskGiven): readonly string[];
  /** Creates the outputs. */
  run(context: TaskContext): Promise<void>;
}

/** An event that a running task reports. */
export type TaskEvent =
  | { readonly type: "started"; readonly task: string; readonly options: Readonly<Record<string, string>> }
  | {
      readonly type: "progress";
      readonly task: string;
      readonly text: string;
      readonly done: number | null;
      readonly total: number | null;
    }
  | { readonly type: "note"; readonly task: string; readonly text: string }
  /** A line of output from a command of the task. */
  | { readonly type: "output"; readonly task: string; readonly text: string }
  | {
      readonly type: "ended";
      readonly task: string;
      readonly outcome: TaskOutcome;
      readonly why: string;
      readonly ms: number;
      /** Absolute paths by name. */
      readonly outputs: Readonly<Record<string, string>>;
    };

/** The outcome of a task. `skipped` means that its outputs were up to date. */
export type TaskOutcome = "done" | "skipped" | "failed" | "cancelled";
