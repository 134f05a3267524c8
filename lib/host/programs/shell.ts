import { AsyncLocalStorage } from "node:async_hooks";
import { type SpawnOptions, type SpawnSyncOptions, spawn, spawnSync } from "node:child_process";
import { tmpdir } from "node:os";
import { basename, resolve } from "node:path";
import { $, defaults, type LogEntry, within } from "zx/core";
import type { Clock } from "../../core/clock.ts";
import type { CodedError } from "../../core/errors.ts";
import type { Shell } from "../../model/shell.ts";
import { attempt } from "../files/attempt.ts";
import { CommandGroups, signalCommand, signalCommands } from "../processes/command-groups.ts";
import { CommandLog, type OnLine } from "./command-log.ts";
import { commandWords, quoteWord } from "./command-words.ts";
import { watched } from "./exit-watcher.ts";
import { findShell } from "./find-tool.ts";
import { OutputStore } from "./output-store.ts";

/** The prefix of every bash command. It is the same as zx's default. */
const BASH_PREFIX = "set -euo pipefail;";

/** A shell whose commands can all be terminated together. */
export interface OpenShell {
  /** zx's `$`. */
  readonly $: Shell;
  /** Runs `work`. Commands that it starts with zx's global `$` belong to this shell too. */
  lend<T>(work: () => Promise<T>): Promise<T>;
  /** Ends all running commands with their process groups. */
  close(): Promise<void>;
  /** Returns the error for a failed command of this shell; null if `thrown` is another error. */
  explain(thrown: unknown): CodedError | null;
}

export interface ShellOptions {
  /** Working directory of the commands. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  /** Terminates all commands when it aborts, and prevents new ones. */
  readonly signal: AbortSignal;
  /** Secrets by variable name. Commands refer to the variable, because every user can read a command line. */
  readonly secrets?: Readonly<Record<string, string>>;
  /** Variables that a command gets even if it brings an environment of its own. */
  readonly marks?: Readonly<Record<string, string>>;
  /** The folder for output that is too large for memory; the temporary folder by default. */
  readonly scratch?: string;
  /** Called with each command as it starts, and with every line of its output. */
  readonly onLine?: OnLine;
  /**
   * True if `close` also kills the background processes that finished commands left in their process groups. It is true
   * by default on macOS, which hides the environment of system programs, so that the run's clean-up can't find them.
   */
  readonly killsLeftovers?: boolean;
}

/**
 * Sets up zx to run a task's or workload's commands in bash, or in sh if there is no bash. Without any shell, a
 * single program with its arguments runs directly, and any other command is refused.
 */
export function openShell(given: ShellOptions): OpenShell {
  const { folder, env, clock, signal, onLine, secrets = {}, killsLeftovers = process.platform !== "linux" } = given;
  replaceDefaults();
  const groups = new CommandGroups(clock, signal, killsLeftovers);
  const log = new CommandLog(onLine);
  const marked = (options: SpawnOptions) => ({ ...options, env: { ...options.env, ...given.marks, ...secrets } });
  const start = function (this: { store: unknown }, command: string, _: readonly string[], options: SpawnOptions) {
    // zx itself would kill only the shell, and not the whole process group.
    const { signal: aborted, ...rest } = options;
    signal.throwIfAborted();
    aborted?.throwIfAborted();
    // Give each command its own store instead of the shared one in zx's settings. `this` is zx's state of the command.
    this.store = new OutputStore(given.scratch ?? tmpdir());
    const child = spawn(...invocation(command, { ...marked(rest), detached: true }));
    // Ignore write errors, because a command may exit without reading its input.
    child.stdin?.on("error", () => undefined);
    groups.add(child, aborted);
    return child;
  } as unknown as typeof spawn;
  const startSync = ((command: string, _: readonly string[], options: SpawnSyncOptions) =>
    spawnSync(...invocation(command, marked(options)))) as typeof spawnSync;

  const { shell, prefix } = dialect(env);
  const settings = {
    shell,
    prefix,
    postfix: "",
    quote: (word: string) => quoteSecrets(word, shell === DIRECTLY ? [] : Object.entries(secrets)),
    cwd: folder,
    env: env as NodeJS.ProcessEnv,
    spawn: start,
    spawnSync: startSync,
    verbose: false,
    quiet: true,
    nothrow: false,
    sync: false,
    log(entry: LogEntry) {
      // Follow zx's `cd`, which this shell's own working directory would otherwise override.
      if (entry.kind === "cd") $.cwd = resolve(entry.dir);
      log.take(entry);
    },
  };
  return {
    close: () => groups.close(),
    explain: (thrown) => log.explain(thrown),
    $: $(settings) as unknown as Shell,
    lend: (work) =>
      within(async () => {
        // oxlint-disable-next-line no-restricted-properties -- restores what the user's code changes, and reads no setting
        const { env: shared } = process;
        const before = { folder: process.cwd(), env: { ...shared } };
        // Keep the zx settings that the user's file has made, and its changes to `process.env`.
        Object.assign($, settings, {
          env: $.env === shared ? $.env : { ...$.env },
          cwd: $.cwd ?? folder,
          shell: typeof $.shell === "string" ? $.shell : shell,
          prefix: $.prefix ?? prefix,
          postfix: $.postfix,
          nothrow: $.nothrow,
        });
        try {
          return await lender.run(settings, work);
        } finally {
          // Undo what zx's `cd` and `$.env` change for the whole process. Otherwise the next task's result would depend
          // on whether this one ran or was up to date.
          if (attempt(() => process.cwd()) !== before.folder) process.chdir(before.folder);
          for (const name of Object.keys(shared)) if (!(name in before.env)) delete shared[name];
          Object.assign(shared, before.env);
        }
      }),
  };
}

