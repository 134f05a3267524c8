import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { randomStream } from "../../../../lib/core/random.ts";
import { scenario } from "../../../../lib/index.ts";
import type { WrittenDocument } from "../../../../lib/plan/written.ts";
import { withActions } from "../../../../lib/search/generate/actions.ts";
import { faultsOf } from "../../../../lib/search/generate/document.ts";
import { CUTS } from "../../../../lib/search/shrink/cuts.ts";
import { Experiments } from "../../../../lib/search/shrink/experiments.ts";
import { guesses } from "../../../../lib/search/shrink/guesses.ts";
import { Shrinker } from "../../../../lib/search/shrink/shrink.ts";
import { stepsInWords } from "../../../../lib/search/triage/steps-in-words.ts";
import { runsToRuleOut, type Trial } from "../../../../lib/search/trial.ts";
import { caused } from "../../../support/failures.ts";
import { SLOW } from "../../../support/marks.ts";
import { shrinkingWith } from "../../../support/scripted-queue.ts";
import { plannerOf } from "../support.ts";

const failure = { expectation: "keep-up", finding: "node behind", summary: "" };
const FAILED: Trial = { verdict: "failed", why: "", failures: [failure] };
const PASSED: Trial = { verdict: "passed", why: "", failures: [] };

/**
 * Shrinks a scenario with twenty faults. `outcome` returns a run's result, given whether the run has both the wipe and
 * the pause.
 */
async function shrunk(outcome: (hasBoth: boolean) => Trial, { isExact = true, jobs = 2 } = {}) {
  const written = scenario("twenty")
    .topologyWith((t) => t.networkFull().validators(8))
    .enableNodeControl()
    .chaosWith((chaos) => {
      for (let i = 0; i < 20; i++) {
        chaos[i === 6 ? "wipe" : i === 15 ? "pause" : "kill"]({
          at: 10_123 + 30_007 * i,
          targets: `validator-${i % 8}`,
        });
      }
    })
    .withRunDuration("12m")
    .build();
  let best = written.document;
  const shrinker = new Shrinker(
    best,
    shrinkingWith({
      failure,
      isExact,
      jobs,
      planner: plannerOf(written),
      signal: new AbortController().signal,
      run: async (document) => outcome(faultsOf(document).filter(({ kind }) => kind !== "kill").length === 2),
      onSmaller(smaller) {
        best = smaller;
      },
    }),
  );
  await shrinker.reproduce();
  await shrinker.shrink();
  return { ...best, kinds: faultsOf(best).map(({ kind }) => kind) };
}

test("shrinking leaves the needed faults at round times, whatever the number of workers", SLOW, async () => {
  const best = await shrunk((hasBoth) => (hasBoth ? FAILED : PASSED));
  assert.deepEqual(
    faultsOf(best).map(({ kind, atMs, targets }) => [kind, atMs, targets]),
    [
      ["wipe", 5_000, ["validator-1"]],
      ["pause", 20_000, ["validator-2"]],
    ],
  );
  assert.deepEqual([best.topology.validators, best.durationMs], [3, 35_000]);
  assert.deepEqual(await shrunk((hasBoth) => (hasBoth ? FAILED : PASSED), { jobs: 5 }), best);
});

test("shrinking doesn't switch to another finding of the same expectation", async () => {
  const other = { ...FAILED, failures: [{ ...failure, finding: "standstill" }] };
  assert.deepEqual((await shrunk((hasBoth) => (hasBoth ? FAILED : other))).kinds, ["wipe", "pause"]);
});

test("shrinking handles a failure that occurs in every second run, even among inconclusive runs", SLOW, async () => {
  const random = randomStream("coin");
  const outcome = (hasBoth: boolean) =>
    random.pick<Trial>([hasBoth ? FAILED : PASSED, PASSED, { ...PASSED, verdict: "inconclusive" }]);
  assert.deepEqual((await shrunk(outcome, { isExact: false })).kinds, ["wipe", "pause"]);
});

