import { getOrMake } from "../../../core/get-or-make.ts";
import type { News, RoundResult } from "../../../suites/watch-protocol.ts";
import { EXIT } from "../../exit-codes.ts";

/** The status of a scenario file in the watch. */
type Standing =
  /** A file is idle if none of its tests is selected, or all are skipped. */
  | { readonly is: "passed" | "idle"; readonly code?: undefined }
  /** The file has no verdict since it changed. `code` is the exit code of its last verdict, if that wasn't a pass. */
  | { readonly is: "due"; readonly code?: number | undefined }
  | { readonly is: "failing"; readonly code: number }
  /** The file's round ended before its runs finished. Any file of that round may be the cause. */
  | { readonly is: "refused"; readonly code: number };

/** How the process of a round ended. */
export interface RoundEnd {
  readonly code: number;
  /** Undefined if it didn't get as far as a result. */
  readonly result: RoundResult | undefined;
  readonly isCut: boolean;
}

/** Exit codes, worst first. */
const WORST_FIRST: readonly number[] = [EXIT.failed, EXIT.refused, EXIT.error, EXIT.inconclusive];

/** Remembers, over all rounds, what each scenario file depends on and how it ended last. */
export class Board {
  readonly #standings = new Map<string, Standing>();
  /** The paths that each file uses. Those under the key `undefined` apply to all files. */
  readonly #uses = new Map<string | undefined, Set<string>>();
  readonly #programs = new Map<string | undefined, Set<string>>();
  /** The files and folders that the command names. */
  places: readonly string[] = [];

  get files(): readonly string[] {
    return [...this.#standings.keys()];
  }

  hear(news: News): void {
    if (news.type === "found") {
      this.places = news.places;
      this.setFiles(news.files);
    }
    if (news.type === "uses") this.#uses.set(news.file, new Set(news.paths));
    // Only add programs and never drop one, because a round can't find a program while it is being rebuilt.
    if (news.type === "runs")
      for (const path of news.paths) getOrMake(this.#programs, news.file, () => new Set()).add(path);
  }

  /** Forgets the files that are gone. Returns those that are new. */
  setFiles(files: readonly string[]): readonly string[] {
    const present = new Set(files);
    for (const file of this.files.filter((one) => !present.has(one))) {
      // Rerun the other files of a refused round, because the deleted file may have kept them from running.
      if (this.#standings.get(file)?.is === "refused") this.setDue(this.those("refused"));
      for (const table of [this.#standings, this.#uses, this.#programs]) table.delete(file);
    }
    const added = files.filter((file) => !this.#standings.has(file));
    this.setDue(added);
    return added;
  }

  /** Returns the paths whose change affects a file. */
  watched(): { readonly sources: ReadonlySet<string>; readonly programs: ReadonlySet<string> } {
    const all = (table: Map<unknown, Set<string>>) => [...table.values()].flatMap((paths) => [...paths]);
    return { sources: new Set([...this.files, ...all(this.#uses)]), programs: new Set(all(this.#programs)) };
  }

  /** Returns the files that these changes affect; null if they affect the whole command. */
  affectedBy(changed: readonly string[]): readonly string[] | null {
    const isHit = (file: string | undefined) =>
      changed.some((path) => path === file || this.#uses.get(file)?.has(path) || this.#programs.get(file)?.has(path));
    if (isHit(undefined)) return null;
    const hit = this.files.filter(isHit);
    const refused = this.those("refused");
    return hit.some((file) => refused.includes(file)) ? [...new Set([...hit, ...refused])] : hit;
  }

  those(...kinds: readonly Standing["is"][]): readonly string[] {
    return [...this.#standings].filter(([, { is }]) => kinds.includes(is)).map(([file]) => file);
  }

  setDue(files: readonly string[]): void {
    for (const file of files) this.#standings.set(file, { is: "due", code: this.#codeOf(file) });
  }

  /** @param only the files of the round; null for all */
  settle(only: readonly string[] | null, { code, result, isCut }: RoundEnd): void {
    const notPassed = result?.notPassed;
    // If a round failed although all its runs passed, as after a regression against a baseline, none of its files has
    // passed.
    const isUnexplained = code !== EXIT.passed && !isCut && notPassed?.length === 0;
    for (const file of (only ?? this.files).filter((one) => this.#standings.has(one))) {
      const hasPassed = notPassed?.includes(file) === false && !isUnexplained;
      if (hasPassed) this.#standings.set(file, { is: result?.ran.includes(file) ? "passed" : "idle" });
      else if (isCut) this.setDue([file]);
      else this.#standings.set(file, { is: notPassed ? "failing" : "refused", code: code || EXIT.error });
    }
  }

  /**
   * Returns the worst exit code of all files, over all rounds. Returns undefined if no file has failed but some file
   * still has to run.
   */
  exitCode(): number | undefined {
    const codes = this.files.flatMap((file) => this.#codeOf(file) ?? []);
    const worst = WORST_FIRST.find((code) => codes.includes(code)) ?? codes[0];
    if (worst !== undefined || this.those("due").length > 0) return worst;
    return this.those("passed").length > 0 ? EXIT.passed : EXIT.refused;
  }

  #codeOf(file: string): number | undefined {
    return this.#standings.get(file)?.code;
  }
}
