import assert from "node:assert/strict";
import test from "node:test";
import { hexToBytes } from "../../../../../lib/core/bytes.ts";
import { electorateOf, proveLeadership } from "../../../../../lib/model/chain/leadership.ts";
import { blockRoot, headerId, notePk } from "../../../../../lib/model/chain/suite.ts";
import { type Block, type Header, type SignedTx, ZERO_ID } from "../../../../../lib/model/chain/types.ts";
import { signInscription, signSelfTransfer, signTransfer, type Wallet } from "../../../../../lib/model/chain/wallet.ts";
import { Machine } from "../../../../../lib/nodes/embedded/machine/machine.ts";
import { createSharedMemo, LEDGER_RULES } from "../../../../../lib/nodes/embedded/machine/verifier.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import { Forge } from "./support/blocks.ts";
import { createFixture, slotTime, WALLET_VALUE } from "./support/network.ts";

/** f is small enough that some nodes lose the lottery in each slot. */
const fixture = createFixture({ nodes: 4, wallets: 3, consensus: { f: 0.5 } });
const forge = new Forge(fixture);
const [alice, bob] = fixture.wallets as [Wallet, Wallet, Wallet];
const aliceNote = genesisNoteOf(fixture.genesis, alice.pk)?.id ?? "";
const { name: winner, slot } = forge.winner(1);

/** Sends a block to a new machine for each node. Returns which of them accept it, and their warnings. */
function verdicts(block: Block, before: readonly Block[] = []): { accepted: boolean[]; logs: string[] } {
  const logs: string[] = [];
  const accepted = fixture.names.map((name) => {
    const now = slotTime(Math.max(...[...before, block].map(({ header }) => header.slot)));
    const machine: Machine = new Machine({ ...fixture.config(name), neighbours: ["peer"] }, null, now);
    machine.start(now);
    for (const one of [...before, block]) {
      const { outputs } = machine.handle(
        { type: "message", from: "peer", message: { type: "block", block: one } },
        now,
      );
      for (const output of outputs) if (output.type === "log" && output.level === "WARN") logs.push(output.text);
    }
    return machine.block(block.id) !== null;
  });
  return { accepted, logs };
}

function assertRefused(block: Block, reason: RegExp): void {
  const { accepted, logs } = verdicts(block);
  assert.deepEqual(accepted, [false, false, false, false]);
  assert.equal(logs.length, 4, "every machine logs the reason");
  for (const text of logs) assert.match(text, reason);
}

function withTxs(...txs: SignedTx[]): Block {
  return forge.block(winner, slot, fixture.genesis.id, txs);
}

test("every node accepts an honest block", () => {
  const block = withTxs(signSelfTransfer(alice, aliceNote, WALLET_VALUE));
  assert.deepEqual(verdicts(block), { accepted: [true, true, true, true], logs: [] });
});

test("a node refuses a header from a node that lost the lottery", () => {
  assertRefused(forge.block(forge.loser(slot), slot), /did not win slot/);
});

