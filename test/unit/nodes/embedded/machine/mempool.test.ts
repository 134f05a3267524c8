import assert from "node:assert/strict";
import test from "node:test";
import { outputNotes } from "../../../../../lib/model/chain/ledger.ts";
import { messageId, txHash } from "../../../../../lib/model/chain/suite.ts";
import { type Op, type SignedTx, ZERO_ID } from "../../../../../lib/model/chain/types.ts";
import {
  signBlobOp,
  signInscription,
  signSelfTransfer,
  signTransfer,
  type Wallet,
} from "../../../../../lib/model/chain/wallet.ts";
import { Machine } from "../../../../../lib/nodes/embedded/machine/machine.ts";
import type { Refusal } from "../../../../../lib/nodes/embedded/machine/types.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import { createFixture, slotTime, WALLET_VALUE } from "./support/network.ts";

const CHANNEL = "c1".repeat(32);

/** A single node that wins every slot, stepped by the test. */
class Lonely {
  readonly fixture = createFixture({
    nodes: 1,
    wallets: 3,
    consensus: { f: 1, k: 3 },
    da: { samples: 1, members: [["absent"]] },
  });
  readonly machine: Machine = new Machine(this.fixture.config("validator-0"), null, 0);
  #slot = 0;
  #call = 0;

  constructor() {
    this.machine.start(0);
  }

