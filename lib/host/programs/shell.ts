import { AsyncLocalStorage } from "node:async_hooks";
import { type ChildProcess, type SpawnSyncOptions, spawn, spawnSync } from "node:child_process";
import { basename, resolve } from "node:path";
import { $, defaults, type LogEntry, within } from "zx/core";
import type { Clock } from "../../core/clock.ts";
import type { CodedError } from "../../core/errors.ts";
import type { Shell } from "../../model/shell.ts";
import { attempt } from "../files/attempt.ts";
import { descendantsOf, liveGroups, processTable } from "../processes/process-table.ts";
import { endings } from "../processes/processes.ts";
import { CommandLog, type OnLine } from "./command-log.ts";
import { commandWords, quoteWord } from "./command-words.ts";
import { findShell } from "./find-tool.ts";

/** Time between SIGTERM and SIGKILL for commands. */
const GRACE_MS = 3_000;
const POLL_MS = 20;
/** A scan of all processes costs far more than a poll. */
const POLLS_PER_SCAN = 5;
/** This is also zx's default. */
const BASH_PREFIX = "set -euo pipefail;";

/** A shell whose commands can all be terminated together. */
export interface OpenShell {
  /** zx's `$`. */
  readonly $: Shell;
  /** Runs work in which the `$` that zx itself exports belongs to this shell too. */
  lend<T>(work: () => Promise<T>): Promise<T>;
  /** Terminates all running commands: sends SIGTERM to their process groups, and SIGKILL 3 s later. */
  close(): Promise<void>;
  /** Sends a signal to all running commands. */
  send(name: NodeJS.Signals): void;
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
  /** Secrets by the names of variables. A command's text gets the variable, because every user of the machine can read it. */
  readonly secrets?: Readonly<Record<string, string>>;
  /** Variables that a command gets even if it brings an environment of its own. */
  readonly marks?: Readonly<Record<string, string>>;
  /** Called with each command as it starts, and with every line of its output. */
  readonly onLine?: OnLine;
  /**
   * True if `close` also kills what finished commands left in their groups. The default is true where the run's cleanup
   * can't find those programs: macOS hides the markers of its own ones.
   */
  readonly killsLeftovers?: boolean;
}

/**
 * Sets up zx to run a task's or workload's commands in bash, or in sh if there is no bash. Without any shell, a
 * single program with its arguments runs directly, and any other command is refused.
 */
export function openShell(given: ShellOptions): OpenShell {
  const { folder, env, clock, signal, onLine, secrets = {}, killsLeftovers = process.platform !== "linux" } = given;
  const leftGroups = new Set<number>();
  replaceDefaults();
  const running = new Set<number>();
  const log = new CommandLog(onLine);
  const start = ((command: string, _: readonly string[], options: Parameters<typeof spawn>[2]) => {
    if (signal.aborted) throw signal.reason;
    // zx itself would kill only the shell; close() kills the whole process group.
    const { signal: aborted, shell, ...rest } = options as typeof options & { signal?: AbortSignal };
    const own = { ...rest, env: { ...rest.env, ...given.marks, ...secrets }, detached: true };
    const child =
      shell === DIRECTLY ? spawnDirectly(command, own) : spawn(command, [], { ...own, ...(shell && { shell }) });
    const { pid } = child;
    if (pid === undefined) return child;
    // A command may end without reading its input.
    child.stdin?.on("error", () => undefined);
    running.add(pid);
    ownGroups.add(pid);
    const abort = () => signalGroup(pid, "SIGTERM");
    aborted?.addEventListener("abort", abort);
    child.once("close", () => {
      aborted?.removeEventListener("abort", abort);
      running.delete(pid);
      ownGroups.delete(pid);
      if (killsLeftovers && signalGroup(pid, 0)) leftGroups.add(pid);
    });
    return child;
  }) as unknown as typeof spawn;
  const startSync = ((command: string, args: readonly string[], options: SpawnSyncOptions) =>
    spawnSync(command, args, { ...options, env: { ...options.env, ...given.marks, ...secrets } })) as typeof spawnSync;

  let ending: Promise<void> | undefined;
  const closing = () => void close();
  // A second SIGTERM would break off a command's own clean-up.
  const close = async () => {
    signal.removeEventListener("abort", closing);
    // If the leader's pid is in use again, the group ended and this is another one.
    const groups = [...running, ...[...leftGroups].filter((pid) => processTable.look(pid) === null)];
    const own = (ending ??= endGroups(groups, clock));
    endings.add(own);
    await own.finally(() => endings.delete(own));
    leftGroups.clear();
    ending = undefined;
  };
  signal.addEventListener("abort", closing, { once: true });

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
      // Otherwise the shell's folder would override zx's `cd`.
      if (entry.kind === "cd") $.cwd = resolve(entry.dir);
      log.take(entry);
    },
  };
  return {
    close,
    send(name) {
      for (const pid of running) signalGroup(pid, name);
    },
    explain: (thrown) => log.explain(thrown),
    $: $(settings) as unknown as Shell,
    lend: (work) =>
      within(async () => {
        const before = process.cwd();
        // The file's own `$.env`, `$.cwd` and `$.prefix` hold, and so do its changes to `process.env`.
        Object.assign($, settings, {
          env: $.env,
          cwd: $.cwd ?? folder,
          prefix: $.prefix && $.prefix !== BASH_PREFIX ? $.prefix : prefix,
        });
        try {
          return await lender.run(settings, work);
        } finally {
          // zx's `cd` moves the whole process.
          if (attempt(() => process.cwd()) !== before) process.chdir(before);
        }
      }),
  };
}

