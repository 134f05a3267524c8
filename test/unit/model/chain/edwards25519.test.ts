import assert from "node:assert/strict";
import test from "node:test";
import { ED25519_TORSION_SUBGROUP, ed25519 } from "@noble/curves/ed25519.js";
import fc from "fast-check";
import { bytesToHex, hexToBytes } from "../../../../lib/core/bytes.ts";
import { must } from "../../../../lib/core/errors.ts";
import { deriveBytes } from "../../../../lib/core/random.ts";
import {
  addPoints,
  BASE_POINT,
  clearCofactor,
  decodePoint,
  encodePoint,
  hasSmallOrder,
  multiplyPoint,
  type Point,
} from "../../../../lib/model/chain/edwards25519.ts";
import { loadField } from "../../../../lib/model/chain/prime-field.ts";
import { ORDER, toLittleEndian } from "../../../../lib/model/chain/scalars.ts";
import { SLOW } from "../../../support/marks.ts";

const P = 2n ** 255n - 19n;
const BN254 = 21888242871839275222246405745257275088548364400416034343698204186575808495617n;

const hexOf = (point: Point) => bytesToHex(encodePoint(point));
const randomBytes = (count: number) => Array.from({ length: count }, (_, i) => deriveBytes("curve", i));

function decodeWithNoble(bytes: Uint8Array) {
  try {
    return ed25519.Point.fromBytes(bytes, false);
  } catch {
    // noble throws if the bytes aren't a point.
    return null;
  }
}

test("field arithmetic matches BigInt, even for unreduced and negative operands", () => {
  for (const prime of [P, BN254]) {
    const { add, subtract, multiply, square, create, write, read } = loadField(prime);
    const [x, y, sum, difference] = [create(0n), create(0n), create(0n), create(0n)];
    const value = fc.oneof(fc.constantFrom(0n, 1n, prime - 1n), fc.bigInt(0n, prime - 1n));
    const matches = (a: bigint, b: bigint) => {
      write(x, a);
      write(y, b);
      add(sum, x, y);
      subtract(difference, x, y);
      assert.deepEqual([read(sum), read(difference)], [(a + b) % prime, (a - b + prime) % prime]);
      add(sum, sum, sum);
      multiply(sum, sum, difference);
      assert.equal(read(sum), (2n * (a + b) * (a - b + prime)) % prime);
      square(difference, difference);
      assert.equal(read(difference), (a - b) ** 2n % prime);
    };
    fc.assert(fc.property(value, value, matches), { seed: 1, numRuns: 500 });
  }
});

test("the curve decoder accepts exactly the point encodings that noble accepts in strict mode", () => {
  const edges = [0n, 1n, 2n, P - 1n, P, P + 1n, 2n ** 255n - 1n].flatMap((y) => [y, y + 2n ** 255n]);
  const inputs = [...edges.map(toLittleEndian), ...ED25519_TORSION_SUBGROUP.map(hexToBytes), ...randomBytes(300)];
  for (const bytes of inputs) {
    const [point, expected] = [decodePoint(bytes), decodeWithNoble(bytes)];
    assert.equal(point && hexOf(point), expected && bytesToHex(bytes));
    assert.equal(point && hasSmallOrder(point), expected?.isSmallOrder() ?? null);
  }
});

test("sums and multiples of random points match noble's", SLOW, () => {
  const scalars = fc.sample(fc.bigInt(0n, ORDER - 1n), { numRuns: 200, seed: 1, unbiased: true });
  const edges = [0n, 1n, 2n, 15n, 16n, 2n ** 252n - 1n, 2n ** 252n, ORDER - 1n];
  const points = randomBytes(200).flatMap((bytes) => decodeWithNoble(bytes) ?? []);
  assert.ok(points.length > 80);
  for (const [i, expected] of points.entries()) {
    const point = must(decodePoint(expected.toBytes()), "point");
    const scalar = edges[i] ?? must(scalars[i], "scalar");
    const multiple = expected.multiplyUnsafe(scalar);
    assert.equal(hexOf(multiplyPoint(point, scalar)), multiple.toHex());
    assert.equal(hexOf(multiplyPoint(point, -scalar)), multiple.negate().toHex());
    assert.equal(hexOf(clearCofactor(point)), expected.clearCofactor().toHex());
    assert.equal(hexOf(addPoints(point, BASE_POINT)), expected.add(ed25519.Point.BASE).toHex());
  }
});

test("multiples of small-order points match noble's", () => {
  for (const hex of ED25519_TORSION_SUBGROUP) {
    const point = must(decodePoint(hexToBytes(hex)), "point");
    for (const scalar of [0n, 1n, 2n, 7n, 8n, ORDER - 1n]) {
      const expected = ed25519.Point.fromHex(hex).multiplyUnsafe(scalar % 8n);
      assert.equal(hexOf(multiplyPoint(point, scalar)), expected.toHex());
    }
  }
});
