import type { Look } from "../../lib/core/wait.ts";
import { waitFor } from "../../lib/core/wait.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";

/** Repeats checks until they hold. */
export async function eventually(what: string, check: () => Promise<void> | void, timeoutMs = 90_000): Promise<void> {
  const look = async (): Promise<Look<null>> => {
    try {
      await check();
      return { done: true, value: null };
    } catch (thrown) {
      return { done: false, seen: String(thrown) };
    }
  };
  await waitFor({ clock: systemClock, what, timeoutMs, intervalMs: 250, look });
}
