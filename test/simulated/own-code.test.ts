import assert from "node:assert/strict";
import test from "node:test";
import { CodedError } from "../../lib/core/errors.ts";
import type { EventData, RunEvent } from "../../lib/model/events/events.ts";
import { EventReader } from "../../lib/model/evidence/stream/event-reader.ts";
import type { Expectation } from "../../lib/model/expectation.ts";
import type { RunContext } from "../../lib/model/run-context.ts";
import type { Workload } from "../../lib/model/workload.ts";
import { recheck } from "../../lib/runner/record/recheck.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../support/marks.ts";
import { registryOf, simulate } from "../support/simulate.ts";

const own = () =>
  scenario("own-code")
    .topologyWith((t) => t.networkStar().validators(2))
    .withRunDuration("16s");

/** An expectation whose result depends on everything that a judgement can use, including fields of events. */
const witness: Expectation = {
  name: "witness",
  judge({ events, plan, judgementOf }) {
    const heights = events.filter((event) => event.type === "block.seen").map(({ height }) => height);
    const figures = { events: events.length, first: events[0]?.type ?? "", heights: heights.join(), plan: plan.name };
    const findings = [judgementOf("meddler")?.summary ?? "", judgementOf("agreement")?.summary ?? ""];
    return { outcome: "failed", summary: "it always fails", figures, limits: {}, findings };
  },
};

test("an expectation that mutates its evidence doesn't affect other expectations", async () => {
  const shared = { outcome: "passed" as const, summary: "", figures: {}, limits: {}, findings: [] };
  const judged = async (meddle: Expectation["judge"], observe: Expectation["observe"] = async () => undefined) => {
    const meddler = { name: "meddler", judge: meddle, observe };
    const plan = own().withExpectation(meddler).withExpectation(witness).build();
    const run = await simulate(plan, { seed: "meddler" });
    const { customs } = plan;
    const again = recheck({ plan: run.plan, events: run.events, registry: registryOf([]), customs });
    assert.deepEqual(again.expectations, run.report.expectations);
    return run.report;
  };
  const calm = await judged(() => ({ ...shared, summary: "it looked" }));
  const meddled = await judged(
    (evidence) => {
      const events = evidence.events as unknown as Record<string, unknown>[];
      for (const event of events) event["height"] = 0;
      assert.equal(events.reverse()[0]?.["type"], "stage.started");
      events.splice(0);
      Object.assign(evidence.plan, { name: "another" });
      Object.assign(evidence.judgementOf("agreement") ?? {}, { outcome: "passed", summary: "as the meddler likes it" });
      return { ...shared, summary: "it looked" };
    },
    async ({ plan }) => void Object.assign(plan, { name: "another" }),
  );
  assert.equal(calm.verdict, "failed");
  assert.deepEqual(meddled.expectations, calm.expectations);
});

