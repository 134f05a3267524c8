import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { STAND_IN } from "../../support/logos-node.ts";
import { nomosRun, scratch } from "../../support/program.ts";

const scenarioWith = (chain: string, steps: string) => `import { scenario } from "nomos-run";
export default scenario("defined")
  .topologyWith((t) => t.validators(2).securityParam(30).activeSlotCoeff(0.9))
  .chainWith(${chain})
  .steps(async ({ nodes: [a, b], expect }) => {${steps}})
  .build();
`;

describe("the chain's definition on logos nodes", { concurrency: 2 }, () => {
  it("logos nodes get a genesis with providers, and steps can read the providers, the time and a stream", async (t) => {
    const cwd = scratch(t);
    const steps = `
      const declared = await a.declarations();
      expect(declared.map(({ zkId }) => zkId).sort()).toEqual([a.blendKey, b.blendKey].sort());
      expect(await a.blendBalance()).toBe(0);
      await expect([a, b]).not.toAwaitGenesis();
      await expect([a, b]).toReachEpoch(0);
      expect(await a.slot()).toBeGreaterThan(0);
      const { block } = await (await a.stream("/cryptarchia/events/blocks/stream")).next();
      expect(block.header.id).toMatch(/^[0-9a-f]{64}$/);`;
    writeFileSync(join(cwd, "defined.scenario.ts"), scenarioWith("{ blend: {} }", steps));
    const { code, stdout, stderr } = await nomosRun(t, ["defined.scenario.ts", "--node-bin", STAND_IN], { cwd });
    assert.equal(code, 0, stdout + stderr);
  });

  it("a deployment patch that the node program rejects is reported with its line and key", async (t) => {
    const cwd = scratch(t);
    const chain = "{ deploymentPatch: { cryptarchia: { learning_rate: 0.1, lerning: 1 } } }";
    writeFileSync(join(cwd, "defined.scenario.ts"), scenarioWith(chain, ""));
    const { stderr } = await nomosRun(t, ["plan", "defined.scenario.ts", "--node-bin", STAND_IN], { cwd });
    assert.match(stderr, /deploymentPatch: cryptarchia\.lerning: logos-blockchain-node refuses it/);
    assert.match(stderr, /defined\.scenario\.ts:4/);
  });
});
