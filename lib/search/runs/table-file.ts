/** Stores the table with one line of JSON for each entry. Searches only append, so they can share it or be killed. */

import { appendFileSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import * as v from "valibot";
import { CodedError } from "../../core/errors.ts";
import type { Hide } from "../../core/secrets.ts";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { attempt, jsonOrNull } from "../../host/files/attempt.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { withFileLock } from "../../host/files/file-lock.ts";
import { isTaken } from "../../host/files/own-files.ts";
import { OWNER_ONLY } from "../../host/files/paths.ts";
import { type Entry, EntrySchema, type Row } from "./entries.ts";

export const TABLE_FILE = "runs.ndjson";

/** The first line of the file. Searches of earlier versions may have written it twice. */
const HEADING = '{"nomos-run":"runs 1"}';
const ENTRY_START = '{"type":';
/** A file that grows beyond this size is compacted: entries that nothing reads are dropped. */
const MAX_CHARACTERS = 8 * 2 ** 20;
/**
 * For each kind of search, compaction keeps this many of the newest trials that reached new coverage, and as many runs
 * of old builds.
 */
const MAX_KEPT_ROWS = 200;

export class TableFile {
  /** The entries of earlier searches. */
  readonly entries: readonly Entry[];
  readonly #path: string;
  readonly #hide: Hide;
  /**
   * The entries that aren't written yet, because none of them is useful to a later search. Null once writing has begun.
   */
  #waiting: Entry[] | null;
  /** Set if the file must be replaced before anything is added. */
  #mustRewrite: boolean;

  /**
   * Reads the file.
   * @param isLazy true if a search that finds nothing must leave no folder
   * @throws CodedError NR-HOST-WRITE if it is damaged
   */
  constructor(folder: string, hide: Hide, isLazy: boolean) {
    this.#path = join(folder, TABLE_FILE);
    this.#hide = hide;
    this.#waiting = isLazy ? [] : null;
    const text = this.#read();
    this.entries = this.#entriesIn(text);
    this.#mustRewrite = text.length > MAX_CHARACTERS || (text !== "" && !text.endsWith("\n"));
  }

  #read(): string {
    const text = isTaken(this.#path) ? attempt(() => readFileSync(this.#path, "utf8")) : "";
    if (text !== null) return text;
    throw new CodedError("NR-HOST-WRITE", `${this.#path} can't be read, so the runs of earlier searches are unknown`, {
      hint: "Check that it is a file, and that you may read it.",
    });
  }

  #entriesIn(text: string): readonly Entry[] {
    return text.length > MAX_CHARACTERS ? stillUsed(this.#parse(text)) : this.#parse(text);
  }

  #parse(text: string): Entry[] {
    const lines = text.replace(/^\uFEFF/, "").split(/\r?\n/);
    if (text !== "" && !beginsLike(lines[0] ?? "", HEADING)) throw this.#damaged(1);
    return lines.flatMap((line, i) => {
      if (line === "" || line === HEADING) return [];
      const entry = entryIn(line);
      if (entry) return entry;
      // Tolerate a line that a full disk cut short. It is either the last line, or another search has appended an entry
      // to it.
      if (beginsLike(line, ENTRY_START) || beginsLike(line, HEADING)) {
        const appended = entryAtEnd(line);
        if (appended || line.endsWith(HEADING) || i === lines.length - 1) return appended ?? [];
      }
      throw this.#damaged(i + 1);
    });
  }

  #damaged(line: number): CodedError {
    const message = `line ${line} of ${this.#path} is damaged or from a later version, so the runs of earlier searches are unknown`;
    return new CodedError("NR-HOST-WRITE", message, {
      hint: "Restore the file, or resolve its merge conflict. To start afresh, move it away; the findings stay.",
    });
  }

  /** @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
  append(entries: readonly Entry[]): void {
    if (this.#waiting && !entries.some(isOfLaterUse)) return void this.#waiting.push(...entries);
    const lines = this.#linesOf([...(this.#waiting ?? []), ...entries]);
    this.#waiting = null;
    try {
      mkdirSync(dirname(this.#path), { recursive: true, mode: OWNER_ONLY });
      // Without the lock, a rewrite would drop what another search appends meanwhile.
      withFileLock(this.#path, () => {
        // Another search may have added to the file since this one read it.
        if (this.#mustRewrite)
          writeFileAtomicallySync(this.#path, `${HEADING}\n${this.#linesOf(this.#entriesIn(this.#read()))}`);
        this.#mustRewrite = false;
        const isEmpty = !attempt(() => statSync(this.#path))?.size;
        appendFileSync(this.#path, isEmpty ? `${HEADING}\n${lines}` : lines);
      });
    } catch (thrown) {
      throw thrown instanceof CodedError ? thrown : writeError(this.#path, thrown, "findings");
    }
  }

  #linesOf(entries: readonly Entry[]): string {
    return entries.map((entry) => `${JSON.stringify(this.#hide(entry))}\n`).join("");
  }
}

function entryIn(text: string): Entry | undefined {
  const entry = v.safeParse(EntrySchema, jsonOrNull(text));
  return entry.success ? entry.output : undefined;
}

/** Returns true if a line begins with `start`, or with a part of it that a cut write has left. */
function beginsLike(line: string, start: string): boolean {
  const [first] = /^\{[^{]*/.exec(line) ?? [];
  return first !== undefined && (first.startsWith(start) || start.startsWith(first));
}

function entryAtEnd(line: string): Entry | undefined {
  for (let at = line.lastIndexOf(ENTRY_START); at > 0; at = line.lastIndexOf(ENTRY_START, at - 1)) {
    const entry = entryIn(line.slice(at));
    if (entry) return entry;
  }
  return undefined;
}

function isOfLaterUse(entry: Entry): boolean {
  return entry.type === "lead" || (entry.type === "run" && entry.bugs.length > 0);
}

function stillUsed(all: readonly Entry[]): readonly Entry[] {
  const rows = all.filter((entry) => entry.type === "run");
  const newest = (some: readonly Row[]) =>
    [...Map.groupBy(some, ({ subject }) => subject).values()].flatMap((own) => own.slice(-MAX_KEPT_ROWS));
  const covering = newest(rows.filter(({ signals }) => signals));
  const ofOldBuilds = newest(rows.filter(({ side, seen }) => side === "old" && seen.length > 0));
  const leads = all.filter((entry) => entry.type === "lead");
  const lastOfLeads = [...new Map(leads.map((entry) => [`${entry.subject} ${entry.lead.id}`, entry])).values()];
  const ids = new Set([...covering, ...lastOfLeads].map(({ scenario }) => scenario));
  const used = new Set<Entry>([...covering, ...ofOldBuilds, ...lastOfLeads]);
  return all.filter((entry) => (entry.type === "scenario" ? ids.delete(entry.id) : used.has(entry)));
}
