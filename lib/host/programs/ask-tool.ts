import { spawn } from "node:child_process";
import type { Clock } from "../../core/clock.ts";
import { withDeadline } from "../../core/wait.ts";
import { attempt } from "../files/attempt.ts";

/** The exit code and output of a program; null if it timed out. */
export type ToolAnswer = { readonly code: number | null; readonly stdout: string; readonly stderr: string } | null;

/** Runs a program and collects its output. On timeout, kills its whole process group. */
export async function askTool(
  path: string,
  args: readonly string[],
  options: {
    readonly env: Readonly<Record<string, string | undefined>>;
    readonly clock: Clock;
    readonly timeoutMs: number;
    /** The working directory; by default that of this process. */
    readonly folder?: string;
  },
): Promise<ToolAnswer> {
  const { env, clock, timeoutMs, folder } = options;
  const child = spawn(path, args, { env, cwd: folder, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  let stdout = "";
  let stderr = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    stdout += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr += text;
  });
  const ended = new Promise<ToolAnswer>((resolve) => {
    child.once("error", (error) => resolve({ code: null, stdout, stderr: error.message }));
    child.once("close", (code) => resolve({ code, stdout, stderr }));
  });
  const answer = await withDeadline({ clock, what: path, timeoutMs }, () => ended).catch(() => null);
  const { pid } = child;
  if (answer === null && pid !== undefined) {
    // The process may have exited in the meantime.
    attempt(() => process.kill(-pid, "SIGKILL"), ["ESRCH"]);
    // A process that left the group may still hold the pipes; don't wait for it.
    child.stdout.destroy();
    child.stderr.destroy();
    child.unref();
  }
  return answer;
}
