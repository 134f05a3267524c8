/**
 * Stores the findings of searches, and the coverage of searches without a scenario file. It writes each change at once,
 * so a killed search loses nothing.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { digestOf } from "../../core/canonical-json.ts";
import { attempt } from "../../host/files/attempt.ts";
import { pairsOf } from "../generate/coverage.ts";
import type { Covered } from "../generate/mixes.ts";
import { WORST_FIRST } from "../triage/harm.ts";
import { isForeign, StoredFile } from "./stored-file.ts";

const counts = v.record(v.string(), v.pipe(v.number(), v.minValue(0)));
const SubjectSchema = v.object({
  build: v.string(),
  trials: v.number(),
  themes: counts,
  repeats: counts,
  pairs: counts,
  /** The kinds of operation that have succeeded, the rules that have applied and the faults that have taken effect. */
  reached: v.optional(v.array(v.string()), []),
});
const FindingSchema = v.object({
  bug: v.string(),
  /** Absent if an earlier version named the bug, because those versions didn't distinguish variants of a failure. */
  knowsVariants: v.optional(v.literal(true)),
  /** The bug's name in a run of the shrunk file, if that name differs. */
  alias: v.optional(v.string()),
  /** The digest of the file's text. Present only until the file is shrunk. */
  unshrunk: v.optional(v.string()),
  /** The bug's name without details that vary between runs, such as the preceding warning or fault. */
  key: v.optional(v.string()),
  /** The rest of a panic's message, or the digest of a custom check's words. The bug's name has neither. */
  rest: v.optional(v.string()),
  title: v.optional(v.string()),
  harm: v.fallback(v.optional(v.picklist(WORST_FIRST)), undefined),
  /**
   * The bugs that the finding's page lists as symptoms. They aren't reported separately in a run that shows this bug.
   */
  symptoms: v.optional(v.array(v.string())),
  /** The bugs that earlier versions merged into this finding, each with the text of its former scenario. */
  joined: v.optional(v.record(v.string(), v.string())),
  /** Set if an earlier version has shown that the bug needs a restart. The same failure without a restart is another bug. */
  needsRestart: v.optional(v.literal(true)),
});
export type StoredFinding = v.InferOutput<typeof FindingSchema>;
const schema = v.object({
  "nomos-run": v.literal("coverage 1"),
  /** The coverage for each combination of node kind and backend. */
  subjects: v.record(v.string(), SubjectSchema),
  /** The findings, by the name of their scenario file. */
  findings: v.record(v.string(), FindingSchema),
});
type Stored = v.InferOutput<typeof schema>;

const FILE = "coverage.json";

/** Returns true if a folder's coverage.json belongs to another tool. Invalid JSON counts as our own damaged file. */
export function hasForeignCoverage(folder: string): boolean {
  return isForeign(join(folder, FILE));
}

export class Memory {
  /** The coverage of earlier searches. */
  readonly earlier: Covered & { readonly trials: number; readonly reached: readonly string[] };
  readonly subject: string;
  readonly build: string;
  readonly #folder: string;
  readonly #file: StoredFile<Stored>;

  /**
   * Opens the stored coverage and findings.
   * @param build an id that changes whenever the nodes' program does
   * @throws CodedError NR-HOST-WRITE
   */
  constructor(folder: string, subject: string, build: string) {
    this.#folder = folder;
    const empty = (): Stored => ({ "nomos-run": "coverage 1", subjects: {}, findings: {} });
    this.#file = new StoredFile(join(folder, FILE), {
      schema,
      empty,
      loss: "the bug of each saved scenario is unknown",
    });
    this.subject = subject;
    this.build = build;
    this.earlier = this.#own(this.#file.read());
  }

  addTrial(themes: readonly string[], isRepeat: boolean, reached: readonly string[] = []): void {
    this.#file.change((stored) => {
      const own = this.#own(stored);
      const add = (to: Record<string, number>, names: readonly string[]) => {
        for (const name of names) to[name] = (to[name] ?? 0) + 1;
      };
      add(own.themes, themes);
      add(own.repeats, isRepeat ? themes : []);
      add(own.pairs, pairsOf(themes));
      const all = [...new Set([...own.reached, ...reached])].sort();
      stored.subjects[this.subject] = { ...own, trials: own.trials + 1, reached: all };
    });
  }

  addFinding(name: string, bug: string, isShrunk: boolean, alias = bug): void {
    const unshrunk = isShrunk ? undefined : this.#digestOf(name);
    this.#file.change(({ findings }) => {
      const { alias: _alias, unshrunk: _unshrunk, ...described } = findings[name] ?? {};
      findings[name] = {
        ...described,
        bug,
        knowsVariants: true,
        ...(alias !== bug && { alias }),
        ...(unshrunk && { unshrunk }),
      };
    });
  }

  /** Stores the title, harm and symptoms from a finding's page. */
  describeFinding(name: string, facts: Omit<StoredFinding, "bug" | "knowsVariants" | "alias" | "unshrunk">): void {
    this.#file.change(({ findings }) => {
      const stored = findings[name];
      if (stored) findings[name] = { ...stored, ...facts };
    });
  }

  /** Returns the bug for which a search saved this file. */
  findingIn(name: string): StoredFinding | undefined {
    return this.#file.read().findings[name];
  }

  /** The stored findings by the name of their file. */
  get findings(): Readonly<Record<string, StoredFinding>> {
    return this.#file.read().findings;
  }

  /** Returns true if a search ended before it had shrunk this file, and nobody has changed it since. */
  awaitsShrinking(name: string): boolean {
    const { unshrunk } = this.#file.read().findings[name] ?? {};
    return unshrunk !== undefined && unshrunk === this.#digestOf(name);
  }

  #digestOf(name: string): string | undefined {
    return attempt(() => digestOf(readFileSync(join(this.#folder, name), "utf8"))) ?? undefined;
  }

  /** Returns this subject's coverage. For a new build, it keeps only the counts of trials and of theme pairs. */
  #own({ subjects }: Stored): Stored["subjects"][string] {
    const fresh = { build: this.build, trials: 0, themes: {}, repeats: {}, pairs: {}, reached: [] };
    const own = subjects[this.subject] ?? fresh;
    return own.build === this.build ? own : { ...fresh, trials: own.trials, pairs: own.pairs };
  }
}
