/**
 * Arithmetic modulo a prime of up to 255 bits, in a small WebAssembly module. BigInt takes five to ten times as long.
 * This file generates the module's bytes, following https://webassembly.github.io/spec/core/binary/.
 *
 * An element is an address in the module's memory. It holds a signed number in 9 limbs of 29 bits, lowest first, so that
 * each column of a long multiplication fits into 64 bits. The number is the element's value times 2^261, modulo the
 * prime. This is the Montgomery form, which needs no division to multiply.
 */

const LIMBS = 9;
const LIMB_BITS = 29;
const BASE = 1n << BigInt(LIMB_BITS);
export const ELEMENT_BYTES = 4 * LIMBS;

/** Splits a number into limbs from -2^28 to 2^28. For a prime close to a power of two, most of them are 0. */
function limbsOf(value: bigint): number[] {
  const limbs: number[] = [];
  for (let rest = value; limbs.length < LIMBS; rest = (rest + BASE / 2n) >> BigInt(LIMB_BITS)) {
    limbs.push(Number(BigInt.asIntN(LIMB_BITS, rest)));
  }
  return limbs;
}

type Code = readonly number[];

/** Encodes a number as signed LEB128: 7 bits per byte, lowest first. */
const number = (value: number): Code =>
  value >= -64 && value < 64 ? [value & 127] : [(value & 127) | 128, ...number(value >> 7)];
const sized = (bytes: Code): Code => [...number(bytes.length), ...bytes];
const text = (value: string): Code => [...new TextEncoder().encode(value)];
const section = (id: number, items: readonly Code[]): Code => [id, ...sized([items.length, ...items.flat()])];

// Each instruction follows its operands, which are 64-bit integers.
const constant = (value: number): Code => [0x42, ...number(value)];
const get = (local: number): Code => [0x20, local];
const set = (local: number, value: Code): Code => [...value, 0x21, local];
const plus = (x: Code, y: Code): Code => [...x, ...y, 0x7c];
const minus = (x: Code, y: Code): Code => [...x, ...y, 0x7d];
const times = (x: Code, y: Code): Code => [...x, ...y, 0x7e];
const lowBits = (x: Code): Code => [...x, ...constant(2 ** LIMB_BITS - 1), 0x83];
const highBits = (x: Code): Code => [...x, ...constant(LIMB_BITS), 0x87];
const load = (address: number, limb: number): Code => [...get(address), 0x34, 2, 4 * limb];
const store = (address: number, limb: number, value: Code): Code => [...get(address), ...value, 0x3e, 2, 4 * limb];

// Local variables: the three parameters, the sum of a column, and a factor for each limb. The sum and the factors start
// at 0.
const [RESULT, X, Y, SUM, FACTORS] = [0, 1, 2, 3, 4];

const each = (code: (limb: number) => Code): Code => Array.from({ length: LIMBS }, (_, limb) => code(limb)).flat();
const increase = (value: Code) => set(SUM, plus(get(SUM), value));
const carry = set(SUM, highBits(get(SUM)));
/** Stores a limb of the result. The highest limb keeps all remaining bits, including the sign. */
const storeSum = (limb: number) => [...store(RESULT, limb, limb < LIMBS - 1 ? lowBits(get(SUM)) : get(SUM)), ...carry];

const limbwise = (operator: typeof plus) =>
  each((i) => [...increase(operator(load(X, i), load(Y, i))), ...storeSum(i)]);

/** Adds the product of limbs i and j to the column's sum. A square needs only about half of the products. */
type Products = (i: number, j: number) => Code;
const product: Products = (i, j) => increase(times(load(X, i), load(Y, j)));
const squareProduct: Products = (i, j) => {
  if (i > j) return [];
  const once = times(load(X, i), load(X, j));
  return increase(i === j ? once : times(once, constant(2)));
};

