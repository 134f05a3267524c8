import { spawn } from "node:child_process";
import type { Readable } from "node:stream";
import type { Clock } from "../../core/clock.ts";
import { withDeadline } from "../../core/wait.ts";
import { attempt } from "../files/attempt.ts";

/** The exit status and the output of a program; null if it timed out. */
export type ToolAnswer = {
  readonly code: number | null;
  /** The signal that ended the program, if that is known. */
  readonly signal?: string;
  readonly stdout: string;
  readonly stderr: string;
} | null;

/** Output beyond this size is dropped, so that a program that never stops printing can't fill the memory. */
const MOST_CHARACTERS = 1_000_000;
/** How long to wait for more output after the exit. A wrapper's background child can keep the pipes open. */
const LINGER_MS = 2_000;

/** Runs a program and collects its output. Kills its whole process group if it times out, or leaves its output open. */
export async function askTool(
  path: string,
  args: readonly string[],
  options: {
    readonly env: Readonly<Record<string, string | undefined>>;
    readonly clock: Clock;
    readonly timeoutMs: number;
    /** The working directory; by default that of this process. */
    readonly folder?: string;
    /**
     * True if the working directory was created for this call. It is then removed if this process exits during the
     * call.
     */
    readonly isScratch?: boolean;
    readonly mostCharacters?: number;
    /** Aborting this signal kills the program, as the timeout does. */
    readonly signal?: AbortSignal | undefined;
  },
): Promise<ToolAnswer> {
  const { env, clock, timeoutMs, folder, mostCharacters, signal } = options;
  using watch = startWatch(options.isScratch ? folder : undefined);
  const child = spawn(path, args, { env, cwd: folder, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  watch.cover(child.pid);
  const [stdout, stderr] = [collected(child.stdout, mostCharacters), collected(child.stderr)];
  const closed = new Promise<true>((resolve) => child.once("close", () => resolve(true)));
  const ended = new Promise<Partial<ToolAnswer>>((resolve) => {
    child.once("error", (error) => resolve({ stderr: error.message }));
    child.once("exit", (code, signal) => resolve({ code, ...(signal && { signal }) }));
  });
  const within = <T>(ms: number, work: Promise<T>) =>
    withDeadline({ clock, what: path, timeoutMs: ms, ...(signal && { signal }) }, () => work).catch(() => null);
  const end = await within(timeoutMs, ended);
  const { pid } = child;
  if (pid !== undefined && !(end && (await within(LINGER_MS, closed)))) {
    // The process may have exited in the meantime.
    attempt(() => process.kill(-pid, "SIGKILL"), ["ESRCH"]);
    // A process that left the group may still hold the pipes; don't wait for it.
    child.stdout.destroy();
    child.stderr.destroy();
    child.unref();
  }
  return end && { code: null, stdout: stdout(), stderr: stderr(), ...end };
}

const WATCH =
  'read -r group; read -r _ || { [ -z "$group" ] || kill -s KILL -- "-$group"; [ -z "$1" ] || rm -rf -- "$1"; }';

/**
 * Starts a shell that kills the program if this process dies. No guardian runs yet, and the program has its own process
 * group, which our signals don't reach.
 */
function startWatch(folder = ""): Disposable & { cover(group: number | undefined): void } {
  const shell = spawn("/bin/sh", ["-c", WATCH, "watch", folder], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  // Ignore errors, because a container image may have no shell.
  for (const part of [shell, shell.stdin]) part?.on("error", () => undefined);
  return {
    cover: (group) => void shell.stdin?.write(`${group ?? ""}\n`),
    [Symbol.dispose]: () => void shell.stdin?.end("\n\n"),
  };
}

function collected(stream: Readable, most = MOST_CHARACTERS): () => string {
  let text = "";
  stream.setEncoding("utf8").on("data", (more: string) => {
    if (text.length < most) text += more;
  });
  return () => text;
}
