import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { type Guardian, startGuardian } from "../../host/guardian/client.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { hasCode } from "../coded.ts";
import type { TeardownStack } from "./teardown.ts";

/** Starts the guardian of a run, with its log in the run folder. */
export function startGuardianIn(folder: string, runId: string, isHeld = false): Promise<Guardian> {
  return startGuardian({ runId, isHeld, clock: systemClock, logFile: join(folder, "guardian.log"), cwd: folder });
}

/**
 * Stops the guardian after the nodes were removed. A guardian that was killed (by a second Ctrl-C, say) or that doesn't
 * answer in time is not an error, as long as nothing is left.
 * @throws CodedError NR-RUN-LEFTOVER
 */
export async function endGuardian(guardian: Guardian): Promise<void> {
  try {
    const { left } = await guardian.stop();
    if (left.length === 0) return;
    const names = left.map(({ name, pid }) => `${name} (pid ${pid})`).join(", ");
    throw new CodedError("NR-RUN-LEFTOVER", `the teardown failed to remove ${names}`, {
      hint: `Remove the leftovers with: kill -9 ${left.map(({ pid }) => pid).join(" ")}`,
    });
  } catch (thrown) {
    if (!hasCode(thrown, "NR-HOST-GUARDIAN-DIED", "NR-CORE-DEADLINE")) throw thrown;
  }
}

/**
 * Leaves the network to the guardian, so that it stays up when this process ends.
 * @returns true if the guardian took over; otherwise the caller must take the network down
 */
export async function leaveToGuardian(
  guardian: Guardian,
  teardown: TeardownStack,
  report: (thrown: unknown) => void,
): Promise<boolean> {
  try {
    await teardown.handOver();
    await guardian.keep();
  } catch (thrown) {
    if (!hasCode(thrown, "NR-HOST-GUARDIAN-DIED")) report(thrown);
    return false;
  }
  teardown.abandon();
  return true;
}
