import assert from "node:assert/strict";
import test from "node:test";
import { outputNotes } from "../../../../lib/model/chain/ledger.ts";
import type { SeenBlock } from "../../../../lib/model/feed.ts";
import type { Transfer } from "../../../../lib/workloads/traffic/transactions/lane.ts";
import { Lanes } from "../../../../lib/workloads/traffic/transactions/lanes.ts";
import { walletsWithoutChain } from "../../../support/wallets.ts";

const wallets = (count: number) => walletsWithoutChain("lanes", count);

const block = (height: number, transfers: readonly Transfer[], id = `b${height}`): SeenBlock => ({
  id,
  parent: "",
  height,
  slot: height,
  txs: transfers.map(({ tx }) => tx),
  messages: [],
});

function begun(lanes: Lanes, n: number, height: number): Transfer {
  const lane = lanes.take(height);
  assert.ok(lane, `transaction ${n} found no wallet`);
  return lanes.open(lane, { n, intended: n });
}

test("a wallet is preferred again once its transaction is two blocks deep", () => {
  const nextWalletAt = (height: number) => {
    const lanes = new Lanes(wallets(2), 10);
    const [older, newer] = [begun(lanes, 0, 5), begun(lanes, 1, 5)];
    lanes.follow({ removed: [], added: [block(6, [newer]), block(7, [older])] });
    return lanes.take(height) === older.lane ? "least recently used" : "deepest";
  };
  assert.equal(nextWalletAt(8), "deepest");
  assert.equal(nextWalletAt(9), "least recently used");
});

test("a wallet waits until its transaction is in a block, and then spends the new note", () => {
  const lanes = new Lanes(wallets(1), 10);
  const first = begun(lanes, 0, 5);
  assert.equal(lanes.take(5), undefined);
  lanes.follow({ removed: [], added: [block(6, [first]), block(7, []), block(8, [])] });
  const second = begun(lanes, 1, 8);
  const note = outputNotes(first.signed.tx.ledger)[0];
  assert.deepEqual(second.signed.tx.ledger.inputs, [note?.id]);
});

test("without a free wallet, the one whose transaction is deepest in the chain is used early", () => {
  const lanes = new Lanes(wallets(3), 10);
  const transfers = [0, 1, 2].map((n) => begun(lanes, n, 5));
  lanes.follow({ removed: [], added: [block(6, [transfers[1] as Transfer]), block(7, [transfers[0] as Transfer])] });
  assert.equal(begun(lanes, 3, 7).lane, transfers[1]?.lane);
  assert.equal(begun(lanes, 4, 7).lane, transfers[0]?.lane);
  assert.equal(lanes.take(7), undefined);
});

test("wallets send in round-robin order", () => {
  const lanes = new Lanes(wallets(3), 10);
  const first = [0, 1, 2].map((n) => begun(lanes, n, 0));
  lanes.follow({ removed: [], added: [block(1, first), block(2, []), block(3, [])] });
  assert.deepEqual(
    [3, 4, 5].map((n) => begun(lanes, n, 3).lane.wallet.pk),
    first.map(({ lane }) => lane.wallet.pk),
  );
});

test("transactions that a reorganisation removed are resent in their original order", () => {
  const lanes = new Lanes(wallets(2), 10);
  const a = begun(lanes, 0, 0);
  const b = begun(lanes, 1, 0);
  lanes.follow({ removed: [], added: [block(1, [a, b])] });
  const c = begun(lanes, 2, 1);
  lanes.follow({ removed: [], added: [block(2, [c])] });
  const thrownOut = lanes.follow({
    removed: [block(2, [c]), block(1, [a, b])],
    added: [block(1, [b], "x1"), block(2, [], "x2")],
  });
  assert.deepEqual(thrownOut, [a, c]);
  assert.deepEqual(lanes.underWay(), [a, c]);
  assert.equal(b.height, 1);
});

test("an accepted transaction is overdue if three blocks pass without including it", () => {
  const lanes = new Lanes(wallets(1), 10);
  const transfer = begun(lanes, 0, 5);
  transfer.offering = true;
  assert.deepEqual(lanes.overdue(20), []);
  transfer.offering = false;
  transfer.offeredAt = 5;
  assert.deepEqual(lanes.overdue(7), []);
  assert.deepEqual(lanes.overdue(8), [transfer]);
});

test("a wallet spends the same note again after every node refused its transaction", () => {
  const lanes = new Lanes(wallets(1), 10);
  const refused = begun(lanes, 0, 0);
  lanes.withdraw(refused);
  assert.equal(begun(lanes, 1, 0).tx, refused.tx);
});

test("a wallet keeps spending its latest note after older transfers become final", () => {
  const lanes = new Lanes(wallets(1), 3);
  let last: Transfer | undefined;
  for (let height = 1; height <= 40; height += 3) {
    const transfer = begun(lanes, height, height - 1);
    const note = last && outputNotes(last.signed.tx.ledger)[0]?.id;
    if (note !== undefined) assert.deepEqual(transfer.signed.tx.ledger.inputs, [note]);
    lanes.follow({ removed: [], added: [block(height, [transfer]), block(height + 1, []), block(height + 2, [])] });
    last = transfer;
  }
  assert.deepEqual(lanes.underWay(), []);
});
