import assert from "node:assert/strict";
import test from "node:test";
import { buildBlock } from "../../stand-in/chain/build.ts";
import { Chain } from "../../stand-in/chain/chain.ts";
import type { Entry } from "../../stand-in/chain/entry.ts";
import { leastFee, storageAfter } from "../../stand-in/chain/fees.ts";
import { transactionHash } from "../../stand-in/chain/hashes.ts";
import { draw } from "../../stand-in/chain/lottery.ts";
import { zkSign } from "../../stand-in/chain/proofs.ts";
import { Rules } from "../../stand-in/chain/rules.ts";
import type { Operation, Transaction } from "../../stand-in/chain/types.ts";
import { decodeDeployment } from "../../stand-in/config/deployment.ts";
import { readYaml } from "../../stand-in/config/yaml.ts";
import recorded from "./recorded/block.json" with { type: "json" };
import { deploymentFile, genesisBlock, keysOf, notesFor, toYaml } from "./support/files.ts";

const GENESIS = genesisBlock(notesFor(["a", "b"]), "test", 1_800_000_000);
const NOTE = "ab".repeat(32);

function chainWith(k: number, chance: [number, number]): Chain {
  const deployment = decodeDeployment(readYaml(toYaml(deploymentFile("test", GENESIS, k, chance))));
  const chain = new Chain(deployment.cryptarchia.genesis_block, new Rules(deployment));
  chain.goOnline();
  return chain;
}

/** Adds a block and returns its entry. Different notes produce different blocks. */
function extend(chain: Chain, parent: Entry, slot: number, note = NOTE, transactions: Transaction[] = []): Entry {
  const block = buildBlock(parent, slot, note, transactions);
  assert.equal(chain.add(block), null);
  return chain.entries.get(block.header.id) as Entry;
}

function transactionOf(ops: Operation[]): Transaction {
  const hash = transactionHash(ops);
  // The signature of a message is checked on submission, and not by the leader.
  const proofs = ops.map(({ opcode }) =>
    opcode === 17 ? { Ed25519Sig: "" } : { ZkSig: zkSign(hash, [keysOf("a").fee.public]) },
  );
  return { hash, ops, proofs };
}

/** Spends a genesis note. Whatever the outputs don't use is the fee. */
function payment(chain: Chain, index: number, fee: number): Operation {
  const notes = [...chain.genesis.ledger.notes].filter(([, { pk }]) => pk === keysOf("a").fee.public);
  const [id, { value, pk }] = notes[index] as (typeof notes)[number];
  return { opcode: 0, payload: { inputs: [id], outputs: [{ value: value - fee, pk }] } };
}

test("the stand-in computes the same fees as the real node charged", () => {
  const [transfer, inscription] = recorded.block.transactions.map(({ mantle_tx }) => mantle_tx.ops as Operation[]);
  assert.equal(leastFee(transfer as Operation[], 1), 834);
  // The client offered 12 % more than the minimum fee.
  assert.equal(Math.ceil(leastFee(inscription as Operation[], 1) * 1.12), 1_160);
});

test("the longest chain wins, and ties go to the block seen first", () => {
  const chain = chainWith(10, [1, 2]);
  const first = extend(chain, chain.genesis, 1);
  const second = extend(chain, chain.genesis, 1, "cd".repeat(32));
  assert.equal(chain.tip, first);
  const longer = extend(chain, second, 2);
  assert.equal(chain.tip, longer);
});

test("a block is final after k more blocks, and forks below it are then ignored", () => {
  const chain = chainWith(2, [1, 2]);
  const blocks = [chain.genesis];
  for (let slot = 1; slot <= 5; slot++) blocks.push(extend(chain, blocks.at(-1) as Entry, slot));
  assert.equal(chain.final, blocks[3]);
  assert.equal(chain.add(buildBlock(blocks[2] as Entry, 9, NOTE, [])), "ForkBelowFinalBlock");
});

test("the stand-in node stores a fork until a competing block is final", () => {
  const chain = chainWith(1, [1, 2]);
  const first = extend(chain, chain.genesis, 1);
  const fork = extend(chain, chain.genesis, 2);
  assert.equal(chain.stored(fork.id), fork);
  const third = extend(chain, extend(chain, first, 3), 4);
  assert.deepEqual(
    [fork, first, third].map(({ id }) => chain.stored(id)?.id),
    [undefined, first.id, third.id],
  );
});

test("a leader skips transactions with too low a fee or the wrong parent", () => {
  const chain = chainWith(10, [1, 2]);
  const inscription = (parent: string): Operation => ({
    opcode: 17,
    payload: { channel_id: "11".repeat(32), inscription: "6869", parent, signer: "22".repeat(32) },
  });
  const paid = transactionOf([payment(chain, 0, 2_000)]);
  const underfunded = transactionOf([payment(chain, 1, 100)]);
  const unfunded = transactionOf([inscription("00".repeat(32))]);
  const misplaced = transactionOf([inscription("33".repeat(32)), payment(chain, 2, 2_000)]);
  const { chosen, removed } = chain.choose(chain.tip, 1, [paid, underfunded, unfunded, misplaced]);
  assert.deepEqual(chosen, [paid]);
  assert.deepEqual(removed, [underfunded, unfunded, misplaced]);
});

test("the storage price is constant in idle epochs, and rises by 1 with each epoch of growing use", () => {
  const chain = chainWith(1, [1, 2]);
  let tip = chain.genesis;
  const prices = [1, 19, 20, 39, 40].map((slot) => {
    tip = extend(chain, tip, slot);
    return tip.storagePrice;
  });
  assert.deepEqual(prices, [1, 1, 1, 1, 1]);
  const used = storageAfter({ ...tip, epochBytes: 1_000 }, 1);
  assert.deepEqual([used.storagePrice, storageAfter({ ...used, epochBytes: 1_000 }, 1).storagePrice], [2, 3]);
});

test("a node with half of the stake wins the expected fraction of slots", () => {
  const chain = chainWith(1_000, [1, 2]);
  const keys = new Set([keysOf("a").stake.public]);
  let won = 0;
  for (let slot = 1; slot <= 2_000; slot++) if (draw(chain.genesis, slot, keys, chain.rules, NOTE)) won++;
  const expected = 2_000 * (1 - 0.5 ** 0.5);
  assert.ok(Math.abs(won - expected) < 100, `${won} slots instead of about ${expected}`);
});

test("on the stand-in node, a note wins every slot after an epoch without a block", () => {
  const chain = chainWith(1, [1, 2]);
  const keys = new Set([keysOf("a").stake.public]);
  for (let slot = 1_000; slot < 1_020; slot++) assert.ok(draw(chain.genesis, slot, keys, chain.rules, NOTE));
});
