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

/** The keeper identifies each command and pace by its index in these lists. */
const COMMANDS = ["deadline", "pace", "process", "tcp", "udp"] as const;
const PACES = ["real time", "no jumps", "jumps"] as const;
export type Pace = (typeof PACES)[number];

const START_MS = 30_000;
/** A later deadline would overflow the keeper's nanoseconds. This is about a century. */
const MAX_DEADLINE_MS = 3e12;

/** The compiled files of `assets/clock`. */
export interface NativeParts {
  readonly keeper: Uint8Array;
  readonly preload: Uint8Array;
}

/** Times are in ms since the keeper's start. */
export interface Keeper {
  /** The variables that put a new process on the clock. */
  readonly variables: { readonly LD_PRELOAD: string; readonly NOMOS_RUN_CLOCK_FILE: string };
  /** Resolves with the reason when the keeper has ended. */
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
  /** Lets time jump while processes use this port of the runner. */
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

/** The files are deleted at once. Other processes reach the library through the keeper's open file. */
function launch(parts: NativeParts, wallOffset: bigint): ChildProcessWithoutNullStreams {
  using folder = temporaryFolder("nomos-run-clock-");
  const [program, library] = [join(folder.path, "nomos-run-clock"), join(folder.path, "preload.so")];
  writeFileSync(program, parts.keeper, { mode: 0o700 });
  writeFileSync(library, parts.preload);
  const file = openSync(library, "r");
  try {
    // The keeper has its own session, so it doesn't get the terminal's Ctrl-C and keeps the time while the nodes stop.
    const child = spawn(program, [`${wallOffset}`], { env: {}, detached: true, stdio: ["pipe", "pipe", "pipe", file] });
    return child as ChildProcessWithoutNullStreams;
  } finally {
    closeSync(file);
  }
}

/**
 * Starts a keeper at the pace of real time, and waits for its self-test. It ends with this process at the latest.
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
      // The bytes may change while the kernel copies them, so a second read must confirm a jump in time.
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
