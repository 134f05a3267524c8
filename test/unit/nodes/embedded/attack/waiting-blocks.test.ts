import assert from "node:assert/strict";
import test from "node:test";
import type { Block, SignedTx } from "../../../../../lib/model/chain/types.ts";
import { signSelfTransfer, type Wallet } from "../../../../../lib/model/chain/wallet.ts";
import { Machine } from "../../../../../lib/nodes/embedded/machine/machine.ts";
import { createSharedMemo } from "../../../../../lib/nodes/embedded/machine/verifier.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import { Forge } from "../machine/support/blocks.ts";
import { createFixture, slotTime, WALLET_VALUE } from "../machine/support/network.ts";
import { Mesh } from "./support/mesh.ts";
import { withStolenProofs } from "./support/proofs.ts";

/*
 * A block's id doesn't cover its transactions' proofs, and a proof can only be checked against the parent's state. So a
 * block that is waiting for its parent may turn out to be a forgery with a valid id.
 */
const fixture = createFixture({ nodes: 3, wallets: 2, consensus: { f: 1 } });
const forge = new Forge(fixture);
const [VICTIM, HONEST, LEADER] = fixture.names as [string, string, string];
const [alice, mallory] = fixture.wallets as [Wallet, Wallet];
const transfer: SignedTx = signSelfTransfer(alice, genesisNoteOf(fixture.genesis, alice.pk)?.id ?? "", WALLET_VALUE);
const first = forge.block(LEADER, 1);
const good = forge.block(LEADER, 2, first.id, [transfer]);
const bad = withStolenProofs(mallory, good);

/**
 * Gives an honest node both blocks. The victim receives the second with forged proofs from the attacker, then the
 * original.
 */
function ambush(now: number, before: readonly Block[]): Mesh {
  const nodes = new Mesh(fixture, [HONEST, VICTIM], ["mallory"], now);
  for (const block of [first, good]) nodes.say("mallory", HONEST, { type: "block", block });
  nodes.drop();
  for (const block of [...before, bad]) nodes.say("mallory", VICTIM, { type: "block", block });
  nodes.say(HONEST, VICTIM, { type: "block", block: good });
  nodes.drop();
  return nodes;
}

function assertGood(nodes: Mesh): void {
  assert.equal(nodes.machine(VICTIM).block(good.id)?.txs[0], transfer);
  assert.equal(nodes.machine(VICTIM).totalValue(), 3_000n + 2n * WALLET_VALUE);
}

test("a node accepts the genuine version of an orphan block after a forged one", () => {
  const nodes = ambush(slotTime(5), []);
  nodes.say(HONEST, VICTIM, { type: "block", block: first });
  nodes.settle();
  assertGood(nodes);
});

test("a node accepts the genuine version of an early block after a forged one", () => {
  const nodes = ambush(slotTime(1), [first]);
  nodes.tick(HONEST, slotTime(2));
  nodes.drop();
  nodes.at(slotTime(2));
  assertGood(nodes);
});

test("the shared cache of ledger states is keyed by a block's content, not just its id", () => {
  const memo = createSharedMemo();
  const see = (name: string, blocks: readonly Block[]) => {
    const machine = new Machine({ ...fixture.config(name), neighbours: ["mallory"] }, null, slotTime(5), memo);
    machine.start(slotTime(5));
    for (const block of blocks)
      machine.handle({ type: "message", from: "mallory", message: { type: "block", block } }, slotTime(5));
    return machine;
  };
  assert.ok(see(HONEST, [first, good]).block(good.id));
  assert.ok(see(VICTIM, [first, bad]).block(good.id) === null);
});