/** Computes (x * y + factors * prime) / 2^261, with factors that make the division exact. */
function multiplication(prime: bigint, products: Products): Code {
  const primeLimbs = limbsOf(prime);
  const column = (index: number) =>
    each((i) => {
      const limb = primeLimbs[index - i];
      if (limb === undefined) return [];
      return [...products(i, index - i), ...(limb === 0 ? [] : increase(times(get(FACTORS + i), constant(limb))))];
    });
  // Newton's method finds the prime's inverse modulo 2^29. Each step doubles the number of correct bits.
  let inverse = 1n;
  for (let bits = 1; bits < LIMB_BITS; bits *= 2) inverse = (inverse * (2n - prime * inverse)) % BASE;
  return [
    // Each factor clears the low bits of its column, so the lower half of the product leaves only a carry.
    ...each((i) => [
      ...column(i),
      ...set(FACTORS + i, lowBits(times(get(SUM), constant(Number(-inverse))))),
      ...increase(times(get(FACTORS + i), constant(primeLimbs[0] as number))),
      ...carry,
    ]),
    // The result may replace x or y, because no later column needs the limb that it overwrites.
    ...each((i) => [...column(LIMBS + i), ...storeSum(i)]),
  ];
}

function moduleBytes(functions: Readonly<Record<string, Code>>): Uint8Array {
  const [i32, i64, end] = [0x7f, 0x7e, 0x0b];
  const bodies = Object.values(functions).map((code) => sized([1, 1 + LIMBS, i64, ...code, end]));
  const types = bodies.map(() => [0]);
  const exported = Object.keys(functions).map((name, index) => [...sized(text(name)), 0, index]);
  return Uint8Array.from([
    ...[0, ...text("asm"), 1, 0, 0, 0],
    ...section(1, [[0x60, 3, i32, i32, i32, 0]]),
    ...section(3, types),
    ...section(5, [[0, 1]]),
    ...section(7, [[...sized(text("memory")), 2, 0], ...exported]),
    ...section(10, bodies),
  ]);
}

/** Writes to the element `result`, which may also be an operand. */
type Operation = (result: number, x: number, y: number) => void;

/** Numbers must stay within r times the prime, where r is 2^261 divided by the prime, and so at least 64. */
interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  /** Adds without reducing. */
  readonly add: Operation;
  /** Subtracts without reducing. */
  readonly subtract: Operation;
  /**
   * Multiplies and reduces. If the operands are m and n times the prime, the result is at most m * n / r + 1 times the
   * prime.
   */
  readonly multiply: Operation;
  readonly square: (result: number, x: number) => void;
}

/** Node's types lack WebAssembly. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Exports };
};

/** Compiles the module for a prime. Its memory has room for 1,800 elements, which are never freed. */
export function loadField(prime: bigint) {
  const bytes = moduleBytes({
    add: limbwise(plus),
    subtract: limbwise(minus),
    multiply: multiplication(prime, product),
    square: multiplication(prime, squareProduct),
  });
  const { memory, add, subtract, multiply, square } = new WebAssembly.Instance(new WebAssembly.Module(bytes)).exports;
  const words = new Int32Array(memory.buffer);
  let used = 0;
  const allocate = (number: bigint) => {
    words.set(limbsOf(number), used / 4);
    used += ELEMENT_BYTES;
    return used - ELEMENT_BYTES;
  };
  const [one, toForm, plain] = [allocate(1n), allocate(BASE ** BigInt(2 * LIMBS) % prime), allocate(0n)];
  const write = (address: number, value: bigint) => {
    words.set(limbsOf(value), address / 4);
    multiply(address, address, toForm);
  };
  const create = (value: bigint) => {
    const address = allocate(0n);
    write(address, value);
    return address;
  };
  const read = (address: number) => {
    multiply(plain, address, one);
    const limbs = words.subarray(plain / 4, plain / 4 + LIMBS);
    return (limbs.reduceRight((value, limb) => value * BASE + BigInt(limb), 0n) + prime) % prime;
  };
  return { words, add, subtract, multiply, square, create, write, read };
}
