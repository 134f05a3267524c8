import assert from "node:assert/strict";
import test from "node:test";
import { bytesToHex } from "../../../../../lib/core/bytes.ts";
import { CodedError, must } from "../../../../../lib/core/errors.ts";
import { randomStream } from "../../../../../lib/core/random.ts";
import { publicKeyOf } from "../../../../../lib/model/chain/keys.ts";
import { bodyRoot, partsOf, readBlock } from "../../../../../lib/nodes/logos/peer/blocks.ts";
import { logosPeer } from "../../../../../lib/nodes/logos/peer/rules.ts";
import * as wire from "../../../../../lib/nodes/logos/peer/wire.ts";
import { domainHash } from "../../../../../lib/nodes/logos/transactions/transaction.ts";
import { repeats } from "../../../../support/repeats.ts";
import recorded from "./recorded-blocks.json" with { type: "json" };

const [full, parent, block] = [0, 1, 2].map((i) => must(recorded.blocks[i], "a recorded block"));
assert.ok(full && parent && block);

/**
 * Returns one block in each of the two newer formats. The block's root and signature come from the node's own codec
 * test.
 */
function laterBlocks() {
  const fill = (byte: string, count = 32) => byte.repeat(count);
  const [slot, proof] = ["2a".padEnd(16, "0"), fill("22", 128)];
  const [entropy, voucher] = ["5555".padEnd(64, "0"), "4444".padEnd(64, "0")];
  const [root, key] = [
    "c2eaa1987bc57571837cbbc91f16df75c24f4ce83a84cbed5cf13cb8877afcc8",
    publicKeyOf(Buffer.alloc(32, 1)),
  ];
  const signature =
    "117fc06f79dd2c7535cc06d6afa6f9669a5f7a6218059128588e84b6ace74fac2108a07ed8d02d7abbe48f23e5efd79ee488da6671d3fd27fe3cb2508f5efe07";
  const header = slot + fill("11") + root + proof + entropy + key + voucher;
  const uncles = ["66", "77", "88"]
    .map((byte) => slot + fill(byte) + fill("22") + proof + entropy + fill("33") + voucher + fill(byte, 64))
    .join("");
  const id = domainHash("BLOCK_ID_V1", Buffer.from(fill("11") + slot + root + voucher + entropy + proof + key, "hex"));
  const common = { id, parent: fill("11"), slot: 42, txs: [] };
  return {
    of031: { ...common, bytes: `${header}${signature}${"03".padEnd(16, "0")}${uncles}${fill("00", 8)}` },
    of04: { ...common, bytes: `${header}03${uncles}0000${signature}` },
  };
}
const { of031, of04 } = laterBlocks();

test("the test peer computes the ids and roots of a real node's blocks, and writes the same bytes", () => {
  for (const each of [...recorded.blocks, of031, of04]) {
    const parts = partsOf(each);
    assert.ok(logosPeer.canRead(each));
    assert.equal(logosPeer.offerOf(each).download, each.bytes);
    const txs = each.txs.map((id) => ({ id, bytes: new Uint8Array() }));
    assert.equal(bodyRoot(parts.uncles, txs, parts.format), bytesToHex(parts.header.root));
  }
  assert.equal(logosPeer.offerOf(full).gossip, undefined, "a node may lack the transaction of a proposal");
  assert.equal(logosPeer.offerOf(of031).gossip, of04.bytes);
});

test("the test peer computes the block id of release 0.5.0-rc.1 that the node's specification gives", () => {
  const [parent, root] = ["11".repeat(32), "7883dfd36fe2e06d807dd7146405349f94170533f0cb2ff79a93878e010f50c2"];
  const leadership = "22".repeat(128) + "5555".padEnd(64, "0") + "4444".padEnd(64, "0") + "6666".padEnd(16, "0");
  const bytes = `01${parent}${"2a".padEnd(16, "0")}${root}${leadership}000000`;
  assert.ok(readBlock({ id: "8caa2c2bd19da15ae8a9d38c7155491c60418671ad076b2225b74bb9304f45dd", bytes }));
});

test("the test peer passes on the transactions of a canonical block, although they have no lengths", () => {
  const bytes = `${of04.bytes.slice(0, -132)}0200abcdef${of04.bytes.slice(-128)}`;
  assert.deepEqual(logosPeer.offerOf({ ...of04, bytes }), { id: of04.id, download: bytes });
});

test("the test peer can't read a block of another format", () => {
  const { bytes } = block;
  for (const other of [
    `${bytes}00`,
    bytes.slice(2),
    `${bytes.slice(0, 594)}${"00".repeat(64)}${bytes.slice(722)}`,
    bytes.slice(0, 66) + bytes.slice(82, 146) + bytes.slice(66, 82) + bytes.slice(146),
  ]) {
    assert.equal(logosPeer.canRead({ ...block, bytes: other }), false);
  }
});

for (const [format, model] of Object.entries({ "3ae4ba9f4": block, "0.3.1": of031, "0.4": of04 })) {
  test(`each invalid block that the test peer forges in the format ${format} has a new id, and is signed unless its flaw is false-signature`, () => {
    const random = randomStream("forgeries");
    for (const [flaw, { make, only }] of Object.entries(logosPeer.forges)) {
      const { id, download = "", gossip } = make({ block: model, parent, random });
      assert.notEqual(id, model.id, flaw);
      const expected = flaw === "false-signature" ? undefined : partsOf(model).format;
      assert.equal(readBlock({ id, bytes: download })?.format, expected, flaw);
      assert.ok(gossip !== undefined || only === "download", flaw);
    }
  });

  test(`each damaged copy that the test peer makes of a block in the format ${format} keeps the id, but has other bytes for gossip and for download`, () => {
    const whole = logosPeer.offerOf(model);
    for (const [name, damage] of Object.entries(logosPeer.damages)) {
      const copy = damage(model);
      assert.equal(copy === null, name === "unknown-version" && model !== block, name);
      if (!copy) continue;
      const { id, gossip, download } = copy;
      assert.ok(id === model.id && gossip && gossip !== whole.gossip && download && download !== whole.download, name);
    }
  });
}

function readerOf(bytes: Uint8Array, chunk: number): wire.MessageReader {
  let at = 0;
  return new wire.MessageReader({ read: async () => (at < bytes.length ? bytes.subarray(at, (at += chunk)) : null) });
}

const DOWNLOAD = wire.downloadMessages("bincode");
const READS: readonly ((reader: wire.MessageReader) => Promise<unknown>)[] = [
  async (reader) => wire.topicsIn(await reader.delimited()),
  async (reader) => DOWNLOAD.wantedIn(await reader.packed()),
  async (reader) => DOWNLOAD.readResponse(await reader.packed()),
  async (reader) => readBlock({ id: full.id, bytes: bytesToHex((await reader.packed()).subarray(12)) }),
];
const MESSAGES = [
  wire.publication("topic", Buffer.from(block.bytes, "hex")),
  DOWNLOAD.blocksRequest(block.id, [parent.id, full.id]),
  DOWNLOAD.blockResponse(Buffer.from(full.bytes, "hex")),
  DOWNLOAD.blockResponse(Buffer.from(full.bytes, "hex")),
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
