/** Prepares new outputs for their move, so that the paths in them still work afterwards. */

import { existsSync, readlinkSync, symlinkSync, unlinkSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve } from "node:path";
import { CodedError } from "../core/errors.ts";
import { isInside, physicalPath } from "../host/files/paths.ts";
import { TreeReader } from "./digest.ts";

export interface Move {
  /** The temporary folder that holds the new output and the scratch folder. */
  readonly part: string;
  readonly from: string;
  readonly to: string;
}

/**
 * Corrects the links that the move would break. Files aren't rewritten, because that would damage programs and checksums.
 * @param sought further texts to look for in files and links
 * @returns the moves whose temporary path a file mentions, as a script's first line may, and the sought texts that occur
 * @throws CodedError NR-TASK-OUTPUT for a link to a temporary file
 */
export async function relocate(
  moves: readonly Move[],
  sought: readonly string[],
  signal: AbortSignal,
  note: (text: string) => void,
): Promise<{ readonly mentioned: readonly Move[]; readonly found: readonly string[] }> {
  const reader = new TreeReader(signal);
  const physical = moves.map(({ part, from, to }) => ({
    part: physicalPath(part),
    from: physicalPath(from),
    to: physicalPath(to),
  }));
  const temporary = moves.flatMap(({ part }) => [`${basename(part)}/out`, `${basename(part)}/scratch`]);
  const texts = [...temporary, ...sought];
  const mentions = new Map<string, string>();
  const links: (readonly [path: string, target: string])[] = [];
  for (const move of physical) {
    for await (const [path, entry] of reader.entries(move.from)) {
      if (entry.isSymbolicLink()) links.push([path, movedTarget(path, move, physical)]);
      if (entry.isFile()) for (const text of await textsIn(path, texts, reader)) mentions.set(text, moved(path, move));
    }
  }
  for (const [path, target] of links) {
    if (target === readlinkSync(path)) continue;
    unlinkSync(path);
    symlinkSync(target, path);
  }
  for (const [text, file] of mentions) {
    if (!temporary.includes(text)) continue;
    if (basename(text) === "scratch") note(`${file} mentions the scratch folder, which is removed when the task ends`);
    else note(`${file} mentions the temporary path ${text}, so a link stays there`);
  }
  return {
    mentioned: moves.filter(({ part }) => mentions.has(`${basename(part)}/out`)),
    found: sought.filter((text) => mentions.has(text) || links.some(([, target]) => target.includes(text))),
  };
}

function moved(path: string, { from, to }: Move): string {
  return join(to, relative(from, path));
}

/** Returns the target that a link needs at its final place. */
function movedTarget(link: string, own: Move, moves: readonly Move[]): string {
  const written = readlinkSync(link);
  const spelled = resolve(dirname(link), written);
  if (!isAbsolute(written) && isInside(spelled, own.from)) return written;
  // Resolve a link only if it leads into a temporary folder. Other links may lead to another task's output, whose
  // target changes with each build.
  const resolved = physicalPath(spelled);
  const isTemporary = (path: string) => moves.some(({ part }) => isInside(path, part));
  const target = !isTemporary(spelled) && isTemporary(resolved) ? resolved : spelled;
  const towards = (path: string) => relative(dirname(moved(link, own)), path) || ".";
  const output = moves.find(({ from }) => isInside(target, from));
  if (output) return towards(moved(target, output));
  // Keep a relative link that is dangling or stays inside its output, because it is already right for the final
  // location.
  if (!isAbsolute(written) && (!existsSync(target) || (isTemporary(target) && isInside(own.from, target))))
    return written;
  if (!isTemporary(target)) return isAbsolute(written) ? written : towards(target);
  throw new CodedError("NR-TASK-OUTPUT", `${moved(link, own)} would be a link to the temporary file ${target}`, {
    hint: "That file is removed when the task ends. Copy it into the output instead.",
  });
}

async function textsIn(path: string, texts: readonly string[], reader: TreeReader): Promise<ReadonlySet<string>> {
  const found = new Set<string>();
  const overlap = Math.max(...texts.map((text) => Buffer.byteLength(text)));
  let window = Buffer.alloc(0);
  await reader.read(path, (chunk) => {
    window = Buffer.concat([window.subarray(-overlap), chunk]);
    for (const text of texts) if (window.includes(text)) found.add(text);
  });
  return found;
}
