import assert from "node:assert/strict";
import test from "node:test";
import { bytesToHex } from "../../../../../lib/core/bytes.ts";
import { CodedError, must } from "../../../../../lib/core/errors.ts";
import { randomStream } from "../../../../../lib/core/random.ts";
import { verifySignature } from "../../../../../lib/model/chain/keys.ts";
import { AT, bodyRoot, partsOf, type SignedHeader } from "../../../../../lib/nodes/logos/peer/blocks.ts";
import { logosPeer } from "../../../../../lib/nodes/logos/peer/rules.ts";
import * as wire from "../../../../../lib/nodes/logos/peer/wire.ts";
import { repeats } from "../../../../support/repeats.ts";
import recorded from "./recorded-blocks.json" with { type: "json" };

const [full, parent, block] = [0, 1, 2].map((i) => must(recorded.blocks[i], "a recorded block"));
assert.ok(full && parent && block);
const isSigned = ({ header, signature }: SignedHeader) =>
  verifySignature(bytesToHex(header.subarray(AT.key, AT.voucher)), header, signature);

test("the test peer computes the ids and roots of a real node's blocks, and writes the same bytes", () => {
  for (const each of recorded.blocks) {
    const parts = partsOf(each);
    assert.ok(logosPeer.canRead(each) && isSigned(parts));
    assert.equal(logosPeer.offerOf(each).download, each.bytes);
    const txs = each.txs.map((id) => ({ id, bytes: new Uint8Array() }));
    assert.equal(bodyRoot(parts.uncles, txs), bytesToHex(parts.header.subarray(AT.root, AT.proof)));
  }
  assert.equal(logosPeer.offerOf(full).gossip, undefined, "a node may lack the transaction of a proposal");
});

test("the test peer can't read a block of another format", () => {
  const { bytes } = block;
  for (const other of [
    `${bytes}00`,
    bytes.slice(2),
    bytes.slice(0, 66) + bytes.slice(82, 146) + bytes.slice(66, 82) + bytes.slice(146),
  ]) {
    assert.equal(logosPeer.canRead({ ...block, bytes: other }), false);
  }
});

test("each forged block has a new id, and only the false-signature case has an invalid signature", () => {
  const random = randomStream("forgeries");
  for (const [flaw, { make, only }] of Object.entries(logosPeer.forges)) {
    const { id, download = "", gossip } = make({ block, parent, random });
    assert.ok(id !== block.id && logosPeer.canRead({ ...block, id, bytes: download }), flaw);
    assert.equal(isSigned(partsOf({ bytes: download })), flaw !== "false-signature", flaw);
    assert.ok(gossip !== undefined || only === "download", flaw);
  }
});

test("each damaged copy of a block keeps its id, but differs from it in both gossip and download form", () => {
  const whole = logosPeer.offerOf(block);
  for (const [name, damage] of Object.entries(logosPeer.damages)) {
    const { id, gossip, download } = damage(block);
    assert.ok(id === block.id && gossip && gossip !== whole.gossip && download && download !== whole.download, name);
  }
});

function readerOf(bytes: Uint8Array, chunk: number): wire.MessageReader {
  let at = 0;
  return new wire.MessageReader({ read: async () => (at < bytes.length ? bytes.subarray(at, (at += chunk)) : null) });
}

const READS: readonly ((reader: wire.MessageReader) => Promise<unknown>)[] = [
  async (reader) => wire.topicsIn(await reader.delimited()),
  async (reader) => wire.wantedIn(await reader.packed()),
  async (reader) => wire.readResponse(await reader.packed()),
  async (reader) => partsOf({ bytes: bytesToHex((await reader.packed()).subarray(12)) }),
];
const MESSAGES = [
  wire.publication("topic", Buffer.from(block.bytes, "hex")),
  wire.blocksRequest(block.id, [parent.id, full.id]),
  wire.blockResponse(Buffer.from(full.bytes, "hex")),
  wire.blockResponse(Buffer.from(full.bytes, "hex")),
];

test("the message reader refuses every truncated message, and reads a whole one in chunks of any size", async () => {
  for (const [i, message] of MESSAGES.entries()) {
    const read = must(READS[i], "its reader");
    assert.deepEqual(await read(readerOf(Buffer.from(message), 1)), await read(readerOf(Buffer.from(message), 4_096)));
    for (let length = 0; length < message.length; length++) {
      await assert.rejects(read(readerOf(message.subarray(0, length), 200)), { code: "NR-PEER-LINK" });
    }
  }
});

test("the message reader returns a value or throws a coded error for random and damaged bytes", async () => {
  const random = randomStream("reader");
  for (let round = repeats({ usual: 1_000, thorough: 50_000 }); round > 0; round--) {
    const bytes = round % 2 === 0 ? random.bytes(random.int(0, 60)) : Uint8Array.from(random.pick(MESSAGES));
    for (let i = 0; i < 3; i++) bytes[random.int(0, random.pick([8, bytes.length]))] = random.pick([0, 255, 128, 7]);
    for (const read of READS) {
      await read(readerOf(bytes, 64)).catch((thrown: unknown) =>
        assert.ok(thrown instanceof CodedError, String(thrown)),
      );
    }
  }
});

test("the reader refuses an overlong message by its length, before it reads on", async () => {
  let reads = 0;
  const read = async () => Uint8Array.of(255, 255, 255, 255, reads++);
  await assert.rejects(new wire.MessageReader({ read }).packed(), /has 4294967295 bytes, but the limit is 16777216/);
  assert.equal(reads, 1);
});
