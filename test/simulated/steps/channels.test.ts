import assert from "node:assert/strict";
import test from "node:test";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, mesh, simulateSteps, wrongUseIn } from "../../support/steps.ts";

const funded = () => mesh().wallet("alice", { notes: [1_000, 1_000] });

test("a channel's messages are read back in order, separately from those of other channels", async () => {
  const steps = funded().steps(async ({ nodes, nodes: [, b], wallets: { alice }, expect }) => {
    const first = await alice.inscribe("één", { channel: "zone" });
    await expect(first).toBeIncluded();
    const other = await alice.inscribe("other");
    await alice.inscribe("two", { channel: "zone" });
    await expect(nodes).toHaveMessages("zone", ["two", "één"], { anyOrder: true });
    expect(await b.messages("zone")).toMatchObject([{ tx: first.id }, { text: "two", isFinal: false }]);
    await expect(nodes).toHaveMessages("zone", ["één", "two"], { final: true });
    expect(await b.messages(`${first.channel}`)).toMatchObject([{ height: first.block()?.height }, { isFinal: true }]);
    assert.deepEqual(await b.channels(), [first.channel, other.channel]);
  });
  assertPassed(await simulate(steps.build(), { seed: "steps" }));
});

for (const [what, texts, anyOrder] of [
  ["another order", ["b", "a", "a"], false],
  ["a message twice", ["a", "b"], true],
] as const) {
  test(`a wait for messages fails if the channel has ${what}`, async () => {
    const steps = funded().steps(async ({ nodes: [a], wallets: { alice }, expect }) => {
      for (const text of ["a", "a", "b"]) await alice.inscribe(text);
      await expect(a).toHaveMessages("alice", texts, { anyOrder, within: "14s" });
    });
    const { seen } = failureIn(await simulate(steps.build(), { seed: "steps" }));
    assert.match(seen, /^validator-0 has 3 messages, 0 final: \["a", "a", "b"\]; no transaction or other step/);
  });
}

test("a wait for messages refuses a text in place of a list", async () => {
  const run = await simulateSteps(({ nodes, expect }) => expect(nodes).toHaveMessages("zone", "a" as never));
  assert.equal(wrongUseIn(run).message, 'toHaveMessages needs a list of texts, not "a"');
});
