/** Starts the process that keeps the time of a fast clock. Its source is `assets/clock/keeper.c`. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { errorText, systemCode } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { noFastClock } from "../../plan/clock.ts";
import { temporaryFolder } from "../files/temporary-folder.ts";
import { systemClock } from "../machine/system-clock.ts";
import { builtFile } from "../runtime/self.ts";

/** The timekeeping process (keeper.c) identifies each command and clock speed by its index in these lists. */
const COMMANDS = ["deadline", "pace", "process", "tcp", "udp"] as const;
const PACES = ["real time", "no jumps", "jumps"] as const;
export type Pace = (typeof PACES)[number];

const START_MS = 30_000;
/** The latest deadline, about a century. A later one would overflow the timekeeping process's nanosecond counter. */
const MAX_DEADLINE_MS = 3e12;

/** The compiled files of `assets/clock`. */
export interface NativeParts {
  readonly keeper: Uint8Array;
  readonly preload: Uint8Array;
}

/** The process that keeps the time of a fast clock. All times are in ms since its start. */
export interface Keeper {
  /** The environment variables that make a new process use the fast clock. */
  readonly variables: { readonly LD_PRELOAD: string; readonly NOMOS_RUN_CLOCK_FILE: string };
  /** Resolves with the reason when the timekeeping process has exited. */
  readonly ended: Promise<string>;
  now(): number;
  /** Replaces the time at which the listener of `onDue` is called. */
  wakeAt(time: number): void;
  onDue(listener: () => void): void;
  /** Calls the listener with the reason if a program does something that the clock can neither follow nor wait for. */
  onRefusal(listener: (why: string) => void): void;
  setPace(pace: Pace): void;
  /** Makes the clock wait for a process and its children. The process must have been started with `variables`. */
  watch(pid: number): void;
  /** Declares a port that the runner serves, so that the clock may still jump while processes use that port. */
  addServer(protocol: "tcp" | "udp", port: number): void;
  stop(): Promise<void>;
}

function builtParts(): NativeParts {
  if (process.platform !== "linux") throw noFastClock("it needs Linux");
  if (process.versions["deno"]) throw noFastClock("Deno doesn't show when a scenario waits for the outside");
  const [keeper, preload] = ["keeper", "preload"].map((part) => builtFile(`clock-${part}-linux-${process.arch}`));
  if (!keeper || !preload) throw noFastClock("this nomos-run was built without a C compiler");
  return { keeper, preload };
}

/**
 * Starts the timekeeping process from temporary files, which are deleted at once. Other processes load the clock
 * library through that process's open file descriptor.
 */
function launch(parts: NativeParts, wallOffset: bigint): ChildProcessWithoutNullStreams {
  using folder = temporaryFolder("nomos-run-clock-");
  const [program, library] = [join(folder.path, "nomos-run-clock"), join(folder.path, "preload.so")];
  writeFileSync(program, parts.keeper, { mode: 0o700 });
  writeFileSync(library, parts.preload);
  const file = openSync(library, "r");
  try {
    // The timekeeping process gets its own session, so that Ctrl-C doesn't reach it and time goes on while nodes stop.
    const child = spawn(program, [`${wallOffset}`], { env: {}, detached: true, stdio: ["pipe", "pipe", "pipe", file] });
    return child as ChildProcessWithoutNullStreams;
  } finally {
    closeSync(file);
  }
}

/**
 * Starts the timekeeping process at real speed, and waits for its self-test. It exits with this process at the latest.
 * @param wallAtStart the time of day that its clock shows now, in ms since 1970
 * @throws CodedError NR-CLOCK-UNSUPPORTED
 */
export async function startKeeper(wallAtStart: number, parts = builtParts()): Promise<Keeper> {
  const origin = process.hrtime.bigint();
  let child: ChildProcessWithoutNullStreams | undefined;
  try {
    child = launch(parts, BigInt(Math.round(wallAtStart)) * 1_000_000n - origin);
    const ended = endOf(child);
    await once(child, "spawn");
    const ready = Promise.race([once(child.stdout, "data").then(() => null), ended]);
    const failure = await withDeadline({ clock: systemClock, what: "it", timeoutMs: START_MS }, () => ready);
    if (failure !== null) throw new Error(failure);
    return connect(child, ended, origin);
  } catch (thrown) {
    child?.kill("SIGKILL");
    const hint = "Set TMPDIR to a folder in which programs may run, or use --clock real.";
    throw noFastClock(
      `its process didn't start: ${errorText(thrown)}`,
      systemCode(thrown) === "EACCES" ? hint : undefined,
    );
  }
}

function endOf(child: ChildProcessWithoutNullStreams): Promise<string> {
  return new Promise((resolve) => {
    let said = "";
    child.once("error", (error) => resolve(errorText(error)));
    child.once("close", (code, signal) => resolve(said.trim() || (signal ?? `exit code ${code}`)));
    child.stderr.on("data", (text) => (said += text));
    // A write fails only if the process has ended, which is reported above.
    child.stdin.on("error", () => undefined);
  });
}

function connect(child: ChildProcessWithoutNullStreams, ended: Promise<string>, origin: bigint): Keeper {
  const variables = { LD_PRELOAD: `/proc/${child.pid}/fd/3`, NOMOS_RUN_CLOCK_FILE: `/proc/${child.pid}/fd/4` };
  const shared = openSync(variables.NOMOS_RUN_CLOCK_FILE, "r");
  const word = Buffer.alloc(8);
  const read = () => {
    readSync(shared, word, 0, word.length, 0);
    return Number(word.readBigInt64LE() - origin) / 1e6;
  };
  const send = (command: (typeof COMMANDS)[number], value: number | bigint) =>
    void child.stdin.write(BigInt64Array.of(BigInt(COMMANDS.indexOf(command)), BigInt(value)));
  let last = 0;
  return {
    variables,
    ended,
    now() {
      // A read can be torn if the time changes meanwhile, so confirm any jump of 1 ms or more with a second read.
      const time = read();
      last = Math.max(last, time - last < 1 ? time : Math.min(time, read()));
      return last;
    },
    wakeAt: (time) => send("deadline", origin + BigInt(Math.ceil(Math.min(time, MAX_DEADLINE_MS) * 1e6))),
    onDue: (listener) => void child.stdout.on("data", listener),
    onRefusal(listener) {
      child.stdout.on("data", (bytes: Buffer) => {
        if (bytes.some(Boolean)) listener(String(bytes).replaceAll("\0", ""));
      });
    },
    setPace: (pace) => send("pace", PACES.indexOf(pace)),
    watch: (pid) => send("process", pid),
    addServer: send,
    async stop() {
      child.kill("SIGKILL");
      await ended;
      closeSync(shared);
    },
  };
}
