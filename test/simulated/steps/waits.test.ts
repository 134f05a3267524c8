import assert from "node:assert/strict";
import test from "node:test";
import { slotsForBlocks } from "../../../lib/workloads/steps/deadline.ts";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import { SLOW } from "../../support/marks.ts";
import { assertPassed, failureIn, mesh, simulateSteps } from "../../support/steps.ts";

test("each kind of waiting step ends once its condition holds", async () => {
  const run = await simulateSteps(async ({ nodes, nodes: [a, b], expect }) => {
    await expect(nodes).toReachHeight(4);
    assert.ok([4, 5].includes(a.chain().height));
    const { height } = a.chain();
    await expect(a).toAdvance(3);
    assert.ok(a.chain().height >= height + 3);
    await expect(nodes).toFinalizeHeight(2);
    assert.ok(b.chain().finalHeight >= 2);
    await expect(nodes).toShareFinalBlock({ minHeight: 4 });
    assert.equal(a.chain().lib, b.chain().blocks[a.chain().finalHeight]?.id);
    await expect(nodes).toShareTip();
    assert.equal(a.chain().tip, b.chain().tip);
    await expect(nodes).toBeWithinBlocks(2, { staysFor: { blocks: 5 } });
    await expect(nodes).toHavePeers(2);
    await expect(nodes).toBeOnline();
    await expect(a).toLog(/./, { fromNow: true });
    await expect(a).not.toLog("panicked", { staysFor: "5s" });
    await expect(() => a.chain().height, "the height").toBeGreaterThan(30);
  });
  assertPassed(run);
});

const STALL = { kind: "stall", fromSlot: 30 };
const SOON = { within: "5s" } as const;
const FAILING: Readonly<Record<string, readonly [StepsFunction, RegExp]>> = {
  height: [({ nodes: [a], expect }) => expect(a).toReachHeight(9, SOON), /^validator-0 is at height \d$/],
  advance: [({ nodes: [a], expect }) => expect(a).toAdvance(9, SOON), /and began at 1$/],
  finality: [({ nodes: [a], expect }) => expect(a).toFinalizeHeight(1, SOON), /final up to 0$/],
  "a final block": [({ nodes, expect }) => expect(nodes).toShareFinalBlock(SOON), /have \w{8} at height 0$/],
  peers: [({ nodes: [a], expect }) => expect(a).toHavePeers(3, SOON), /^validator-0 has 2 peers$/],
  "a log line": [({ nodes: [a], expect }) => expect(a).toLog("never", SOON), /lines, and none matches$/],
  "the opposite": [({ nodes: [a], expect }) => expect(a).not.toBeOnline(SOON), /^validator-0 is online$/],
  "a value": [({ expect }) => expect(() => ({ a: [1n] })).toEqual({ a: [2n] }, SOON), /^\{ a: \[1\] \}$/],
  "a state that should stay": [
    ({ nodes: [a], expect }) => expect(a).not.toReachHeight(4, { staysFor: { blocks: 5 } }),
    /^after [\d.]+s, validator-0 is at height 4$/,
  ],
};
for (const [what, [steps, seen]] of Object.entries(FAILING)) {
  test(`a failed wait for ${what} says what was last seen`, async () => {
    assert.match(failureIn(await simulateSteps(steps)).seen, seen);
  });
}

test("a wait on a stopped node fails, whether or not its condition is negated", async () => {
  const run = await simulateSteps(async ({ nodes: [a], expect }) => {
    await a.kill();
    await expect(a).not.toReachHeight(100, SOON);
  });
  assert.match(failureIn(run).seen, /^validator-0 has ended/);
});

test("nodes of equal height on different chains don't count as being within one block of each other", async () => {
  const network = mesh().allowFaults("partition");
  const run = await simulateSteps(async ({ nodes: [a, , c], expect, faults }) => {
    await faults.partition({ targets: c }, async () => {
      await expect([a, c]).toAdvance(4);
      await expect([a, c]).toBeWithinBlocks(3, { within: "1s" });
    });
  }, network);
  assert.match(failureIn(run).seen, /on another branch|too low/);
});

test("a default deadline follows the block rate, and catches a node that stalls", SLOW, async () => {
  const deadlines = [];
  for (const f of [0.9, 0.1]) {
    const network = mesh().topologyWith((t) => t.activeSlotCoeff(f).nodeConfigPatch(1, { misbehave: STALL }));
    const failure = failureIn(await simulateSteps(({ nodes, expect }) => expect(nodes).toReachHeight(40), network));
    assert.deepEqual(failure.nodes, ["validator-1"]);
    deadlines.push(failure.withinMs ?? 0);
  }
  const [quick = 0, slow = 0] = deadlines;
  assert.ok(quick < 200_000 && slow > 5 * quick, deadlines.join());
});

test("the deadline for n blocks is the smallest number of slots that a healthy chain exceeds at most once in a million times", () => {
  // In n slots, the chain gets no block with probability 2^-n, and fewer than two with (n + 1) * 2^-n.
  assert.deepEqual([slotsForBlocks(0, 0.5), slotsForBlocks(1, 0.5), slotsForBlocks(2, 0.5)], [0, 20, 25]);
  assert.equal(slotsForBlocks(7, 1), 7);
});

test("the value matchers of expect() pass and fail as their names say", async () => {
  const holding = await simulateSteps(async ({ expect }) => {
    expect(5n).toBe(5);
    expect({ a: [1, { b: 2 }], c: 3 }).toMatchObject({ a: [1, {}] });
    expect<object>({ a: 1, b: 2 }).not.toEqual({ a: 1 });
    expect([1, 2]).not.toEqual([1]);
    expect(new Map([[1, 2]])).not.toEqual(new Map([[1, 3]]));
    expect(new Date(0)).not.toEqual(new Date(1));
    expect(2n ** 60n + 1n).not.toBe(2 ** 60);
    expect([{ a: 1 }]).toContain({ a: 1 });
    expect("abc").toMatch(/b/);
    expect(JSON.parse("[]")).toHaveLength(0);
    expect(1).toBeLessThan(2n);
    expect(2).toBeLessThanOrEqual(2);
    expect(2).toBeGreaterThanOrEqual(2);
    expect(2).not.toBeGreaterThan(2);
  });
  assertPassed(holding);
  const { expected, seen } = failureIn(await simulateSteps(async ({ expect }) => expect(3, "the fee").toBeLessThan(3)));
  assert.deepEqual([expected, seen], ["the fee to be less than 3", "3"]);
});
