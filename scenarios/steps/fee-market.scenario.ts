import { scenario } from "nomos-run";

const TARGET_GAS = 1_596_730;
const TRANSFER_GAS = 590;

// Prices follow the use of the chain, and a reserve covers their rise. It needs logos nodes.
export default scenario("fee-market")
  .needs({ nodeKind: "logos" })
  .topologyWith((t) => t.validators(1).startedBySteps().securityParam(10).activeSlotCoeff(0.5))
  .chainWith({ epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 } })
  .wallet("alice", { notes: [10_000, 10_000] })
  .wallet("bob", { notes: [10_000] })
  .steps(async ({ nodes: [node], wallets: { alice, bob }, expect }) => {
    await node.start();
    await expect(node).toReachHeight(1);
    const early = await node.fundPayment(bob, 10, { from: bob, reservePercent: 50, submit: false });
    const traffic = await alice.payMany(2, alice, 10, { fee: "exact" });

    let [price, averageGas] = [1, 0];
    const storagePrices = new Set<number>();
    for (let height = 1; (await node.slot()) < 125; height++) {
      await expect(node).toReachHeight(height);
      const block = node.chain().blocks[height];
      const gas = TRANSFER_GAS * (await node.operations(block)).length;
      averageGas = Math.floor((9 * averageGas + gas) / 10);
      price = Math.ceil((price * (7 * TARGET_GAS + averageGas)) / (8 * TARGET_GAS));
      const { execution, storage } = await node.gasPrices(block);
      expect(execution, `the price of gas at height ${height}`).toBe(price);
      storagePrices.add(storage);
    }
    expect(storagePrices.size, "the number of storage prices").toBeGreaterThan(1);

    await early.submit();
    await expect([early, ...traffic]).toBeIncluded();
  })
  .build();
