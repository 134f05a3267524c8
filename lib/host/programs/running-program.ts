import { readlinkSync } from "node:fs";
import { stat } from "node:fs/promises";
import { systemCode } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { ProcessObservation } from "../../model/backend/cluster.ts";
import type { RenderedNode } from "../../model/node/node-program.ts";
import { checkedDigest } from "../files/file-digest.ts";
import { readProc } from "../processes/process-table.ts";
import { selfCommand } from "../runtime/self.ts";
import { linuxProgram } from "./elf.ts";
import { interpreterLine } from "./interpreter.ts";

const digests = new Map<string, Promise<string>>();

/** Returns the SHA-256 of a program. It reads the file again only if that has changed, because programs are large. */
export async function programDigest(path: string): Promise<string> {
  const { dev, ino, size, mtimeMs } = await stat(path);
  const key = `${dev}:${ino}:${size}:${mtimeMs}`;
  return await getOrMake(digests, key, () => checkedDigest(path)).catch((thrown: unknown) => {
    digests.delete(key);
    throw thrown;
  });
}

/** Returns the values that identify a local program: its SHA-256, and also its path if it is a script. */
export async function programIdentity(path: string): Promise<{ sha256: string; scriptPath?: string }> {
  const sha256 = await programDigest(path);
  return interpreterLine(path) === undefined ? { sha256 } : { sha256, scriptPath: path };
}

/**
 * Checks that a process runs the expected build of its named program. On Linux, it hashes the file that the process
 * executes. For a script, and on other systems, it hashes the file that was started.
 */
export async function runningProgram(
  pid: number,
  { program, build }: RenderedNode,
): Promise<Pick<ProcessObservation, "executable">> {
  if (build?.sha256 === undefined) return {};
  const started = program === "self" ? selfCommand([]).command : program.path;
  try {
    const executed = (await linuxProgram(started)) && readProc(pid, "exe", (link) => readlinkSync(link));
    const sha256 = await programDigest(executed ? `/proc/${pid}/exe` : started);
    const seen = `${executed ?? started} [${sha256.slice(0, 8)}]`;
    return { executable: { seen, isRendered: sha256 === (build.copySha256 ?? build.sha256) } };
  } catch (thrown) {
    const code = systemCode(thrown);
    if (code === undefined) throw thrown;
    return { executable: { seen: `a file that can't be read (${code})`, isRendered: false } };
  }
}
