import assert from "node:assert/strict";
import test from "node:test";
import { randomStream } from "../../../lib/core/random.ts";
import { fairShare, shares } from "../../../lib/expectations/fair-share.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../../support/marks.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";
import { runVirtually } from "../../support/virtual-run.ts";

const plan = planOf({ validators: 4, executors: 0 });
const judge = (recording: Recording) => fairShare.judge(recording.evidence(), optionsOf(fairShare));

/** Records a chain with one block a slot; `leader` returns who made it. */
function chain(slots: number, leader: (slot: number) => string | undefined): Recording {
  const recording = new Recording(plan).boot().block(1, { leader: "validator-0" }).opened(2, 1);
  for (let slot = 2; slot <= slots; slot++) {
    const name = leader(slot);
    recording.block(slot, name === undefined ? {} : { leader: name });
  }
  return recording.closed(slots, slots);
}

test("the computed share of blocks matches a Monte Carlo estimate", () => {
  const win = [0.6, 0.3, 0.1];
  const random = randomStream("fair-share", "test");
  const led = [0, 0, 0];
  const rounds = 200_000;
  for (let round = 0; round < rounds; round++) {
    const winners = win.flatMap((p, i) => (random.float() < p ? [{ i, id: random.float() }] : []));
    const first = winners.sort((a, b) => a.id - b.id)[0];
    if (first) led[first.i] = (led[first.i] ?? 0) + 1;
  }
  for (const [i, share] of shares(win).entries()) {
    const deviation = Math.sqrt((share * (1 - share)) / rounds);
    assert.ok(Math.abs((led[i] ?? 0) / rounds - share) < 5 * deviation, `${i}: ${led[i]} of ${rounds}, share ${share}`);
  }
});

test("the fair-share check passes when leaders take turns", () => {
  const judgement = judge(chain(200, (slot) => `validator-${slot % 4}`));
  assert.equal(judgement.outcome, "passed", judgement.summary);
});

test("the fair-share check names nodes that never lead or lead too often", () => {
  const judgement = judge(chain(200, (slot) => `validator-${slot % 3}`));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /^validator-3 led 0 blocks, \d+ to \d+ would be fair/);
  const greedy = judge(chain(200, (slot) => (slot % 8 < 6 ? "validator-2" : `validator-${slot % 2}`)));
  assert.match(greedy.summary, /validator-2 led 149 blocks/);
});

test("the fair-share check is inconclusive in a short window, or when headers don't show the leader", () => {
  const short = judge(chain(40, (slot) => `validator-${slot % 4}`));
  assert.equal(short.outcome, "inconclusive");
  assert.match(
    short.summary,
    /too short to tell whether validator-0, validator-1, validator-2 and validator-3 ever lead/,
  );
  const anonymous = judge(chain(200, () => undefined));
  assert.match(anonymous.summary, /199 of 199 blocks don't name their leader/);
});

test("the fair-share check widens the limits for slots in which nodes were down", () => {
  const recording = new Recording(plan).boot().block(1, { leader: "validator-0" }).opened(2, 1);
  recording.at(4_000, "node.ended", { node: "validator-3", start: 1, expected: true, why: "SIGTERM, as asked" });
  for (let slot = 2; slot <= 200; slot++) recording.block(slot, { leader: `validator-${slot % 3}` });
  assert.equal(judge(recording.closed(200, 200)).outcome, "inconclusive");
});

/** Records real nodes: ties go to the block seen first, and only logs show leaders. */
function logged(slots: number, leaders: (slot: number) => readonly number[]): Recording {
  const recording = new Recording({ ...plan, consensus: { ...plan.consensus, tieBreak: "first-seen" } });
  recording.boot().block(1).opened(2, 1);
  for (let slot = 2; slot <= slots; slot++) {
    recording.block(slot);
    for (const i of leaders(slot))
      recording.at(slot * 2_000 + 900, "block.proposed", { node: `validator-${i}`, block: `b${slot}` });
  }
  return recording.closed(slots, slots);
}

test("if nodes break ties by the first block seen, the fair-share check accepts a node with few blocks, but not a node with none", () => {
  assert.equal(judge(logged(400, (slot) => [slot % 12 === 0 ? 3 : slot % 3])).outcome, "passed");
  assert.match(judge(logged(400, (slot) => [slot % 3])).summary, /^validator-3 led 0 blocks/);
});

test("a block that several nodes proposed counts for each of them", () => {
  const { outcome, figures } = judge(logged(401, (slot) => [slot % 2, 2 + (slot % 2)]));
  assert.deepEqual([outcome, figures["fewest"]], ["passed", 200]);
});

test("blocks with an unknown leader make the fair-share check inconclusive only if they could change its result", () => {
  assert.equal(judge(logged(400, (slot) => (slot === 400 ? [] : [slot % 4]))).outcome, "passed");
  const { outcome, summary } = judge(logged(400, (slot) => (slot % 4 === 3 ? [] : [slot % 4])));
  assert.equal(outcome, "inconclusive");
  assert.match(summary, /^100 of 399 blocks don't name their leader/);
});

test("the fair-share check passes in a run of embedded nodes with unequal stakes", SLOW, async () => {
  const written = scenario("shares")
    .topologyWith((t) => t.networkStar().validators(4).stake(0, 2_000))
    .expectFairShare()
    .withRunDuration("3m")
    .build();
  const run = await runVirtually(written, { seed: "shares", profile: "fast" });
  const judged = run.expectations.find(({ kind }) => kind === "fair-share");
  assert.equal(judged?.outcome, "passed", judged?.summary);
});
