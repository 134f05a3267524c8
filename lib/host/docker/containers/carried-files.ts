import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RenderedFile } from "../../../model/node/node-program.ts";

/**
 * The environment variable that carries a node's files into its container. Copying files would cost the Docker Engine
 * 80 ms of processor time, while a variable is free. Only nomos-run reads it.
 */
const CARRIED_FILES = "NOMOS_RUN_FILES";

/** The kernel allows 128 KiB for a variable, including its name and the terminating zero. */
const MAX_BYTES = 128 * 1024 - CARRIED_FILES.length - 2;

/** Encodes files as an environment variable. Returns null if they are too large, not text, or in subfolders. */
export function carrying(files: readonly RenderedFile[]): Readonly<Record<string, string>> | null {
  if (files.some(({ path, content }) => typeof content !== "string" || path.includes("/"))) return null;
  const text = JSON.stringify(Object.fromEntries(files.map(({ path, content }) => [path, content])));
  return Buffer.byteLength(text) <= MAX_BYTES ? { [CARRIED_FILES]: text } : null;
}

/** Writes the files that this process was started with to `folder`. Keeps existing files, which are newer. */
export function placeCarried(env: NodeJS.ProcessEnv, folder: string): void {
  const carried = env[CARRIED_FILES];
  if (carried === undefined) return;
  for (const [name, content] of Object.entries(JSON.parse(carried) as Record<string, string>)) {
    const file = join(folder, name);
    if (!existsSync(file)) writeFileSync(file, content);
  }
}
