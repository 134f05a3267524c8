import { AssertionError } from "node:assert";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { EXIT } from "../../lib/cli/exit-codes.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import type { RunEvent } from "../../lib/model/events.ts";
import { readEvents, readReport, scratch } from "./program.ts";

const ATTEMPTS = 5;
/** Backoff after the first attempt, in ms; later ones are longer. Burstable virtual machines regain CPU credit while idle. */
const REST_MS = 10_000;
/** If the machine's host takes a larger share of processor time than this, in percent, a run can't keep its pace. */
const MOST_STOLEN_PERCENT = 5;
/** Requests may be slow for this long before and after the machine stalls. */
const AFTERMATH_MS = 5_000;

/**
 * Runs a test body with runs in real time, each attempt in a new folder. A machine that stands still or is busy makes
 * such a run inconclusive, and rightly so. If a check of the body fails because of that, the body is repeated. Any other
 * error is a failure at once.
 * @param folder of the runs, if the body can't use a new one
 */
export async function undisturbed(
  t: TestContext,
  body: (cwd: string) => Promise<void> | void,
  folder?: string,
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const cwd = folder ?? scratch(t);
    try {
      return await body(cwd);
    } catch (thrown) {
      const why = saysInconclusive(thrown) ? disturbanceBelow(cwd) : undefined;
      if (attempt === ATTEMPTS || why === undefined) throw thrown;
      t.diagnostic(`the machine made a run inconclusive, so it is repeated: ${why}`);
      await systemClock.sleep(attempt * REST_MS);
    }
  }
}

/** Returns true if a check failed because a verdict or its exit code was inconclusive. */
function saysInconclusive(thrown: unknown): boolean {
  return thrown instanceof AssertionError && (thrown.actual === EXIT.inconclusive || thrown.actual === "inconclusive");
}

/** Returns why a run below this folder was inconclusive, if its machine was the reason. */
function disturbanceBelow(cwd: string): string | undefined {
  const runs = join(cwd, ".nomos-run/runs");
  const folders = existsSync(runs) ? readdirSync(runs).map((id) => join(runs, id)) : [];
  return folders
    .filter((run) => existsSync(join(run, "run.json")))
    .map((run) => ({ ...readReport(run), events: readEvents(run) }))
    .find(({ verdict, why, events }) => verdict === "inconclusive" && isDisturbed(events, why))?.why;
}

/** Returns true if the run recorded a machine problem, or if its load generator fell behind. */
export function isDisturbed(events: readonly RunEvent[], why: string): boolean {
  return events.some(isTrouble) || why.includes("could not sustain the planned rate");
}

/** Returns the events that didn't happen close to a machine problem. */
export function unexplained<Event extends RunEvent>(chosen: readonly Event[], events: readonly RunEvent[]): Event[] {
  const troubles = events.filter((event) => event.type !== "machine.load" && isTrouble(event));
  return chosen.filter(({ t }) => !troubles.some((trouble) => Math.abs(trouble.t - t) < AFTERMATH_MS));
}

function isTrouble(event: RunEvent): boolean {
  if (event.type === "machine.load") return event.stolenPercent >= MOST_STOLEN_PERCENT;
  return event.type.startsWith("machine.");
}
