import assert from "node:assert/strict";
import test from "node:test";
import { agreement } from "../../lib/expectations/agreement.ts";
import { scenario } from "../../lib/index.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { lotteryOf } from "../../lib/model/node/node-kind.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { SLOW } from "../support/marks.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";

const [A, B, C] = ["validator-0", "validator-1", "validator-2"] as const;
const between = (one: string, ...others: readonly string[]) =>
  others
    .flatMap((other) => [
      { from: one, to: other },
      { from: other, to: one },
    ])
    .map((link) => ({ ...link, loss: 1, delayMs: 0, jitterMs: 0 }));

let simulated: Promise<SimulatedRun> | undefined;
/** A workload cuts C off at once, and later cuts the link between the other two. */
function splitTwice(): Promise<SimulatedRun> {
  simulated ??= simulate(
    scenario("splits")
      .topologyWith((t) => t.networkFull().validators(3).securityParam(8))
      .enableNodeControl()
      .withWorkload({
        name: "own",
        async start({ clock, cluster: { control }, signal }) {
          await control.setLinks(between(C, A, B));
          await clock.sleep(15_000, signal);
          await control.setLinks([...between(C, A, B), ...between(A, B)]);
        },
      })
      .withRunDuration("120s")
      .build(),
    { seed: "1" },
  );
  return simulated;
}

const judge = ({ plan, events }: Pick<SimulatedRun, "plan" | "events">) =>
  agreement.judge({ plan, events, occupancy: lotteryOf(referenceKind, plan), judgementOf: () => undefined }, {});

test(
  "a chain split that a custom workload causes by cutting links is inconclusive, and blames no node",
  SLOW,
  async () => {
    const { report } = await splitTwice();
    assert.equal(report.verdict, "inconclusive", report.why);
    assert.match(report.why, /agreement: your partition outlasted finality .*, so no node is to blame/);
  },
);

test("a link cut doesn't excuse a second conflict between nodes on the same side of the cut", SLOW, async () => {
  const { plan, events } = await splitTwice();
  const withOneCut = events.map(
    (event): RunEvent =>
      event.type === "links.set" && event.conditions.length > 0 ? { ...event, conditions: between(C, A, B) } : event,
  );
  const { outcome, summary } = judge({ plan, events: withOneCut });
  assert.equal(outcome, "failed", summary);
  assert.doesNotMatch(summary, new RegExp(C));
});

test("a link cut doesn't excuse nodes that finalise blocks too early", SLOW, async () => {
  const { plan, events } = await splitTwice();
  const deeper = { ...plan, consensus: { ...plan.consensus, k: 2 * plan.consensus.k } };
  assert.equal(judge({ plan: deeper, events }).outcome, "failed");
});
