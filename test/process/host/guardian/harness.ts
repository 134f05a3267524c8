import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";
import { randomStream } from "../../../../lib/core/random.ts";
import { waitFor } from "../../../../lib/core/wait.ts";
import { systemClock, wallNow } from "../../../../lib/host/machine/system-clock.ts";
import { processesOf } from "../../../../lib/host/processes/processes.ts";
import { newRunId } from "../../../../lib/host/run-folder/run-folder.ts";

/** A folder with the fixture, bundled once. */
export interface Lab {
  readonly folder: string;
  readonly fixture: string;
  /** All runner processes that were started from this folder. */
  readonly runners: Runner[];
  /** Kills the runners that a failed test left, and deletes the folder. */
  dispose(): void;
}

export function openLab(): Lab {
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-guardian-"));
  const fixture = join(folder, "fixture.mjs");
  buildSync({
    entryPoints: [fileURLToPath(new URL("fixture.ts", import.meta.url))],
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node24",
    outfile: fixture,
    logLevel: "error",
  });
  const runners: Runner[] = [];
  const dispose = () => {
    for (const runner of runners) runner.process.kill("SIGKILL");
    rmSync(folder, { recursive: true, force: true });
  };
  return { folder, fixture, runners, dispose };
}

/** A running fixture process and its folders. */
export interface Runner {
  readonly runId: string;
  readonly folder: string;
  readonly process: ChildProcess;
  /** Returns everything that the runner has printed. */
  printed(): string;
}

export function startRunner(lab: Lab, mode = "churn", options: { detached?: boolean } = {}): Runner {
  const runId = newRunId(wallNow());
  const folder = join(lab.folder, runId);
  mkdirSync(folder);
  const child = spawn(process.execPath, [lab.fixture, "run", runId, folder, mode], {
    stdio: ["ignore", "pipe", "inherit"],
    ...options,
  });
  let text = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
    text += chunk;
  });
  const runner = { runId, folder, process: child, printed: () => text };
  lab.runners.push(runner);
  return runner;
}

export async function printed(runner: Runner, text: string): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `${runner.runId} to print ${text}`,
    timeoutMs: 30_000,
    intervalMs: 5,
    look: () =>
      runner.printed().includes(text) ? { done: true, value: undefined } : { done: false, seen: runner.printed() },
  });
}

export async function ended(runner: Runner): Promise<void> {
  if (runner.process.exitCode === null && runner.process.signalCode === null) await once(runner.process, "exit");
}

/** Waits until two checks in a row find none of the run's processes. */
export async function nothingLeft(runner: Runner, timeoutMs = 30_000): Promise<void> {
  let empty = 0;
  await waitFor({
    clock: systemClock,
    what: `run ${runner.runId} to leave nothing`,
    timeoutMs,
    // Each check reads the environment of every process on the machine.
    intervalMs: 100,
    look: () => {
      const left = processesOf(runner.runId).map(({ pid, command }) => `${pid} ${command}`);
      empty = left.length === 0 ? empty + 1 : 0;
      return empty >= 2 ? { done: true, value: undefined } : { done: false, seen: left.join("; ") };
    },
  });
}

/** Returns true if the guardian has run the command that the runner registered with `atEnd`. */
export function ranCleanUp(runner: Runner): boolean {
  return existsSync(join(runner.folder, "cleaned-up"));
}

export function guardianLog(runner: Runner): string {
  return readFileSync(join(runner.folder, "guardian.log"), "utf8");
}

/**
 * Kills `count` runners at random moments, including during boot, and waits each time until nothing is left.
 * @returns how many had booted when they were killed, and the median and maximum clean-up time in ms
 */
export async function killSeries(options: { count: number; parallel: number; seed: string }) {
  const lab = openLab();
  let booted = 0;
  const cleanUps: number[] = [];
  let next = 0;
  const worker = async () => {
    for (let i = next++; i < options.count; i = next++) {
      const random = randomStream(options.seed, "kill", i);
      const runner = startRunner(lab);
      // Half of the kills happen while the runner and its guardian boot, the rest while nodes start and stop.
      if (i % 2 === 0) {
        await systemClock.sleep(random.float() * 250);
      } else {
        await printed(runner, "booted");
        await systemClock.sleep(random.float() * 50);
      }
      runner.process.kill("SIGKILL");
      const killed = systemClock.now();
      const hadBooted = runner.printed().includes("booted");
      await nothingLeft(runner);
      cleanUps.push(systemClock.now() - killed);
      if (!hadBooted) continue;
      booted++;
      assert.ok(ranCleanUp(runner), guardianLog(runner));
    }
  };
  try {
    await Promise.all(Array.from({ length: options.parallel }, worker));
    for (const runner of lab.runners) await nothingLeft(runner);
    const ordered = cleanUps.toSorted((a, b) => a - b);
    return { booted, usualMs: ordered[ordered.length >> 1] ?? 0, slowestMs: ordered.at(-1) ?? 0 };
  } finally {
    lab.dispose();
  }
}
