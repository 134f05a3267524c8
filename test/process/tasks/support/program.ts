import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { waitFor } from "../../../../lib/core/wait.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { type Finished, type Started, type StartOptions, start } from "../../../support/program.ts";

/** Starts the executable with the working folder as its home. */
export function startProgram(t: TestContext, args: readonly string[], options: StartOptions): Started {
  return start(t, args, { ...options, env: { HOME: options.cwd, ...options.env } });
}

export function runProgram(...args: Parameters<typeof startProgram>): Promise<Finished> {
  return startProgram(...args).finished;
}

/** Lists a folder, including hidden entries. */
export function contents(...path: readonly string[]): string[] {
  return readdirSync(join(...path)).toSorted();
}

export async function until(what: string, condition: () => boolean, timeoutMs = 60_000): Promise<void> {
  await waitFor({
    clock: systemClock,
    what,
    timeoutMs,
    intervalMs: 10,
    look: () => (condition() ? { done: true, value: null } : { done: false, seen: "not yet" }),
  });
}
