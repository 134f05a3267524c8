/** Finds the Groth16 keys that an executable embeds as plain data, in the formats of snarkjs and Circom. */

import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import * as v from "valibot";

/**
 * Says why an executable can't be turned into a test copy, which has cheap proofs. The message omits its subject, the
 * file.
 */
export class NotCopyable extends Error {}

export const G1_BYTES = 64;
export const G2_BYTES = 128;
export const COEFFICIENT_BYTES = 44;
/** The size of a proving key's file header, and of the header of each of its sections. */
export const HEADING_BYTES = 12;
/** The sections of a proving key, in the order of their numbers. */
export const SECTIONS = ["protocol", "header", "ic", "coefficients", "a", "b1", "b2", "c", "h", "ceremony"] as const;
export type Sections = Readonly<Record<(typeof SECTIONS)[number], Buffer>>;
/** Offsets in the section `header`. */
export const HEADER = {
  prime: 4,
  variables: 72,
  inputs: 76,
  domain: 80,
  alpha: 84,
  beta1: 148,
  beta: 212,
  gamma: 340,
  delta1: 468,
  delta: 532,
  end: 660,
} as const;

/** "zkey", the version of the format, and the number of sections. */
const MAGIC = Buffer.concat([Buffer.from("zkey"), words(1, SECTIONS.length)]);
const GROTH16 = words(1);
const NUMBER_BYTES = 32;
const SIGNAL_BYTES = 8;
/** The base field of the curve BN254. A proving key stores each coordinate times 2^256. */
const PRIME = 21888242871839275222246405745257275088696311157297823662689037894645226208583n;
const INVERSE_OF_FACTOR = 20988524275117001072002809824448087578619730785600314334253784976379291040311n;

const g1 = v.array(v.string());
const g2 = v.array(g1);
const PointsSchema = v.object({ vk_alpha_1: g1, vk_beta_2: g2, vk_gamma_2: g2, vk_delta_2: g2, IC: v.array(g1) });
type Points = v.InferOutput<typeof PointsSchema>;

/** A Groth16 proving key in an executable. All buffers are views of the executable's content, not copies. */
export interface ProvingKey {
  readonly bytes: Buffer;
  readonly sections: Sections;
  readonly variables: number;
  /** The number of public inputs, with the constant 1. */
  readonly inputs: number;
  /** The curve points that the matching verification key must contain. */
  readonly points: Points;
}

export interface VerificationKey {
  readonly bytes: Buffer;
  readonly json: Points;
}

export interface EmbeddedKeys {
  readonly proving: readonly ProvingKey[];
  readonly verifying: readonly VerificationKey[];
  /** For each circuit, the table that says which of its signals become the private part of the witness. */
  readonly privateSignals: readonly Buffer[];
}

/**
 * Finds the proving and verification keys in an executable.
 * @throws NotCopyable unless each key is intact, has its matching key, and can be replaced
 */
export function findKeys(file: Buffer): EmbeddedKeys {
  const proving = placesOf(file, MAGIC).map((at) => readProvingKey(file, at));
  if (proving.length === 0) throw new NotCopyable("embeds no proving key");
  const verifying = placesOf(file, '"vk_alpha_1"').flatMap((at) => readVerificationKey(file, at) ?? []);
  const belong = ({ points }: ProvingKey, { json }: VerificationKey) =>
    isDeepStrictEqual(points, v.parse(PointsSchema, json));
  if (!proving.every((key) => verifying.some((other) => belong(key, other))))
    throw new NotCopyable("has a proving key without its verification key");
  if (!verifying.every((key) => proving.some((other) => belong(other, key))))
    throw new NotCopyable("has a verification key without its proving key");
  const digests = [...proving, ...verifying].flatMap(({ bytes }) => digestsOf(bytes));
  if (digests.some((digest) => file.includes(digest))) throw new NotCopyable("checks the digests of its keys");
  return { proving, verifying, privateSignals: proving.flatMap((key) => privateSignalsOf(file, key, proving)) };
}

/** Encodes numbers as 32-bit words. */
export function words(...numbers: readonly number[]): Buffer {
  const bytes = Buffer.alloc(4 * numbers.length);
  for (const [i, number] of numbers.entries()) bytes.writeUInt32LE(number, 4 * i);
  return bytes;
}

function placesOf(file: Buffer, pattern: Buffer | string): number[] {
  const places: number[] = [];
  for (let at = file.indexOf(pattern); at >= 0; at = file.indexOf(pattern, at + 1)) places.push(at);
  return places;
}

