/**
 * A command replaces the records of earlier commands, but not those of a command that runs beside it in the same output
 * folder. So each entry of a record says which process wrote it, and when.
 */

import * as v from "valibot";
import { wallNow } from "../host/machine/system-clock.ts";
import { markLives, ownMark } from "../tasks/lock.ts";

const Signed = v.looseObject({
  writer: v.object({ process: v.pipe(v.string(), v.regex(/^\d+-\d+$/)), at: v.number() }),
});

/**
 * Returns this command's entries after the stored ones of commands that still run, or that ended after this one began.
 * @param stored the list as it is in the file
 */
export function besideOthers<Entry extends object>(stored: unknown, own: readonly Entry[], begunAt: number): Entry[] {
  const writer = { process: ownMark(), at: wallNow() };
  const others = (Array.isArray(stored) ? stored : []).filter((entry) => {
    if (!v.is(Signed, entry) || entry.writer.process === writer.process) return false;
    return entry.writer.at >= begunAt || markLives(entry.writer.process);
  });
  return [...others, ...own.map((entry) => ({ ...entry, writer }))];
}
