/** Seeded, absurd values for fuzz tests. `scripts/soak absurd` runs those tests longer, with a new seed. */
import assert from "node:assert/strict";
import { runInNewContext } from "node:vm";
import { type Random, randomStream } from "../../lib/core/random.ts";
import { repeats } from "./repeats.ts";

const SEED = process.env["NOMOS_RUN_TEST_SEED"] ?? "absurd";
const FACTOR = Number(process.env["NOMOS_RUN_TEST_FUZZ"] ?? 1);

/** Huge numbers that still pass the client's validation. */
export const HUGE = [835_550_149, 2 ** 32, 10 ** 12, 2 ** 52];

/** Yields the name and the random values of each round. */
export function* rounds(name: string, usual: number): Generator<readonly [string, Random]> {
  const count = repeats({ few: Math.ceil(usual / 5), usual });
  for (let n = 1; n <= count * FACTOR; n++) yield [`${name}, seed ${SEED}, round ${n}`, randomStream(SEED, name, n)];
}

/** The limit counts CPU time, because these tests run at low priority, and may get a fiftieth of a processor. */
const CPU_LIMIT_MS = 30_000;
/** Only a limit in real time can stop an endless loop. */
const STOP_AFTER_MS = 600_000;

/**
 * Runs synchronous code with a time limit, which a test's own timeout can't enforce. An error names the input `what`.
 */
export function ends<T>(what: string, work: () => T): T {
  try {
    const before = process.threadCpuUsage();
    const result = runInNewContext("work()", { work }, { timeout: STOP_AFTER_MS });
    const { user, system } = process.threadCpuUsage(before);
    const usedMs = Math.round((user + system) / 1_000);
    assert.ok(usedMs <= CPU_LIMIT_MS, `it took ${usedMs} ms of CPU time`);
    return result;
  } catch (cause) {
    throw new Error(what, { cause });
  }
}
