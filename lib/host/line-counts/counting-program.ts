import { readSync } from "node:fs";
import { ifRegular } from "../run-folder/regular-file.ts";

/** The variable that tells a program with coverage instrumentation where to write its counts. */
export const PROFILE_VARIABLE = "LLVM_PROFILE_FILE";
/** Discards the counts. Otherwise each start of an instrumented program leaves a large file in its working folder. */
export const NO_PROFILE = { [PROFILE_VARIABLE]: "/dev/null" } as const;

/** The section in which LLVM maps counters to lines. */
const SECTION = "__llvm_covmap\0";
/** Sizes of the 64-bit ELF format. */
const HEADER = 64;
const SECTION_HEADER = 64;
const MOST_NAME_BYTES = 2 ** 20;

/** Returns true if a file is a Linux program with LLVM's coverage instrumentation. */
export function countsLines(path: string): boolean {
  return ifRegular(path, (file) => sectionNames(file).includes(SECTION)) ?? false;
}

/** Returns the environment variables that keep a short call of an instrumented program from writing counts. */
export function withoutProfile(path: string): Readonly<Record<string, string>> {
  return countsLines(path) ? NO_PROFILE : {};
}

function sectionNames(file: number): string {
  // Bytes beyond the end of a truncated file are read as zeros.
  const read = (at: number, bytes: number) => {
    const buffer = Buffer.alloc(bytes);
    if (Number.isSafeInteger(at)) readSync(file, buffer, 0, bytes, at);
    return buffer;
  };
  const header = read(0, HEADER);
  if (header.readUInt32BE(0) !== 0x7f454c46 || header[4] !== 2 || header[5] !== 1) return "";
  const table = read(Number(header.readBigUInt64LE(40)) + header.readUInt16LE(62) * SECTION_HEADER, SECTION_HEADER);
  const [at, bytes] = [Number(table.readBigUInt64LE(24)), Number(table.readBigUInt64LE(32))];
  return read(at, Math.min(bytes, MOST_NAME_BYTES)).toString("latin1");
}
