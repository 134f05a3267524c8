/**
 * Poseidon2 over the scalar field of BN254, with width 3, the S-box x^5, and 8 full and 56 partial rounds. Real nodes
 * use it to derive public keys and note ids.
 */
import { loadField } from "../../model/chain/prime-field.ts";

/** The order of BN254's scalar field. */
export const FIELD = 21888242871839275222246405745257275088548364400416034343698204186575808495617n;

const WIDTH = 3;
const FULL_ROUNDS = 8;
const PARTIAL_ROUNDS = 56;
const FIELD_BITS = 254;

type State = [bigint, bigint, bigint];

interface Constants {
  readonly first: readonly State[];
  readonly partial: readonly bigint[];
  readonly last: readonly State[];
}

let known: Constants | undefined;

/** Returns the round constants. They are generated on first use, which takes a few milliseconds. */
export function constants(): Constants {
  known ??= makeConstants();
  return known;
}

function makeConstants(): Constants {
  const element = fieldElements();
  const row = (): State => [element(), element(), element()];
  const rows = () => Array.from({ length: FULL_ROUNDS / 2 }, row);
  return { first: rows(), partial: Array.from({ length: PARTIAL_ROUNDS }, element), last: rows() };
}

/** The constant generator from the Poseidon papers: a shift register that is seeded with the parameters. */
function fieldElements(): () => bigint {
  const bits = [
    [1, 2],
    [0, 4],
    [FIELD_BITS, 12],
    [WIDTH, 12],
    [FULL_ROUNDS, 10],
    [PARTIAL_ROUNDS, 10],
    [2 ** 30 - 1, 30],
  ].flatMap(([value = 0, length = 0]) => Array.from(value.toString(2).padStart(length, "0"), Number));
  const at = (index: number) => bits[index] as number;
  const step = () => {
    const bit = at(62) ^ at(51) ^ at(38) ^ at(23) ^ at(13) ^ at(0);
    bits.shift();
    bits.push(bit);
    return bit;
  };
  /** Bits come in pairs. The second bit is output if the first is 1, and dropped otherwise. */
  const next = (): number => {
    while (step() === 0) step();
    return step();
  };
  for (let i = 0; i < 160; i++) step();
  return () => {
    for (;;) {
      const value = BigInt(`0b${Array.from({ length: FIELD_BITS }, next).join("")}`);
      if (value < FIELD) return value;
    }
  };
}

/** Loads the field arithmetic and returns the permutation. Each `number` here is the memory address of an element. */
function createPermute() {
  const { add, multiply, create, write, read } = loadField(FIELD);
  const createRow = ([x, y, z]: State) => [create(x), create(y), create(z)] as const;
  const first = constants().first.map(createRow);
  const partial = constants().partial.map(create);
  const last = constants().last.map(createRow);
  const [a, b, c] = createRow([0n, 0n, 0n]);
  const [one, sum, double, power] = [create(1n), create(0n), create(0n), create(0n)];

  const power5 = (x: number, constant: number) => {
    add(x, x, constant);
    multiply(power, x, x);
    multiply(power, power, power);
    multiply(x, x, power);
  };
  /** Computes the sum of `a`, `b` and `c`, then sets the state to (a + sum, b + sum, third + sum). */
  const mix = (third: number) => {
    add(sum, a, b);
    add(sum, sum, c);
    add(a, a, sum);
    add(b, b, sum);
    add(c, third, sum);
  };
  const fullRound = ([ofA, ofB, ofC]: ReturnType<typeof createRow>) => {
    power5(a, ofA);
    power5(b, ofB);
    power5(c, ofC);
    mix(c);
  };
  const partialRound = (ofA: number, index: number) => {
    power5(a, ofA);
    add(double, c, c);
    mix(double);
    // Reduce b and c in every second round by multiplying them by one. Nothing else reduces them, and they grow up to
    // fivefold in a round.
    if (index % 2 === 1) {
      multiply(b, b, one);
      multiply(c, c, one);
    }
  };
  return (elements: Readonly<State>): State => {
    write(a, elements[0]);
    write(b, elements[1]);
    write(c, elements[2]);
    mix(c);
    first.forEach(fullRound);
    partial.forEach(partialRound);
    last.forEach(fullRound);
    return [read(a), read(b), read(c)];
  };
}

let loaded: ReturnType<typeof createPermute> | undefined;

export function permute(elements: Readonly<State>): State {
  loaded ??= createPermute();
  return loaded(elements);
}

/** Hashes a list of field elements to a single element. */
export function poseidon2(elements: readonly bigint[]): bigint {
  return absorb([...elements, 1n]);
}

/** Like {@link poseidon2}, but without appending the 1 that marks the end of the input. */
export function absorb(elements: readonly bigint[]): bigint {
  return absorbed(elements, EMPTY)[0];
}

export const EMPTY: Readonly<State> = [0n, 0n, 0n];

/** Returns the state after these elements, so that hashes with the same start can share that work. */
export function absorbed(elements: readonly bigint[], from: Readonly<State>): Readonly<State> {
  return elements.reduce((state, element) => permute([state[0] + element, state[1], state[2]]), from);
}
