import assert from "node:assert/strict";
import test from "node:test";
import { chainRules } from "../../../lib/expectations/chain-rules.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import { foldChain } from "../../../lib/model/evidence/folds/chain.ts";
import { Excuses } from "../../../lib/model/evidence/judgement/excuses.ts";
import type { Estimate } from "../../../lib/model/node/chain-rules.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { logosProtocol } from "../../../lib/nodes/logos/protocol.ts";
import { nomosChain } from "../../../lib/nodes/nomos/kind.ts";
import { planOf, Recording } from "../../support/recording.ts";

const node = "validator-0";
const start = 1;
const consensus = { slotMs: 2_000, k: 2, f: 0.5, tieBreak: "first-seen" } as const;
const epochs = { slots: 10, countedSlots: 8, learningRate: 0.5 };

/** Returns a recording of two nodes, of which the first is online unless it `bootstraps`. */
function begun({
  bootstraps = false,
  ...protocol
}: Partial<EventData<"chain.protocol">> & { bootstraps?: boolean } = {}) {
  const run = new Recording(planOf({ validators: 2, executors: 0 }, { consensus })).boot();
  run.at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0, ...protocol });
  return bootstraps ? run : run.at(100, "node.online", { node, start });
}

function grown(run: Recording, slots: readonly number[], from = 1): Recording {
  for (const [i, slot] of slots.entries()) run.block(from + i, { slot, on: [node] });
  return run;
}

function view(run: Recording, t: number, height: number, libHeight: number, branch = "b"): Recording {
  const lib = libHeight === 0 ? "genesis" : `${branch}${libHeight}`;
  return run.at(t, "chain.view", { node, tip: `${branch}${height}`, height, slot: height, lib, libHeight });
}

function restarted(run: Recording, t: number, between = () => run): Recording {
  run.at(t, "node.ended", { node, start, expected: true, why: "asked" });
  between().at(t + 100, "node.started", { node, start: 2, handle: "pid", by: "fault" });
  return run.at(t + 200, "node.answered", { node, start: 2 });
}

const judge = (run: Recording) => chainRules.judge(run.evidence(), {});
const kinds = (run: Recording) => (judge(run).violations ?? []).map(({ kind }) => kind);

test("the chain-rules check doesn't judge a run that recorded no evidence for it", () => {
  const old = new Recording(planOf({ validators: 2, executors: 0 })).boot().block(1);
  assert.equal(judge(old).notJudged, true);
  assert.deepEqual([judge(grown(begun(), [1, 2, 3])).notJudged, kinds(grown(begun(), [1, 2, 3]))], [undefined, []]);
});

test("each rule of the chain-rules check counts the cases that it has judged", () => {
  const casesOf = (run: Recording) => ["slots-rise", "restarts-keep-blocks"].map((rule) => judge(run).cases?.[rule]);
  assert.deepEqual(casesOf(grown(begun(), [1, 2, 3, 4])), [3, 0]);
  assert.deepEqual(casesOf(view(restarted(grown(begun(), [1, 2, 3, 4]), 9_000), 9_300, 4, 2)), [3, 1]);
});

test("a restart must keep blocks and finality, unless the disk was wiped", () => {
  const lost = (wipes: boolean) => {
    const run = grown(begun(), [1, 2, 3, 4]);
    restarted(run, 9_000, () => (wipes ? run.at(9_000, "node.wiped", { node }) : run));
    return kinds(view(run, 9_300, 1, 0));
  };
  assert.deepEqual(lost(false), ["final-block-fell-back", "height-fell-over-restart"]);
  assert.deepEqual(lost(true), []);
});

test("a node may lose only the blocks that arrived after its power-cut fault began", () => {
  const left = (height: number) => {
    const run = grown(begun(), [1, 2, 3]).at(7_000, "node.disk", { node, condition: "volatile" });
    restarted(grown(run, [4, 5], 4), 11_000, () => run.at(11_000, "node.disk", { node, condition: "sound" }));
    return kinds(view(run, 11_300, height, height - 2));
  };
  assert.deepEqual(left(3), []);
  assert.deepEqual(left(2), ["final-block-fell-back", "height-fell-over-restart"]);
});

