import { open } from "node:fs/promises";

/** Linux architecture names by the ELF field e_machine (System V gABI). */
const MACHINES: Readonly<Record<number, string>> = { 62: "x86_64", 183: "aarch64" };
/** Sizes and offsets of the 64-bit format. */
const HEADER = 64;
const PROGRAM_HEADER = 56;
const SECTION_HEADER = 64;
const PT_INTERP = 3;

/** Properties of a Linux program, read from its file. */
export interface LinuxProgram {
  /** `x86_64`, `aarch64`, or `other`. */
  readonly processor: string;
  /** True if the program is dynamically linked. */
  readonly dynamic: boolean;
}

/** Reads the beginning of a 64-bit little-endian ELF file; null for any other file. */
export async function linuxProgram(path: string): Promise<LinuxProgram | null> {
  await using file = await open(path);
  const header = Buffer.alloc(HEADER);
  const { bytesRead } = await file.read(header, 0, HEADER, 0);
  if (bytesRead < HEADER || header.readUInt32BE(0) !== 0x7f454c46 || header[4] !== 2 || header[5] !== 1) return null;
  const [programs, start] = [
    Buffer.alloc(header.readUInt16LE(56) * PROGRAM_HEADER),
    Number(header.readBigUInt64LE(32)),
  ];
  if (!Number.isSafeInteger(start)) return null;
  await file.read(programs, 0, programs.length, start);
  const types = Array.from({ length: programs.length / PROGRAM_HEADER }, (_, i) =>
    programs.readUInt32LE(i * PROGRAM_HEADER),
  );
  return { processor: MACHINES[header.readUInt16LE(18)] ?? "other", dynamic: types.includes(PT_INTERP) };
}

/** Returns true if the content of an ELF file ends before its table of sections does, which linkers write last. */
export function isCutOff(content: Buffer): boolean {
  return Number(content.readBigUInt64LE(40)) + content.readUInt16LE(60) * SECTION_HEADER > content.length;
}

/** Returns true if an ELF file has the section with Go's table of functions. Stripping keeps that section. */
export async function isGoProgram(path: string): Promise<boolean> {
  await using file = await open(path);
  const read = async (at: bigint, bytes: number) => (await file.read(Buffer.alloc(bytes), 0, bytes, Number(at))).buffer;
  const header = await read(0n, HEADER);
  const [sections, namesIndex] = [header.readBigUInt64LE(40), header.readUInt16LE(62)];
  const names = await read(sections + BigInt(namesIndex * SECTION_HEADER), SECTION_HEADER);
  return (await read(names.readBigUInt64LE(24), names.readUInt16LE(32))).includes(".gopclntab");
}
