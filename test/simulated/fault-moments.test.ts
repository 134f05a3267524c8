import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import type { EventOf, EventType, RunEvent } from "../../lib/model/events/events.ts";
import { createSharedMemo } from "../../lib/nodes/embedded/machine/verifier.ts";
import { RefusedPlan } from "../../lib/plan/written.ts";
import type { ChaosBuilder } from "../../lib/scenario/builder/chaos.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { all } from "../../lib/workloads/faults/targets.ts";
import { simulate } from "../support/simulate.ts";

const memo = createSharedMemo();
const node = "validator-1";
const hit = { for: "4s", targets: node } as const;

const network = (faults: (chaos: ChaosBuilder) => ChaosBuilder) =>
  scenario("moments")
    .topologyWith((t) => t.networkFull().validators(3))
    .enableNodeControl()
    .chaosWith(faults)
    .withRunDuration("70s");

/** Returns the events of a run that passed. */
async function passed(written: ReturnType<typeof network>): Promise<readonly RunEvent[]> {
  const { events } = await simulate(written.build(), { seed: "moments", memo });
  const { verdict, why } = must(ofType(events, "run.verdict")[0], "the verdict");
  assert.equal(verdict, "passed", why);
  return events;
}

function ofType<T extends EventType>(events: readonly RunEvent[], type: T) {
  return events.filter((event) => event.type === type) as EventOf<T>[];
}

test("a fault that waits for a proposal begins in the slot of its target's block", async () => {
  const events = await passed(network((c) => c.kill({ ...hit, when: "proposed" })));
  const { t } = must(ofType(events, "fault.started")[0], "the kill");
  const own = ofType(events, "block.seen").findLast((block) => block.leader === node && block.t <= t);
  assert.ok(own && t - own.t < 100, `its last block was seen at ${own?.t}, and the kill came at ${t}`);
});

test("a fault that waits for a final block begins as soon as its target has one", async () => {
  const written = network((c) => c.kill({ ...hit, when: "finalized" })).withRunDuration("3m");
  const events = await passed(written);
  const { t } = must(ofType(events, "fault.started")[0], "the kill");
  const first = ofType(events, "chain.view").find((view) => view.node === node && (view.libHeight ?? 0) > 0);
  assert.ok(first && t >= first.t && t - first.t <= 100, `it had one at ${first?.t}, and the kill came at ${t}`);
});

test("a fault that waits for a download hits the wiped node before it has the chain", async () => {
  const events = await passed(network((c) => c.wipe({ ...hit, at: "30s" }).kill({ ...hit, when: "downloading" })));
  const [wipe, kill] = ofType(events, "fault.started");
  assert.deepEqual([wipe?.kind, kill?.kind], ["wipe", "kill"]);
  const heights = ofType(events, "chain.view").flatMap((one) => (one.t <= (kill?.t ?? 0) ? [one] : []));
  const since = heights.filter((one) => one.node === node && one.t > (wipe?.t ?? 0));
  assert.ok(since.every(({ height }) => height < Math.max(...heights.map((one) => one.height))));
  assert.equal(ofType(events, "fault.healed").length, 2);
});

test("a fault whose trigger never occurs is skipped, and the run says what it waited for", async () => {
  const written = network((c) => c.pause({ ...hit, when: "downloading" })).build();
  const { events } = await simulate(written, { seed: "moments", memo });
  assert.equal(ofType(events, "run.verdict")[0]?.verdict, "inconclusive");
  assert.match(ofType(events, "fault.skipped")[0]?.why ?? "", /the moment "downloading".*validator-1 never had/);
});

test("a kill fault can hit a node while it shuts down, or between a disk write and the messages that follow", async () => {
  const events = await passed(
    network((c) => c.kill({ ...hit, when: "stopping" }).kill({ ...hit, at: "30s", when: "writing" })),
  );
  const [stopping, writing] = ofType(events, "fault.effective");
  assert.match(stopping?.seen ?? "", /killed \d+ ms after the request to stop/);
  assert.match(writing?.seen ?? "", /died between a write and its messages/);
});

test("a node dies of a full disk without failing the run, and starts again", async () => {
  const events = await passed(network((c) => c.diskFull({ at: "10s", for: "8s", targets: node })));
  const [end] = ofType(events, "node.ended");
  assert.deepEqual([end?.node, end?.allowed], [node, true]);
  assert.match(end?.why ?? "", /the disk is full/);
});

test("a power cut of all nodes removes the newest blocks from the chain", async () => {
  const events = await passed(
    network((c) => c.maxUnavailable(3).powerCut({ at: "20s", loses: "8s", for: "2s", targets: all() })),
  );
  const { t } = must(ofType(events, "fault.ended")[0], "the end of the cut");
  const views = ofType(events, "chain.view").filter((view) => view.node === node);
  const [before, after] = [views.findLast((view) => view.t < t), views.find((view) => view.t > t)];
  assert.ok(before && after && after.height < before.height, `from ${before?.height} to ${after?.height}`);
});

test("a power cut that begins while its node boots discards the blocks that the node syncs after the boot", async () => {
  const cut = { targets: node, loses: "2s", for: "2s" } as const;
  await passed(network((c) => c.powerCut({ ...cut, at: "6s" }).powerCut({ ...cut, at: "10.42s" })));
});

test("a network can start long after its genesis", async () => {
  const events = await passed(network((c) => c.restart({ at: "9s" })).chainWith({ genesisAgo: "1h" }));
  assert.ok((ofType(events, "block.seen")[0]?.slot ?? 0) >= 1_800);
});

test("plan refuses fault triggers and options that can never take effect", async () => {
  const refused = async (faults: (chaos: ChaosBuilder) => ChaosBuilder, says: RegExp) =>
    await assert.rejects(
      async () => await simulate(network(faults).build(), { seed: "moments" }),
      (thrown) => thrown instanceof RefusedPlan && thrown.problems.some(({ message }) => says.test(message)),
    );
  await refused((c) => c.kill({ when: "epoch-change" }), /embedded nodes have no epochs/);
  await refused((c) => c.pause({ when: "writing" }), /only kill can fall there/);
  await refused((c) => c.join({ when: "proposed", targets: node }), /don't run yet/);
  await refused((c) => c.kill({ when: "propose" as never }), /a state of a node/);
  await refused((c) => c.declare({ at: "5s", targets: node }), /declare needs Blend/);
  await refused((c) => c.maxUnavailable(3).powerCut({ at: "5s", loses: "30s", targets: all() }), /may be final/);
  await refused(
    (c) => c.maxUnavailable(2).diskFull({ at: "5s", targets: [node, "validator-2"] }),
    /more than half must/,
  );
});
