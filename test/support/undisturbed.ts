import { AssertionError } from "node:assert";
import { appendFileSync, cpSync, existsSync, readdirSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import type { TestContext } from "node:test";
import { EXIT } from "../../lib/cli/exit-codes.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { foldMachineTrouble } from "../../lib/model/evidence/folds/machine-trouble.ts";
import { readEvents, readReport, scratch } from "./program.ts";
import { REPEATS_FILE } from "./repeats.ts";

const ATTEMPTS = 3;
/** Backoff after the first attempt, in ms; later ones are longer. Burstable virtual machines regain CPU credit while idle. */
const REST_MS = 10_000;
/** Requests may be slow for this long before and after the machine stalls. */
const AFTERMATH_MS = 5_000;

/** An attempt in which the machine made a run inconclusive. */
export interface Disturbance {
  readonly trouble: string;
  /** The run's folder, which is kept beside the list of repeats. */
  readonly folder?: string;
}

export interface Attempt<T> {
  /** Returns the attempt's result, or throws its error. */
  readonly result: () => T;
  readonly disturbance: Disturbance | undefined;
}

/**
 * Repeats an attempt that the machine disturbed. Tests repeat runs nowhere else. Each repeat is recorded with its
 * reason, and `scripts/test` fails if there are more than a few.
 */
export async function repeatIfDisturbed<T>(what: string, attempt: () => Promise<Attempt<T>>): Promise<T> {
  for (let count = 1; ; count++) {
    const { result, disturbance } = await attempt();
    if (!disturbance || count === ATTEMPTS) return result();
    recordRepeat(what, disturbance);
    await systemClock.sleep(count * REST_MS);
  }
}

function recordRepeat(what: string, { trouble, folder }: Disturbance): void {
  const line = `${what} (${relative("", process.argv[1] ?? "")}): ${trouble}`;
  console.error(`repeated: ${line}`);
  const list = process.env[REPEATS_FILE];
  if (!list) return;
  appendFileSync(list, `${line}\n`);
  if (folder) cpSync(folder, join(dirname(list), "repeated-runs", basename(folder)), { recursive: true });
}

/**
 * Runs a test body with runs in real time, each attempt in a new folder. A machine that stands still or is busy makes
 * such a run inconclusive, and rightly so. If a check of the body fails because of that, the body is repeated. Any other
 * error is a failure at once.
 * @param folder of the runs, if the body can't use a new one
 */
export function undisturbed(
  t: TestContext,
  body: (cwd: string) => Promise<void> | void,
  folder?: string,
): Promise<void> {
  return repeatIfDisturbed(t.name, async () => {
    const cwd = folder ?? scratch(t);
    const earlier = runsBelow(cwd);
    try {
      await body(cwd);
      return { result: () => undefined, disturbance: undefined };
    } catch (thrown) {
      const runs = saysInconclusive(thrown) ? runsBelow(cwd).filter((run) => !earlier.includes(run)) : [];
      const result = () => {
        throw thrown;
      };
      return { result, disturbance: runs.map(disturbanceOf).find((found) => found !== undefined) };
    }
  });
}

/** Returns true if a check failed because a verdict or its exit code was inconclusive. */
function saysInconclusive(thrown: unknown): boolean {
  return thrown instanceof AssertionError && (thrown.actual === EXIT.inconclusive || thrown.actual === "inconclusive");
}

function runsBelow(cwd: string): string[] {
  const runs = join(cwd, ".nomos-run/runs");
  return existsSync(runs) ? readdirSync(runs).map((id) => join(runs, id)) : [];
}

function disturbanceOf(folder: string): Disturbance | undefined {
  if (!existsSync(join(folder, "run.json")) || readReport(folder).verdict !== "inconclusive") return undefined;
  const trouble = machineTrouble(readEvents(folder));
  return trouble === undefined ? undefined : { trouble, folder };
}

/** Returns the machine problem that the run detected, if any. A late load generator counts as such a problem too. */
export function machineTrouble(events: readonly RunEvent[]): string | undefined {
  const [trouble] = foldMachineTrouble(events);
  const missed = events.filter((event) => event.type === "tx.missed" || event.type === "blob.missed");
  return trouble ?? missed.find(({ generator }) => generator)?.why;
}

/** Returns the events that didn't happen close to a machine problem. */
export function unexplained<Event extends RunEvent>(chosen: readonly Event[], events: readonly RunEvent[]): Event[] {
  const troubles = events.filter(({ type }) => type.startsWith("machine.") && type !== "machine.load");
  return chosen.filter(({ t }) => !troubles.some((trouble) => Math.abs(trouble.t - t) < AFTERMATH_MS));
}
