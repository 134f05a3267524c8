/** Tests the saved scenario and the failure rates of a finding if runs aren't deterministic, as on real nodes. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { scenario } from "../../../../lib/index.ts";
import type { WrittenDocument } from "../../../../lib/plan/written.ts";
import { shrinkInto } from "../../../../lib/search/explore/shrinking.ts";
import { FailureFile } from "../../../../lib/search/store/failure-file.ts";
import type { Failure } from "../../../../lib/search/triage/failure.ts";
import type { Job } from "../../../../lib/search/workers/protocol.ts";
import { caused } from "../../../support/failures.ts";
import { scriptedQueue } from "../../../support/scripted-queue.ts";
import { openSearch } from "../../../support/search-session.ts";

const written = scenario("long")
  .topologyWith((t) => t.validators(3))
  .withRunDuration("4m")
  .build();
const cause = caused({ bug: "behind" });
const failure = { expectation: "keep-up", finding: "node behind", summary: "", ...cause };

/** @param fails decides whether a run fails. It can also end the shrinking budget, or return a different failure */
async function shrunk(
  t: TestContext,
  fails: (document: WrittenDocument, job: Job, endBudget: () => void) => boolean | Failure | "undecided",
  isRough = false,
) {
  const { session, saved, ...opened } = await openSearch(t, written);
  const setting = { ...opened.setting, isSimulated: () => false };
  const file = new FailureFile(join(saved, "behind.scenario.ts"), failure, setting, session);
  const { queue } = scriptedQueue((job) => {
    const document = job.type === "document" ? job.document : must(file.written, "the file").document;
    const shown = fails(document, job, () => queue.close("shrink"));
    if (shown === "undecided") return { verdict: "inconclusive", why: "the machine was busy", failures: [] };
    return shown
      ? { verdict: "failed", why: "", failures: [shown === true ? failure : shown] }
      : { verdict: "passed", why: "", failures: [] };
  });
  const result = await shrinkInto(file, written.document, { session, setting, queue, jobs: 1, isRough });
  return { ...result.shrunk, file, runs: queue.table.rows.length };
}

test("shrinking reverts to a reliably failing scenario if time runs out just after a chance failure", async (t) => {
  const { end, to, rate } = await shrunk(t, ({ durationMs }, { type }, endBudget) => {
    if (durationMs !== 240_000) endBudget();
    return durationMs === 240_000 || type === "document";
  });
  assert.deepEqual([end, to.durationMs, rate], ["budget", 240_000, { failed: 4, runs: 4 }]);
});

test("when shrinking reverts to an earlier scenario, it also restores that scenario's evidence", async (t) => {
  const { file } = await shrunk(t, ({ durationMs }, { type }, endBudget) => {
    if (durationMs !== 240_000) endBudget();
    return type === "document" && { ...failure, summary: `in ${durationMs} ms` };
  });
  assert.deepEqual([file.written?.document.durationMs, file.evidence.failure.summary], [240_000, "in 240000 ms"]);
});

test("the fully shrunk scenario runs to its end once, and its further runs stop as soon as the failure appears", async (t) => {
  const ends: boolean[] = [];
  const { end, rate, rateOverSeeds } = await shrunk(t, (_, job) => {
    if (job.type === "file") ends.push(job.endsAt !== undefined);
    return true;
  });
  assert.deepEqual([end, rate.runs, rateOverSeeds.runs], ["smallest", 4, 4]);
  assert.deepEqual(ends, [false, ...Array<boolean>(7).fill(true)]);
});

test("shrinking runs a candidate again if an unrelated crash ended its first run", async (t) => {
  const crash: Failure = { ...failure, expectation: "no-unexpected-exit", ...caused({ bug: "panic", role: "crash" }) };
  const ran = new Set<WrittenDocument>();
  const { end, to } = await shrunk(t, (document) => {
    const crashes = document.topology.validators < 3 && !ran.has(document);
    ran.add(document);
    return crashes ? crash : true;
  });
  assert.deepEqual([end, to.nodes], ["smallest", 1]);
});

test("shrinking doesn't call a failure unreproducible if none of its reruns can be judged", async (t) => {
  assert.equal((await shrunk(t, () => "undecided")).end, "undecided");
});

test("shrinking doesn't call a scenario the smallest if no smaller one can be judged", async (t) => {
  assert.equal((await shrunk(t, (document) => document === written.document || "undecided")).end, "undecided");
});

test("a search shrinks a finding within ten runs, and measures its failure rate with six more", async (t) => {
  const { end, to, rate, rateOverSeeds, runs } = await shrunk(t, () => true, true);
  assert.deepEqual([end, to.nodes, rate.runs, rateOverSeeds.runs], ["small", 1, 4, 2]);
  assert.ok(runs <= 16, `it took ${runs} runs`);
});

test("shrinking prefers a scenario that fails with any seed to a scenario that fails only with the original seed", async (t) => {
  const { to, rateOverSeeds } = await shrunk(t, ({ seed, durationMs }, job) => {
    const hasOwnSeed = seed === written.document.seed && (job.type !== "file" || job.round === 1);
    return hasOwnSeed || Number(durationMs) >= 25_000;
  });
  assert.deepEqual(rateOverSeeds, { failed: 4, runs: 4 });
  assert.ok(Number(to.durationMs) < 60_000);
});

test("a finding isn't blamed on dev proofs if its rerun with real proofs passed only with an overloaded prover", async (t) => {
  const { session, saved, ...opened } = await openSearch(t, written, false, "dev");
  const setting = { ...opened.setting, isSimulated: () => false };
  const outcomeWith = async (hadSlowProver: boolean) => {
    const file = new FailureFile(join(saved, `${hadSlowProver}.scenario.ts`), failure, setting, session);
    const { queue } = scriptedQueue(({ hasRealProofs }) =>
      hasRealProofs
        ? { verdict: "passed", why: "", failures: [], ...(hadSlowProver && { hadSlowProver }) }
        : { verdict: "failed", why: "", failures: [failure] },
    );
    const { withRealTime } = await shrinkInto(file, written.document, { session, setting, queue, jobs: 1 });
    return (await withRealTime)?.withRealProofs;
  };
  assert.deepEqual([await outcomeWith(false), await outcomeWith(true)], ["not shown", "slow prover"]);
});
