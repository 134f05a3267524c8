/**
 * A small circuit, and files that embed its keys as a node's executable does. Its public inputs are y and a, and it
 * shows that the prover knows an x with x^(2^10) + a = factor * y. `make-keys.ts` has made the keys beside this file.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { words } from "../../../lib/host/dev-proofs/embedded-keys.ts";

/** The two circuits differ in one coefficient. Their keys have the same alpha, beta, gamma and delta. */
export const FACTORS = [1, 2] as const;
export type Factor = (typeof FACTORS)[number];

const ORDER = 21888242871839275222246405745257275088548364400416034343698204186575808495617n;
const SQUARINGS = 10;
/** The constant 1, y and a. */
const PUBLIC = 3;
const VARIABLES = PUBLIC + SQUARINGS;
/** The signal of each variable. As in Circom's tables, some signals have been optimised away. */
const SIGNALS = Array.from({ length: VARIABLES }, (_, i) => (i < PUBLIC ? i : 2 * i));
const TABLE = Buffer.concat(SIGNALS.map((signal) => words(signal, 0)));

export function keyPath(factor: Factor, extension: "zkey" | "vkey"): string {
  return join(import.meta.dirname, `factor-${factor}.${extension}`);
}

function element(value: bigint): Buffer {
  return Buffer.from(Buffer.from(value.toString(16).padStart(64, "0"), "hex").toReversed());
}

/** Encodes a file in the binary format that Circom and snarkjs share. */
function binaryFile(type: string, version: number, sections: readonly (readonly Buffer[])[]): Buffer {
  const bodies = sections.map((parts) => Buffer.concat(parts));
  const parts = bodies.flatMap((body, i) => [words(i + 1, body.length, 0), body]);
  return Buffer.concat([Buffer.from(type), words(version, sections.length), ...parts]);
}

export function constraintsFile(factor: Factor): Buffer {
  const sum = (...terms: readonly (readonly [variable: number, times: bigint])[]) => [
    words(terms.length),
    ...terms.flatMap(([variable, times]) => [words(variable), element(times)]),
  ];
  const constraints = Array.from({ length: SQUARINGS }, (_, i) => {
    const root = sum([PUBLIC + i, 1n]);
    const square = i + 1 < SQUARINGS ? sum([PUBLIC + i + 1, 1n]) : sum([1, BigInt(factor)], [2, ORDER - 1n]);
    return [...root, ...root, ...square];
  });
  const header = [words(32), element(ORDER), words(VARIABLES, 1, 1, 1, VARIABLES, 0, SQUARINGS)];
  return binaryFile("r1cs", 1, [header, constraints.flat(), [TABLE]]);
}

/** Where the parts of a circuit lie in a file. */
export type Layout = Readonly<Record<"provingKey" | "verificationKey" | "table", readonly [from: number, to: number]>>;

/** Appends a circuit's data to a program, with other bytes between its parts. */
export function withKeys(program: Buffer, factor: Factor = 1): { readonly file: Buffer; readonly layout: Layout } {
  let file = program;
  const add = (part: Buffer) => {
    const from = file.length;
    file = Buffer.concat([file, part, Buffer.alloc(50, 0xff)]);
    return [from, from + part.length] as const;
  };
  const layout = {
    provingKey: add(readFileSync(keyPath(factor, "zkey"))),
    verificationKey: add(readFileSync(keyPath(factor, "vkey"))),
    table: add(TABLE),
  };
  return { file, layout };
}

/** Returns a file that looks like a Linux executable with a circuit. As usual, it ends with its table of sections. */
export function executableWith(factor: Factor = 1): ReturnType<typeof withKeys> {
  const header = Buffer.alloc(64);
  header.write("\x7fELF\x02\x01", "latin1");
  const { file, layout } = withKeys(header, factor);
  file.writeBigUInt64LE(BigInt(file.length), 40);
  file.writeUInt16LE(1, 60);
  return { file: Buffer.concat([file, Buffer.alloc(64, 0xff)]), layout };
}

/**
 * Reads a circuit from a file, as the node does. The witness is ordered by the file's signal table, and assumes that
 * `factor` is 1.
 */
export function circuitIn(file: Buffer, layout: Layout) {
  const table = file.subarray(...layout.table);
  return {
    provingKey: new Uint8Array(file.subarray(...layout.provingKey)),
    verificationKey: JSON.parse(file.toString("utf8", ...layout.verificationKey)) as object,
    witnessOf(x: bigint, a: bigint): Uint8Array {
      const powers = [x];
      while (powers.length <= SQUARINGS) powers.push((powers.at(-1) ?? 0n) ** 2n % ORDER);
      const values = [1n, ((powers.pop() ?? 0n) + a) % ORDER, a, ...powers];
      const witness = SIGNALS.map((_, i) => element(values[SIGNALS.indexOf(table.readUInt32LE(8 * i))] ?? 0n));
      return new Uint8Array(binaryFile("wtns", 2, [[words(32), element(ORDER), words(VARIABLES)], witness]));
    },
  };
}