test("a wiped node must bootstrap for the planned period, but a node that kept its disk needn't", () => {
  const back = (afterMs: number, wipes: boolean, programs?: Plan["programs"]) => {
    const chain = { settings: { bootstrapPeriodMs: 30_000 } };
    const run = new Recording(planOf({ validators: 2, executors: 0 }, { consensus, chain, programs })).boot();
    grown(run.at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0 }), [1, 2]);
    restarted(run, 5_000, () => (wipes ? run.at(5_000, "node.wiped", { node }) : run));
    return kinds(run.at(5_100 + afterMs, "node.online", { node, start: 2 })).includes("online-too-early");
  };
  assert.deepEqual([back(3_000, true), back(31_000, true), back(3_000, false)], [true, false, false]);
  assert.equal(back(3_000, true, [{ name: "old" }, { name: "new" }]), true, "a comparison judges it too");
});

test("a node that stores blocks in the background may lose those of its last seconds of running", () => {
  const after = (endsAt: number, pauses: boolean) => {
    const run = grown(begun({ storesWithinMs: 2_000 }), [1, 2, 3, 4]);
    if (pauses) run.at(8_600, "node.paused", { node, paused: true });
    return kinds(view(restarted(run, endsAt), endsAt + 300, 3, 1));
  };
  assert.deepEqual([after(9_000, false), after(20_000, true)], [[], []]);
  assert.equal(after(20_000, false).length, 2);
});

test("a node of December 2025 stores no chain, so it may start again at the genesis", () => {
  const run = grown(begun({ storesWithinMs: nomosChain.protocol?.storesWithinMs }), [1, 2, 3, 4]);
  assert.deepEqual(kinds(view(restarted(run, 20_000), 20_300, 0, 0)), []);
});

test("a node may not abandon its final block, or switch to an equally long chain that arrived later", () => {
  const run = grown(begun(), [1, 2, 3]);
  for (const height of [1, 2, 3]) run.block(height, { branch: "c", slot: height, on: ["validator-1"] });
  assert.deepEqual(kinds(view(run, 7_000, 3, 1, "c")), ["final-block-changed-branch", "moved-to-worse-chain"]);
});

test("a bootstrapping node needn't finalise blocks, and may prefer a shorter chain that forks deeper than k", () => {
  const moved = (bootstraps: boolean) => {
    const run = begun({ bootstraps });
    for (const height of [1, 2, 3, 4]) run.block(height, { on: ["validator-1"] });
    for (const height of [1, 2, 3]) run.block(height, { branch: "c", on: ["validator-1"] });
    return (judge(view(view(run, 9_000, 4, 0), 9_500, 3, 0, "c")).violations ?? []).filter((one) => one.node === node);
  };
  assert.deepEqual(moved(true), []);
  assert.deepEqual(
    moved(false).map(({ kind }) => kind),
    ["moved-to-worse-chain", "final-too-late"],
  );
});

test("the chain-rules check compares the slot of a node's tip with that node's own clock", () => {
  const at = (offsetMs: number, t: number) => {
    const run = grown(begun(), [1]).at(3_000, "node.clock", { node, offsetMs });
    run.at(t, "block.seen", { node, block: "b2", parent: "b1", height: 2, slot: 10, txs: [], messages: [] });
    return kinds(run.at(t, "chain.view", { node, tip: "b2", height: 2, slot: 10, lib: "genesis", libHeight: 0 }));
  };
  assert.deepEqual([at(6_000, 14_500), at(-6_000, 26_500)], [[], []]);
  assert.deepEqual([at(2_000, 14_500), at(-6_000, 20_500)], [["tip-ahead-of-clock"], ["tip-ahead-of-clock"]]);
});

test("a real node's clock stays ahead until it next asks its time server", () => {
  const at = (nodeKind: string, slot: number) => {
    const run = new Recording(planOf({ validators: 2, executors: 0 }, { consensus, nodeKind })).boot();
    run.at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0 }).at(100, "node.online", { node, start });
    grown(run, [1]).at(3_000, "node.clock", { node, offsetMs: 6_000 }).at(12_500, "node.clock", { node, offsetMs: 0 });
    run.at(14_200, "block.seen", { node, block: "b2", parent: "b1", height: 2, slot, txs: [], messages: [] });
    return kinds(run.at(14_200, "chain.view", { node, tip: "b2", height: 2, slot, lib: "genesis", libHeight: 0 }));
  };
  const ahead = ["tip-ahead-of-clock"];
  assert.deepEqual([at("logos", 10), at("logos", 11), at("reference", 10)], [[], ahead, ahead]);
});

