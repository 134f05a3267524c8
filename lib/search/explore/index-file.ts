/** Keeps `index.md` up to date: the list of the findings of this and earlier searches, and of their leads. */
import { join, relative, resolve } from "node:path";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { isOwnFile, isTaken } from "../../host/files/own-files.ts";
import { INDEX_FILE, pageOf } from "../store/failure-file.ts";
import { findingIndex, type IndexEntry } from "../triage/finding-index.ts";
import type { Harm } from "../triage/harm.ts";
import { bugOf } from "../triage/identity.ts";
import type { LeadResult } from "../triage/lead.ts";
import { isUnedited } from "../triage/markdown.ts";
import { leadSubject, nameOf } from "../triage/observations.ts";
import { isDecided } from "../trial.ts";
import type { FindingsOptions, SavedRun } from "./saved-scenarios.ts";

interface Found {
  readonly bug: string;
  readonly title: string;
  readonly harm: Harm;
  readonly isNew: boolean;
  /** True if this finding was merged into another. */
  readonly isJoined: boolean;
  /** The path of its scenario. */
  readonly path: string;
}

/** A new bug or symptom that a comparison has confirmed. */
export interface Difference {
  readonly name: string;
  readonly title?: string | undefined;
  readonly harm?: Harm | undefined;
  /** The displayed path of its page. Absent for a symptom, and if the page is that of a finding. */
  readonly page?: string | undefined;
}

interface Content {
  readonly found: readonly Found[];
  readonly savedRuns: readonly SavedRun[];
  /** The bugs that trials have shown, including those marked with `.fail`. */
  readonly seen: ReadonlySet<string>;
  readonly leads: readonly LeadResult[];
  readonly differences: readonly Difference[];
}

const CONFIRMED = { state: "finding", why: "the comparison has confirmed it as a new bug" } as const;

export class IndexFile {
  /** The displayed path; null until this search has written the file. */
  shown: string | null = null;
  readonly #options: FindingsOptions;
  readonly #storedAtStart: ReadonlySet<string>;
  #isEdited = false;

  constructor(options: FindingsOptions) {
    this.#options = options;
    this.#storedAtStart = new Set(Object.keys(options.memory?.findings ?? {}));
  }

  write(content: Content): void {
    const { saved, session } = this.#options;
    const own = content.found
      .filter(({ isJoined }) => !isJoined)
      .map(({ isNew, ...one }): IndexEntry => ({ ...one, state: isNew ? "new" : "known" }));
    const compared = content.differences.flatMap(({ name, title = name, harm, page }): IndexEntry[] =>
      page === undefined ? [] : [{ state: "new", title, harm, path: resolve(session.folder, page) }],
    );
    const entries = [...own, ...compared, ...this.#notShownAgain(content)];
    const path = join(saved, INDEX_FILE);
    const isEdited = isTaken(path) && !isOwnFile(path, isUnedited);
    if (isEdited && !this.#isEdited)
      session.note(`warning: ${session.shown(path)} was edited, so it is out of date; delete it to get a new one`);
    this.#isEdited = isEdited;
    if (isEdited || (!isTaken(path) && entries.length + content.leads.length === 0)) return;
    const linked = [...entries, ...this.#ofOtherSearches(content)].map((entry) => ({
      ...entry,
      path: relative(saved, isTaken(pageOf(entry.path)) ? pageOf(entry.path) : entry.path),
    }));
    const confirmed = content.differences.map(({ name }) => name);
    const leads = content.leads.map((one) => ({
      ...one,
      ...(one.state === "open" && confirmed.includes(session.hide(nameOf(leadSubject(one)))) && CONFIRMED),
      path: relative(saved, resolve(session.folder, one.file)),
    }));
    writeFileAtomicallySync(path, findingIndex(linked, leads));
    this.shown = session.shown(path);
  }

  /** Lists the saved scenarios whose bugs aren't among this search's findings. */
  #notShownAgain({ found, savedRuns, seen }: Content): IndexEntry[] {
    const { memory, saved } = this.#options;
    return savedRuns.flatMap(({ path, trial, bugs: [bug], known, doubt }): IndexEntry[] => {
      if (bug === undefined || !isTaken(path) || found.some((one) => one.path === path || one.bug === bug)) return [];
      const { title = bug, harm } = memory?.findingIn(relative(saved, path)) ?? {};
      const isShown = seen.has(bug) || trial.failures.some((one) => bugOf(one) === bug);
      // Report a saved bug as gone only after a complete run: another failure may have ended the run before it could
      // occur.
      const isWhole = !doubt && isDecided(trial) && !trial.run?.coverage.isCut;
      const state = isShown ? (known.length > 0 ? "marked" : "known") : isWhole ? "gone" : "undecided";
      return [{ state, title, harm, path }];
    });
  }

  /** Another search may have saved findings in this folder since this one began. */
  #ofOtherSearches({ found, savedRuns }: Content): IndexEntry[] {
    const { memory, saved } = this.#options;
    const own = [...found, ...savedRuns].map(({ path }) => path);
    return Object.entries(memory?.findings ?? {}).flatMap(([name, { bug, title = bug, harm }]): IndexEntry[] => {
      const path = join(saved, name);
      const isOther = isTaken(path) && !own.includes(path) && !this.#storedAtStart.has(name);
      return isOther ? [{ state: "new", title, harm, path }] : [];
    });
  }
}