test("shrinking needs more passing runs to reject a candidate if the failure is rarer", () => {
  assert.deepEqual(
    [1, 0.5, 0.2].map((rate) => runsToRuleOut(rate)),
    [1, 5, 14],
  );
});

test("outside the simulation, shrinking tries the blamed node's last fault before it repeats the original scenario", async () => {
  const written = scenario("three")
    .topologyWith((t) => t.networkFull().validators(6))
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos
        .kill({ at: "30s", targets: "validator-1" })
        .wipe({ at: "90s", targets: "validator-4" })
        .pause({ at: "5m", targets: "validator-4" }),
    )
    .withRunDuration("8m")
    .build();
  const ran: [string, number, boolean][] = [];
  await new Shrinker(
    written.document,
    shrinkingWith({
      failure: { ...failure, ...caused({ bug: "behind", node: "validator-4", atMs: 100_000 }) },
      isExact: false,
      jobs: 1,
      planner: plannerOf(written),
      signal: new AbortController().signal,
      async run(document) {
        ran.push([
          faultsOf(document)
            .map(({ kind }) => kind)
            .join(),
          document.topology.validators,
          Number(document.durationMs) < 60_000,
        ]);
        return FAILED;
      },
      onSmaller: () => undefined,
    }),
  ).reproduce();
  assert.deepEqual(ran, [
    ["wipe", 3, true],
    ["wipe", 3, true],
  ]);
});

test("shrinking first tries only the last fault before the failure: at the start, after the first final block, and at its original time", async () => {
  const written = scenario("late")
    .topologyWith((t) => t.networkFull().validators(3).securityParam(10))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ at: "3m", targets: "validator-1" }).wipe({ at: "5m", targets: "validator-1" }))
    .withRunDuration("8m")
    .build();
  const planner = plannerOf(written);
  const cause = caused({ bug: "behind", node: "validator-1", atMs: 330_000, driveAtMs: 140_000 });
  const guessed = guesses(written.document, { ...failure, ...cause }, (document) => planner.resolve(document));
  assert.deepEqual(
    guessed
      .slice(0, 3)
      .map(([, document]) => faultsOf(document).map(({ kind, atMs, when }) => `${kind} ${when ?? atMs}`)),
    [["kill 5000"], ["kill finalized"], ["kill 180000"]],
  );
});

test("in a shrunk scenario, a fault that needs a final block waits for one, and the run stays long enough", async () => {
  const written = scenario("final")
    .topologyWith((t) => t.networkFull().validators(3).securityParam(20))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ at: "3m", targets: "validator-1" }))
    .withRunDuration("8m")
    .build();
  const planner = plannerOf(written);
  const finalMs = 21 * planner.resolve(written.document).forecast.blockIntervalMs;
  let best = written.document;
  const shrinker = new Shrinker(
    best,
    shrinkingWith({
      failure,
      isExact: true,
      jobs: 1,
      planner,
      signal: new AbortController().signal,
      run: async (document) => (faultsOf(document).some(({ atMs, when }) => when || atMs > finalMs) ? FAILED : PASSED),
      onSmaller(smaller) {
        best = smaller;
      },
    }),
  );
  await shrinker.reproduce();
  await shrinker.shrink();
  assert.match(stepsInWords(best)[1] ?? "", /^Kill validator-\d for \S+, as soon as it has a final block$/);
  assert.ok(Number(best.durationMs) > 1.5 * finalMs, `the drive has ${best.durationMs} ms`);
});

/**
 * Returns a real-time shrinker for a scenario in which only a wipe matters. Each run takes one turn of the event loop.
 */
