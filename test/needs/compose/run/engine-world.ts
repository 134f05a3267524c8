import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { waitFor } from "../../../../lib/core/wait.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { markedProcesses } from "../../../support/world.ts";

const run = promisify(execFile);

/** Runs a system program and returns its trimmed output. */
export async function system(
  command: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<string> {
  const { stdout } = await run(command, args, { env: { ...process.env, ...env }, maxBuffer: 2 ** 26 });
  return stdout.trim();
}

/** Runs the Docker CLI. */
export async function docker(...args: readonly string[]): Promise<string> {
  return await system("docker", args);
}

/** Lists what a run has in an engine as `kind name`, using the Docker CLI and our label. */
export async function thingsInEngine(runId: string, env: Record<string, string> = {}): Promise<string[]> {
  const label = ["--filter", `label=nomos-run.run${runId === "" ? "" : `=${runId}`}`, "--format"];
  const lists = await Promise.all([
    system("docker", ["ps", "--all", ...label, "container {{.Names}}"], env),
    system("docker", ["network", "ls", ...label, "network {{.Name}}"], env),
    system("docker", ["volume", "ls", ...label, "volume {{.Name}}"], env),
  ]);
  return lists.flatMap((list) => list.split("\n").filter((line) => line !== "")).toSorted();
}

/** Lists everything that is left of a run, in an engine and as processes of this machine. */
async function leftOfRun(runId: string, env: Record<string, string>): Promise<string[]> {
  return [...(await thingsInEngine(runId, env)), ...markedProcesses(runId)];
}

/** Timeout for a finished run to disappear completely. It allows for a machine that stalls for a while. */
export const SOON_GONE_MS = 10_000;

/** Waits until nothing is left of a run. */
export async function nothingLeft(runId: string, timeoutMs: number, env: Record<string, string> = {}): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `run ${runId} to be gone`,
    timeoutMs,
    intervalMs: 100,
    look: async () => {
      const left = await leftOfRun(runId, env);
      return left.length === 0 ? { done: true, value: undefined } : { done: false, seen: left.join("; ") };
    },
  });
}

/** Returns a run's project name for the compose tools. */
export function projectOf(runId: string): string {
  return `nomos-run-${runId}`;
}
