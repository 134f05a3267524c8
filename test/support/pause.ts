import process from "node:process";
import { systemCode } from "../../lib/core/errors.ts";
import { waitFor } from "../../lib/core/wait.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { processTable } from "../../lib/host/processes/process-table.ts";

/** Pauses a process and waits until it has stopped, since a busy machine delivers the signal late. */
export async function pause(pid: number): Promise<void> {
  if (!(await pauseIfThere(pid))) throw new Error(`process ${pid} has ended`);
}

/** Like `pause`, but returns false if the process has already exited. */
export async function pauseIfThere(pid: number): Promise<boolean> {
  try {
    process.kill(pid, "SIGSTOP");
  } catch (thrown) {
    if (systemCode(thrown) === "ESRCH") return false;
    throw thrown;
  }
  return await waitFor({
    clock: systemClock,
    what: `process ${pid} to stop`,
    timeoutMs: 20_000,
    intervalMs: 2,
    look: () => {
      const look = processTable.look(pid);
      return look && !look.paused ? { done: false, seen: JSON.stringify(look) } : { done: true, value: look !== null };
    },
  });
}
