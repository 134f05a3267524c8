import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { scenario } from "../../../../lib/index.ts";
import { Guide, type GuideOptions } from "../../../../lib/search/explore/guide.ts";
import { coverageOf } from "../../../../lib/search/generate/coverage.ts";
import { faultsOf, fixedFault, withFaults } from "../../../../lib/search/generate/document.ts";
import { families } from "../../../../lib/search/generate/families.ts";
import { badTime, restarts } from "../../../../lib/search/generate/themes/basic.ts";
import { withWorkload } from "../../../../lib/search/generate/themes/theme.ts";
import { scenarioOf } from "../../../../lib/search/runs/measure.ts";
import { Table } from "../../../../lib/search/runs/table.ts";
import { TableFile } from "../../../../lib/search/runs/table-file.ts";
import { Memory } from "../../../../lib/search/store/memory.ts";
import { inParallel, type Trial } from "../../../../lib/search/trial.ts";
import type { TrialJob } from "../../../../lib/search/workers/protocol.ts";
import { openSearch } from "../../../support/search-session.ts";
import { plannerOf } from "../../../unit/search/support.ts";

const written = scenario("three")
  .topologyWith((t) => t.validators(3))
  .enableNodeControl()
  .withRunDuration("90s")
  .seed("1")
  .build();
const { plan, customs } = plannerOf(written).resolve(written.document);
const SHARD = { index: 1, count: 1 };

/**
 * Returns a trial's result. Every third trial ends early because of a kill, and all others reach new coverage.
 */
function outcomeOf(number: number): Trial {
  const isCut = number % 3 === 0;
  const fault = fixedFault({ kind: isCut ? "kill" : "pause", targets: ["validator-1"] }, 10_000 + 100 * number);
  const coverage = { ...coverageOf([], { plan, events: [] }, customs), isCut, refused: [], falseAlarm: 0 };
  const run = {
    document: withFaults(written.document, [fault]),
    coverage,
    naturalConflict: 0,
    build: "",
    folder: null,
  };
  return { verdict: isCut ? "failed" : "passed", why: "", failures: [], signals: [`signal ${number}`], run };
}

async function optionsFor(t: TestContext) {
  const opened = await openSearch(t, written);
  const carried = { themes: [restarts, badTime], leftOut: {} };
  return { ...opened, seed: "s", shard: SHARD, carried, memory: new Memory(opened.saved, "nodes", "one") };
}

/**
 * Returns the object that chooses a search's next trials.
 * @param earlier the trials that an earlier search has made
 */
function guideAfter(
  options: GuideOptions & { saved: string },
  earlier: readonly Trial[] = [],
  settings = "usual",
): Guide {
  const open = (own: string) =>
    new Table({ subject: "nodes", settings: own }, new TableFile(options.saved, options.session.hide, false));
  const first = open("usual");
  for (const trial of earlier) {
    const job = { type: "document", document: trial.run?.document ?? written.document } as const;
    first.add({ purpose: "trial", side: "new", scenario: scenarioOf(job), job, trial, atSeconds: 0, seconds: 0 });
  }
  return new Guide(options, open(settings));
}

/** Returns the jobs of 64 trials. With several workers, later trials end before earlier ones. */
async function jobsOf(guide: Guide, lanes: number): Promise<TrialJob[]> {
  const waiting = families(64, true, SHARD);
  const jobs: TrialJob[] = [];
  await inParallel(lanes, async () => {
    for (const family of waiting) {
      for (const [number, job] of await guide.jobsOf(family)) {
        jobs[number - 1] = job;
        for (let turns = (number * 7) % 11; turns > 0; turns--) await new Promise(setImmediate);
        guide.add(outcomeOf(number), number);
      }
    }
  });
  guide.close();
  return jobs;
}

test("a simulated search avoids a fault that keeps triggering a bug, in the same way with any number of workers", async (t) => {
  const guide = guideAfter(await optionsFor(t));
  const jobs = await jobsOf(guide, 1);
  assert.deepEqual([...guide.avoided.keys()], ["fault kill"]);
  assert.deepEqual(await jobsOf(guideAfter(await optionsFor(t)), 6), jobs);
});

test("without coverage guidance, and in a shard, every trial is generated from scratch", async (t) => {
  for (const more of [{ isUnguided: true }, { shard: { index: 1, count: 2 } }]) {
    const jobs = await jobsOf(guideAfter({ ...(await optionsFor(t)), ...more }), 1);
    assert.ok(jobs.every((job) => job.type === "draw" && !job.avoid));
  }
});

test("a search first reruns, unchanged, the stored trials that reached the wanted coverage", async (t) => {
  const next = guideAfter(await optionsFor(t), [1, 2, 4].map(outcomeOf));
  assert.equal(next.beginWith(["signal 2", "unknown"]), 1);
  const [one, two] = await jobsOf(next, 1);
  assert.deepEqual(one?.type === "document" && faultsOf(one.document).map(({ atMs }) => atMs), [10_200]);
  assert.equal(two?.type, "draw");
});

test("a search doesn't reuse stored trials that had other settings, or that need the fast clock", async (t) => {
  const options = await optionsFor(t);
  const fast = { ...options, space: { ...options.space, isOnFastClock: true } };
  const long = outcomeOf(2);
  assert.ok(long.run);
  const document = { ...long.run.document, chain: { publicNetwork: true } } as const;
  const first = guideAfter(fast, [outcomeOf(1), { ...long, run: { ...long.run, document } }]);
  const guides = [first, guideAfter(options), guideAfter(fast, [], "other")];
  assert.deepEqual(
    guides.map(({ corpus }) => corpus.trials.length),
    [2, 1, 0],
  );
});

test("a search doesn't drop a workload from its first trials, even if trials with that workload have ended early", async (t) => {
  const options = await optionsFor(t);
  const carried = { themes: [{ ...restarts, openings: [0, 1, 2, 3, 4, 5, 6, 7] }], leftOut: {} };
  const guide = guideAfter({ ...options, carried, space: { ...options.space, isSimulated: false } });
  const { run, ...cut } = outcomeOf(3);
  const document = withWorkload(written.document, "transactions", {});
  for (const number of [1, 2]) guide.add({ ...cut, ...(run && { run: { ...run, document } }) }, number);
  const avoidedAfter = async (...trials: number[]) => {
    await guide.jobsOf(trials);
    return [...guide.avoided.keys()];
  };
  assert.deepEqual(await avoidedAfter(3, 4, 5, 6, 7, 8), []);
  assert.deepEqual(await avoidedAfter(9, 10, 11, 12), ["workload transactions"]);
});

test("one in 20 trials of a search is a minimal scenario with real zero-knowledge proofs, even if earlier searches have tried every theme", async (t) => {
  const options = await optionsFor(t);
  options.memory.addTrial([restarts.name], false);
  const guide = guideAfter({
    ...options,
    carried: { themes: [{ ...restarts, openings: [0] }], leftOut: {} },
    memory: new Memory(options.saved, "nodes", "one"),
    withRealProofs: { ...options.space, base: { ...options.space.base, proofs: "real" } },
  });
  assert.deepEqual(guide.mixes?.firstRound, []);
  const real = (await jobsOf(guide, 1)).flatMap((job, i) =>
    job.type === "draw" && job.space.base.proofs ? [[i, job.space.isSmallest, job.mix]] : [],
  );
  assert.deepEqual(
    real,
    [0, 20, 40, 60].map((i) => [i, true, [restarts.name]]),
  );
});
