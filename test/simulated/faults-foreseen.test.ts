import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import { formatDuration } from "../../lib/core/duration.ts";
import { randomStream } from "../../lib/core/random.ts";
import type { EventOf, EventType } from "../../lib/model/events/events.ts";
import { createSharedMemo } from "../../lib/nodes/embedded/machine/verifier.ts";
import { RefusedPlan } from "../../lib/plan/written.ts";
import type { ChaosBuilder } from "../../lib/scenario/builder/chaos.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { chaos as chaosKind } from "../../lib/workloads/faults/chaos.ts";
import { chaosIn } from "../../lib/workloads/faults/foresee.ts";
import { ChaosOptionsSchema } from "../../lib/workloads/faults/options.ts";
import { all, leaders, minority, one } from "../../lib/workloads/faults/targets.ts";
import { SLOW } from "../support/marks.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";

/** Faults of every kind, at times that sometimes conflict. */
const ENTRIES: readonly ((chaos: ChaosBuilder, s: (least: number, most: number) => `${number}s`) => ChaosBuilder)[] = [
  (c, s) => c.kill({ every: s(8, 20), for: s(2, 7), targets: one() }),
  (c, s) => c.stop({ at: s(5, 40), for: s(5, 20) }),
  (c, s) => c.pause({ minDelay: s(5, 10), maxDelay: s(10, 30), for: s(1, 4), targets: leaders() }),
  (c, s) => c.wipe({ at: s(5, 40), for: s(2, 5) }),
  (c, s) => c.restart({ minDelay: s(5, 10), maxDelay: s(10, 20), targetCooldown: s(10, 30) }),
  (c, s) => c.rollingRestart({ at: s(5, 30), pause: s(1, 5) }),
  (c, s) => c.partition({ at: s(5, 40), for: s(4, 10), targets: minority() }),
  (c, s) => c.partition({ every: s(15, 25), for: s(4, 10), targets: leaders() }),
  (c, s) => c.delay({ every: s(15, 30), for: s(5, 14), delay: "200ms", targets: all() }),
  (c, s) => c.clockOffset({ at: s(5, 40), for: s(3, 6), offset: "4s" }),
  (c, s) => c.join({ at: s(5, 30), targets: "validator-4" }),
];

const memo = createSharedMemo();
const RUNS = 8;

/** Runs a random selection of the faults; returns null if the plan is refused because they conflict. */
async function runOf(seed: string): Promise<SimulatedRun | null> {
  const random = randomStream(seed, "entries");
  const s = (least: number, most: number) => `${least + Math.floor(random.float() * (most - least + 1))}s` as const;
  const chosen = random.shuffle(ENTRIES).slice(0, 1 + Math.floor(random.float() * 3));
  try {
    const written = scenario("foreseen")
      .topologyWith((t) => t.networkFull().validators(5).securityParam(40))
      .enableNodeControl()
      .chaosWith((c) =>
        chosen.reduce((before, entry) => entry(before, s), c.maxUnavailable(random.float() < 0.5 ? 1 : 2)),
      )
      .withRunDuration("60s")
      .build();
    return await simulate(written, { seed, memo });
  } catch (thrown) {
    if (thrown instanceof RefusedPlan) return null;
    throw thrown;
  }
}

test("`plan` lists the faults that a run schedules, and says which ones it will or may skip", SLOW, async () => {
  const seen = { runs: 0, skipped: 0, doubtful: 0, certain: 0 };
  for (let i = 0; i < RUNS; i++) {
    const run = await runOf(`foreseen-${i}`);
    if (!run) continue;
    seen.runs++;
    const { plan, events } = run;
    const component = plan.workloads[0]!;
    const options = v.parse(ChaosOptionsSchema, component.options);
    const { foreseen } = chaosIn(plan, options);
    const of = <T extends EventType>(type: T) => events.filter((event): event is EventOf<T> => event.type === type);
    const planned = of("fault.planned");
    const from = of("stage.started").find(({ stage }) => stage === "drive")!.t;
    assert.deepEqual(
      planned.map(({ fault, kind, at }) => [fault, kind, Math.round(at - from)]),
      foreseen.map(({ fault, kind, at }) => [fault, kind, at]),
    );
    const text = chaosKind
      .describe(options, plan, {} as never, {} as never)
      .find((line) => line.startsWith("faults with"));
    const listed =
      text
        ?.replace("faults with this seed: ", "")
        .replaceAll(/ \([^()]*\)|, [\d.]+m?s after that/g, "")
        .split(", ") ?? [];
    assert.equal(listed.length, planned.length, text);
    for (const [n, { kind, at }] of planned.entries()) {
      const time = formatDuration(Math.round(at - from));
      const follows = foreseen[n]?.follows !== undefined;
      assert.ok(
        follows || (listed[n]?.startsWith(kind) && listed[n]?.includes(` at ${time}`)),
        `listed ${listed[n]}, but the run had ${kind} at ${time}`,
      );
    }
    const skipped = new Map(of("fault.skipped").map(({ fault, why }) => [fault, why]));
    const started = new Set(of("fault.started").map(({ fault }) => fault));
    for (const [n, { fault, skipped: why, ifHealed, follows, targets }] of foreseen.entries()) {
      const what = `seed foreseen-${i}, ${fault}, ${listed[n]}; reason for skipping: ${skipped.get(fault)}`;
      if (why !== undefined) assert.equal(skipped.get(fault), why, what);
      else if (!ifHealed && !follows && targets.length > 0) assert.ok(started.has(fault), what);
      if (why !== undefined) seen.skipped++;
      else if (ifHealed) seen.doubtful++;
      else seen.certain++;
    }
  }
  assert.ok(
    Object.values(seen).every((count) => count >= 3),
    `${JSON.stringify(seen)} covers too few cases`,
  );
});
