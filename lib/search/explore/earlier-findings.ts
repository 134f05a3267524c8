/** The findings of earlier searches: the names that they gave to failures, and what their `.fail` marks cover. */
import { basename, relative } from "node:path";
import type { StoredFinding } from "../store/memory.ts";
import type { Failure } from "../triage/failure.ts";
import { bugOf, keyOf, restOf } from "../triage/identity.ts";
import { listNames } from "../triage/stored-names.ts";
import type { FindingsOptions, SavedRun } from "./saved-scenarios.ts";

export class EarlierFindings {
  /**
   * The bugs whose saved scenarios are marked with `.fail`, each with its file's name. They don't count as findings.
   */
  readonly known = new Map<string, string>();
  /**
   * For each bug marked with `.fail`, the parts of its messages that the bug's name leaves out. An item is
   * undefined if the message wasn't stored.
   */
  readonly #markedRests = new Map<string, (string | undefined)[]>();
  /** The bugs of earlier searches, each with its record. */
  readonly records = new Map<string, StoredFinding | undefined>();
  readonly #needRestart = new Set<string>();
  readonly #options: FindingsOptions;

  constructor(options: FindingsOptions) {
    this.#options = options;
  }

  add(runs: readonly SavedRun[]): void {
    const { memory, saved, session } = this.#options;
    for (const { path, trial, bugs, known } of runs) {
      const stored = memory?.findingIn(relative(saved, path));
      for (const bug of bugs) this.records.set(bug, stored);
      for (const bug of known) {
        this.known.set(bug, basename(path).replace(/(\.scenario)?\.\w+$/, ""));
        const shown = trial.failures.filter((one) => bugOf(one) === bug).flatMap((one) => restOf(one) ?? []);
        // Earlier versions stored a long message without its last words.
        const whole = session.hide(shown).filter((rest) => rest.startsWith(`${stored?.rest} `));
        this.#markedRests.set(bug, [...(this.#markedRests.get(bug) ?? []), stored?.rest, ...whole]);
      }
      if (stored?.needsRestart) this.#needRestart.add(stored.bug);
    }
  }

  /** Returns true if a file was saved for this failure. */
  has(failure: Failure): boolean {
    return listNames(failure).some((name) => this.records.has(name));
  }

  /**
   * Returns the earlier findings that have this failure's key and whose report lists the failure as a symptom. Other
   * symptoms don't count, because the user has seen only those in the report.
   */
  listing(failure: Failure): readonly string[] {
    if (this.has(failure)) return [];
    return [...this.records].flatMap(([bug, stored]) =>
      stored && (stored.key ?? stored.bug) === keyOf(failure) && stored.symptoms?.includes(bugOf(failure)) ? bug : [],
    );
  }

  /**
   * Gives a failure a separate name if it occurred without a restart, but the stored finding of that name needs a
   * restart.
   */
  toldApart(failure: Failure): Failure {
    const apart = { ...failure, isWithoutRestart: true } as const;
    const isOther = this.#needRestart.has(bugOf(failure)) || this.records.has(bugOf(apart));
    return isOther && failure.trace?.story?.isAfterRestart === false ? apart : failure;
  }

  /** Returns the name of the saved scenario whose `.fail` mark covers this failure. */
  markOf(failure: Failure): string | undefined {
    const rest = this.#options.session.hide(restOf(failure));
    // A `.fail` mark covers only the same full message, because one source line or custom check can fail for several
    // reasons.
    if (this.#markedRests.get(bugOf(failure))?.every((marked) => (marked ?? rest) !== rest)) return undefined;
    const names = [...listNames(this.toldApart(failure)), ...this.listing(failure)];
    return names.flatMap((name) => this.known.get(name) ?? [])[0];
  }
}
