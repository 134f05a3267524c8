import assert from "node:assert/strict";
import test from "node:test";
import { signSelfTransfer, signTransfer, type Wallet } from "../../../../../lib/model/chain/wallet.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import { Forge } from "../machine/support/blocks.ts";
import { createFixture, slotTime, WALLET_VALUE } from "../machine/support/network.ts";
import { Mesh } from "./support/mesh.ts";
import { withStolenProofs } from "./support/proofs.ts";

const fixture = createFixture({ nodes: 6, wallets: 2, consensus: { f: 0.5 } });
const forge = new Forge(fixture);
const [alice, mallory] = fixture.wallets as [Wallet, Wallet];
const note = genesisNoteOf(fixture.genesis, alice.pk)?.id ?? "";
const HONEST = fixture.names.slice(0, 5);
const { name: leader, slot } = forge.winner(1);

function mesh(): Mesh {
  const it = new Mesh(fixture, HONEST, ["mallory"], slotTime(slot) - 1);
  // No node is Online at the start of the slot, so none proposes.
  it.at(slotTime(slot));
  return it;
}

test("a node doesn't relay an invalid block, which would otherwise circulate forever", () => {
  const one = signSelfTransfer(alice, note, WALLET_VALUE);
  const two = signTransfer(alice, [note], [{ value: WALLET_VALUE, pk: mallory.pk }]);
  const doubleSpend = forge.block(leader, slot, fixture.genesis.id, [one, two]);
  const nodes = mesh();
  for (const name of HONEST) nodes.say("mallory", name, { type: "block", block: doubleSpend });
  assert.equal(nodes.settle(), 0, "messages between honest nodes");
  for (const machine of nodes.machines()) assert.equal(machine.block(doubleSpend.id), null);
});

test("a node doesn't relay a block with swapped proofs, and still accepts the original", () => {
  const good = forge.block(leader, slot, fixture.genesis.id, [signSelfTransfer(alice, note, WALLET_VALUE)]);
  const bad = withStolenProofs(mallory, good);
  assert.equal(bad.id, good.id);
  const nodes = mesh();
  for (const name of HONEST) nodes.say("mallory", name, { type: "block", block: bad });
  assert.equal(nodes.settle(), 0, "messages between honest nodes");
  nodes.say("mallory", HONEST[0] as string, { type: "block", block: good });
  const passedOn = nodes.settle();
  assert.ok(passedOn <= HONEST.length ** 2, `${passedOn} messages for one block`);
  for (const machine of nodes.machines()) assert.equal(machine.block(good.id), good);
});
