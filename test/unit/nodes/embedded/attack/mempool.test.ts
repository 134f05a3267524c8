import assert from "node:assert/strict";
import test from "node:test";
import { outputNotes } from "../../../../../lib/model/chain/ledger.ts";
import { txHash } from "../../../../../lib/model/chain/suite.ts";
import { type SignedTx, ZERO_ID } from "../../../../../lib/model/chain/types.ts";
import { signInscription, signSelfTransfer, signTransfer, type Wallet } from "../../../../../lib/model/chain/wallet.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import { createFixture, slotTime, WALLET_VALUE } from "../machine/support/network.ts";
import { Mesh } from "./support/mesh.ts";
import { provedBy } from "./support/proofs.ts";

const fixture = createFixture({ nodes: 3, wallets: 3, consensus: { f: 1 } });
const [alice, bob, mallory] = fixture.wallets as [Wallet, Wallet, Wallet];
const aliceNote = genesisNoteOf(fixture.genesis, alice.pk)?.id ?? "";
/** Bob spends a note that he is about to receive: when he sends his transfer, its input doesn't exist yet. */
const first = signTransfer(alice, [aliceNote], [{ value: WALLET_VALUE, pk: bob.pk }]);
const second = signSelfTransfer(bob, outputNotes(first.tx.ledger)[0]?.id ?? "", WALLET_VALUE);

function gossip(nodes: Mesh, tx: SignedTx): void {
  for (const name of fixture.names) nodes.say("mallory", name, { type: "tx", tx });
  nodes.settle();
}

function statuses(nodes: Mesh, tx: SignedTx): string[] {
  return nodes.machines().map((machine) => machine.txStatus([txHash(tx.tx)])[0]?.type ?? "");
}

test("a forged transfer sent before its input exists doesn't block the genuine one with the same hash", () => {
  const nodes = new Mesh(fixture, fixture.names, ["mallory"], slotTime(0));
  const stolen = provedBy(mallory, second);
  assert.equal(txHash(stolen.tx), txHash(second.tx));
  gossip(nodes, stolen);
  gossip(nodes, second);
  gossip(nodes, first);
  for (let slot = 1; slot <= 4; slot++) nodes.at(slotTime(slot));
  assert.deepEqual(statuses(nodes, second), ["in-block", "in-block", "in-block"]);
  for (const machine of nodes.machines()) {
    assert.equal(machine.mempoolMetrics().pendingItems, 0);
    assert.equal(machine.totalValue(machine.info().tip), 3_000n + 3n * WALLET_VALUE);
  }
});

test("a node reports a resubmitted transaction as a duplicate, even with different signatures", () => {
  const nodes = new Mesh(fixture, fixture.names, ["mallory"], slotTime(0));
  const [name] = fixture.names as [string];
  const submit = (tx: SignedTx) => {
    const answer = nodes.feed(name, { type: "submit", call: 0, tx }).find((output) => output.type === "submitted");
    return answer?.type === "submitted" ? answer.refusal?.reason : "no answer";
  };
  const inscription = signInscription({ channel: "aa".repeat(32), inscription: Uint8Array.of(1), parent: ZERO_ID });
  assert.equal(submit(second), undefined);
  assert.equal(submit({ ...second }), "Item already in mempool");
  assert.equal(submit(inscription), undefined);
  // Without inputs, anyone's ledger proof is valid, so a different proof doesn't make it a different transaction.
  const other = { ...inscription, ledgerProof: signTransfer(mallory, [], []).ledgerProof };
  assert.match(submit(other) ?? "", /Item already in mempool|not a valid signature/);
  assert.equal(nodes.machine(name).mempoolMetrics().pendingItems, 2);
});

test("a node keeps a valid transaction and rejects an invalid copy, whichever arrives first", () => {
  const nodes = new Mesh(fixture, fixture.names, ["mallory"], slotTime(0));
  gossip(nodes, provedBy(mallory, first));
  assert.deepEqual(statuses(nodes, first), ["unknown", "unknown", "unknown"]);
  gossip(nodes, { ...first, ledgerProof: new Uint8Array(128) });
  gossip(nodes, first);
  gossip(nodes, provedBy(mallory, first));
  assert.deepEqual(statuses(nodes, first), ["pending", "pending", "pending"]);
  for (let slot = 1; slot <= 4; slot++) nodes.at(slotTime(slot));
  assert.deepEqual(statuses(nodes, first), ["in-block", "in-block", "in-block"]);
});
