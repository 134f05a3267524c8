import assert from "node:assert/strict";
import test from "node:test";
import { CodedError } from "../../lib/core/errors.ts";
import { Migration } from "../../lib/model/evidence/stream/migration.ts";
import type { Expectation } from "../../lib/model/expectation.ts";
import { recheck } from "../../lib/runner/record/recheck.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { registryOf, simulate } from "../support/simulate.ts";

const fail = () => Promise.reject(new Error("no answer"));
const WAYS: Record<string, Partial<Expectation>> = {
  "observe throws": { observe: fail },
  "observe throws at its end": {
    async observe(ctx) {
      while (!ctx.signal.aborted) await ctx.clock.sleep(1_000);
      assert.fail("no answer");
    },
  },
  "collect throws": { collect: fail },
  "collect never ends": { collect: (ctx) => ctx.clock.sleep(36_000_000, ctx.signal) },
  "listener throws": { observe: async (ctx) => void ctx.feed.subscribe(() => assert.fail("no answer")) },
  "async listener throws": { observe: async (ctx) => void ctx.feed.subscribe(fail as () => unknown) },
};

async function runWith(way: Partial<Expectation>) {
  const written = scenario("blind")
    .topologyWith((t) => t.validators(2))
    .withRunDuration("16s")
    .withExpectation({
      name: "blind",
      ...way,
      judge: () => ({ outcome: "passed", summary: "fine", figures: { n: 0 } }),
    })
    .withExpectation({ name: "red", ...way, judge: () => ({ outcome: "failed", summary: "bad" }) })
    .expectThreshold("blind.n <= 5")
    .build();
  const { plan, events, report } = await simulate(written, { seed: "blind" });
  const again = (stored = events) =>
    recheck({ plan, events: stored, registry: registryOf([]), customs: written.customs });
  return { events, report, again };
}

for (const [name, way] of Object.entries(WAYS)) {
  test(`a check never passes if its ${name}, although it can still fail, and a threshold on its metrics doesn't pass either`, async () => {
    const { report, again } = await runWith(way);
    for (const { expectations } of [report, again()]) {
      const open = expectations.filter(({ outcome }) => outcome === "failed" || outcome === "inconclusive");
      assert.deepEqual(Object.fromEntries(open.map(({ expectation, outcome }) => [expectation, outcome])), {
        blind: "inconclusive",
        red: "failed",
        thresholds: "inconclusive",
      });
    }
  });
}

test("recheck makes a check inconclusive if an older run recorded its observer's failure only as warning text", async () => {
  const { events, again } = await runWith({ observe: fail });
  const migration = new Migration();
  const stored = events.map((event) =>
    migration.of(event.type === "warning" ? { ...event, observer: undefined } : event),
  );
  assert.equal(again(stored).expectations.find(({ expectation }) => expectation === "blind")?.outcome, "inconclusive");
});

async function outcomeOf(build: (base: ReturnType<typeof scenario>) => ReturnType<typeof scenario>) {
  const base = scenario("blind")
    .topologyWith((t) => t.validators(1))
    .withRunDuration("16s");
  const { report, events } = await simulate(build(base).build(), { seed: "blind" });
  const of = (name: string) => report.expectations.find(({ expectation }) => expectation === name)?.outcome;
  return { of, events, verdict: report.verdict, why: report.why };
}

test("a check whose observe hangs makes the run inconclusive, and the verdict says why", async () => {
  const { of, verdict, why } = await outcomeOf((base) =>
    base.withExpectation({
      name: "hanging",
      observe: () => new Promise(() => undefined),
      judge: () => ({ outcome: "passed", summary: "fine" }),
    }),
  );
  assert.deepEqual([of("hanging"), verdict], ["inconclusive", "inconclusive"], why);
  assert.match(why, /hanging didn't return from observe/);
});

test("a check sees what its observer records while stopping, and aborting the observer isn't an error", async () => {
  const { of } = await outcomeOf((base) =>
    base.withExpectation({
      name: "last",
      observe: (ctx) =>
        ctx.clock.sleep(1e7, ctx.signal).finally(() => ctx.events.emit("observation", { by: "last", data: {} })),
      judge: ({ events }) => ({
        outcome: events.some(({ type }) => type === "observation") ? "passed" : "failed",
        summary: "looked",
      }),
    }),
  );
  assert.equal(of("last"), "passed");
});

test("a check that reports violations can't pass, and sometimes() doesn't treat a promise or an empty list as true", async () => {
  const violations = [{ kind: "own", text: "bad", fields: {} }];
  const { of } = await outcomeOf((base) =>
    base
      .withExpectation({ name: "violated", judge: () => ({ outcome: "passed", summary: "fine", violations }) })
      .sometimes("promise", (async () => false) as never)
      .sometimes("empty", (() => []) as never)
      .sometimes("found", (() => [1]) as never),
  );
  const outcomes = ["violated", "promise", "empty", "found"].map(of);
  assert.deepEqual(outcomes, ["inconclusive", "inconclusive", "inconclusive", "passed"]);
});

test("an assertion that runs after an unawaited sleep in the steps still counts, and a sleep that outlasts the run gets a warning", async () => {
  const late = (ms: number) =>
    outcomeOf((base) =>
      base.steps(async ({ ctx, expect }) => {
        expect(1).toBe(1);
        ctx.clock
          .sleep(ms)
          .then(() => expect(1).toBe(2))
          .catch(() => undefined);
      }),
    );
  assert.equal((await late(500)).verdict, "failed");
  assert.ok((await late(3_600_000)).events.some((event) => event.type === "warning" && /still slept/.test(event.text)));
});

test("chain-rules can't pass if a node withholds its final blocks", async () => {
  const { of } = await outcomeOf((base) =>
    base.withExpectation({
      name: "withholding",
      async collect({ cluster }) {
        const outline = () => Promise.reject(new CodedError("NR-CORE-DEADLINE", "no answer"));
        for (const { client } of cluster.running()) Object.assign(client, { outline });
      },
      judge: () => ({ outcome: "passed", summary: "fine" }),
    }),
  );
  assert.equal(of("chain-rules"), "inconclusive");
});
