import assert from "node:assert/strict";
import test from "node:test";
import { ed25519 } from "@noble/curves/ed25519.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { bytesToHex, concatBytes, hexToBytes } from "../../../../../lib/core/bytes.ts";
import { CodedError } from "../../../../../lib/core/errors.ts";
import { decodeBlock, encodeBlock } from "../../../../../lib/model/chain/binary.ts";
import { verifySignature } from "../../../../../lib/model/chain/keys.ts";
import { electorateOf, type Leader, verifyBlock } from "../../../../../lib/model/chain/leadership.ts";
import { lotteryInput } from "../../../../../lib/model/chain/lottery.ts";
import { headerId } from "../../../../../lib/model/chain/suite.ts";
import type { Block, Header, ProofOfLeadership } from "../../../../../lib/model/chain/types.ts";
import { verifyTx } from "../../../../../lib/model/chain/verify-tx.ts";
import { vrfEvaluate, vrfVerify } from "../../../../../lib/model/chain/vrf.ts";
import { signSelfTransfer, type Wallet } from "../../../../../lib/model/chain/wallet.ts";
import { Machine } from "../../../../../lib/nodes/embedded/machine/machine.ts";
import { genesisNoteOf } from "../../../../support/genesis-note.ts";
import { Forge } from "../../../../unit/nodes/embedded/machine/support/blocks.ts";
import {
  CONSENSUS,
  createFixture,
  slotTime,
  WALLET_VALUE,
} from "../../../../unit/nodes/embedded/machine/support/network.ts";

const fixture = createFixture({ nodes: 4, wallets: 1, consensus: { f: 0.5 } });
const forge = new Forge(fixture);
const electorate = electorateOf(fixture.genesis);
const PARAMS = { ...CONSENSUS, f: 0.5 };
const [alice] = fixture.wallets as [Wallet];
const transfer = signSelfTransfer(alice, genesisNoteOf(fixture.genesis, alice.pk)?.id ?? "", WALLET_VALUE);
const { name: winner, slot } = forge.winner(1);
const leader = forge.leader(winner);
const good = forge.block(winner, slot, fixture.genesis.id, [transfer]);

const { Point } = ed25519;
const ORDER = Point.Fn.ORDER;

/** Creates a block with a modified header and a valid signature, as a dishonest leader could. */
function resealed(change: Partial<Header>, by: Leader = leader): Block {
  const header = { ...good.header, ...change };
  const id = headerId(header);
  return { id, header, signature: by.sign(hexToBytes(id)), txs: good.txs };
}

function withProof(change: Partial<ProofOfLeadership>, by: Leader = leader): Block {
  return resealed({ leadership: { ...good.header.leadership, ...change } }, by);
}

function reasonAgainst(block: Block): string {
  const check = verifyBlock(block, electorate, PARAMS);
  return check.ok ? "" : check.reason;
}

function littleEndian(bytes: Uint8Array): bigint {
  return BigInt(`0x${bytesToHex(Uint8Array.from(bytes).reverse())}`);
}

test("a node rejects a block with a tampered leadership proof, even if the leader signed it", () => {
  assert.equal(reasonAgainst(good), "");
  const { proof } = good.header.leadership;
  for (let at = 0; at < 128; at++) {
    const altered = Uint8Array.from(proof);
    altered[at] = (altered[at] ?? 0) ^ 1;
    assert.notEqual(reasonAgainst(withProof({ proof: altered })), "", `byte ${at} of the proof`);
  }
  const other = forge.leader(fixture.names.find((name) => name !== winner) ?? "");
  const refused: Record<string, Block> = {
    "other entropy": withProof({ entropy: "0".repeat(64) }),
    "a voucher": withProof({ voucher: `01${"0".repeat(62)}` }),
    "another leader's key": withProof({ leaderKey: other.key }, other),
    "a stranger's key": withProof({ leaderKey: alice.signer.key }),
    "a proof of another slot": withProof(forge.block(winner, slot + 1).header.leadership),
    "a proof on another chain": withProof(
      new Forge(createFixture({ nodes: 4, seed: "world", wallets: 2 })).block(winner, slot).header.leadership,
    ),
  };
  for (const [what, block] of Object.entries(refused)) assert.notEqual(reasonAgainst(block), "", what);
});