  submit(tx: SignedTx): Refusal | null {
    const call = this.#call++;
    const { outputs } = this.machine.handle({ type: "submit", call, tx }, slotTime(this.#slot));
    const answer = outputs.find((output) => output.type === "submitted");
    assert.ok(answer?.type === "submitted" && answer.call === call);
    return answer.refusal;
  }

  /** Starts the next slot. Returns the transactions of its block, and the log line about it. */
  slot(): { txs: readonly SignedTx[]; line: string } {
    const { outputs } = this.machine.handle({ type: "tick" }, slotTime(++this.#slot));
    const block = this.machine.block(this.machine.info().tip);
    const log = outputs.find((output) => output.type === "log" && output.text.startsWith("proposed"));
    return { txs: block?.txs ?? [], line: log?.type === "log" ? log.text : "" };
  }

  wallet(index: number): Wallet {
    return this.fixture.wallets[index] as Wallet;
  }

  note(index: number): string {
    return genesisNoteOf(this.fixture.genesis, this.wallet(index).pk)?.id ?? "";
  }

  status(tx: SignedTx): string | undefined {
    return this.machine.txStatus([txHash(tx.tx)])[0]?.type;
  }
}

/** Creates inscriptions on one channel, each with the previous one as its parent. */
function pipeline(length: number): SignedTx[] {
  const txs: SignedTx[] = [];
  let parent = ZERO_ID;
  for (let i = 0; i < length; i++) {
    const tx = signInscription({ channel: CHANNEL, inscription: Uint8Array.of(i), parent });
    parent = messageId(tx.tx.ops[0] as Op);
    txs.push(tx);
  }
  return txs;
}

test("a node includes dependent channel messages in one block, whatever their order of arrival", () => {
  const node = new Lonely();
  const messages = pipeline(8);
  for (const tx of messages.toReversed()) assert.equal(node.submit(tx), null);
  const { txs, line } = node.slot();
  assert.deepEqual(
    txs.map(({ tx }) => txHash(tx)),
    messages.map(({ tx }) => txHash(tx)),
  );
  assert.match(line, /^proposed block with id 0x[0-9a-f]{64} containing 8 transactions \(0 removed\)$/);
});

test("a node includes a chain of transfers in one block", () => {
  const node = new Lonely();
  const first = signTransfer(node.wallet(0), [node.note(0)], [{ value: WALLET_VALUE, pk: node.wallet(1).pk }]);
  const passed = outputNotes(first.tx.ledger)[0]?.id ?? "";
  const second = signSelfTransfer(node.wallet(1), passed, WALLET_VALUE);
  assert.equal(node.submit(second), null);
  assert.deepEqual(node.slot().txs, []);
  assert.equal(node.status(second), "pending");
  assert.equal(node.submit(first), null);
  assert.equal(node.slot().txs.length, 2);
  assert.equal(node.machine.balance(node.wallet(1).pk), 2n * WALLET_VALUE);
  assert.equal(node.machine.totalValue(), 1_000n + 3n * WALLET_VALUE);
});

test("a node refuses a transaction that is already pending or included", () => {
  const node = new Lonely();
  const tx = signSelfTransfer(node.wallet(0), node.note(0), WALLET_VALUE);
  assert.equal(node.submit(tx), null);
  const twice = { status: 500, reason: "Item already in mempool" };
  assert.deepEqual(node.submit(tx), twice);
  assert.equal(node.status(tx), "pending");
  assert.deepEqual(node.machine.mempoolMetrics(), { pendingItems: 1, lastItemTimestamp: slotTime(0) });
  node.slot();
  assert.equal(node.status(tx), "in-block");
  assert.deepEqual(node.submit(tx), twice);
  assert.equal(node.machine.mempoolMetrics().pendingItems, 0);
});

test("a node refuses transactions that can never be valid", () => {
  const node = new Lonely();
  const good = signSelfTransfer(node.wallet(0), node.note(0), WALLET_VALUE);
  const manyOutputs = {
    inputs: [],
    outputs: Array.from({ length: 256 }, () => ({ value: 1n, pk: node.wallet(0).pk })),
  };
  const refusals: [SignedTx, number, RegExp][] = [
    [{ ...good, ledgerProof: new Uint8Array(128) }, 500, /ledger proof/],
    [signSelfTransfer(node.wallet(0), node.note(0), WALLET_VALUE + 1n), 500, /is not the gas cost/],
    [signSelfTransfer(node.wallet(1), node.note(0), WALLET_VALUE), 500, /belongs to another key/],
    [{ ...good, tx: { ...good.tx, ledger: manyOutputs } }, 500, /256 outputs, but a transaction holds at most 255/],
    [{ ...(pipeline(1)[0] as SignedTx), opProofs: [{ type: "none" }] }, 422, /operation 0 is not signed/],
  ];
  for (const [tx, status, reason] of refusals) {
    const refusal = node.submit(tx);
    assert.equal(refusal?.status, status);
    assert.match(refusal?.reason ?? "", reason);
  }
  assert.equal(node.submit(good), null, "an invalid copy blocks the valid one");
});

test("a node drops a conflicting transfer once the other one is final", () => {
  const node = new Lonely();
  const one = signSelfTransfer(node.wallet(0), node.note(0), WALLET_VALUE);
  const two = signTransfer(node.wallet(0), [node.note(0)], [{ value: WALLET_VALUE, pk: node.wallet(1).pk }]);
  node.submit(one);
  assert.equal(node.submit(two), null);
  node.slot();
  assert.deepEqual([node.status(one), node.status(two)], ["in-block", "pending"]);
  for (let slot = 0; slot < 3; slot++) node.slot();
  assert.equal(node.status(two), "unknown");
  const refusal = node.submit(two);
  assert.equal(refusal?.status, 500);
  assert.match(refusal?.reason ?? "", /already taken by a final transaction/);
});

test("a node includes at most 1,024 transactions in a block", () => {
  const node = new Lonely();
  for (const tx of pipeline(1_030)) assert.equal(node.submit(tx), null);
  assert.equal(node.slot().txs.length, 1_024);
  assert.equal(node.slot().txs.length, 6);
});

test("a node never includes a blob that wasn't dispersed", () => {
  const node = new Lonely();
  const tx = signBlobOp({ channel: CHANNEL, parent: ZERO_ID, blob: "b0".repeat(32), size: 31 });
  assert.equal(node.submit(tx), null);
  for (let slot = 0; slot < 10; slot++) assert.deepEqual(node.slot().txs, []);
  assert.equal(node.status(tx), "pending");
});