test("a node refuses a header with another leader's proof of leadership", () => {
  const loser = forge.leader(forge.loser(slot));
  const { leadership } = withTxs().header;
  const header: Header = { parent: fixture.genesis.id, slot, blockRoot: blockRoot([]), leadership };
  const id = headerId(header);
  assertRefused({ id, header, signature: loser.sign(hexToBytes(id)), txs: [] }, /signature is not the leader's/);
});

test("a node refuses a proof of leadership that its leader reuses in another slot", () => {
  const leader = forge.leader(winner);
  let other = slot + 1;
  while (forge.leads(winner, other)) other++;
  const leadership = proveLeadership(leader, electorateOf(fixture.genesis), slot);
  const header: Header = { parent: fixture.genesis.id, slot: other, blockRoot: blockRoot([]), leadership };
  const id = headerId(header);
  assertRefused({ id, header, signature: leader.sign(hexToBytes(id)), txs: [] }, /VRF proof is invalid/);
});

test("a node refuses a block that was changed after signing", () => {
  const block = withTxs();
  const header = { ...block.header, parent: ZERO_ID };
  assertRefused({ ...block, header }, /id is not the hash/);
  assertRefused({ ...block, header, id: headerId(header) }, /signature is not the leader's/);
  assertRefused({ ...block, txs: [signSelfTransfer(alice, aliceNote, WALLET_VALUE)] }, /block root/);
});

test("a node refuses a block whose slot is before its parent's", () => {
  const later = forge.winner(slot + 1);
  const parent = forge.block(later.name, later.slot);
  const { accepted, logs } = verdicts(forge.block(winner, slot, parent.id), [parent]);
  assert.deepEqual(accepted, [false, false, false, false]);
  assert.equal(logs.length, 4);
  for (const text of logs) assert.match(text, /its slot is not after its parent's/);
});

test("a node refuses a block far ahead of the clock and holds one slightly ahead", () => {
  const name = fixture.names[0] as string;
  const { name: leader, slot: due } = forge.winner(20);
  const block = forge.block(leader, due);
  const show = (now: number) => {
    const machine = new Machine({ ...fixture.config(name), neighbours: ["peer"] }, null, now);
    machine.start(now);
    machine.handle({ type: "message", from: "peer", message: { type: "block", block } }, now);
    return machine;
  };
  assert.equal(show(slotTime(due - 3)).block(block.id), null);
  const machine = show(slotTime(due - 1));
  assert.equal(machine.block(block.id), null);
  machine.handle({ type: "tick" }, slotTime(due));
  assert.ok(machine.block(block.id));
});

test("a node refuses a block with a double spend", () => {
  const one = signSelfTransfer(alice, aliceNote, WALLET_VALUE);
  const two = signTransfer(alice, [aliceNote], [{ value: WALLET_VALUE, pk: bob.pk }]);
  assertRefused(withTxs(one, two), /transaction 1: input .* does not exist or is spent/);
  assertRefused(
    withTxs(signTransfer(alice, [aliceNote, aliceNote], [{ value: 2n * WALLET_VALUE, pk: bob.pk }])),
    /spent twice/,
  );

  const parent = withTxs(one);
  const next = forge.winner(slot + 1);
  const child = forge.block(next.name, next.slot, parent.id, [two]);
  const { accepted, logs } = verdicts(child, [parent]);
  assert.deepEqual(accepted, [false, false, false, false]);
  for (const text of logs) assert.match(text, /does not exist or is spent/);
});

test("a node refuses a block that creates or burns value", () => {
  assertRefused(
    withTxs(signTransfer(alice, [aliceNote], [{ value: WALLET_VALUE + 1n, pk: bob.pk }])),
    /is not the gas cost/,
  );
  assertRefused(
    withTxs(signTransfer(alice, [aliceNote], [{ value: WALLET_VALUE - 1n, pk: bob.pk }])),
    /is not the gas cost/,
  );
  assertRefused(withTxs(signTransfer(alice, [], [{ value: 1n, pk: alice.pk }])), /is not the gas cost/);
});

test("a node refuses a block with an invalid transaction signature", () => {
  const good = signSelfTransfer(alice, aliceNote, WALLET_VALUE);
  const flipped = good.ledgerProof.slice();
  flipped[40] = (flipped[40] ?? 0) ^ 1;
  assertRefused(withTxs({ ...good, ledgerProof: flipped }), /ledger proof is not a valid signature/);
  assertRefused(
    withTxs(signTransfer(bob, [aliceNote], [{ value: WALLET_VALUE, pk: bob.pk }])),
    /belongs to another key/,
  );
  const inscription = signInscription({ channel: "aa".repeat(32), inscription: Uint8Array.of(1), parent: ZERO_ID });
  const forged: SignedTx = { ...inscription, opProofs: [{ type: "ed25519", signature: new Uint8Array(64) }] };
  assertRefused(withTxs(forged), /operation 0 is not signed/);
});

test("a node refuses a block that spends a leader note", () => {
  const signer = forge.leader(winner);
  const note = fixture.genesis.leaders.find(({ key }) => key === signer.key)?.note ?? "";
  const owner: Wallet = { signer, pk: notePk(signer.key) };
  assertRefused(withTxs(signTransfer(owner, [note], [{ value: 1_000n, pk: bob.pk }])), /is a leader note/);
});

test("a node accepts a block after a copy with the same id but invalid signatures", () => {
  const good = withTxs(signSelfTransfer(alice, aliceNote, WALLET_VALUE));
  const tampered: Block = { ...good, txs: good.txs.map((tx) => ({ ...tx, ledgerProof: new Uint8Array(128) })) };
  assert.equal(tampered.id, good.id);
  assert.deepEqual(verdicts(good, [tampered]).accepted, [true, true, true, true]);
});

test("a node verifies a faulty leader's block even if both share a cache of results", () => {
  const memo = createSharedMemo();
  const twice = { ...LEDGER_RULES, arrange: (txs: readonly SignedTx[]) => [...txs, ...txs] };
  const maker = new Machine({ ...fixture.config(winner), neighbours: [] }, null, 0, memo, twice);
  maker.start(0);
  maker.handle({ type: "submit", call: 0, tx: signSelfTransfer(alice, aliceNote, WALLET_VALUE) }, 0);
  const now = slotTime(slot);
  maker.handle({ type: "tick" }, now);
  const block = maker.block(maker.info().tip);
  assert.equal(block?.txs.length, 2);
  const other = new Machine({ ...fixture.config(winner), neighbours: ["peer"] }, null, now, memo);
  other.start(now);
  other.handle({ type: "message", from: "peer", message: { type: "block", block } }, now);
  assert.equal(other.block(block.id), null);
});
