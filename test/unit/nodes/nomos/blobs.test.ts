import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import test from "node:test";
import { bytesToHex, hexToBytes } from "../../../../lib/core/bytes.ts";
import { blobCodeOf } from "../../../../lib/nodes/nomos/blobs.ts";
import { shareOf } from "../../../../lib/nodes/nomos/shares.ts";
import { recorded } from "./recorded.ts";

/** This file has the same first bytes as the real node's KZG parameters. */
const KZG_FILE = resolve(import.meta.dirname, "../../../stand-in/nomos/circuits/kzgrs_test_params");
const code = blobCodeOf(readFileSync(KZG_FILE));

/** Pads each 31-byte chunk to a 32-byte field element. */
function columnOf(data: Uint8Array): Uint8Array {
  return hexToBytes(bytesToHex(data).replace(/.{62}/g, "$&00"));
}

test("nomos-run verifies the shares of blobs dispersed by the real node, and recovers their data", () => {
  for (const { data, blob } of recorded("blobs.json") as { data: string; blob: string }[]) {
    const column = columnOf(hexToBytes(data));
    const share = shareOf(blob, { index: 0, column });
    const empty = shareOf(blob, { index: 1, column: new Uint8Array(column.length) });
    assert.equal(code.idOf?.(hexToBytes(data)), blob);
    assert.ok(code.isSound(share) && code.isSound(empty));
    assert.equal(bytesToHex(code.recover([empty, share])), data);
    assert.ok(!code.isSound({ ...share, column: column.with(5, 77) }));
    assert.ok(!code.isSound({ ...share, column: column.fill(255) }));
    assert.ok(!code.isSound({ ...empty, column }));
    assert.throws(() => code.recover([empty]), /share 0/);
  }
});

test("nomos-run computes the id of a blob of zeros, whose commitment is the point at infinity", () => {
  // The BLAKE2b-256 of 0x40 and 95 zeros.
  const blob = "1233a65c64d319406dd020524ab1e85f260c778ef91e0ff5674e8f981da94ce9";
  assert.ok(code.isSound(shareOf(blob, { index: 0, column: new Uint8Array(32) })));
});
