import { existsSync, readFileSync, statSync } from "node:fs";
import { extname } from "node:path";
import { fileURLToPath } from "node:url";
import { CodedError } from "../../core/errors.ts";
import { RUNTIME } from "./runtime.ts";

/** A command line that starts this program. */
export interface SelfCommand {
  readonly command: string;
  readonly args: readonly string[];
}

/** Returns true if this program runs as the single executable. Doesn't import `node:sea`, which some runtimes lack. */
export function insideExecutable(): boolean {
  return process.getBuiltinModule("node:sea")?.isSea() ?? false;
}

/** Identifies a file independently of its path; undefined if it doesn't exist or Deno denies access to it. */
function fileIdentity(path: string): string | undefined {
  try {
    const { dev, ino, size } = statSync(path);
    return `${dev}:${ino}:${size}`;
  } catch {
    return undefined;
  }
}

/** Linux's link to this process's executable. It stays valid even after the file has been replaced. */
const OWN_FILE = "/proc/self/exe";
const startedFrom = fileIdentity(OWN_FILE) ?? fileIdentity(process.execPath);

/**
 * Returns a path to the file that this process runs, valid while the process lives. A build or an upgrade may replace
 * the file, but all processes of a run must use the same build.
 * @throws CodedError NR-HOST-REPLACED if the original file is no longer accessible
 */
function ownFile(): string {
  if (fileIdentity(process.execPath) === startedFrom) return process.execPath;
  if (fileIdentity(OWN_FILE) === startedFrom) return `/proc/${process.pid}/exe`;
  throw new CodedError("NR-HOST-REPLACED", `${process.execPath} was replaced while it was running`, {
    hint: "Start the run again, and don't replace the executable until it has finished.",
  });
}

/**
 * Returns the command that starts this program with these arguments: the executable, or the runtime with this package's
 * own `cli.ts` or `cli.js`, even if another program uses the package as a library.
 */
export function selfCommand(args: readonly string[]): SelfCommand {
  if (insideExecutable()) return { command: ownFile(), args };
  // The entry point has the same extension as this module: `.ts` in a checkout, `.js` in a built package.
  const entry = fileURLToPath(new URL(`../../../cli${extname(import.meta.url)}`, import.meta.url));
  return { command: ownFile(), args: [...RUNTIME.startArguments, entry, ...args] };
}

/** Returns a file that the build put into the executable; null when the program doesn't run as the executable. */
export function embeddedFile(name: string): Uint8Array | null {
  const sea = process.getBuiltinModule("node:sea");
  return sea?.isSea() ? new Uint8Array(sea.getRawAsset(name)) : null;
}

/** Returns a build artefact, from the executable or from `dist/`; null if there has been no build. */
export function builtFile(name: string): Uint8Array | null {
  if (insideExecutable()) return embeddedFile(name);
  const path = fileURLToPath(new URL(`../../../dist/${name}`, import.meta.url));
  return existsSync(path) ? readFileSync(path) : null;
}

/** Returns the text of a file in `assets/`. The executable embeds that folder, and the npm package has a copy. */
export function assetText(path: string): string {
  const name = `assets/${path}`;
  return new TextDecoder().decode(embeddedFile(name) ?? readFileSync(new URL(`../../../${name}`, import.meta.url)));
}