function ofWipe(jobs: number, onSmaller: (document: WrittenDocument) => void) {
  const written = scenario("much")
    .topologyWith((t) => t.networkFull().validators(8).stake(0, 3_000))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(1))
    .inscriptionsWith((texts) => texts.rate(1))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.join({ at: "20s", targets: "validator-1" }).wipe({ at: "50s", targets: "validator-0" }))
    .withRunDuration("8m")
    .build();
  return new Shrinker(
    written.document,
    shrinkingWith({
      failure,
      isExact: false,
      jobs,
      planner: plannerOf(written),
      signal: new AbortController().signal,
      async run(document) {
        await setImmediate();
        return faultsOf(document).some(({ kind }) => kind === "wipe") ? FAILED : PASSED;
      },
      onSmaller,
    }),
  );
}

test("outside the simulation, shrinking tries changes in parallel, and applies all that still reproduce the failure in one step", async () => {
  const steps: WrittenDocument[] = [];
  await ofWipe(12, (smaller) => steps.push(smaller)).shrink();
  const second = steps[1];
  assert.deepEqual(
    [second?.workloads.map(({ name }) => name), second && faultsOf(second).map(({ kind }) => kind)],
    [["chaos"], ["wipe"]],
  );
});

/**
 * Returns the sizes of the smaller scenarios that shrinking has accepted. The first candidate fails once, and the
 * budget ends during its second run.
 */
async function guessedAtEnd(verdict: Trial["verdict"]): Promise<number[]> {
  const written = scenario("slow")
    .topologyWith((t) => t.networkFull().validators(6))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ at: "30s", targets: "validator-1" }))
    .withRunDuration("8m")
    .build();
  const late = { ...failure, ...caused({ bug: "late", role: "symptom", node: "validator-1", atMs: 60_000 }) } as const;
  const budget = new AbortController();
  const trials: Trial[] = [{ ...FAILED, failures: [late] }];
  const nodes: number[] = [];
  await new Shrinker(
    written.document,
    shrinkingWith({
      failure: late,
      isExact: false,
      jobs: 1,
      planner: plannerOf(written),
      signal: budget.signal,
      async run() {
        if (trials.length === 0) budget.abort();
        return trials.pop() ?? { ...PASSED, verdict };
      },
      onSmaller: ({ topology }) => nodes.push(topology.validators),
    }),
  ).reproduce();
  return nodes;
}

test("shrinking keeps a candidate that failed once if time runs out in its second run, but not if that run passes", async () => {
  assert.deepEqual([await guessedAtEnd("interrupted"), await guessedAtEnd("passed")], [[3], []]);
});

test("a rare failure's faults are repeated several times in one run, but a node joins only once", () => {
  const likelier = ofWipe(1, () => undefined).likelier({ failed: 4, runs: 12 });
  assert.deepEqual(likelier && faultsOf(likelier).map(({ kind, atMs }) => `${kind} ${atMs / 1_000}`), [
    "join 20",
    "wipe 50",
    "wipe 530",
    "wipe 1010",
    "wipe 1490",
    "wipe 1970",
  ]);
});

test("if a network doesn't form, shrinking first removes its traffic and faults", async () => {
  const written = scenario("stuck")
    .topologyWith((t) => t.networkFull().validators(6).stake(0, 3_000))
    .operationsWith((ops) => ops.rate(1))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ at: "30s", targets: "validator-1" }))
    .withRunDuration("8m")
    .build();
  const stuck = { expectation: "start", finding: "", summary: "", ...caused({ bug: "start", role: "crash" }) } as const;
  const steps: WrittenDocument[] = [];
  await new Shrinker(
    written.document,
    shrinkingWith({
      failure: stuck,
      isExact: false,
      jobs: 1,
      planner: plannerOf(written),
      signal: new AbortController().signal,
      run: async () => ({ ...FAILED, failures: [stuck] }),
      onSmaller: (smaller) => steps.push(smaller),
    }),
  ).reproduce();
  assert.deepEqual(
    steps.map((step) => stepsInWords(step)),
    [["Start 3 validators, all connected to each other"]],
  );
});

