/** Starts the workers of a search, on this machine or in the pods of a cluster. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { Changes } from "../../core/changes.ts";
import { errorText } from "../../core/errors.ts";
import { processUsage } from "../../host/processes/process-usage.ts";
import { selfCommand } from "../../host/runtime/self.ts";

export const WORKER_ARGS = ["search-worker"];

export interface WorkerLauncher {
  /** Starts a worker. Returns null while there is no room for one, and throws if there will be none. */
  start(): WorkerProcess | null;
  /** Notifies its listeners when there may be room for another worker. */
  readonly changes: Changes;
  /** Releases the resources that were reserved for the workers, such as pods. */
  dismiss?(): Promise<void>;
}

export interface WorkerProcess {
  /** `isLost` is true if the process has ended only because its pod was lost. */
  readonly ended: Promise<{ readonly how: string; readonly isLost: boolean }>;
  onLine(listener: (line: string) => void): void;
  write(line: string): void;
  kill(): void;
  /** Returns the CPU time that it has used, if that is known. */
  cpuSeconds?(): number | undefined;
  /** Set if the worker has a disk of its own, on which files have the same paths as here. */
  readonly disk?: {
    send(file: string): void;
    /** Copies a run folder to this disk. Resolves with the reason if the worker is lost meanwhile. */
    fetch(folder: string): Promise<string | undefined>;
    remove(folder: string): void;
  };
}

export function localLauncher(folder: string, env: Readonly<Record<string, string | undefined>>): WorkerLauncher {
  const start = (): WorkerProcess => {
    const { command, args } = selfCommand(WORKER_ARGS);
    // In its own session, a worker doesn't get the terminal's Ctrl-C.
    const child = spawn(command, args, { cwd: folder, env, detached: true, stdio: ["pipe", "pipe", "inherit"] });
    // A write fails only if the process has ended, which is reported below.
    child.stdin.on("error", () => undefined);
    return {
      ended: new Promise((resolve) => {
        child.on("error", (error) => resolve({ how: errorText(error), isLost: false }));
        child.on("exit", (code, signal) => resolve({ how: signal ?? `exit code ${code}`, isLost: false }));
      }),
      onLine: (listener) => void createInterface({ input: child.stdout }).on("line", listener),
      write: (line) => void child.stdin.write(`${line}\n`),
      kill: () => void child.kill("SIGKILL"),
      cpuSeconds: () => (child.pid === undefined ? undefined : processUsage(child.pid)?.cpuSeconds),
    };
  };
  return { start, changes: new Changes() };
}
