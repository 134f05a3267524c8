import { ELEMENT_BYTES, loadField } from "./prime-field.ts";
import { fromLittleEndian, toLittleEndian } from "./scalars.ts";

/**
 * The curve edwards25519, with the formulas and variable names of RFC 8032, section 5.1. The lottery spends most of its
 * time here. Node doesn't expose these operations, and noble takes ten times as long. Not constant-time.
 */

const P = 2n ** 255n - 19n;
const { words, add, subtract, multiply, square, create, write, read } = loadField(P);

const ZERO = create(0n);
const ONE = create(1n);
const CURVE_D = create(37095705934669439343138083508754565189542113879843219016388785533085940283555n);
const SQRT_MINUS_ONE = create(19681161376707505956807079304988542015446066515923890162744021073123829784752n);

const variable = () => create(0n);
const copy = (result: number, x: number) => add(result, x, ZERO);
const [A, B, C, D] = [variable(), variable(), variable(), variable()];
const [E, F, G, H] = [variable(), variable(), variable(), variable()];

/** A copy of a point's limbs, outside the field's memory. */
export type Point = Int32Array;

/** Four consecutive elements that hold a point in extended coordinates: x = X / Z, y = Y / Z and x y = T / Z. */
const register = () => ({ X: variable(), Y: variable(), Z: variable(), T: variable() });
type Register = ReturnType<typeof register>;

/** The register that holds the result of an operation, and one for a second operand. */
const [current, operand] = [register(), register()];
const { X, Y, Z, T } = current;

const load = (to: Register, point: Point) => words.set(point, to.X / 4);
const save = (): Point => words.slice(X / 4, (T + ELEMENT_BYTES) / 4);

function addTo({ X, Y, Z, T }: Register, other: Register): void {
  subtract(A, Y, X);
  subtract(E, other.Y, other.X);
  multiply(A, A, E);
  add(B, Y, X);
  add(E, other.Y, other.X);
  multiply(B, B, E);
  multiply(C, T, other.T);
  multiply(C, C, CURVE_D);
  add(C, C, C);
  multiply(D, Z, other.Z);
  add(D, D, D);
  subtract(E, B, A);
  subtract(F, D, C);
  add(G, D, C);
  add(H, B, A);
  multiply(X, E, F);
  multiply(Y, G, H);
  multiply(Z, F, G);
  multiply(T, E, H);
}

function doubleCurrent(times: number): void {
  for (let i = 0; i < times; i++) {
    square(A, X);
    square(B, Y);
    square(C, Z);
    add(C, C, C);
    add(H, A, B);
    add(E, X, Y);
    square(E, E);
    subtract(E, H, E);
    subtract(G, A, B);
    add(F, C, G);
    multiply(X, E, F);
    multiply(Y, G, H);
    multiply(Z, F, G);
  }
  multiply(T, E, H);
}

/** Sets H to x^((p - 5) / 8), which gives both square roots and inverses. The exponent is 2^252 - 3. Overwrites G. */
function raise(x: number): void {
  copy(H, x);
  // The exponent so far is a run of `ones` 1 bits. Each step doubles the run or extends it by one bit.
  let ones = 1;
  for (const next of [2, 3, 6, 7, 14, 15, 30, 31, 62, 124, 125, 250]) {
    copy(G, next === 2 * ones ? H : x);
    for (; ones < next; ones++) square(H, H);
    multiply(H, H, G);
  }
  square(H, H);
  square(H, H);
  multiply(H, H, x);
}

/** Decodes 32 bytes. Returns null unless they are the canonical encoding of a point. */
export function decodePoint(bytes: Uint8Array): Point | null {
  const encoded = fromLittleEndian(bytes);
  const [y, sign] = [BigInt.asUintN(255, encoded), encoded >> 255n];
  if (y >= P) return null;
  write(Y, y);
  // Solves x^2 = A / B, where A = y^2 - 1 and B = d y^2 + 1. The candidate is A (A B)^((p - 5) / 8).
  square(C, Y);
  subtract(A, C, ONE);
  multiply(B, C, CURVE_D);
  add(B, B, ONE);
  multiply(C, A, B);
  raise(C);
  multiply(X, A, H);
  square(C, X);
  multiply(C, C, B);
  const [found, wanted] = [read(C), read(A)];
  if (found + wanted === P) multiply(X, X, SQRT_MINUS_ONE);
  else if (found !== wanted) return null;
  const x = read(X);
  if (x === 0n && sign === 1n) return null;
  if (x % 2n !== sign) subtract(X, ZERO, X);
  copy(Z, ONE);
  multiply(T, X, Y);
  return save();
}

export function encodePoint(point: Point): Uint8Array {
  load(current, point);
  // 1 / Z is Z^(p - 2), and p - 2 = 8 (p - 5) / 8 + 3.
  raise(Z);
  for (let i = 0; i < 3; i++) square(H, H);
  for (let i = 0; i < 3; i++) multiply(H, H, Z);
  multiply(X, X, H);
  multiply(Y, Y, H);
  return toLittleEndian(read(Y) | ((read(X) % 2n) << 255n));
}

/** Multiplies a point by the cofactor, 8. */
export function clearCofactor(point: Point): Point {
  load(current, point);
  doubleCurrent(3);
  return save();
}

/** Returns true if 8 times the point is the identity. */
export function hasSmallOrder(point: Point): boolean {
  clearCofactor(point);
  return read(X) === 0n;
}

export function addPoints(first: Point, second: Point): Point {
  load(current, first);
  load(operand, second);
  addTo(current, operand);
  return save();
}

const IDENTITY = decodePoint(toLittleEndian(1n)) as Point;
export const BASE_POINT = decodePoint(Buffer.from(`58${"66".repeat(31)}`, "hex")) as Point;

/** `powers[i]` is 16^i times the last point that was multiplied. A proof reuses them for its second multiplication. */
const powers = Array.from({ length: 64 }, register);
let powersOf: { readonly point: Point; readonly count: number } | undefined;

function computePowers(point: Point, count: number): void {
  if (powersOf?.point === point && powersOf.count >= count) return;
  powersOf = { point, count };
  load(current, point);
  for (const power of powers.slice(0, count)) {
    words.copyWithin(power.X / 4, X / 4, (T + ELEMENT_BYTES) / 4);
    doubleCurrent(4);
  }
}

/** Multiplies a point by a scalar below 2^256 in absolute value, with Yao's method. */
export function multiplyPoint(point: Point, scalar: bigint): Point {
  const digits = (scalar < 0n ? -scalar : scalar).toString(16).split("").reverse();
  computePowers(point, digits.length);
  load(current, IDENTITY);
  load(operand, IDENTITY);
  // The operand accumulates the powers, starting with the highest digit. So a power with digit d is added d times.
  for (const digit of "fedcba987654321") {
    for (let i = 0; i < digits.length; i++) if (digits[i] === digit) addTo(operand, powers[i] as Register);
    addTo(current, operand);
  }
  if (scalar < 0n) for (const element of [X, T]) subtract(element, ZERO, element);
  return save();
}
