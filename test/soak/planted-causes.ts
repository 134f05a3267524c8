import assert from "node:assert/strict";
import test from "node:test";
import { CAUSES, plant } from "../support/planted-causes.ts";

const RUNS = 40;
const AT_LEAST = 38;
/** Seeds the random networks, times and decoys. Another value gives other cases. */
const SERIES = process.env["PLANTED_SERIES"] ?? "soak";

test(`the first cause named is the planted one in at least ${AT_LEAST} of ${RUNS} failed runs`, async (t) => {
  const causes = Object.keys(CAUSES);
  const results: boolean[] = [];
  for (let n = 0; results.length < RUNS; n++) {
    assert.ok(n < 2 * RUNS, `only ${results.length} of ${n} runs failed`);
    const result = await plant(causes[n % causes.length] ?? "", `${SERIES}-${n}`);
    if (!result) continue;
    results.push(result.isRight);
    t.diagnostic(`${result.isRight ? "right" : "WRONG"}: ${result.named}`);
  }
  const right = results.filter(Boolean).length;
  assert.ok(right >= AT_LEAST, `only ${right} of ${RUNS} runs named the planted cause first`);
});