/** Quotes a word for the shell: `'Bearer '"$NOMOS_RUN_SECRET_1"` for `Bearer canary`. */
function quoteSecrets(word: string, variables: readonly (readonly [name: string, secret: string])[]): string {
  const found = variables.find(([, secret]) => word.includes(secret));
  if (!found) return quoteWord(word);
  const [name, secret] = found;
  const parts = word.split(secret).map((part) => (part === "" ? "" : quoteSecrets(part, variables)));
  return parts.join(`"$${name}"`);
}

let zxKill: typeof defaults.kill | undefined;

/** The shell of the task that is running. */
const lender = new AsyncLocalStorage<Pick<typeof defaults, "spawn" | "spawnSync">>();

/**
 * Changes zx's global settings, for two reasons. First, zx's `timeout` and `kill` need `ps`, which slim container
 * images lack. Second, a top-level `$({ ... })` uses the global settings, and its commands must also end with the task
 * that runs them.
 */
function replaceDefaults(): void {
  if (zxKill) return;
  for (const name of ["spawn", "spawnSync"] as const) {
    const plain = defaults[name];
    function forward(this: unknown, ...args: unknown[]) {
      return Reflect.apply(lender.getStore()?.[name] ?? plain, this, args);
    }
    Object.assign(defaults, { [name]: forward });
  }
  // Kill all commands on exit, because a task may call `process.exit` and no guardian process cleans up after tasks.
  process.on("exit", () => signalCommands("SIGKILL"));
  zxKill = defaults.kill;
  defaults.kill = async (pid, name = "SIGTERM") => {
    if (!signalCommand(Number(pid), name)) await zxKill?.(pid, name);
  };
}

/** A placeholder for the shell's path that means: run the program without a shell. */
const DIRECTLY = "directly";

/** Returns zx's settings for the installed shell. */
function dialect(env: ShellOptions["env"]) {
  const shell = findShell(env);
  if (shell === null) return { shell: DIRECTLY, prefix: "" };
  return { shell, prefix: basename(shell) === "bash" ? BASH_PREFIX : "set -eu;" };
}

/** Returns the arguments of `spawn` for a command. */
function invocation(command: string, options: SpawnOptions): [program: string, args: string[], SpawnOptions] {
  const { shell, ...rest } = options;
  if (shell === DIRECTLY) {
    const [program = "", ...args] = commandWords(command);
    return [program, args, rest];
  }
  if (typeof shell !== "string") return [command, [], options];
  if (basename(shell) !== "bash") return watched(findShell({}), shell, ["-c", command], rest);
  // Keep bash from reading start-up files, which would override the caller's variables. It reads the file that BASH_ENV
  // names, and also ~/.bashrc if its input is a socket, as Node's pipes are. The programs that the command starts still
  // get BASH_ENV.
  const { BASH_ENV: file, ...env } = rest.env ?? {};
  const restore = file === undefined ? "" : `export BASH_ENV=${quoteWord(file)};`;
  return watched(shell, shell, ["--norc", "-c", restore + command], { ...rest, env });
}