function readProvingKey(file: Buffer, start: number): ProvingKey {
  const damaged = () => new NotCopyable(`has a damaged proving key at byte ${start}`);
  const bodies = new Map<string, Buffer>();
  let end = start + HEADING_BYTES;
  while (bodies.size < SECTIONS.length) {
    const from = end + HEADING_BYTES;
    if (from > file.length) throw damaged();
    const name = SECTIONS[file.readUInt32LE(end) - 1];
    end = from + Number(file.readBigUInt64LE(end + 4));
    if (name === undefined || bodies.has(name) || end > file.length) throw damaged();
    bodies.set(name, file.subarray(from, end));
  }
  const sections = Object.fromEntries(bodies) as Sections;
  const { protocol, header, ic, coefficients } = sections;
  if (!protocol.equals(GROTH16) || header.length !== HEADER.end || numberAt(header, HEADER.prime) !== PRIME)
    throw new NotCopyable("has a proving key that isn't for Groth16 on BN254");

  const [variables, inputs] = [header.readUInt32LE(HEADER.variables), header.readUInt32LE(HEADER.inputs) + 1];
  const lengths = [
    [ic, G1_BYTES * inputs],
    [coefficients, 4 + (coefficients.length < 4 ? 0 : COEFFICIENT_BYTES * coefficients.readUInt32LE(0))],
    [sections.a, G1_BYTES * variables],
    [sections.b1, G1_BYTES * variables],
    [sections.b2, G2_BYTES * variables],
    [sections.c, G1_BYTES * (variables - inputs)],
    [sections.h, G1_BYTES * header.readUInt32LE(HEADER.domain)],
  ] as const;
  if (lengths.some(([body, length]) => body.length !== length)) throw damaged();
  // Check only these two points. The others that a test copy keeps are later compared with the verification key.
  if (!isOnCurve(header, HEADER.beta1) || !isOnCurve(header, HEADER.delta1)) throw damaged();
  const points = {
    vk_alpha_1: g1At(header, HEADER.alpha),
    vk_beta_2: g2At(header, HEADER.beta),
    vk_gamma_2: g2At(header, HEADER.gamma),
    vk_delta_2: g2At(header, HEADER.delta),
    IC: Array.from({ length: inputs }, (_, i) => g1At(ic, G1_BYTES * i)),
  };
  return { bytes: file.subarray(start, end), sections, variables, inputs, points };
}

function numberAt(bytes: Buffer, at: number): bigint {
  return BigInt(`0x${Buffer.from(bytes.subarray(at, at + NUMBER_BYTES).toReversed()).toString("hex")}`);
}

function pairAt(bytes: Buffer, at: number): readonly [bigint, bigint] {
  const coordinate = (from: number) => (numberAt(bytes, from) * INVERSE_OF_FACTOR) % PRIME;
  return [coordinate(at), coordinate(at + NUMBER_BYTES)];
}

function isOnCurve(bytes: Buffer, at: number): boolean {
  const [x, y] = pairAt(bytes, at);
  return (y * y - x * x * x - 3n) % PRIME === 0n;
}

/** Reads a G1 point, and returns it in the JSON format of a verification key. */
function g1At(bytes: Buffer, at: number): string[] {
  return [...pairAt(bytes, at).map(String), "1"];
}

function g2At(bytes: Buffer, at: number): string[][] {
  return [pairAt(bytes, at).map(String), pairAt(bytes, at + G1_BYTES).map(String), ["1", "0"]];
}

/** A verification key is a JSON object without inner objects. Returns null if the field's name is part of other data. */
function readVerificationKey(file: Buffer, field: number): VerificationKey | null {
  const bytes = file.subarray(file.lastIndexOf("{", field), file.indexOf("}", field) + 1);
  try {
    const json: unknown = JSON.parse(bytes.toString("latin1"));
    return v.is(PointsSchema, json) ? { bytes, json } : null;
  } catch {
    return null;
  }
}

/** Returns the forms in which a program may hold the SHA-256 of a key. The key's file may have ended with a line break. */
function digestsOf(key: Buffer): (Buffer | string)[] {
  const hash = createHash("sha256").update(key);
  const digests = [hash.copy().update("\n").digest(), hash.digest()];
  return [...digests, ...digests.map((digest) => digest.toString("hex"))];
}

/**
 * Circom has a table with the signal of each variable. Its entries ascend, and begin with 0, 1, 2 and so on for the
 * public inputs.
 */
function privateSignalsOf(file: Buffer, { variables, inputs }: ProvingKey, all: readonly ProvingKey[]): Buffer[] {
  const publicPart = Buffer.concat(Array.from({ length: inputs }, (_, signal) => words(signal, 0)));
  const rises = (at: number) =>
    at + SIGNAL_BYTES <= file.length &&
    file.readUInt32LE(at + 4) === 0 &&
    file.readUInt32LE(at) > file.readUInt32LE(at - SIGNAL_BYTES);
  const tables = placesOf(file, publicPart).flatMap((start) => {
    let end = start + publicPart.length;
    while (rises(end)) end += SIGNAL_BYTES;
    return end - start === SIGNAL_BYTES * variables ? [file.subarray(start + publicPart.length, end)] : [];
  });
  if (tables.length !== all.filter((other) => other.variables === variables && other.inputs === inputs).length)
    throw new NotCopyable(`doesn't have exactly one table of signals for its circuit of ${variables} variables`);
  return tables;
}