test("a starved machine explains a tip that is slightly ahead of the clock, but none that is far ahead", () => {
  const isExplained = (t: number, percent: number) => {
    const run = grown(begun().opened(1, 0), [1]).at(t - 100, "machine.waits", { ms: 30_000, percent });
    run.at(t, "block.seen", { node, block: "b2", parent: "b1", height: 2, slot: 20, txs: [], messages: [] });
    run.at(t, "chain.view", { node, tip: "b2", height: 2, slot: 20, lib: "genesis", libHeight: 0 }).closed(20, 2);
    const found = judge(run).violations?.find(({ kind }) => kind === "tip-ahead-of-clock");
    return found && new Excuses(run.events).explains(found);
  };
  assert.deepEqual([isExplained(38_000, 95), isExplained(38_000, 1), isExplained(35_000, 95)], [true, false, false]);
});

test("a node is blamed for streaming a block as final too early only if it answered a later request with an older final block", () => {
  const reported = (more: object) => {
    const run = grown(begun(), [1, 2]).at(5_000, "finals.streamed", { node, start, height: 1, block: "b1" });
    const report = { node, tip: "b2", height: 2, slot: 2, lib: "genesis", libHeight: 0, ...more };
    return kinds(run.at(9_000, "chain.view", report));
  };
  assert.deepEqual([reported({}), reported({ askedAt: 4_900 })], [["final-stream-early"], []]);
});

test("a violation for a gap in the stream of final blocks records whether those blocks became final just as the node went online", () => {
  const gapAfter = (streamed: readonly number[]) => {
    const run = begun({ bootstraps: true });
    for (const height of [1, 2, 3, 4]) run.block(height, { on: ["validator-1"] });
    view(run, 9_000, 4, 0).at(9_000, "finals.opened", { node, start, lib: "genesis" });
    view(run.at(9_500, "node.online", { node, start }), 9_500, 4, 2);
    grown(run, [5, 6], 5);
    for (const height of streamed) run.at(12_500, "finals.streamed", { node, start, height, block: `b${height}` });
    return judge(run.at(20_000, "chain.audited", { answers: 0 })).violations?.map(({ fields }) => fields);
  };
  assert.equal(gapAfter([1, 2, 3, 4]), undefined);
  assert.deepEqual(gapAfter([3, 4]), [{ from: 1, to: 2, onGoingOnline: true }]);
  assert.deepEqual(gapAfter([4]), [{ from: 1, to: 3, onGoingOnline: false }]);
  assert.deepEqual(gapAfter([3]), [
    { from: 1, to: 2, onGoingOnline: true },
    { from: 4, to: 4, onGoingOnline: false },
  ]);
});

test("a node's stream of final blocks must match the node's own chain", () => {
  const run = grown(begun().at(200, "finals.opened", { node, start, lib: "genesis" }), [1, 2, 3]);
  assert.deepEqual(kinds(run.at(6_500, "finals.streamed", { node, start, height: 1, block: "b2" })), [
    "final-stream-wrong",
  ]);
});

test("a stream with the right final blocks but wrong heights isn't reported as having a gap or a duplicate", () => {
  const run = grown(begun().at(200, "finals.opened", { node, start, lib: "genesis" }), [1, 2, 3]);
  for (const [i, height] of [1, 1, 3].entries())
    run.at(6_500 + i, "finals.streamed", { node, start, height, block: `b${i + 1}` });
  assert.deepEqual(kinds(run), ["final-stream-wrong"]);
  assert.match(judge(run).violations?.[0]?.text ?? "", /with the height 1 .*, but that block is at height 2/);
});

test("HTTP status 500 from a node gives a warning, unless the node was about to exit", () => {
  const erred = { node, start, route: "GET /cryptarchia/headers", status: 500, text: '"oops"' };
  const run = grown(begun(), [1]).at(3_000, "node.erred", erred);
  assert.deepEqual([judge(run).outcome, judge(run).warnings?.[0]?.kind], ["passed", "server-error"]);
  assert.equal(judge(restarted(run, 3_100)).warnings, undefined);
});

/** Judges a chain whose blocks are each given as their slot, their resource use, and the two prices after them. */
function priced(
  ...blocks: readonly (readonly [slot: number, use: number | null, execution: number, storage: number])[]
) {
  const run = begun({ epochs });
  for (const [i, [slot, use, execution, storage]] of blocks.entries()) {
    const [block, t] = [`b${i + 1}`, slot * 2_000 + 600];
    grown(run, [slot], i + 1).at(t, "block.used", { block, gas: use, bytes: use, uncleSlots: [] });
    run.at(t, "block.priced", { node, block, execution, storage });
  }
  return kinds(run);
}

