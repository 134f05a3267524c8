import assert from "node:assert/strict";
import test from "node:test";
import { outputNotes } from "../../../../lib/model/chain/ledger.ts";
import type { Transfer } from "../../../../lib/workloads/traffic/transactions/lane.ts";
import { Lanes } from "../../../../lib/workloads/traffic/transactions/lanes.ts";
import { walletsWithoutChain } from "../../../support/wallets.ts";
import { ScriptedChain } from "./scripted-chain.ts";

const wallets = (count: number) => walletsWithoutChain("lanes", count);

/** Returns the sending state of this many wallets, on a chain whose blocks are final at depth 3. */
function lanesOf(count: number) {
  const lanes = new Lanes(wallets(count), 3);
  const chain = new ScriptedChain();
  const begun = (n: number): Transfer => {
    const lane = lanes.take(chain.feed.head().height);
    assert.ok(lane, `transaction ${n} found no wallet`);
    const transfer = lane.next({ n, intended: n });
    lanes.tracker.add(transfer);
    return transfer;
  };
  const grow = (...blocks: Transfer[][]) => {
    chain.grow(...blocks);
    lanes.tracker.update(chain.feed);
  };
  return { lanes, begun, grow };
}

test("the transaction workload returns to its least recently used wallet once that wallet's last transaction is two blocks deep", () => {
  const nextWalletAt = (height: number) => {
    const { lanes, begun, grow } = lanesOf(2);
    const [older, newer] = [begun(0), begun(1)];
    grow([newer], [older]);
    return lanes.take(height) === older.lane ? "least recently used" : "deepest";
  };
  assert.equal(nextWalletAt(3), "deepest");
  assert.equal(nextWalletAt(4), "least recently used");
});

test("a wallet waits until its transaction is in a block, and then spends the new note", () => {
  const { lanes, begun, grow } = lanesOf(1);
  const first = begun(0);
  assert.equal(lanes.take(0), undefined);
  grow([first], [], []);
  const note = outputNotes(first.signed.tx.ledger)[0];
  assert.deepEqual(begun(1).signed.tx.ledger.inputs, [note?.id]);
});

test("if no wallet is free, the wallet whose transaction is deepest in the chain is used early", () => {
  const { lanes, begun, grow } = lanesOf(3);
  const [first, second] = [begun(0), begun(1), begun(2)];
  grow([second], [first]);
  assert.equal(begun(3).lane, second.lane);
  assert.equal(begun(4).lane, first.lane);
  assert.equal(lanes.take(2), undefined);
});

test("wallets send in round-robin order", () => {
  const { begun, grow } = lanesOf(3);
  const first = [0, 1, 2].map(begun);
  grow(first, [], []);
  assert.deepEqual(
    [3, 4, 5].map((n) => begun(n).lane.wallet.pk),
    first.map(({ lane }) => lane.wallet.pk),
  );
});

test("a wallet spends the same note again after every node refused its transaction", () => {
  const { begun } = lanesOf(1);
  const refused = begun(0);
  refused.lane.withdraw(refused);
  assert.equal(begun(1).tx, refused.tx);
});

test("a wallet keeps spending its latest note after older transfers become final", () => {
  const { lanes, begun, grow } = lanesOf(1);
  let last: Transfer | undefined;
  for (let n = 0; n < 14; n++) {
    const transfer = begun(n);
    const note = last && outputNotes(last.signed.tx.ledger)[0]?.id;
    if (note !== undefined) assert.deepEqual(transfer.signed.tx.ledger.inputs, [note]);
    grow([transfer], [], []);
    last = transfer;
  }
  assert.deepEqual(lanes.tracker.missing(), []);
});
