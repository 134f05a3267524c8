import { must } from "../../../core/errors.ts";
import type { StepNode } from "../../../workloads/steps/nodes/step-node.ts";
import type { Fee } from "../../../workloads/steps/wallets/funding.ts";
import type { StepTransaction } from "../../../workloads/steps/wallets/transaction.ts";
import type { Cast } from "../cast.ts";
import { type Action, acting, onLogos, type Phrase, planning } from "../phrase.ts";
import { within, wrongSentence } from "../sentence.ts";
import type { GasRecord, Holder, Stage } from "../stage.ts";

/** The constants from the specification of the fee market. */
const GENESIS_PRICES = { execution: 1, storage: 1 };
const TARGET_GAS = 1_596_730n;
const TRANSFER_GAS = 590;

export const FEE_PHRASES: readonly Phrase[] = onLogos(
  acting("gas prices on node {node} equal the genesis gas prices", async ({ steps }, node) =>
    steps.expect(await node.gasPrices(), "the prices").toMatchObject(GENESIS_PRICES),
  ),
  acting("gas prices on node {node} at the genesis block equal the genesis gas prices", async ({ steps }, node) =>
    steps.expect(await node.gasPrices(node.chain().blocks[0]), "the prices").toMatchObject(GENESIS_PRICES),
  ),
  acting(
    "gas prices on node {node} are execution {int} and storage {int}",
    async ({ steps }, node, execution, storage) =>
      steps.expect(await node.gasPrices(), "the prices").toMatchObject({ execution, storage }),
  ),

  acting(
    "I submit an exactly funded self-transfer from wallet {wallet} via node {node} as {alias}",
    async (stage, holder, via, alias) => (await selfTransfer(stage, holder, via, alias, "exact")).submit(),
  ),
  planning(
    "I submit a self-transfer underfunded by {int} LGO/unit/units from wallet {wallet} via node {node} as {alias}",
    (cast, shortBy, from, via, alias) => {
      // Only a node's wallet can prove a transfer of private notes, and it proves none whose fee is too low.
      if (shortBy > 0) cast.needs.add("open-notes");
      const fee = shortBy > 0 ? { shortBy } : "exact";
      return async (stage) => (await selfTransfer(stage, stage.holder(from), stage.node(via), alias, fee)).submit();
    },
  ),
  acting(
    "I prepare a self-transfer with a {amount} LGO/LOGOS tip from wallet {wallet} via node {node} as {alias}",
    async (stage, tip, holder, via, alias) => {
      const { minFee } = await selfTransfer(stage, holder, via, alias, "exact");
      await selfTransfer(stage, holder, via, alias, minFee + tip);
    },
  ),
  acting(
    "I prepare a wallet-funded self-transfer with a {int}% priority fee reserve from wallet {wallet} via node {node} as {alias}",
    async ({ steps, transactions, reserves }, reservePercent, { wallet }, node, alias) => {
      const prices = await node.gasPrices();
      const transaction = await node.fundPayment(wallet, 1, { from: wallet, reservePercent, submit: false });
      const { fee, minFee } = transaction;
      steps.expect(fee, "the funded fee").toBe(minFee + Math.ceil((minFee * reservePercent) / 100));
      transactions.set(alias, transaction);
      reserves.set(transaction, { percent: reservePercent, prices });
    },
  ),
  acting(
    "transaction {transaction} prepared with a {amount} LGO/LOGOS tip remains funded with a smaller tip at current prices on node {node}",
    async (stage, transaction, tip, on) => {
      const signed = stage.signed(transaction);
      const left = signed.fee - (await signed.minFeeNow({ on }));
      stage.steps.expect(left, "the tip that is left").toBeGreaterThan(0);
      stage.steps.expect(left, "the tip that is left").toBeLessThan(tip);
    },
  ),
  acting(
    "transaction {transaction} prepared with a {int}% priority fee reserve remains funded with a smaller reserve at current prices on node {node}",
    async (stage, transaction, percent, on) => {
      const { expect } = stage.steps;
      const signed = stage.signed(transaction);
      expect(stage.reserves.get(signed)?.percent, "the percentage that it was prepared with").toBe(percent);
      const left = signed.fee - (await signed.minFeeNow({ on }));
      expect(left, "the reserve that is left").toBeGreaterThanOrEqual(0);
      expect(left, "the reserve that is left").toBeLessThan(signed.fee - signed.minFee);
    },
  ),
  planning(
    "transaction {transaction} prepared with a {int}% priority fee reserve remains funded at current prices and at the peak recorded storage price on node {node}",
    (cast, alias, percent, node) =>
      ofRecords(cast, async (stage, records) => {
        const { expect } = stage.steps;
        const signed = stage.signed(stage.transaction(alias));
        const reserve = stage.reserves.get(signed);
        expect(reserve?.percent, "the percentage that it was prepared with").toBe(percent);
        const on = stage.node(node);
        const [feeNow, now] = await Promise.all([signed.minFeeNow({ on }), on.gasPrices()]);
        expect(feeNow, "its least fee now").toBeLessThanOrEqual(signed.fee);
        // The transaction's size follows from the rise of its fee, if only the price of storage has changed.
        const { execution, storage } = must(reserve, "the reserve").prices;
        expect(now.execution, "the price of execution").toBe(execution);
        expect(now.storage, "the price of storage").toBeGreaterThan(storage);
        const bytes = (feeNow - signed.minFee) / (now.storage - storage);
        const peak = signed.minFee + bytes * (Math.max(...records.map((record) => record.storage)) - storage);
        expect(peak, "its least fee at the peak").toBeGreaterThan(signed.minFee);
        expect(peak, "its least fee at the peak").toBeLessThanOrEqual(signed.fee);
      }),
  ),
  planning(
    "wallet {wallet} is debited exactly the fee of transaction {transaction} in {int} seconds",
    (cast, name, alias, seconds) => {
      const role = cast.wallet(cast.userWallet(name));
      const { count = 0, value = 0 } = ("account" in role && cast.accounts.get(role.account)?.value) || {};
      return (stage) => {
        const { wallet, home } = stage.holder(name);
        const { fee } = stage.signed(stage.transaction(alias));
        return stage.steps.expect(wallet).toHaveBalance(count * value - fee, { on: home, ...within(seconds) });
      };
    },
  ),

  planning(
    "I record per-block gas prices on node {node} for {int} slots in {int} seconds",
    (cast, node, slots, seconds) => {
      cast.hasGasRecord = true;
      return (stage) => recordPrices(stage, stage.node(node), slots, seconds);
    },
  ),
  planning("recorded execution gas prices follow the execution market spec reference", (cast) =>
    ofRecords(cast, ({ steps }, records) => {
      let [price, average] = [BigInt(GENESIS_PRICES.execution), 0n];
      const wrong = records.flatMap(({ slot, gas, execution }) => {
        average = (9n * average + BigInt(gas)) / 10n;
        price = (price * (7n * TARGET_GAS + average) + 8n * TARGET_GAS - 1n) / (8n * TARGET_GAS);
        return BigInt(execution) === price ? [] : [{ slot, gas, reported: execution, specified: price }];
      });
      steps.expect(wrong, `the wrong prices among those of ${records.length} blocks`).toEqual([]);
    }),
  ),
  planning("recorded gas prices cross a {int}-slot epoch boundary", (cast, slots) => {
    if (slots === 0) throw wrongSentence("an epoch can't have 0 slots", "Write its length.");
    return ofRecords(cast, ({ steps }, records) => {
      const epochs = new Set(records.map(({ slot }) => Math.floor(slot / slots)));
      steps.expect(epochs.size, "the number of recorded epochs").toBeGreaterThan(1);
    });
  }),
  planning("recorded storage gas prices respond to network usage", (cast) =>
    ofRecords(cast, ({ steps }, records) => {
      const prices = records.map(({ storage }) => storage);
      steps.expect(Math.max(...prices), "the highest price of storage").toBeGreaterThan(prices[0] ?? 0);
    }),
  ),
);