test("the price of execution falls by at most an eighth in an idle block, and is rounded up", () => {
  assert.deepEqual(priced([1, 0, 100, 1], [2, 0, 88, 1], [3, 0, 77, 1]), []);
  assert.deepEqual(priced([1, 0, 100, 1], [2, 0, 87, 1]), ["price-off-rule"]);
  assert.deepEqual(priced([1, 0, 1, 1], [2, 600, 2, 1]), ["price-off-rule"]);
  assert.deepEqual(priced([1, 0, 0, 1]), ["price-fell-to-zero"]);
});

test("the price of storage changes only with the epoch, and depends on the bytes stored", () => {
  assert.deepEqual(priced([1, 900, 1, 80], [11, 0, 1, 90], [21, 0, 1, 79], [41, 0, 1, 62]), []);
  assert.deepEqual(priced([1, 0, 1, 80], [11, 0, 1, 80]), [], "an unused chain keeps its price");
  assert.deepEqual(priced([1, null, 1, 80], [11, 0, 1, 75]), [], "an unknown use allows any step");
  for (const next of [
    [2, 0, 1, 90],
    [11, 0, 1, 80],
    [11, 0, 1, 91],
  ] as const)
    assert.deepEqual(priced([1, 900, 1, 80], next), ["price-off-rule"], next.join());
});

test("if nodes report different gas prices, the check names the restarted node, and doesn't judge the others by its prices", () => {
  const run = restarted(grown(begun({ epochs }), [1, 2]), 5_000);
  const report = (name: string, block: string, storage: number) =>
    run.at(9_000, "block.priced", { node: name, block, execution: 1, storage });
  report(node, "b1", 1);
  report("validator-1", "b1", 2);
  report("validator-1", "b2", 2);
  const found = judge(run).violations?.map((one) => [one.kind, one.node, one.fields["afterRestart"]]);
  assert.deepEqual(found, [["prices-differ", node, true]]);
});

/**
 * Judges a node's stake estimates for a chain with one block and one uncle in the slots of epoch 0 that count for the
 * estimate, where four blocks are expected.
 */
function estimated(...estimates: readonly Estimate[]) {
  const run = grown(begun({ epochs }), [3, 9, 11]);
  run.at(23_000, "block.used", { block: "b1", gas: 0, bytes: 0, uncleSlots: [2] });
  return kinds(run.at(23_000, "chain.logged", { node, loads: [], estimates: [...estimates] }));
}

test("a node's total stake estimate must follow from the occupied slots, and stay fixed within an epoch", () => {
  const first = { slot: 11, fromEpoch: 0, toEpoch: 1, before: 1_000, after: 750 };
  const second = { slot: 20, fromEpoch: 1, toEpoch: 2, before: 750, after: 600 };
  assert.deepEqual(estimated(first, second), []);
  assert.deepEqual(estimated({ ...first, after: 625 }), ["estimate-off-rule"]);
  assert.deepEqual(estimated(first, { ...second, before: 1_000 }), ["estimate-not-used"]);
});

test("a node's total stake estimate may follow from the exact learning rate, or from its first three decimals", () => {
  const judgeAfter = (after: number) => {
    const run = grown(begun({ epochs: { ...epochs, learningRate: 1 / 3 } }), [3, 9, 11]);
    run.at(23_000, "block.used", { block: "b1", gas: 0, bytes: 0, uncleSlots: [2] });
    const estimates = [{ slot: 11, fromEpoch: 0, toEpoch: 1, before: 6_000_000, after }];
    return kinds(run.at(23_000, "chain.logged", { node, loads: [], estimates }));
  };
  assert.deepEqual([5_000_000, 5_001_000, 5_000_500].map(judgeAfter), [[], [], ["estimate-off-rule"]]);
});

test("a logos node's log lines reveal the state that it loaded and its stake estimates", () => {
  const read = (line: string) => logosProtocol.readLine?.(`2026-01-01T00:00:00Z \u001b[32m INFO\u001b[0m ${line}`);
  assert.deepEqual(read("chain::service: 2 blocks replayed. Chain recovery finished tip_height=24 lib_height=9"), {
    type: "loaded",
    height: 24,
  });
  const fields =
    "old_epoch=Epoch(0) new_epoch=Epoch(3) epochs_skipped=2 old_total_stake=80 new_total_stake=9 slot=Slot(31)";
  assert.deepEqual(read(`ledger: skipped epochs ${fields}`), {
    type: "estimate",
    estimate: { slot: 31, fromEpoch: 0, toEpoch: 3, before: 80, after: 9 },
  });
  assert.equal(read("chain::service: proposed block"), null);
});

