/** Shrinking on real nodes, where each run is costly and most bugs show every time. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { scenario } from "../../../../lib/index.ts";
import type { WrittenDocument } from "../../../../lib/plan/written.ts";
import { faultsOf } from "../../../../lib/search/generate/document.ts";
import { Shrinker } from "../../../../lib/search/shrink/shrink.ts";
import { shrinkingWith } from "../../../support/scripted-queue.ts";
import { plannerOf } from "../support.ts";

const failure = { expectation: "keep-up", finding: "node behind", summary: "" };
const written = scenario("busy")
  .topologyWith((t) => t.networkFull().validators(5))
  .wallets(20)
  .transactionsWith((txs) => txs.rate(1))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos
      .pause({ at: "40s", for: "8s", targets: "validator-2" })
      .stop({ at: "120s", for: "80s", targets: "validator-1" })
      .kill({ at: "300s", targets: "validator-3" }),
  )
  .withRunDuration("8m")
  .build();

/** Returns the length of the stop in ms, or 0 if the scenario has none. */
const stopMs = (document: WrittenDocument) =>
  Math.max(0, ...faultsOf(document).map((fault) => (fault.kind === "stop" ? fault.forMs : 0)));

/** @param fails says whether a scenario fails in its run with this number, counted from 1 */
async function shrunk(fails: (document: WrittenDocument, run: number) => boolean) {
  const ran: WrittenDocument[] = [];
  let best = written.document;
  const shrinker = new Shrinker(
    best,
    shrinkingWith({
      failure,
      isExact: false,
      jobs: 1,
      planner: plannerOf(written),
      signal: new AbortController().signal,
      run(document) {
        ran.push(document);
        const count = ran.filter((one) => JSON.stringify(one) === JSON.stringify(document)).length;
        return fails(document, count)
          ? { verdict: "failed", why: "", failures: [failure] }
          : { verdict: "passed", why: "", failures: [] };
      },
      onSmaller(smaller) {
        best = smaller;
      },
    }),
  );
  await shrinker.reproduce();
  const end = await shrinker.shrink(async () => ({ failed: fails(best, 2) ? 4 : 0, runs: 4 }));
  return { end, best, ran };
}

test("shrinking a deterministic failure runs each candidate once, and only one candidate lacks the cause", async () => {
  const { end, best, ran } = await shrunk((document) => stopMs(document) > 0);
  assert.deepEqual([end, faultsOf(best).map(({ kind }) => kind), best.workloads.length], ["smallest", ["stop"], 1]);
  assert.equal(new Set(ran.map((one) => JSON.stringify(one))).size, ran.length);
  assert.equal(ran.filter((one) => stopMs(one) === 0).length, 1);
  assert.ok(ran.length <= 16, `it took ${ran.length} runs`);
});

test("shrinking reverts the changes whose runs failed only by chance", async () => {
  const { end, best } = await shrunk(
    (document, run) => stopMs(document) >= 20_000 || (stopMs(document) > 0 && run === 1),
  );
  assert.deepEqual([end, stopMs(best), best.topology.validators], ["smallest", 20_000, 1]);
});

test("shrinking keeps a full-disk fault only if a plain kill and restart doesn't show the bug", async () => {
  const written = scenario("disk")
    .topologyWith((t) => t.validators(3))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.diskFull({ at: "10s", targets: "validator-2", for: "7s" }))
    .withRunDuration("2m")
    .build();
  const wanted = { expectation: "no-contradiction", finding: "contradictions", summary: "" };
  const faultsLeft = async (causes: readonly string[]) => {
    let best = written.document;
    const options = shrinkingWith({
      failure: wanted,
      isExact: false,
      isRough: true,
      jobs: 1,
      planner: plannerOf(written),
      signal: new AbortController().signal,
      run: (document) =>
        faultsOf(document).some(({ kind }) => causes.includes(kind))
          ? { verdict: "failed", why: "", failures: [wanted] }
          : { verdict: "passed", why: "", failures: [] },
      onSmaller: (smaller) => void (best = smaller),
    });
    await new Shrinker(best, options).shrink();
    return faultsOf(best).map(({ kind }) => kind);
  };
  assert.deepEqual(
    [await faultsLeft(["disk-full", "kill"]), await faultsLeft(["disk-full"])],
    [["kill"], ["disk-full"]],
  );
});