test("a node refuses a leader key of small order, regardless of its proof", () => {
  const torsion = ["01", "ec", "00"].map(
    (first) => first + (first === "ec" ? `${"ff".repeat(30)}7f` : "00".repeat(31)),
  );
  for (const key of torsion) {
    const proof = concatBytes(hexToBytes(key), new Uint8Array(96));
    assert.match(reasonAgainst(withProof({ leaderKey: key, proof })), /not the leader's|holds no leader note/);
    assert.equal(vrfVerify(hexToBytes(key), new Uint8Array(0), new Uint8Array(80)), null);
    assert.equal(verifySignature(key, new Uint8Array(32), new Uint8Array(64)), false);
  }
});

test("a node rejects a block with an invalid slot and keeps running", () => {
  for (const bad of [0, -1, -0, 0.5, Number.NaN, Number.POSITIVE_INFINITY, 2 ** 53, Number.MAX_SAFE_INTEGER]) {
    const block: Block = { ...good, header: { ...good.header, slot: bad } };
    const machine = new Machine({ ...fixture.config(winner), neighbours: ["peer"] }, null, slotTime(slot));
    machine.start(slotTime(slot));
    machine.handle({ type: "message", from: "peer", message: { type: "block", block } }, slotTime(slot));
    assert.equal(machine.block(block.id), null, `slot ${bad}`);
    machine.handle({ type: "message", from: "peer", message: { type: "block", block: good } }, slotTime(slot));
    assert.ok(machine.block(good.id), "the valid block is accepted");
  }
});

/** Hashes to a curve point as in RFC 9381. It is reimplemented here because the cheating prover needs it. */
function hashToPoint(alpha: Uint8Array) {
  for (let counter = 0; ; counter++) {
    const head = Uint8Array.of(3, 1);
    const digest = sha512(concatBytes(head, leader.keyBytes, alpha, Uint8Array.of(counter, 0)));
    try {
      return Point.fromBytes(digest.subarray(0, 32), false).clearCofactor();
    } catch {
      // The digest doesn't encode a curve point, so try the next counter.
    }
  }
}

test("every valid proof that a leader can create for a slot yields the same lottery ticket", () => {
  const alpha = lotteryInput(electorate.nonce, slot);
  const honest = vrfEvaluate(leader, alpha);
  const hashed = hashToPoint(alpha);
  const eighth = Point.fromHex("c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a");
  assert.ok(eighth.isSmallOrder());
  let shown = 0;
  for (let nonce = 1n; nonce < 60n; nonce++) {
    // A VRF proof whose gamma is shifted by a point of order 8 still verifies if the challenge is a multiple of 8.
    const gamma = hashed.multiplyUnsafe(leader.scalar).add(eighth.multiplyUnsafe(nonce % 8n));
    const points = [hashed, gamma, Point.BASE.multiply(nonce), hashed.multiply(nonce)].map((point) => point.toBytes());
    const digest = sha512(concatBytes(Uint8Array.of(3, 2), leader.keyBytes, ...points, Uint8Array.of(0)));
    const c = littleEndian(digest.subarray(0, 16));
    const s = Point.Fn.create(nonce + c * leader.scalar);
    const proof = concatBytes(gamma.toBytes(), digest.subarray(0, 16), Point.Fn.toBytes(s));
    const output = vrfVerify(leader.keyBytes, alpha, proof);
    if (output) assert.deepEqual(output, honest);
    if (output) shown++;
  }
  assert.ok(shown > 1, `${shown} proofs`);
});

test("a node refuses signatures with a non-canonical scalar or key", () => {
  const beyond = (signature: Uint8Array) => {
    const s = littleEndian(signature.subarray(32)) + ORDER;
    const bytes = Uint8Array.from({ length: 32 }, (_, i) => Number((s >> BigInt(8 * i)) & 0xffn));
    return concatBytes(signature.subarray(0, 32), bytes);
  };
  assert.match(reasonAgainst({ ...good, signature: beyond(good.signature) }), /signature is not the leader's/);
  const { ledgerProof } = transfer;
  const moved = concatBytes(ledgerProof.subarray(0, 32), beyond(ledgerProof.subarray(32, 96)), new Uint8Array(32));
  assert.equal(verifyTx({ ...transfer, ledgerProof: moved }).ok, false);
  // Try the non-canonical encodings of a point: with the field's prime p, y = p + k means the same as y = k.
  for (let k = 0; k < 19; k++) {
    for (const sign of [0, 0x80]) {
      const key = `${(0xed + k).toString(16)}${"ff".repeat(30)}${(0x7f | sign).toString(16)}`;
      assert.equal(verifySignature(key, new Uint8Array(32), new Uint8Array(64)), false, key);
      assert.equal(vrfVerify(hexToBytes(key), new Uint8Array(0), new Uint8Array(80)), null, key);
    }
  }
});

/** Returns why these bytes aren't a block of this chain, or an empty string if they are. */
function faultOf(bytes: Uint8Array): string {
  let block: Block;
  try {
    block = decodeBlock(bytes);
  } catch (error) {
    assert.ok(error instanceof CodedError && error.code === "NR-CHAIN-DECODE", String(error));
    return error.message;
  }
  assert.deepEqual(encodeBlock(block), bytes, "a decoded block encodes to the same bytes");
  const reason = reasonAgainst(block);
  const defect = block.txs.map(verifyTx).find((check) => !check.ok);
  return reason || (defect && !defect.ok ? defect.reason : "");
}

test("a node rejects a block with any bit changed, added or removed", () => {
  const bytes = encodeBlock(good);
  assert.equal(faultOf(bytes), "");
  for (let at = 0; at < bytes.length; at++) {
    const altered = Uint8Array.from(bytes);
    altered[at] = (altered[at] ?? 0) ^ (1 << (at % 8));
    assert.notEqual(faultOf(altered), "", `byte ${at}`);
  }
  for (let length = 0; length < bytes.length; length += 7) assert.notEqual(faultOf(bytes.slice(0, length)), "");
  assert.notEqual(faultOf(concatBytes(bytes, new Uint8Array(1))), "");
});