test("custom code can't emit reserved events, or data that can't be read back", async () => {
  const circle: Record<string, unknown> = {};
  circle["round"] = circle;
  const said = (data: unknown) => ["observation", { by: "own", data }] as const;
  const refused: readonly (readonly [type: string, data: unknown, why: RegExp])[] = [
    ["observation", { data: { height: 1 } }, /emit\("observation"\) of own: by: /],
    ["observation", { by: "own", data: {}, seq: 7 }, /seq: /],
    ["observation", undefined, /its data: /],
    ["my-event", { height: 1 }, /only observation and warning/],
    ["run.ended", {}, /only observation and warning/],
    ["toString", {}, /only observation and warning/],
    ["metric.recorded", { by: "other", name: "lag", value: 1 }, /only observation and warning/],
    [...said(7), /data: /],
    [...said({ lag: Number.NaN }), /lag is NaN, which JSON can't represent/],
    [...said({ value: 10n }), /value is 10n/],
    [...said({ at: new Date(0) }), /at is a Date/],
    [...said({ seen: new Map() }), /seen is a Map/],
    [...said({ call: () => 1 }), /call is a function/],
    [...said({ list: [undefined] }), /0 is undefined/],
    [...said(circle), /circular/],
  ];
  const thrown: unknown[] = [];
  const run = await simulate(
    own()
      .withWorkload({
        name: "own",
        async start({ events }) {
          const list = [1, 2];
          events.emit("observation", { by: "own", data: { why: undefined, list } });
          list.push(3);
          events.emit("warning", { text: "said" });
          for (const [type, data] of refused) {
            try {
              events.emit(type as "observation", data as EventData<"observation">);
              thrown.push(null);
            } catch (error) {
              thrown.push(error);
            }
          }
        },
      })
      .build(),
    { seed: "emit" },
  );
  refused.forEach(([type, , why], i) => {
    const error = thrown[i];
    assert.ok(error instanceof CodedError, `${type} that should be refused for ${why}`);
    assert.equal(error.code, "NR-RUN-EMIT");
    assert.match(error.message, why);
    assert.match(error.hint ?? "", /emit\("observation", \{ by: "own"/);
  });
  const observed = run.events.filter((event) => event.type === "observation");
  assert.deepEqual(
    observed.map(({ data }) => data),
    [{ list: [1, 2] }],
  );
  assert.ok(run.events.some((event) => event.type === "warning" && event.text === "said"));
  const reader = new EventReader("events.ndjson");
  reader.take(run.stream.trimEnd().split("\n"));
  assert.deepEqual(reader.end("").events, run.events);
});

test("a run and its recheck are inconclusive if a workload's settle() throws or hangs", async () => {
  const settled = async (settle: NonNullable<Workload["settle"]>) => {
    const plan = own()
      .withWorkload({ name: "open", start: async () => undefined, settle })
      .build();
    const run = await simulate(plan, { seed: "settle" });
    const { verdict, why } = run.report;
    const again = recheck({ plan: run.plan, events: run.events, registry: registryOf([]), customs: plan.customs });
    assert.deepEqual([again.verdict, again.why], [verdict, why]);
    return `${verdict}: ${why}`;
  };
  const never = Promise.withResolvers<void>().promise;
  assert.match(await settled(async () => undefined), /^passed/);
  assert.equal(
    await settled(() => Promise.reject(new Error("no answer"))),
    "inconclusive: workload open did not settle: no answer",
  );
  const late = /^inconclusive: workload open did not settle: settle took longer than \S+$/;
  assert.match(await settled(() => never), late);
  assert.match(await settled((ctx) => ctx.clock.sleep(3_600_000, ctx.signal)), late);
});

test("a run warns and still judges an expectation whose observe() and collect() throw", async () => {
  const fail = () => Promise.reject(new Error("no answer"));
  const judgement = { outcome: "inconclusive" as const, summary: "no data", figures: {}, limits: {}, findings: [] };
  const plan = own()
    .withExpectation({ name: "blind", observe: fail, collect: fail, judge: () => judgement })
    .build();
  const { events, report } = await simulate(plan, { seed: "blind" });
  assert.deepEqual(
    events.filter((event) => event.type === "warning").map(({ text }) => text),
    ["expectation blind stopped observing: no answer", "expectation blind failed to collect its evidence: no answer"],
  );
  assert.match(`${report.verdict}: ${report.why}`, /^inconclusive: .*no data/);
});

/** Judges `limit` on the values that an observer records. */
async function limited(limit: string, values: readonly number[]) {
  const plan = own()
    .withExpectation({
      name: "e",
      metrics: ["v"],
      observe: async (ctx) => {
        for (const value of values) ctx.metric("v", value);
      },
      judge: () => ({ outcome: "passed", summary: "fine" }),
    })
    .expectThreshold(limit)
    .build();
  const { report } = await simulate(plan, { seed: "limited" });
  return report.expectations.find(({ kind }) => kind === "thresholds");
}

test("a threshold is undecided if the observer of its metric has stopped early", async () => {
  const judged = await limited("max(e.v) <= 5", [1, Number.NaN, 100]);
  assert.deepEqual([judged?.outcome, judged?.summary], ["inconclusive", "max(e.v) <= 5: e stopped observing early"]);
});

test("the report of a violated threshold shows enough digits, and lists only the samples beyond the limit", async () => {
  const judged = await limited("min(e.v) >= 1", [1, 0.9996, 1]);
  assert.match(judged?.findings.join("\n") ?? "", /it was 0\.9996\n.*the worst were 0\.9996 at [\d.]+m?s$/);
});

test("a run ends with an error that names the custom code if that code sleeps for 0 ms in a loop", SLOW, async () => {
  const heeds = async (ctx: RunContext) => {
    while (!ctx.signal.aborted) await ctx.clock.sleep(0, ctx.signal);
  };
  const heedless = async (ctx: RunContext) => {
    for (;;) await ctx.clock.sleep(0);
  };
  const judge: Expectation["judge"] = () => ({ outcome: "passed", summary: "", figures: {}, limits: {}, findings: [] });
  const plans = {
    workload: (act: Workload["start"]) => own().withWorkload({ name: "busy", start: act }),
    expectation: (act: Workload["start"]) => own().withExpectation({ name: "busy", observe: act, judge }),
  };
  for (const [component, planWith] of Object.entries(plans)) {
    for (const act of [heeds, heedless]) {
      const { report } = await simulate(planWith(act).build(), { seed: "busy" });
      assert.equal(report.verdict, "error");
      const [error] = report.errors;
      assert.deepEqual([error?.code, error?.stage], ["NR-SIM-STANDSTILL", "drive"]);
      assert.match(error?.message ?? "", new RegExp(`^the ${component} busy keeps sleeping for 0 ms`));
      assert.match(error?.hint ?? "", /more than 0 ms/);
    }
  }
});

test("events that a workload emits after the run has ended are not recorded", async () => {
  let say: () => void = () => assert.fail("the workload was not started");
  const plan = own()
    .withWorkload({
      name: "late",
      start: async ({ events }) => {
        say = () => events.emit("observation", { by: "late", data: {} });
      },
    })
    .build();
  const listener = ({ type }: RunEvent) => {
    if (type === "run.ended") say();
  };
  const run = await simulate(plan, { seed: "late", listener });
  const reader = new EventReader("events.ndjson");
  reader.take(run.stream.trimEnd().split("\n"));
  assert.equal(reader.end("").ended.seq, run.events.length - 1);
});

test("the runner abandons a workload that ignores its abort signal", async () => {
  const start = async (ctx: RunContext) => {
    for (;;) await ctx.clock.sleep(500, ctx.signal).catch(() => undefined);
  };
  const { report } = await simulate(own().withWorkload({ name: "deaf", start }).build(), { seed: "deaf" });
  assert.equal(report.verdict, "inconclusive");
  assert.match(report.why, /^workload deaf was abandoned/);
});

test("a listener that throws fails its own workload, and no node gets the blame", async () => {
  const fail = () => assert.fail("a typo");
  const listeners: readonly ((ctx: RunContext) => unknown)[] = [
    ({ feed }) => feed.subscribe(fail),
    ({ cluster, signal }) => {
      cluster.onEnd(fail);
      return cluster.control.restart("validator-1", signal);
    },
  ];
  for (const listen of listeners) {
    const start = async (ctx: RunContext) => void (await listen(ctx));
    const plan = own().enableNodeControl().withWorkload({ name: "deaf", start }).build();
    const { report, events } = await simulate(plan, { seed: "deaf" });
    assert.equal(report.verdict, "failed");
    assert.match(report.why, /^workload deaf failed: its listener threw: .*a typo[^;]*$/);
    assert.equal(events.filter((event) => event.type === "workload.ended" && event.outcome === "failed").length, 1);
  }
});