test("shrinking lengthens an idle network's run to several times as many blocks to reproduce a rare failure", () => {
  const written = scenario("idle")
    .topologyWith((t) => t.validators(3))
    .withRunDuration("5s")
    .build();
  const planner = plannerOf(written);
  const { signal } = new AbortController();
  const options = { failure, isExact: false, jobs: 1, planner, signal, run: async () => PASSED, onSmaller() {} };
  const likelier = new Shrinker(written.document, shrinkingWith(options)).likelier({ failed: 1, runs: 2 });
  const blocks = Number(likelier?.durationMs) / planner.resolve(written.document).forecast.blockIntervalMs;
  assert.ok(blocks >= 75, `the drive has ${blocks} blocks`);
});

test("shrinking rejects a candidate after two passes if the smallest scenario so far fails in every run", async () => {
  const written = scenario("certain")
    .topologyWith((t) => t.networkFull().validators(3))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ at: "30s", targets: "validator-1" }))
    .withRunDuration("2m")
    .build();
  const cause = caused({ bug: "behind", node: "validator-1", atMs: 40_000 });
  const passing: string[] = [];
  const shrinker = new Shrinker(
    written.document,
    shrinkingWith({
      failure: { ...failure, ...cause },
      isExact: false,
      jobs: 1,
      planner: plannerOf(written),
      signal: new AbortController().signal,
      run(document) {
        if (faultsOf(document).length > 0) return { ...FAILED, failures: [{ ...failure, ...cause }] };
        passing.push(JSON.stringify(document));
        return PASSED;
      },
      onSmaller: () => undefined,
    }),
  );
  await shrinker.reproduce();
  await shrinker.shrink();
  assert.equal(Math.max(...[...Map.groupBy(passing, (one) => one).values()].map(({ length }) => length)), 2);
});

test("shrinking tries to remove the notes that fund the nodes only after all its other changes", () => {
  const written = scenario("notes")
    .topologyWith((t) => t.networkFull().validators(4))
    .wallets(5)
    .withRunDuration("2m")
    .build();
  const original = { ...written.document, wallets: { ...written.document.wallets, ofNodes: [7] } };
  const resolved = plannerOf(written).resolve(written.document);
  const changed = CUTS.flatMap((cut) => [...cut(original, resolved, failure)]).map(([, { wallets }]) => wallets);
  assert.deepEqual(
    changed.filter(({ ofNodes }) => !ofNodes),
    changed.slice(-1),
  );
  assert.ok(changed.some(({ count }) => count === 0));
});

test(
  "thousands of actions slow down neither the start of shrinking nor the listing of what a failure needs",
  SLOW,
  async () => {
    const written = scenario("long")
      .topologyWith((t) => t.validators(3))
      .oddRequestsWith((requests) => requests.send("GET /cryptarchia/info"))
      .withRunDuration("10m")
      .build();
    const listOf = (more: (i: number) => object) =>
      Array.from({ length: 4_000 }, (_, i) => ({
        workload: "odd-requests",
        action: { route: "GET /cryptarchia/info", ...more(i) },
      }));
    const long = withActions(
      written.document,
      listOf((i) => ({ atMs: 100 * (i + 1) })),
    );
    const ended = new AbortController();
    const run = () => {
      ended.abort();
      return PASSED;
    };
    const options = { failure, planner: plannerOf(written), isExact: false, jobs: 1, signal: ended.signal, run };
    const before = process.cpuUsage();
    await new Shrinker(long, shrinkingWith({ ...options, onSmaller: () => undefined })).shrink();
    const distinct = listOf((i) => ({ field: `key${i}`, oddity: "0" }));
    const experiments = new Experiments(failure);
    const document = withActions(written.document, distinct.slice(1));
    experiments.add({ ...PASSED, run: { document, coverage: {} } } as Trial);
    assert.equal(experiments.needs(withActions(written.document, distinct)).length, 1);
    // Quadratic work in the number of actions would take minutes. CPU time doesn't depend on the machine's load.
    assert.ok(process.cpuUsage(before).user < 20e6);
  },
);