test("the chain is computed from a run's events once, and cached until more events arrive", () => {
  const run = grown(begun(), [1]);
  assert.equal(foldChain(run.events), foldChain(run.events));
  assert.equal(foldChain(grown(run, [2], 2).events).canonical.length, 2);
});

test("a known bug doesn't hide a later violation of the same rule that is outside the bug's conditions", () => {
  const where = { depth: { atMost: 3 } };
  const knownFaults = [{ id: "late", title: "late", expectation: "chain-rules", kind: "final-too-late", where }];
  const run = view(view(grown(begun(), [1, 2, 3, 4, 5]), 11_000, 3, 0), 12_000, 5, 0);
  const { known = [], violations = [] } = chainRules.judge({ ...run.evidence(), knownFaults }, {});
  assert.deepEqual(
    [known.map(({ id }) => id), violations.flatMap(({ fields }) => fields["depth"] ?? [])],
    [["late"], [5]],
  );
});

test("a bootstrapping node may switch to a shorter branch if a block seen on another node makes the fork deep", () => {
  const movesToWorse = (highest: number) => {
    const consensus = { slotMs: 2_000, k: 3, f: 0.9, tieBreak: "first-seen" as const };
    const run = new Recording(planOf({ validators: 2, executors: 0 }, { consensus })).boot();
    run.at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0 });
    for (let height = 1; height <= highest; height++) run.block(height, height > 5 ? { on: ["validator-1"] } : {});
    run.block(3, { slot: 7, branch: "x", parent: "b2", on: ["validator-0"] });
    return (
      chainRules.judge(run.evidence(), {}).violations?.some(({ kind }) => kind === "moved-to-worse-chain") ?? false
    );
  };
  assert.deepEqual([movesToWorse(5), movesToWorse(6)], [true, false]);
});

test("the runner's reconnections are counted, and one that no fault explains is a warning", () => {
  const dialled = (t: number) => {
    const run = grown(begun().opened(1, 1), [1]).at(t, "peer.redialled", { node, peer: "validator-1" });
    return judge(run.closed(60, 1));
  };
  assert.match(dialled(5_000).summary, /; the runner dialled a lost peer 1 time$/);
  assert.deepEqual([dialled(5_000).warnings, dialled(90_000).warnings?.[0]?.kind], [undefined, "connection-lost"]);
});

test("a wallet that lags behind its node counts as a known bug while new blocks are arriving, and gives a warning otherwise", () => {
  const behind = (t: number) => {
    const run = grown(begun(), [1, 2]).at(t, "wallet.behind", { node }).at(t, "wallet.behind", { node });
    const { known = [], warnings = [] } = chainRules.judge({ ...run.evidence(), knownFaults: LOGOS_KNOWN_FAULTS }, {});
    return [...known.map(({ id, count }) => `known ${id} ${count}`), ...warnings.map(({ kind }) => kind)];
  };
  assert.deepEqual([behind(5_000), behind(20_000)], [["known wallet-behind 2"], ["wallet-behind"]]);
});

test("a chain doesn't count as stalled if it grew while the runner was still reading earlier blocks", () => {
  /** Returns true if the chain counts as stalled when a node reports its first block, and next its 200th. */
  const gapped = (late: { askedAt?: number; machine?: string }, slotOf = (height: number) => height) => {
    const run = begun().opened(0, 0);
    if (late.machine) run.at(200, "node.started", { node, start, handle: "pod", by: "run", machine: late.machine });
    grown(run, [1]);
    for (let height = 2; height <= 200; height++) {
      const [block, parent] = [`b${height}`, `b${height - 1}`];
      run.at(400_000, "block.seen", { node, block, parent, height, slot: slotOf(height), txs: [], messages: [] });
    }
    const shown = { node, tip: "b200", height: 200, slot: slotOf(200), lib: "b198", libHeight: 198 };
    run.at(2_000 * slotOf(200) + 500, "chain.view", { ...shown, ...(late.askedAt && { askedAt: late.askedAt }) });
    return kinds(run.closed(slotOf(200) + 1, 200)).includes("chain-stood-still");
  };
  assert.equal(gapped({}), true, "the node showed an old tip whenever it was asked");
  assert.equal(gapped({ askedAt: 390_000 }), false);
  assert.equal(gapped({ machine: "worker" }), false, "a pod's supervisor sends its answers, which may be late");
  assert.equal(
    gapped({ askedAt: 390_000 }, (height) => height + 200),
    true,
    "no block has a slot of the standstill",
  );
});
