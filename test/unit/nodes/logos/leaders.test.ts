import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../../../lib/index.ts";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import { epochSlots } from "../../../../lib/model/node/chain-definition.ts";
import { nodeKeys } from "../../../../lib/nodes/logos/keys.ts";
import { Leaders } from "../../../../lib/nodes/logos/leaders.ts";
import { createdNotes } from "../../../../lib/nodes/logos/transactions/transaction.ts";
import { walletKeys } from "../../../../lib/nodes/logos/transactions/wallets.ts";
import { elementFromHex, elementHex, elementOf, type KeyPair } from "../../../../lib/nodes/real/keys.ts";
import { poseidon2 } from "../../../../lib/nodes/real/poseidon2.ts";
import type { JsonLedgerTx } from "../../../../lib/nodes/real/transaction.ts";
import { plannedForRealNodes } from "./planned.ts";

const NODES = ["validator-0", "validator-1", "validator-2"] as const;
const [A, B, C] = NODES;

function entropyOf(slot: number, note: string, secret: string): string {
  return elementHex(poseidon2([elementOf("NONCE_CONTRIB_V1"), BigInt(slot), ...[note, secret].map(elementFromHex)]));
}

function network(isShared = false) {
  const written = scenario("leaders")
    .topologyWith((t) => (isShared ? t.sharedStake() : t).networkFull().validators(3).securityParam(30))
    .wallets(1)
    .build();
  const plan = plannedForRealNodes(written);
  const keysOf = (node: string) => nodeKeys(plan.seed, node);
  const wallet = walletKeys(plan)[0] as KeyPair;
  const owners = [...NODES.flatMap((node) => [keysOf(node).stake, keysOf(node).fees]), wallet];
  const notes = createdNotes({ inputs: [], outputs: owners.map((key) => ({ value: 1_000, pk: key.public })) });
  const leaders = new Leaders(plan, "direct", notes);
  const noteOf = (key: KeyPair) => notes[owners.findIndex((one) => one.public === key.public)]?.id ?? ZERO_ID;
  /** Returns the candidates for a block that this key's note has won. */
  const wonBy = (key: KeyPair, { slot = 5, note = noteOf(key), transfers = [] as JsonLedgerTx[] } = {}) => {
    const election = { entropy: entropyOf(slot, note, key.secret), transfers };
    return leaders.of({ id: ZERO_ID, parent: ZERO_ID, slot, txs: [], messages: [], leaderKey: ZERO_ID, election });
  };
  return { plan, leaders, keysOf, wallet, noteOf, wonBy };
}

test("the test helpers compute the same entropy for a recorded block as the real node did", () => {
  const note = "e2fe8291256b644d82dc044c68ae751c765805a0c0b06f07a6c1a76ad3671f02";
  const secret = "16038d755b318b0d21f273c846584dd4e7ac0c63a8270b0f8db1cc23e1cb8323";
  assert.equal(entropyOf(31, note, secret), "6ba92f00bb58fdce982e048afb662188a42dd410b7df98bd2ff32fab60ec831e");
});

test("a block's header identifies the leader if a node's stake or fee note won the slot, but not if a wallet's note won", () => {
  const { keysOf, wallet, wonBy } = network();
  assert.deepEqual([wonBy(keysOf(B).stake), wonBy(keysOf(C).fees), wonBy(wallet)], [[B], [C], NODES]);
});

test("a block's header points to both nodes that hold the winning key, whether they share a stake or a patch gives them the key", () => {
  const twins = network(true);
  assert.deepEqual(twins.wonBy(twins.keysOf(A).stake), [A, B]);
  const { leaders, keysOf, wonBy } = network();
  leaders.notePatch(C, JSON.stringify({ kms: { key: keysOf(A).stake.secret } }));
  assert.deepEqual(wonBy(keysOf(A).stake), [A, C]);
});

test("a block header identifies a node that won the slot with a note from a later transfer", () => {
  const { plan, keysOf, noteOf, wonBy } = network();
  const transfer = { inputs: [noteOf(keysOf(A).stake)], outputs: [{ value: 900, pk: keysOf(B).stake.public }] };
  wonBy(keysOf(C).stake, { transfers: [transfer] });
  assert.deepEqual(wonBy(keysOf(B).stake, { slot: 2 * epochSlots(plan), note: createdNotes(transfer)[0]?.id }), [B]);
});

test("a block won by an unknown note counts as made by an outsider only if earlier headers matched known notes and no new note can have won yet", () => {
  const { plan, keysOf, wonBy } = network();
  const ofUnknown = (slot: number) => wonBy(keysOf(A).stake, { slot, note: ZERO_ID });
  assert.equal(ofUnknown(5), null);
  wonBy(keysOf(A).stake);
  assert.deepEqual([ofUnknown(2 * epochSlots(plan) - 1), ofUnknown(2 * epochSlots(plan))], [[], null]);
});
