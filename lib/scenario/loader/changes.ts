import { statSync } from "node:fs";
import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { folderContent } from "./folder.ts";

/** A program counts as rebuilt once it has stayed the same for this long. */
const PROGRAM_QUIET_MS = 1_000;
/** How long a source file must stay unchanged, because an editor may briefly remove or empty a file while it saves. */
const SOURCE_QUIET_MS = 30;
const GONE = "gone";

interface Stamp {
  readonly text: string;
  /**
   * The time at which the file was first seen to differ from its last reported state; undefined if it doesn't differ.
   */
  readonly changedAt?: number | undefined;
}

/**
 * Detects changes of files by polling. Unlike the system's notifications, polling survives files and folders that are
 * replaced, and works on mounted folders of containers.
 */
export class Changes {
  readonly #stamps = new Map<string, Stamp>();

  /**
   * Returns the paths that have changed since the last call and are now stable.
   * @param readAt the earliest wall-clock time at which a newly watched path may have been read
   */
  look(sources: ReadonlySet<string>, programs: ReadonlySet<string>, readAt: number): readonly string[] {
    const now = systemClock.now();
    for (const path of this.#stamps.keys()) if (!sources.has(path) && !programs.has(path)) this.#stamps.delete(path);
    return [...new Set([...sources, ...programs])].filter((path) => {
      const stat = attempt(() => statSync(path, { throwIfNoEntry: false }));
      const text = stat?.isFile() ? `${stat.ino} ${stat.size} ${stat.mtimeMs} ${stat.mode}` : GONE;
      const before = this.#stamps.get(path);
      if (before?.text !== text) {
        const isChange = before !== undefined || (stat?.isFile() && stat.ctimeMs > readAt);
        this.#stamps.set(path, { text, changedAt: isChange ? now : undefined });
        return false;
      }
      const isProgram = programs.has(path);
      if (before.changedAt === undefined || (isProgram && text === GONE)) return false;
      if (now - before.changedAt < (isProgram ? PROGRAM_QUIET_MS : SOURCE_QUIET_MS)) return false;
      this.#stamps.set(path, { text });
      return true;
    });
  }
}

/** Returns the scenario files among these files and in these folders; null if a folder can't be read just now. */
export function scenarioFilesIn(places: readonly string[]): readonly string[] | null {
  try {
    return places.flatMap((place) =>
      attempt(() => statSync(place))?.isDirectory()
        ? folderContent(place).files.map((file) => join(place, file))
        : place,
    );
  } catch (thrown) {
    if (thrown instanceof CodedError || (thrown instanceof Error && "syscall" in thrown)) return null;
    throw thrown;
  }
}
