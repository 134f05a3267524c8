import { open } from "node:fs/promises";
import { linuxProgram } from "../host/programs/elf.ts";

/** An operating system and architecture, named as in the releases of the circuits. */
export type Platform = (typeof PLATFORMS)[number];
export const PLATFORMS = ["linux-x86_64", "linux-aarch64", "macos-x86_64", "macos-aarch64"] as const;

/** Returns this machine's platform, or linux-x86_64 if there are no releases for this machine. */
export function defaultPlatform(): Platform {
  const os = process.platform === "darwin" ? "macos" : process.platform;
  const processor = { x64: "x86_64", arm64: "aarch64" }[process.arch as string];
  return PLATFORMS.find((platform) => platform === `${os}-${processor}`) ?? "linux-x86_64";
}

/** Architecture names by the Mach-O field cputype (mach/machine.h). */
const CPU_TYPES: Readonly<Record<string, string>> = { 0x01000007: "x86_64", 0x0100000c: "aarch64" };

/** Reads a program's platform from its first bytes; null for a script or anything else. */
export async function programPlatform(path: string): Promise<string | null> {
  const linux = await linuxProgram(path);
  if (linux) return `linux-${linux.processor}`;
  await using file = await open(path);
  const head = Buffer.alloc(8);
  await file.read(head, 0, head.length, 0);
  return head.readUInt32LE(0) === 0xfeedfacf ? `macos-${CPU_TYPES[head.readUInt32LE(4)] ?? "other"}` : null;
}
