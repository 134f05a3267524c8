import assert from "node:assert/strict";
import test from "node:test";
import { compressProof } from "../../../../lib/nodes/nomos/proof.ts";

/** The order of the base field. */
const P = 21888242871839275222246405745257275088696311157297823662689037894645226208583n;

test("proof encoding compresses a curve point to its x coordinate plus one bit for y", () => {
  const low = ["1", "2", "1"];
  const high = ["1", String(P - 2n), "1"];
  const pair = [
    ["3", "4"],
    ["5", String(P - 6n)],
    ["1", "0"],
  ];
  // The prover pads its file with zeros.
  const proof = compressProof(`${JSON.stringify({ pi_a: low, pi_b: pair, pi_c: high })}\0\0`);
  const zeros = (length: number) => Array.from({ length }, () => 0);
  assert.deepEqual(proof.pi_a, [1, ...zeros(31)]);
  assert.deepEqual(proof.pi_b, [3, ...zeros(31), 4, ...zeros(30), 128]);
  assert.deepEqual(proof.pi_c, [1, ...zeros(30), 128]);
});
