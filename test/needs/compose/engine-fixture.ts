import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";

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

const LISTS = {
  container: ["ps", "--all", "--format", "container {{.Names}}"],
  network: ["network", "ls", "--format", "network {{.Name}}"],
  volume: ["volume", "ls", "--format", "volume {{.Name}}"],
};

type Kind = keyof typeof LISTS;

/** Lists a run's Docker resources of one kind as `kind name`, using the Docker CLI and our label. */
export async function thingsOfKind(kind: Kind, runId: string, env: Record<string, string> = {}): Promise<string[]> {
  const label = `label=nomos-run.run${runId === "" ? "" : `=${runId}`}`;
  const list = await system("docker", [...LISTS[kind], "--filter", label], env);
  return list.split("\n").filter((line) => line !== "");
}

/** Lists everything that a run has in an engine. */
export async function thingsInEngine(runId: string, env: Record<string, string> = {}): Promise<string[]> {
  const kinds = ["container", "network", "volume"] as const;
  return (await Promise.all(kinds.map((kind) => thingsOfKind(kind, runId, env)))).flat().toSorted();
}

/** Waits until the engine has a run's first network or first container. Containers of the network tools don't count. */
export async function firstInEngine(kind: Kind, runId: string): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `the first ${kind}`,
    timeoutMs: 90_000,
    intervalMs: 50,
    look: async () => {
      const things = await thingsOfKind(kind, runId);
      const isThere = things.some((thing) => !thing.includes("_tools_"));
      return isThere ? { done: true, value: undefined } : { done: false, seen: things.join("; ") };
    },
  });
}

/**
 * Lists a run's leftover processes. Only if there are none does it list the leftovers in the Docker Engine, because
 * constant queries would slow down the guardian's cleanup.
 */
async function leftOfRun(runId: string, env: Record<string, string>): Promise<string[]> {
  const processes = markedProcesses(runId);
  return processes.length > 0 ? processes : await thingsInEngine(runId, env);
}

/** Timeout for a finished run to disappear completely. It allows for a machine that stalls for a while. */
export const SOON_GONE_MS = 10_000;

/** Waits until nothing is left of a run. */
export async function nothingLeft(runId: string, timeoutMs: number, env: Record<string, string> = {}): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `run ${runId} to be gone`,
    timeoutMs,
    intervalMs: 200,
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