/** Waits for whole groups, because a shell ends at once while the script that it has started may still clean up. */
async function endGroups(leaders: readonly number[], clock: Clock): Promise<void> {
  let left = leaders.filter((pid) => signalGroup(pid, "SIGTERM"));
  const deadline = clock.now() + GRACE_MS;
  let wasLive = new Set(left);
  for (let polls = 1; left.length > 0 && clock.now() < deadline; polls++) {
    await clock.sleep(POLL_MS);
    left = left.filter((pid) => signalGroup(pid, 0));
    if (left.length === 0 || polls % POLLS_PER_SCAN !== 0) continue;
    // An orphan stays a zombie until the first process reaps it, which in a container may be never.
    const live = liveGroups();
    // One scan can miss a member that is being created.
    left = left.filter((pid) => live.has(pid) || wasLive.has(pid));
    wasLive = live;
  }
  for (const pid of left) signalGroup(pid, "SIGKILL");
}

/** Quotes a word for the shell: `'Bearer '"$NOMOS_RUN_SECRET_1"` for `Bearer canary`. */
function quoteSecrets(word: string, variables: readonly (readonly [name: string, secret: string])[]): string {
  const found = variables.find(([, secret]) => word.includes(secret));
  if (!found) return quoteWord(word);
  const [name, secret] = found;
  const parts = word.split(secret).map((part) => (part === "" ? "" : quoteSecrets(part, variables)));
  return parts.join(`"$${name}"`);
}

/** The process groups of the running commands of all shells. */
const ownGroups = new Set<number>();
let zxKill: typeof defaults.kill | undefined;

/** The shell of the task that is running. */
const lender = new AsyncLocalStorage<Pick<typeof defaults, "spawn" | "spawnSync">>();

/**
 * Changes zx's global settings. Its own function behind `timeout` and `kill` needs `ps`, which slim container images
 * lack. A `$({ ... })` from the top of a file keeps the global settings, but its commands must end with their task too.
 */
function replaceDefaults(): void {
  if (zxKill) return;
  for (const name of ["spawn", "spawnSync"] as const) {
    const plain = defaults[name];
    const forward = (...args: unknown[]) => Reflect.apply(lender.getStore()?.[name] ?? plain, undefined, args);
    Object.assign(defaults, { [name]: forward });
  }
  // A task may call `process.exit`, and has no guardian.
  process.on("exit", () => {
    for (const pid of ownGroups) signalGroup(pid, "SIGKILL");
  });
  zxKill = defaults.kill;
  defaults.kill = async (pid, name = "SIGTERM") => {
    if (!ownGroups.has(Number(pid))) return await zxKill?.(pid, name);
    // Programs such as timeout(1) leave the group.
    const strays = descendantsOf(Number(pid)).filter((each) => each.group !== Number(pid));
    signalGroup(Number(pid), name);
    for (const stray of strays) attempt(() => process.kill(stray.pid, name), ["ESRCH", "EPERM"]);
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

function spawnDirectly(command: string, options: object): ChildProcess {
  const [program = "", ...args] = commandWords(command);
  return spawn(program, args, options);
}

/** Returns false if the group has ended, or belongs to another user (sudo). */
function signalGroup(leader: number, name: NodeJS.Signals | 0): boolean {
  return attempt(() => process.kill(-leader, name), ["ESRCH", "EPERM"]) ?? false;
}
