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
  .wallet("payers", { copies: 2, notes: [5_000] })
  .steps(async ({ nodes: [node], wallets: { alice, bob, payers }, expect }) => {
    const [genesis] = node.chain().blocks;
    expect(await node.gasPrices(genesis)).toEqual({ block: genesis.id, execution: 1, storage: 1 });
    await expect(node).not.toBeDeclared();

    const watch = await node.watchBlocks();
    const shared = await Promise.all([1, 2].map((amount) => node.fundPayment(bob, amount, { from: payers })));
    const written = await node.fundInscription("text", { submit: false });
    const paid = await node.fundPayment(bob, 10, { from: alice, reservePercent: 50 });
    expect([paid.minFee, paid.fee]).toEqual([834, 1_251]);
    await expect(written).not.toBePending();
    await written.submit();
    // Alice's only note is reserved, so the node can fund this only after a block.
    const again = await node.fundPayment(bob, 20, { from: alice.key, reservePercent: 0 });
    await expect([written, paid, again, ...shared]).toBeIncluded();
    await expect(alice).toHaveBalance(10_000 - 30 - paid.fee - again.fee);
    await expect(node.wallet).toHaveBalance(2e9 - written.fee);
    expect(await node.operations(written.block())).toContain({ tx: written.id, type: "inscribe", opcode: 17 });
    expect(await paid.events()).toEqual([]);
    expect(await paid.paidTo(bob)).toBe(10);
    await expect(payers[1]).toHaveNotes(0);
    await expect(node).toHaveMessages(written.channel, ["text"]);
    await expect(() => watch.blocks().flatMap(({ txs }) => txs)).toContain(paid.id);
    expect(watch.siblings()).toEqual([]);
    await expect(node.stakeWallet).toHaveNotes([1e12]);
    await expect(node.blendWallet).toHaveNotes(0);
    expect(node.blendAddress).toMatch(/udp.[0-9]+.quic-v1$/);

    await node.claimReward({ within: "300ms" });
  })
  .build();
`;

test("a logos node funds transactions, reports block details, and says why it can't claim a reward", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "services.scenario.ts"), SCENARIO);
  const { stdout, stderr } = await nomosRun(t, ["services.scenario.ts", "--node-bin", STAND_IN], { cwd });
  // Steps stop at the first failure, so a failure of the last step shows that all earlier ones have passed.
  const said = (stdout + stderr).replace(/\s+/g, " ");
  assert.match(said, /validator-0 to claim a leader's reward within 300ms.*it refused: .*No claimable voucher found/);
});

const MINING = `import { scenario } from "nomos-run";
export default scenario("mining")
  .topologyWith((t) => t.validators(1).activeSlotCoeff(0.9).securityParam(100))
  .chainWith({ mining: {} })
  .wallet("prize")
  .steps(async ({ nodes: [node], wallets: { prize }, expect }) => {
    await node.startMining();
    await expect(node).toHaveMined({ atLeast: 3 });
    await node.stopMining();
    expect(await node.mining()).toEqual({ isMining: false, rewards: 3, claimsByItself: false });
    const claim = await node.claimMined(prize);
    await expect(claim).toBeIncluded();
    await expect(prize).toHaveNotes([await claim.paidTo(prize)]);

    await node.claimMined(prize, { within: "300ms" });
  })
  .build();
`;

test("a node of release 0.3 mines, claims its rewards, and then says that it has none", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "mining.scenario.ts"), MINING);
  const program = join(cwd, "logos-blockchain-node");
  writeFileSync(program, `#!/bin/sh\nSTAND_IN_VERSION=0.3.1 exec "${STAND_IN}" "$@"\n`, { mode: 0o755 });
  const { stdout, stderr } = await nomosRun(t, ["mining.scenario.ts", "--node-bin", program], { cwd });
  const said = (stdout + stderr).replace(/\s+/g, " ");
  assert.match(said, /to claim its mined rewards for prize within 300ms.*it has no mined reward/);
});
