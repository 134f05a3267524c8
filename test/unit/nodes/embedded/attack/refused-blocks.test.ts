import assert from "node:assert/strict";
import test from "node:test";
import type { Block, SignedTx } from "../../../../../lib/model/chain/types.ts";
import { signSelfTransfer, type Wallet } from "../../../../../lib/model/chain/wallet.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import { Forge } from "../machine/support/blocks.ts";
import { createFixture, slotTime, WALLET_VALUE } from "../machine/support/network.ts";
import { Mesh } from "./support/mesh.ts";
import { withStolenProofs } from "./support/proofs.ts";

/*
 * Dishonest leaders build on blocks that no honest node accepts. An honest node should check each of these blocks only
 * once, and caching the result must never make it reject a valid block.
 */
const fixture = createFixture({ nodes: 3, wallets: 2, consensus: { f: 1 } });
const forge = new Forge(fixture);
const [VICTIM, LEADER, OTHER] = fixture.names as [string, string, string];
const [alice, mallory] = fixture.wallets as [Wallet, Wallet];
const UNKNOWN_NOTE = "11".repeat(32);
const bad = forge.block(LEADER, 1, undefined, [signSelfTransfer(alice, UNKNOWN_NOTE, WALLET_VALUE)]);
const fork: Block[] = [bad];
for (let slot = 2; slot <= 6; slot++) fork.push(forge.block(LEADER, slot, fork.at(-1)?.id));

const victim = () => new Mesh(fixture, [VICTIM], ["mallory"], slotTime(8));
const requests = (nodes: Mesh) => nodes.intercepted.filter(({ message }) => message.type === "sync-request");

test("a node doesn't fetch a fork built on a rejected block, and checks each of its blocks only once", () => {
  const nodes = victim();
  for (let round = 0; round < 3; round++) {
    for (const block of fork) nodes.say("mallory", VICTIM, { type: "block", block: { ...block } });
    nodes.settle();
  }
  assert.deepEqual(requests(nodes), []);
  const looks = fork.map(({ id }) => nodes.warnings.filter((text) => text.includes(`block 0x${id} from`)).length);
  assert.deepEqual(
    looks,
    fork.map(() => 1),
  );
});

test("a node doesn't refetch a rejected fork when its blocks arrive in reverse order", () => {
  const nodes = victim();
  for (const block of fork.toReversed()) nodes.say("mallory", VICTIM, { type: "block", block });
  nodes.settle();
  const asked = requests(nodes).length;
  for (const block of fork.toReversed()) nodes.say("mallory", VICTIM, { type: "block", block: { ...block } });
  nodes.settle();
  assert.equal(requests(nodes).length, asked);
});

test("a node accepts a valid block after a copy with forged proofs or a rejected parent", () => {
  const transfer: SignedTx = signSelfTransfer(alice, genesisNoteOf(fixture.genesis, alice.pk)?.id ?? "", WALLET_VALUE);
  const good = forge.block(OTHER, 2, undefined, [transfer]);
  const nodes = victim();
  nodes.say("mallory", VICTIM, { type: "block", block: bad });
  nodes.say("mallory", VICTIM, { type: "block", block: withStolenProofs(mallory, good) });
  const disguised = { ...good, header: { ...good.header, parent: bad.id } };
  nodes.say("mallory", VICTIM, { type: "block", block: disguised });
  nodes.say("mallory", VICTIM, { type: "block", block: good });
  nodes.settle();
  assert.equal(nodes.machine(VICTIM).block(good.id)?.txs[0], transfer);
});
