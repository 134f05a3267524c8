import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { REPEATS_FILE } from "../../support/repeats.ts";
import { undisturbed } from "../../support/undisturbed.ts";

const SCHEDULED = { type: "chain.scheduled", slotMs: 200 };
const STALL = { type: "machine.stalled", ms: 2_000, asleep: false };
const MISSED = { type: "tx.missed", workload: "transactions", n: 0, intended: 0, why: "no wallet is free" };

/** Runs a body whose first attempt leaves a run with this verdict and these events, and fails because of it. */
async function firstAttemptEnds(t: TestContext, verdict: string, events: readonly object[]) {
  const results = scratch(t);
  const list = join(results, "repeats.txt");
  writeFileSync(list, "");
  // Record this test's repeated runs in a separate file, so that CI doesn't count them as real repeats.
  process.env[REPEATS_FILE] = list;
  let attempts = 0;
  const passed = await undisturbed(t, (cwd) => {
    if (attempts++ > 0) return;
    const folder = join(cwd, ".nomos-run/runs/first");
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "run.json"), JSON.stringify({ verdict }));
    const lines = [SCHEDULED, ...events].map((event, seq) => `${JSON.stringify({ seq, t: 5_000 * seq, ...event })}\n`);
    writeFileSync(join(folder, "events.ndjson"), lines.join(""));
    assert.equal(verdict, "passed");
  }).then(
    () => true,
    () => false,
  );
  return {
    passed,
    attempts,
    listed: readFileSync(list, "utf8"),
    kept: existsSync(join(results, "repeated-runs/first")),
  };
}

test("a run that a machine stall made inconclusive is repeated, listed and kept", SLOW, async (t) => {
  const { listed, ...rest } = await firstAttemptEnds(t, "inconclusive", [STALL]);
  assert.deepEqual(rest, { passed: true, attempts: 2, kept: true });
  assert.match(listed, /^a run that a machine stall made .*repeats\.test\.ts\): this machine stalled for 2s/);
});

const NOT_REPEATED = {
  "failed on a machine that stalled": ["failed", [STALL]],
  "is inconclusive after a short stall": ["inconclusive", [{ ...STALL, ms: 250 }]],
  "is inconclusive with some steal time": [
    "inconclusive",
    [{ type: "machine.load", busyPercent: 15, stolenPercent: 8 }],
  ],
  "missed a send because no wallet was free": ["inconclusive", [MISSED]],
} as const;

for (const [what, [verdict, events]] of Object.entries(NOT_REPEATED)) {
  test(`a run that ${what} is not repeated`, async (t) => {
    assert.deepEqual(await firstAttemptEnds(t, verdict, events), {
      passed: false,
      attempts: 1,
      listed: "",
      kept: false,
    });
  });
}
