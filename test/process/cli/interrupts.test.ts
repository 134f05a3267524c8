import assert from "node:assert/strict";
import { once } from "node:events";
import test from "node:test";
import { processContext } from "../../../lib/cli/context.ts";
import { listenForInterrupts } from "../../../lib/cli/interrupts.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";

/** A delay that is longer than the time within which two signals count as one. */
const LONG_MS = 700;

/** Blocks the event loop, as a stalled machine would. */
function standStill(ms: number): void {
  const until = systemClock.now() + ms;
  while (systemClock.now() < until);
}

test("two signals in quick succession count as one, even if a stall delays the second", async () => {
  const heard: string[] = [];
  const interrupts = listenForInterrupts(processContext(), (signal) => {
    heard.push(signal);
    process.kill(process.pid, "SIGTERM");
    standStill(LONG_MS);
  });
  const begun = once(interrupts.first, "abort");
  process.kill(process.pid, "SIGINT");
  await begun;
  await systemClock.sleep(LONG_MS);
  assert.deepEqual([heard, interrupts.signal, interrupts.second.aborted], [["SIGINT"], "SIGINT", false]);

  while (!interrupts.second.aborted) {
    process.kill(process.pid, "SIGTERM");
    await systemClock.sleep(20);
  }
  interrupts.release();
});
