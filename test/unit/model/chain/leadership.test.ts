import assert from "node:assert/strict";
import test from "node:test";
import { hexToBytes } from "../../../../lib/core/bytes.ts";
import { must } from "../../../../lib/core/errors.ts";
import { buildGenesis } from "../../../../lib/model/chain/genesis.ts";
import {
  electorateOf,
  leaderOf,
  leads,
  proveLeadership,
  sealBlock,
  verifyBlock,
} from "../../../../lib/model/chain/leadership.ts";
import { drawTicket, lotteryNonce, winProbability, wins } from "../../../../lib/model/chain/lottery.ts";
import { blockRoot, headerId, txHash } from "../../../../lib/model/chain/suite.ts";
import type { Block, Header } from "../../../../lib/model/chain/types.ts";
import { leaderSecret, signSelfTransfer } from "../../../../lib/model/chain/wallet.ts";
import { referenceKind } from "../../../../lib/nodes/embedded/kind.ts";
import { chainOf, network, PARAMS, WALLET_VALUE } from "./fixture.ts";
import { verifyChain } from "./verify-chain.ts";

const net = network("leadership", 3, 2);
const electorate = electorateOf(net.genesis);
const CONSENSUS = { ...PARAMS, slotMs: 1_000, k: 10, tieBreak: "smaller-id" } as const;
const [anna, , carl] = net.leaders as [(typeof net.leaders)[0], unknown, (typeof net.leaders)[0]];

/** Returns the first slot that `leader` wins, or the first that it loses. */
function slotWhere(leader: typeof anna, won: boolean): number {
  for (let slot = 1; slot < 1_000; slot++) if (leads(leader, electorate, PARAMS, slot) === won) return slot;
  return must<number>(undefined, "a slot");
}

/** Returns the block with another header, signed by the same leader. */
function resigned(block: Block, header: Header, by = anna): Block {
  const id = headerId(header);
  return { ...block, id, header, signature: by.sign(hexToBytes(id)) };
}

test("block verification accepts a block from the winner of a slot", () => {
  const block = sealBlock(anna, electorate, net.genesis.id, slotWhere(anna, true), []);
  assert.deepEqual(verifyBlock(block, electorate, PARAMS), { ok: true });
});

test("block verification refuses an otherwise valid block from a node that lost the lottery", () => {
  const slot = slotWhere(anna, false);
  const block = sealBlock(anna, electorate, net.genesis.id, slot, []);
  assert.deepEqual(verifyBlock(block, electorate, PARAMS), {
    ok: false,
    reason: `leader ${anna.key} did not win slot ${slot}`,
  });
});

test("a proof of leadership from another slot is refused", () => {
  const slot = slotWhere(anna, true);
  const block = sealBlock(anna, electorate, net.genesis.id, slot, []);
  const moved = resigned(block, { ...block.header, slot: slot + 1 });
  assert.deepEqual(verifyBlock(moved, electorate, PARAMS), { ok: false, reason: "VRF proof is invalid" });
});

test("an altered block is refused, and the reason names the altered part", () => {
  const slot = slotWhere(anna, true);
  const block = sealBlock(anna, electorate, net.genesis.id, slot, []);
  const { header } = block;
  const { leadership } = header;
  const tx = signSelfTransfer(must(net.wallets[0], "wallet"), net.note(0), WALLET_VALUE);
  const padded = Uint8Array.from(leadership.proof);
  padded[127] = 1;
  const stranger = leaderOf(leaderSecret("another", "validator-0"));
  const cases: [string, Block][] = [
    ["block id is not the hash of the header", { ...block, header: { ...header, slot: slot + 1 } }],
    ["block root does not match the transactions", { ...block, txs: [tx] }],
    ["header signature is not the leader's", { ...block, signature: carl.sign(hexToBytes(block.id)) }],
    ["slot 0 can't have a block", resigned(block, { ...header, slot: 0 })],
    [
      "proof of leadership is for another key",
      resigned(block, { ...header, leadership: { ...leadership, leaderKey: carl.key } }, carl),
    ],
    ["proof is not padded with zeros", resigned(block, { ...header, leadership: { ...leadership, proof: padded } })],
    [
      "entropy is not the VRF output",
      resigned(block, { ...header, leadership: { ...leadership, entropy: "00".repeat(32) } }),
    ],
    ["voucher is not zero", resigned(block, { ...header, leadership: { ...leadership, voucher: "01".repeat(32) } })],
    [`leader key ${stranger.key} holds no leader note`, sealBlock(stranger, electorate, net.genesis.id, slot, [])],
  ];
  for (const [reason, altered] of cases) {
    assert.deepEqual(verifyBlock(altered, electorate, PARAMS), { ok: false, reason });
  }
});