/** Prepares a transaction that turns one note of a wallet into another. */
async function selfTransfer(
  stage: Stage,
  { wallet }: Holder,
  via: StepNode,
  alias: string,
  fee: Fee,
): Promise<StepTransaction> {
  const spend = (await wallet.notes({ on: via })).slice(-1);
  const transaction = await wallet.prepare.join({ via, fee, ...(spend.length > 0 && { spend }) });
  stage.transactions.set(alias, transaction);
  return transaction;
}

function ofRecords(cast: Cast, check: (stage: Stage, records: readonly GasRecord[]) => unknown): Action {
  if (cast.hasGasRecord) return async (stage) => check(stage, stage.gasRecords);
  throw wrongSentence(
    "no gas prices have been recorded",
    'Add "I record per-block gas prices on node ..." before this.',
  );
}

/**
 * Records the gas prices of every block after the genesis. Stops when the tip is `slots` slots past the first new
 * block.
 */
async function recordPrices(stage: Stage, node: StepNode, slots: number, seconds: number): Promise<void> {
  const known = new Map<string, GasRecord>();
  const next = node.chain().height;
  const look = async () => {
    const blocks = node.chain().blocks.slice(1);
    // Read each block's gas prices as soon as the block appears, because a node forgets the prices of old blocks.
    for (const block of blocks.filter(({ id }) => !known.has(id))) {
      const { execution, storage } = await node.gasPrices(block);
      const operations = await node.operations(block);
      const other = operations.find(({ type }) => type !== "transfer");
      if (other)
        return { holds: false, seen: `a block has the operation ${other.type}, whose gas is unknown`, isFinal: true };
      known.set(block.id, { slot: block.slot, execution, storage, gas: TRANSFER_GAS * operations.length });
    }
    stage.gasRecords = blocks.flatMap(({ id }) => known.get(id) ?? []);
    const passed = (blocks.at(-1)?.slot ?? 0) - (blocks[next]?.slot ?? Number.POSITIVE_INFINITY);
    return {
      holds: passed >= slots,
      seen: `${blocks.length} blocks are recorded, over ${Math.max(0, passed)} new slots`,
    };
  };
  await stage.steps.until(
    { subject: stage.nameOf(node), verb: `tell its prices for ${slots} slots`, nodes: [node], look },
    within(seconds),
  );
}
