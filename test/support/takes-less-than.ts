import assert from "node:assert/strict";
import { systemClock } from "../../lib/host/machine/system-clock.ts";

/** Maximum number of attempts. A busy machine rarely delays all of them. */
const ATTEMPTS = 10;

/**
 * Asserts that something can be done within a time. A busy machine can delay any attempt but speeds none up, so the
 * first attempt that is fast enough proves it.
 * @param measure does it once, and returns how long it took in ms
 */
export async function takesLessThan(
  limitMs: number,
  measure: (attempt: number) => Promise<number> | number,
): Promise<void> {
  const took: number[] = [];
  while (took.length < ATTEMPTS) {
    const ms = await measure(took.length);
    if (ms < limitMs) return;
    took.push(Math.round(ms));
  }
  assert.fail(`each attempt took ${limitMs} ms or longer: ${took.join(", ")} ms`);
}

/** Returns how long the work takes, in ms. */
export async function timed(work: () => Promise<unknown>): Promise<number> {
  const began = systemClock.now();
  await work();
  return systemClock.now() - began;
}
