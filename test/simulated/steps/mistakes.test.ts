import assert from "node:assert/strict";
import test from "node:test";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import { assertPassed, mesh, simulateSteps, wrongUseIn } from "../../support/steps.ts";

/** Scenario files also run without a type check. */
const untyped = (value: unknown) => value as Record<string, { (): Promise<void>; balance(): Promise<number> }>;
const loose = (call: unknown) => call as (...args: unknown[]) => unknown;

const MISTAKES: Readonly<Record<string, readonly [StepsFunction, RegExp]>> = {
  "a time to stay without a unit": [({ nodes, expect }) => expect(nodes).toBeOnline({ staysFor: 30 }), /"30s"/],
  "a deadline without a unit": [({ nodes, expect }) => expect(nodes).toAdvance(1, { within: 30 }), /"30s"/],
  "a sleep without a unit": [({ sleep }) => sleep(30), /"30s"/],
  "a fault's length without a unit": [({ faults }) => faults.pause({ for: 5 }), /"5s"/],
  "a peer that the network lacks": [
    ({ nodes: [a, , , d] }) => a.restart({ peers: d }),
    /peers: undefined is not a node/,
  ],
  "a node that the network lacks": [({ nodes: [, , , d] }) => d.stop(), /The network has 3 nodes/],
  "a misspelt wallet": [async ({ wallets }) => untyped(wallets)["alise"]!.balance(), /wallets are alice/],
  "a misspelt wait": [async ({ nodes, expect }) => untyped(expect(nodes))["toBeOnlin"]?.(), /Did you mean toBeOnline/],
  "an option of a call that has none": [async ({ nodes: [a] }) => loose(a.stop)({ within: "5s" }), /stop takes no/],
  "a second node beside the first": [async ({ nodes: [a, b], expect }) => loose(expect)(a, b), /as its label/],
  "a time to stay for a plain value": [
    async ({ expect }) => loose(expect(1).toBe)(1, { staysFor: "5s" }),
    /checked at once/,
  ],
  "a wait that is never called": [
    async ({ nodes, expect, sleep }) => {
      await sleep("1s");
      void expect(nodes).not.toBeOnline;
    },
    /expect\(...\) checks nothing/,
  ],
};

for (const [mistake, [steps, text]] of Object.entries(MISTAKES)) {
  test(`${mistake} is an error of the scenario, not a failure of the nodes`, async () => {
    const { message, hint } = wrongUseIn(await simulateSteps(steps, mesh().wallet("alice")));
    assert.match(`${message} ${hint}`, text);
  });
}

test("steps see a stopped node's chain as the node last reported it", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b], expect }) => {
    await expect(a).toReachHeight(3);
    const { tip } = a.chain();
    await a.kill();
    await expect(b).toAdvance(2);
    expect(a.chain().tip).toBe(tip);
  });
  assertPassed(run);
});
