/**
 * Arithmetic in the scalar field of BN254, in a small WebAssembly module. BigInt is several times slower. This file
 * assembles the module's bytes; see https://webassembly.github.io/spec/core/binary/ for the format.
 *
 * Functions take the addresses of elements in the module's memory. An element is a number of 9 limbs with 29 bits each,
 * the lowest first, in words of 32 bits. So 64 bits can hold the sum of all products of limbs in a column. The number is
 * the element's value times 2^261, modulo the field's order: the Montgomery form, which avoids division.
 */

/** The order of BN254's scalar field. */
export const FIELD = 21888242871839275222246405745257275088548364400416034343698204186575808495617n;

const LIMBS = 9;
const LIMB_BITS = 29;
const ELEMENT_BYTES = 4 * LIMBS;
const SHIFTS = Array.from({ length: LIMBS }, (_, limb) => BigInt(limb * LIMB_BITS));
const limbsOf = (value: bigint) => SHIFTS.map((bits) => Number(BigInt.asUintN(LIMB_BITS, value >> bits)));

type Code = readonly number[];

/** Encodes a number as LEB128. The last byte stays below 64, because that bit is the sign of signed numbers. */
const number = (value: number): Code => (value < 64 ? [value] : [(value & 127) | 128, ...number(value >> 7)]);
const sized = (bytes: Code): Code => [...number(bytes.length), ...bytes];
const text = (value: string): Code => [...new TextEncoder().encode(value)];
const section = (id: number, items: readonly Code[]): Code => [id, ...sized([items.length, ...items.flat()])];

// WebAssembly is a stack machine, so each instruction follows its operands. All operands are 64-bit integers.
const constant = (value: number): Code => [0x42, ...number(value)];
const get = (local: number): Code => [0x20, local];
const set = (local: number, value: Code): Code => [...value, 0x21, local];
const plus = (x: Code, y: Code): Code => [...x, ...y, 0x7c];
const times = (x: Code, y: Code): Code => [...x, ...y, 0x7e];
const lowBits = (x: Code): Code => [...x, ...constant(2 ** LIMB_BITS - 1), 0x83];
const highBits = (x: Code): Code => [...x, ...constant(LIMB_BITS), 0x88];
const load = (address: number, limb: number): Code => [...get(address), 0x35, 2, 4 * limb];
const store = (address: number, limb: number, value: Code): Code => [...get(address), ...value, 0x3e, 2, 4 * limb];

// Local variables: the three parameters, the sum of a column, and a factor for each limb. The last two start at 0.
const [RESULT, X, Y, SUM, FACTORS] = [0, 1, 2, 3, 4];
const LOCALS = 1 + LIMBS;

const increase = (value: Code) => set(SUM, plus(get(SUM), value));
const carry = set(SUM, highBits(get(SUM)));
const each = (code: (limb: number) => Code): Code => SHIFTS.flatMap((_, limb) => code(limb));
const storeSum = (limb: number) => [...store(RESULT, limb, lowBits(get(SUM))), ...carry];

const addition = () => each((i) => [...increase(plus(load(X, i), load(Y, i))), ...storeSum(i)]);

/** Adds up one column of two schoolbook multiplications: x * y, and the factors * the field's order. */
function column(index: number): Code {
  const products = limbsOf(FIELD).flatMap((_, i, order) => {
    const ofOrder = order[index - i];
    if (ofOrder === undefined) return [];
    return [times(load(X, i), load(Y, index - i)), times(get(FACTORS + i), constant(ofOrder))];
  });
  return increase(products.reduce(plus, constant(0)));
}

const multiplication = () => [
  // Each factor clears the low bits of its column, so the lower half leaves only a carry. The order's lowest limb is
  // 2^28 + 1, and (2^28 + 1) * (2^28 - 1) is -1 modulo 2^29.
  ...each((i) => [
    ...column(i),
    ...set(FACTORS + i, lowBits(times(get(SUM), constant(2 ** 28 - 1)))),
    ...increase(times(get(FACTORS + i), constant(2 ** 28 + 1))),
    ...carry,
  ]),
  // The result may replace x or y: no later column needs the limb that it overwrites.
  ...each((i) => [...column(LIMBS + i), ...storeSum(i)]),
];

function moduleBytes(): Uint8Array {
  const [i32, i64, end] = [0x7f, 0x7e, 0x0b];
  const body = (code: Code) => sized([1, LOCALS, i64, ...code, end]);
  return Uint8Array.from([
    ...[0, ...text("asm"), 1, 0, 0, 0],
    ...section(1, [[0x60, 3, i32, i32, i32, 0]]),
    ...section(3, [[0], [0]]),
    ...section(5, [[0, 1]]),
    ...section(7, [
      [...sized(text("memory")), 2, 0],
      [...sized(text("add")), 0, 0],
      [...sized(text("multiply")), 0, 1],
    ]),
    ...section(10, [body(addition()), body(multiplication())]),
  ]);
}

/** Writes to the address `result`, which may be that of an operand. */
type Operation = (result: number, x: number, y: number) => void;

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  /** Adds without reducing. Sums must stay below 2^261, which is 169 times the order. */
  readonly add: Operation;
  /** Multiplies and reduces: m and n times the order give at most m * n / 169 + 1 times the order. */
  readonly multiply: Operation;
}

/** Node's type declarations don't include WebAssembly. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Exports };
};

/** Instantiates the module. `create` allocates an element and returns its address. */
export function loadField() {
  const { memory, add, multiply } = new WebAssembly.Instance(new WebAssembly.Module(moduleBytes())).exports;
  const words = new Uint32Array(memory.buffer);
  let used = 0;
  const allocate = (number: bigint) => {
    words.set(limbsOf(number), used / 4);
    used += ELEMENT_BYTES;
    return used - ELEMENT_BYTES;
  };
  const [one, toForm, plain] = [allocate(1n), allocate(2n ** BigInt(2 * LIMBS * LIMB_BITS) % FIELD), allocate(0n)];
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
    return limbs.reduceRight((value, limb) => (value << BigInt(LIMB_BITS)) + BigInt(limb), 0n) % FIELD;
  };
  return { add, multiply, create, write, read };
}