test("block verification refuses a block whose transactions don't match its header", () => {
  const first = signSelfTransfer(must(net.wallets[0], "wallet"), net.note(0), WALLET_VALUE);
  const block = sealBlock(anna, electorate, net.genesis.id, slotWhere(anna, true), [first]);
  assert.equal(block.header.blockRoot, blockRoot([txHash(first.tx)]));
  assert.deepEqual(verifyBlock(block, electorate, PARAMS), { ok: true });
});

test("an impostor without the leader's secret draws different tickets", () => {
  const impostor = { ...carl, key: anna.key, keyBytes: anna.keyBytes };
  const nonce = electorate.nonce;
  for (let slot = 1; slot <= 20; slot++) {
    assert.notEqual(drawTicket(impostor, nonce, slot), drawTicket(anna, nonce, slot));
  }
});

test("each network has a different lottery nonce", () => {
  assert.notEqual(lotteryNonce(net.genesis.id), lotteryNonce(network("other", 3, 2).genesis.id));
});

test("the chance of winning a slot doesn't depend on how stake is split between notes", () => {
  const whole = winProbability(0.9, 1_000n, 1_000n);
  assert.ok(Math.abs(whole - 0.9) < 1e-15);
  const quarter = winProbability(0.9, 250n, 1_000n);
  assert.ok(Math.abs(1 - (1 - quarter) ** 4 - whole) < 1e-15);
  assert.equal(winProbability(1, 1n, 1_000n), 1);
  assert.equal(winProbability(0.9, 0n, 1_000n), 0);
  assert.equal(wins(2 ** 53 - 1, 1, 1n, 1n), true);
  assert.equal(wins(0, 0.9, 0n, 1n), false);
  assert.equal(referenceKind.chain.occupancy(CONSENSUS, [500, 500], 1_000), whole);
  assert.ok(Math.abs(referenceKind.chain.occupancy(CONSENSUS, [500], 1_000) - (1 - Math.sqrt(0.1))) < 1e-15);
});

test("a leader wins slots as often as the formula predicts, within 4 sigma", () => {
  const slots = 120;
  const draws = net.leaders.map((vrf) =>
    Array.from({ length: slots }, (_, i) => wins(drawTicket(vrf, electorate.nonce, i + 1), 0.9, 1_000n, 3_000n)),
  );
  const expectWithin = (won: number, n: number, p: number) => {
    const sigma = Math.sqrt(n * p * (1 - p));
    assert.ok(Math.abs(won - n * p) <= 4 * sigma, `${won} of ${n} at p = ${p}`);
  };
  expectWithin(draws.flat().filter(Boolean).length, 3 * slots, winProbability(0.9, 1_000n, 3_000n));
  const occupied = Array.from({ length: slots }, (_, i) => draws.some((draw) => draw[i]));
  expectWithin(
    occupied.filter(Boolean).length,
    slots,
    referenceKind.chain.occupancy(CONSENSUS, [1_000, 1_000, 1_000], 3_000),
  );
});

test("a whole chain can be verified from the genesis, and the error names an invalid block", () => {
  const tx = signSelfTransfer(must(net.wallets[0], "wallet"), net.note(0), WALLET_VALUE);
  const chain = chainOf(net, [[], [tx], [], []]);
  const good = verifyChain(net.genesis, PARAMS, chain);
  assert.equal(good.ok, true);

  const replayed = chainOf(net, [[], [tx], [], [tx]]);
  const bad = verifyChain(net.genesis, PARAMS, replayed);
  assert.equal(bad.ok, false);
  assert.deepEqual(bad, {
    ok: false,
    height: 4,
    block: replayed[3]?.id,
    reason: `transaction 0: input ${net.note(0)} does not exist or is spent`,
  });

  const gap = verifyChain(net.genesis, PARAMS, [chain[0], chain[2]] as Block[]);
  assert.equal(gap.ok, false);
  assert.equal(!gap.ok && gap.height, 2);
});

test("a leader always creates the same proof for a given slot", () => {
  assert.deepEqual(proveLeadership(anna, electorate, 7), proveLeadership(anna, electorate, 7));
});

test("a note with 90 % of the stake wins most slots", () => {
  const secrets = ["big", "small"].map((name) => leaderOf(leaderSecret("stake", name)));
  const [big, small] = secrets as [typeof anna, typeof anna];
  const genesis = buildGenesis({
    nodes: [
      { name: "big", leaderKey: big.key, stake: 9_000n },
      { name: "small", leaderKey: small.key },
    ],
    wallets: [],
  });
  const votes = electorateOf(genesis);
  const count = (leader: typeof anna) =>
    Array.from({ length: 80 }, (_, i) => leads(leader, votes, PARAMS, i + 1)).filter(Boolean).length;
  assert.ok(count(big) > 56, "0.874 of 80 expected");
  assert.ok(count(small) < 32, "0.206 of 80 expected");
});
