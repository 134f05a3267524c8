/** Poseidon2 over the scalar field of BN254: 3 elements, x^5, 8 full and 56 partial rounds. */
export const FIELD = 21888242871839275222246405745257275088548364400416034343698204186575808495617n;
type State = [bigint, bigint, bigint];

/** Generates the round constants as described in the Poseidon papers. */
function* constants(): Generator<bigint, never> {
  const register: number[] = [];
  const push = (value: number, length: number) => {
    for (let bit = length - 1; bit >= 0; bit--) register.push((value >> bit) & 1);
  };
  for (const [value, length] of [
    [1, 2],
    [0, 4],
    [254, 12],
    [3, 12],
    [8, 10],
    [56, 10],
  ] as const)
    push(value, length);
  for (let i = 0; i < 30; i++) register.push(1);
  const at = (index: number) => register[index] as number;
  const step = () => {
    register.push(at(62) ^ at(51) ^ at(38) ^ at(23) ^ at(13) ^ at(0));
    register.shift();
    return at(79);
  };
  const bit = () => {
    while (step() === 0) step();
    return step();
  };
  for (let i = 0; i < 160; i++) step();
  for (;;) {
    let digits = "0b";
    for (let i = 0; i < 254; i++) digits += bit();
    const value = BigInt(digits);
    if (value < FIELD) yield value;
  }
}

const source = constants();
const next = () => source.next().value;
const rows = (count: number) => Array.from({ length: count }, (): State => [next(), next(), next()]);
const FIRST = rows(4);
const INNER = Array.from({ length: 56 }, next);
const LAST = rows(4);

function power5(value: bigint): bigint {
  const square = (value * value) % FIELD;
  return (((square * square) % FIELD) * value) % FIELD;
}

function mix([a, b, c]: State): State {
  const sum = a + b + c;
  return [(a + sum) % FIELD, (b + sum) % FIELD, (c + sum) % FIELD];
}

const fullRound = (state: State, row: State): State =>
  mix([power5(state[0] + row[0]), power5(state[1] + row[1]), power5(state[2] + row[2])]);

export function permute(input: State): State {
  let state = mix(input);
  for (const row of FIRST) state = fullRound(state, row);
  for (const constant of INNER) {
    const first = power5(state[0] + constant);
    const sum = first + state[1] + state[2];
    state = [(first + sum) % FIELD, (state[1] + sum) % FIELD, (2n * state[2] + sum) % FIELD];
  }
  for (const row of LAST) state = fullRound(state, row);
  return state;
}

/** Absorbs one element at a time, so that hashes with a common prefix can share the work. */
export const absorb = (state: State, element: bigint): State =>
  permute([(state[0] + element) % FIELD, state[1], state[2]]);

export const EMPTY: State = [0n, 0n, 0n];

export const sponge = (elements: bigint[]): bigint => [...elements, 1n].reduce(absorb, EMPTY)[0];
