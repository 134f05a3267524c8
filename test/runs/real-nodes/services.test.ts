import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { STAND_IN } from "../../support/logos-node.ts";
import { nomosRun, scratch } from "../../support/program.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("services")
  .topologyWith((t) => t.validators(1).activeSlotCoeff(0.9).securityParam(100))
  .wallet("alice", { notes: [10_000] })
  .wallet("bob")
  .steps(async ({ nodes: [node], wallets: { alice, bob }, expect }) => {
    const [genesis] = node.chain().blocks;
    expect(await node.gasPrices(genesis)).toEqual({ block: genesis.id, execution: 1, storage: 1 });
    await expect(node).not.toBeDeclared();

    const written = await node.fundInscription("text", { submit: false });
    const paid = await node.fundPayment(bob, 10, { from: alice, reservePercent: 50 });
    expect([paid.minFee, paid.fee]).toEqual([834, 1_251]);
    await expect(written).not.toBePending();
    await written.submit();
    // Alice's only note is reserved, so the node can fund this only after a block.
    const again = await node.fundPayment(bob, 20, { from: alice, reservePercent: 0 });
    await expect([written, paid, again]).toBeIncluded();
    await expect(alice).toHaveBalance(10_000 - 30 - paid.fee - again.fee);
    await expect(node.wallet).toHaveBalance(2e9 - written.fee);
    expect(await node.operations(written.block())).toContain({ tx: written.id, type: "inscribe", opcode: 17 });
    expect(await paid.events()).toEqual([]);

    await node.claimReward({ within: "300ms" });
  })
  .build();
`;

test("a logos node funds transactions, tells about its blocks, and says why it can't claim a reward", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "services.scenario.ts"), SCENARIO);
  const { stdout, stderr } = await nomosRun(t, ["services.scenario.ts", "--node-bin", STAND_IN], { cwd });
  // The first failure ends the steps, so this one shows that all others have passed.
  const said = (stdout + stderr).replace(/\s+/g, " ");
  assert.match(said, /validator-0 to claim a leader's reward within 300ms.*it refused: .*No claimable voucher found/);
});
