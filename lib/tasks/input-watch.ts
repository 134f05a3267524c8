/** Detects changes to a task's input files that are undone again, and so wouldn't show in a later listing. */

import { watch } from "node:fs";
import { dirname, join, relative } from "node:path";
import type { Clock } from "../core/clock.ts";
import { pause } from "../core/wait.ts";
import { attempt } from "../host/files/attempt.ts";
import { isInside } from "../host/files/paths.ts";
import { isBookkeeping } from "./outputs.ts";
import type { PreparedTask } from "./prepare.ts";

/** After each new listing, the watch rests this many times as long as the listing took. */
const REST_FACTOR = 20;
/** A new folder isn't watched, so once anything has been added, the inputs are listed again at this interval. */
const POLL_MS = 200;

/**
 * Watches the folders on the way to the listed inputs until `until` aborts.
 * @returns a folder that was moved, or a further file that the task's pattern matched; null if there was none
 */
export async function watchInputs(
  prepared: PreparedTask,
  listed: readonly string[],
  clock: Clock,
  until: AbortSignal,
): Promise<string | null> {
  const folders = foldersOf(listed, prepared.given.folder);
  const known = new Set(listed);
  const cwd = process.cwd();
  let moved: string | null = null;
  let news = Promise.withResolvers<void>();
  until.addEventListener("abort", () => news.resolve(), { once: true });
  for (const folder of folders) {
    const onEvent = (type: string, name: string | null) => {
      if (type !== "rename") return;
      if (name && folders.has(join(folder, name))) moved ??= join(folder, name);
      news.resolve();
    };
    // Ignore a failure, because the system limits the number of watches. The inputs are still compared after the task.
    attempt(() => watch(folder, { signal: until }, onEvent).on("error", () => undefined));
  }
  await news.promise;
  while (moved === null && !until.aborted) {
    news = Promise.withResolvers();
    const began = clock.now();
    // Don't list the inputs while zx's `cd` has changed the directory, because a pattern would then match other files.
    const further = attempt(() => process.cwd()) === cwd ? furtherInput(prepared, known) : undefined;
    if (further !== undefined) return further;
    await pause(clock, REST_FACTOR * (clock.now() - began), until);
    await Promise.race([news.promise, pause(clock, POLL_MS, until)]);
  }
  return moved;
}

function foldersOf(files: readonly string[], project: string): ReadonlySet<string> {
  const folders = new Set(files.map((file) => dirname(file)));
  for (const folder of folders) if (isInside(dirname(folder), project)) folders.add(dirname(folder));
  return folders;
}

function furtherInput({ inputs, given }: PreparedTask, known: ReadonlySet<string>): string | undefined {
  try {
    return inputs().files.find((file) => !known.has(file) && !isBookkeeping(file, relative(given.folder, file)));
  } catch {
    // Ignore errors, because a folder may vanish while it is listed. If an error persists, the comparison after the
    // task reports it.
    return undefined;
  }
}
