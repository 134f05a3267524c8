import assert from "node:assert/strict";
import test from "node:test";
import { hexToBytes } from "../../../../../lib/core/bytes.ts";
import { headerId, messageId } from "../../../../../lib/model/chain/suite.ts";
import { type DaParams, type Op, type SignedTx, ZERO_ID } from "../../../../../lib/model/chain/types.ts";
import { channelSigner, signTx } from "../../../../../lib/model/chain/wallet.ts";
import { genesisState } from "../../../../../lib/nodes/embedded/machine/chain-state.ts";
import { Machine } from "../../../../../lib/nodes/embedded/machine/machine.ts";
import { Mempool } from "../../../../../lib/nodes/embedded/machine/mempool.ts";
import { createSharedMemo, Verifier } from "../../../../../lib/nodes/embedded/machine/verifier.ts";
import { SLOW } from "../../../../support/marks.ts";
import { Forge } from "../../../../unit/nodes/embedded/machine/support/blocks.ts";
import { CONSENSUS, createFixture, slotTime } from "../../../../unit/nodes/embedded/machine/support/network.ts";

const COUNT = 8_000;
const { genesis } = createFixture({ nodes: 1 });
const state = genesisState(genesis);

/** Creates an inscription with invalid signatures. The tests record them as already verified. */
function inscription(index: number, parent: string, text = bytesOf(index)): SignedTx {
  const op: Op = {
    type: "inscribe",
    channel: ZERO_ID.replace("0", "d"),
    inscription: text,
    parent,
    signer: ZERO_ID,
  };
  const ledger = { inputs: [], outputs: [] };
  const opProofs = [{ type: "ed25519", signature: new Uint8Array(64) }] as const;
  const tx = { ops: [op], ledger, executionGasPrice: 0n, storageGasPrice: 0n };
  return { tx, opProofs, ledgerProof: new Uint8Array(128) };
}

function bytesOf(index: number): Uint8Array {
  return Uint8Array.of(index & 255, index >> 8);
}

/**
 * Returns the CPU time in ms to select a block's transactions from 8,000 pending ones, whose parents come from
 * `parentOf`.
 */
function timeToChoose(parentOf: (index: number) => string): number {
  const memo = createSharedMemo();
  const mempool = new Mempool(new Verifier(genesis, CONSENSUS, memo));
  for (let index = 0; index < COUNT; index++) {
    const signed = inscription(index, parentOf(index));
    memo.txs.set(signed, { ok: true });
    assert.equal(mempool.add(signed, state, state, 0), null);
  }
  mempool.select(state, () => true);
  return timed(() => assert.deepEqual(mempool.select(state, () => true).txs, []));
}

/** Returns the processor time that the work takes, in ms. Unlike wall time, it doesn't depend on other processes. */
function timed(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

const BLOB_OP = {
  type: "blob",
  channel: "a".repeat(64),
  session: 0n,
  blobSize: 1n,
  storageGasPrice: 0n,
} as const;

test("selecting transactions stays fast when thousands of them wait for the same parent", () => {
  const own = timeToChoose((index) => index.toString(16).padStart(64, "e"));
  const common = timeToChoose(() => "e".repeat(64));
  assert.ok(common < 5 * own, `${common.toFixed(0)} ms against ${own.toFixed(0)} ms`);
});

test("holding a block with thousands of missing blobs doesn't take quadratic time", SLOW, () => {
  const da: DaParams = { shares: 1, needed: 1, members: [["absent"]], samples: 1 };
  const fixture = createFixture({ nodes: 2, consensus: { f: 1 }, da });
  const [victim, leader] = fixture.names as [string, string];
  const signer = channelSigner();
  let parent = ZERO_ID;
  const txs = Array.from({ length: 16 }, (_, t) => {
    const ops = Array.from({ length: 255 }, (_, i): Op => {
      const blob = (256 * t + i).toString(16).padStart(64, "0");
      const op: Op = { ...BLOB_OP, blob, parent, signer: signer.key };
      parent = messageId(op);
      return op;
    });
    return signTx(ops, signer, { inputs: [], outputs: [] }, signer);
  });
  const block = new Forge(fixture).block(leader, 1, fixture.genesis.id, txs);
  // Evict these signatures from the cache of recent ones, so that verifying them takes as long as on a real network.
  for (let i = 0; i < 2_000; i++) signer.sign(bytesOf(i));
  const machine = new Machine({ ...fixture.config(victim), neighbours: ["peer"] }, null, slotTime(5));
  machine.start(slotTime(5));
  const took = timed(() =>
    machine.handle({ type: "message", from: "peer", message: { type: "block", block } }, slotTime(5)),
  );
  assert.equal(machine.block(block.id), null, "it is held");
  const waited = timed(() => machine.handle({ type: "tick" }, slotTime(6)));
  assert.ok(waited < 0.2 * took, `${took.toFixed(0)} ms to verify, ${waited.toFixed(0)} ms to keep waiting`);
});

test("transactions whose parent never arrives don't crowd out valid ones", () => {
  const memo = createSharedMemo();
  const mempool = new Mempool(new Verifier(genesis, CONSENSUS, memo));
  const add = (signed: SignedTx) => {
    memo.txs.set(signed, { ok: true });
    return mempool.add(signed, state, state, 0)?.reason ?? "";
  };
  const large = (index: number, parent: string) => inscription(index, parent, new Uint8Array(2_000_000).fill(index));
  const refusals = [1, 2, 3, 4, 5].map((index) => add(large(index, "e".repeat(64))));
  assert.deepEqual(refusals.slice(0, 4), ["", "", "", ""]);
  assert.match(refusals[4] ?? "", /^Mempool is half full: /);
  assert.deepEqual(
    [6, 7].map((index) => add(large(index, ZERO_ID))),
    ["", ""],
  );
});

test("a flood of signed blocks with unknown parents can't exceed the orphan limit", () => {
  const fixture = createFixture({ nodes: 2, consensus: { f: 1 } });
  const [victim, name] = fixture.names as [string, string];
  const forge = new Forge(fixture);
  const { header } = forge.block(name, 1);
  const machine = new Machine({ ...fixture.config(victim), neighbours: ["mallory", "peer"] }, null, slotTime(5));
  machine.start(slotTime(5));
  for (const peer of ["mallory", "peer"]) machine.handle({ type: "connected", peer }, slotTime(5));
  let requests = 0;
  for (let i = 0; i < 600; i++) {
    const orphan = { ...header, parent: i.toString(16).padStart(64, "f") };
    const id = headerId(orphan);
    const block = { id, header: orphan, signature: forge.leader(name).sign(hexToBytes(id)), txs: [] };
    const message = { type: "block", block } as const;
    const { outputs } = machine.handle({ type: "message", from: "mallory", message }, slotTime(5));
    requests += outputs.filter((output) => output.type === "send").length;
  }
  assert.equal(machine.metrics().orphan_blocks_pending, 512);
  assert.equal(requests, 1, "only one is fetched at a time");
  const honest = forge.block(name, 2);
  machine.handle({ type: "message", from: "peer", message: { type: "block", block: honest } }, slotTime(5));
  assert.equal(machine.info().tip, honest.id);
});
