import assert from "node:assert/strict";
import test from "node:test";
import { encodeSignedTx } from "../../../../../lib/model/chain/binary.ts";
import { signedTxBytes } from "../../../../../lib/model/chain/encoding.ts";
import { MAX_BLOCK_BYTES } from "../../../../../lib/model/chain/ledger.ts";
import { txHash } from "../../../../../lib/model/chain/suite.ts";
import { type SignedTx, ZERO_ID } from "../../../../../lib/model/chain/types.ts";
import { signBlobOp, signInscription, signTransfer, walletOf } from "../../../../../lib/model/chain/wallet.ts";
import { readMessage, writeMessage } from "../../../../../lib/nodes/embedded/io/message-codec.ts";
import { FrameReader, writeFrame } from "../../../../../lib/nodes/embedded/io/transport/framing.ts";
import { MAX_QUEUED } from "../../../../../lib/nodes/embedded/io/transport/peer-connection.ts";
import { Machine } from "../../../../../lib/nodes/embedded/machine/machine.ts";
import type { Message } from "../../../../../lib/nodes/embedded/machine/types.ts";
import { Forge } from "../../../../unit/nodes/embedded/machine/support/blocks.ts";
import { createFixture, slotTime } from "../../../../unit/nodes/embedded/machine/support/network.ts";

const fixture = createFixture({ nodes: 1, consensus: { f: 1 } });
const [NAME] = fixture.names as [string];

function lonely(): Machine {
  const machine = new Machine(fixture.config(NAME), null, 0);
  machine.start(0);
  return machine;
}

/** Creates an inscription on a new channel. */
function inscription(index: number, bytes: number): SignedTx {
  const channel = index.toString(16).padStart(64, "c");
  return signInscription({ channel, inscription: new Uint8Array(bytes), parent: ZERO_ID });
}

function frameOf(message: Message): Uint8Array {
  return writeFrame(writeMessage(message));
}

function submit(machine: Machine, tx: SignedTx): string | null {
  const { outputs } = machine.handle({ type: "submit", call: 0, tx }, 0);
  const answer = outputs.find((output) => output.type === "submitted");
  assert.ok(answer?.type === "submitted");
  return answer.refusal?.reason ?? null;
}

/**
 * The size of the largest inscription within the HTTP limit of 10 MiB, at 3.57 bytes of JSON per byte. Six such
 * inscriptions don't fit into one network frame.
 */
const LARGE = 2_900_000;
const large = [0, 1, 2, 3, 4, 5].map((index) => inscription(index, LARGE));

test("even with the largest transactions, each block fits in a frame and the mempool in a send queue", () => {
  const machine = lonely();
  const taken = large.filter((tx) => submit(machine, tx) === null);
  assert.equal(taken.length, 5);
  assert.match(submit(machine, large[5] as SignedTx) ?? "", /^Mempool is full: \d+ bytes are pending/);
  const offered = machine.handle({ type: "connected", peer: "peer" }, 0).outputs;
  const bytes = offered.map((output) => (output.type === "send" ? frameOf(output.message).length : 0));
  assert.ok(bytes.reduce((sum, one) => sum + one) < MAX_QUEUED);

  for (let slot = 1; slot <= taken.length; slot++) {
    machine.handle({ type: "tick" }, slotTime(slot));
    const block = machine.block(machine.info().tip);
    assert.ok(block);
    const [frame] = new FrameReader().push(frameOf({ type: "block", block }));
    assert.ok(frame);
    assert.equal(readMessage(frame).type, "block");
  }
  assert.ok(machine.txStatus(taken.map(({ tx }) => txHash(tx))).every(({ type }) => type === "in-block"));
});

test("a node rejects an oversized block, and a transaction too large for any block", () => {
  const machine = lonely();
  const block = new Forge(fixture).block(NAME, 1, fixture.genesis.id, large.slice(0, 2));
  const { outputs } = machine.handle({ type: "message", from: "peer", message: { type: "block", block } }, slotTime(1));
  assert.equal(machine.block(block.id), null);
  assert.ok(
    outputs.some((output) => output.type === "log" && /5800\d+ bytes of transactions, at most/.test(output.text)),
  );
  assert.match(
    submit(machine, inscription(6, MAX_BLOCK_BYTES)) ?? "",
    /it has \d+ bytes; a block may have at most 4194304/,
  );
});

test("a transaction's computed length matches the length of its encoding", () => {
  const wallet = walletOf(new Uint8Array(32).fill(1));
  const blob = { channel: ZERO_ID, parent: ZERO_ID, blob: ZERO_ID, size: 1 };
  const note = { value: 1n, pk: wallet.pk };
  for (const tx of [
    inscription(0, 0),
    inscription(0, 17),
    signBlobOp(blob),
    signTransfer(wallet, [ZERO_ID], [note, note]),
  ]) {
    assert.equal(signedTxBytes(tx), encodeSignedTx(tx).length);
  }
});
